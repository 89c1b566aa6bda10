#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/text.h"
#include "cli/doctor/checks.h"
#include "cli/doctor/usage.h"
#include "cli/doctor/wording.h"
#include "cli/subtree/reads.h"

namespace pando::cli::doctor {
namespace {

using NamespaceList = std::vector<v1::Namespace>;

struct MostWatches {
  int64_t count = 0;
  std::vector<int64_t> servers;  // those that have `count` watches
};

// Watches are counted and limited per server. Returns, by each namespace's path, the highest count
// on any server.
std::map<std::string, MostWatches> FindMostWatches(const Connection& connection,
                                                   const Examination& examination, Report* report) {
  std::map<std::string, MostWatches> most;
  for (auto& [id, answer] : AskEachMember(connection, examination, FetchAllNamespaces)) {
    const absl::StatusOr<NamespaceList> spaces = answer.get();
    if (!spaces.ok()) {
      report->unchecked.push_back(
          {{kNamespacesCheck},
           {id},
           absl::StrCat("its watches are not known: ", spaces.status().message()),
           kRunAgainLater});
      continue;
    }
    for (const v1::Namespace& space : *spaces) {
      MostWatches& known = most[space.path()];
      if (space.watches() > known.count) known = {space.watches(), {}};
      if (space.watches() == known.count) known.servers.push_back(id);
    }
  }
  return most;
}

// Returns false if the namespace is near one of its limits.
bool JudgeNamespace(const v1::Namespace& space, const MostWatches& watches, Report* report) {
  const v1::NamespaceLimits& limits = space.limits();
  const struct {
    const char* name;
    int64_t used;
    int64_t limit;
    std::vector<int64_t> servers;
  } sizes[] = {{"nodes", space.nodes(), limits.max_nodes(), {}},
               {"bytes", space.bytes(), limits.max_bytes(), {}},
               {"sessions", space.sessions(), limits.max_sessions(), {}},
               {"watches", watches.count, limits.max_watches(), watches.servers}};
  bool has_room = true;
  for (const auto& size : sizes) {
    if (!IsAbove(size.used, 80, size.limit)) continue;
    has_room = false;
    report->Add({.severity = Severity::kWarning,
                 .code = "namespace-near-limit",
                 .servers = size.servers,
                 .problem = absl::StrCat("the namespace ", base::Quoted(space.path()), " has ",
                                         size.used, " of at most ", size.limit, " ", size.name),
                 .advice = absl::StrCat("Tell its owners, or raise --max-", size.name,
                                        " with `pando namespace set`."),
                 .check = kNamespacesCheck});
  }
  return has_room;
}

}  // namespace

void CheckNamespaces(Connection* connection, const Examination& examination, Report* report) {
  if (examination.members.empty() || examination.has_only_public_status) {
    Unchecked& gap = report->unchecked.emplace_back(WithoutMembers(examination));
    gap.checks = {kNamespacesCheck};
    // A caller who may read only the public status should still get a clean exit status.
    gap.affects_status = examination.members.empty();
    return;
  }
  const absl::StatusOr<NamespaceList> spaces = FetchAllNamespaces(connection);
  if (!spaces.ok()) {
    report->unchecked.push_back(
        {{kNamespacesCheck}, {}, absl::StrCat(spaces.status().message()), kRunAgainLater});
    return;
  }
  const size_t gaps = report->unchecked.size();
  const auto limits_watches = [](const v1::Namespace& one) {
    return one.limits().max_watches() > 0;
  };
  std::map<std::string, MostWatches> watches;
  if (std::any_of(spaces->begin(), spaces->end(), limits_watches)) {
    watches = FindMostWatches(*connection, examination, report);
  }
  bool passed = report->unchecked.size() == gaps;
  for (const v1::Namespace& space : *spaces) {
    MostWatches& most = watches[space.path()];
    // The first answer counts too, because its server may be missing from `watches`: it may not be
    // reachable at the address that it advertises.
    if (space.watches() > most.count) most = {space.watches(), {}};
    if (!JudgeNamespace(space, most, report)) passed = false;
  }
  if (passed) report->passed.emplace_back(kNamespacesCheck);
}

}  // namespace pando::cli::doctor
