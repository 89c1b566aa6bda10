#include "cli/ensemble/heaviest.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

namespace pando::cli {
namespace {

using LoadsByName = std::map<std::string, v1::Load>;

void AddLoad(const v1::Load& load, LoadsByName* sums) {
  v1::Load& sum = (*sums)[load.name()];
  sum.set_name(load.name());
  sum.set_requests(sum.requests() + load.requests());
  sum.set_bytes(sum.bytes() + load.bytes());
}

std::vector<v1::Load> HeaviestOf(const LoadsByName& sums, int64_t (v1::Load::*measure)() const,
                                 size_t count) {
  std::vector<v1::Load> loads;
  for (const auto& [name, load] : sums) {
    if ((load.*measure)() > 0) loads.push_back(load);
  }
  std::stable_sort(loads.begin(), loads.end(), [measure](const v1::Load& a, const v1::Load& b) {
    return (a.*measure)() > (b.*measure)();
  });
  loads.resize(std::min(loads.size(), count));
  return loads;
}

}  // namespace

Json LoadRanking::ToJson() const {
  Json rows = Json::array();
  for (const v1::Load& load : loads) {
    rows.push_back({{"name", load.name()}, {"requests", load.requests()}, {"bytes", load.bytes()}});
  }
  return rows;
}

std::vector<LoadRanking> RankLoads(const std::vector<v1::GetActivityResponse>& answers,
                                   size_t count) {
  LoadsByName clients;
  LoadsByName paths;
  for (const v1::GetActivityResponse& answer : answers) {
    for (const v1::Load& load : answer.clients()) AddLoad(load, &clients);
    for (const v1::Load& load : answer.paths()) AddLoad(load, &paths);
  }
  return {{"clients_by_requests", "Clients with most requests in the last ten minutes", "CLIENT",
           HeaviestOf(clients, &v1::Load::requests, count)},
          {"clients_by_bytes", "Clients with most bytes in the last ten minutes", "CLIENT",
           HeaviestOf(clients, &v1::Load::bytes, count)},
          {"paths_by_requests", "Paths with most requests in the last ten minutes", "PATH",
           HeaviestOf(paths, &v1::Load::requests, count)},
          {"paths_by_bytes", "Paths with most bytes in the last ten minutes", "PATH",
           HeaviestOf(paths, &v1::Load::bytes, count)}};
}

}  // namespace pando::cli
