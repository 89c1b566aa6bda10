#include <algorithm>
#include <cstdint>
#include <future>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/doctor/checks.h"
#include "cli/doctor/usage.h"
#include "cli/doctor/wording.h"
#include "pando/v1/namespace.grpc.pb.h"

namespace pando::cli::doctor {
namespace {

using NamespaceList = std::vector<v1::Namespace>;

// Without their members.
absl::StatusOr<NamespaceList> FetchNamespaces(Connection* connection) {
  NamespaceList all;
  v1::ListNamespacesRequest request;
  for (;;) {
    v1::ListNamespacesResponse page;
    const absl::Status listed = connection->Call(
        CallKind::kRead, &v1::NamespaceService::Stub::ListNamespaces, request, &page);
    // The answers of an old server, and of a new one beside an old one: there are no namespaces.
    const ServerError& refusal = connection->refusal();
    if (refusal.code == grpc::StatusCode::UNIMPLEMENTED || refusal.reason == "INVALID_ARGUMENT") {
      return all;
    }
    PANDO_RETURN_IF_ERROR(listed);
    for (v1::Namespace& space : *page.mutable_namespaces()) {
      space.clear_members();
      all.push_back(space);
    }
    if (!page.has_more() || page.namespaces().empty()) return all;
    request.set_after(all.back().path());
  }
}

absl::StatusOr<NamespaceList> FetchNamespacesOfMember(const ConnectionOptions& options) {
  Connection connection(options);
  return FetchNamespaces(&connection);
}

struct MostWatches {
  int64_t count = 0;
  std::vector<int64_t> servers;  // that have so many
};

// Watches are counted and limited on each server. Returns the most of each namespace, by its path.
std::map<std::string, MostWatches> FindMostWatches(const Connection& connection,
                                                   const Examination& examination, Report* report) {
  std::map<int64_t, std::future<absl::StatusOr<NamespaceList>>> asked;
  for (const MemberState& member : examination.members) {
    if (!member.silence.empty()) continue;
    asked[member.id] = std::async(std::launch::async, FetchNamespacesOfMember,
                                  OptionsForMember(connection, member.address));
  }
  std::map<std::string, MostWatches> most;
  for (const MemberState& member : examination.members) {
    const absl::StatusOr<NamespaceList> spaces =
        member.silence.empty() ? asked[member.id].get()
                               : absl::UnavailableError("its client port does not answer");
    if (!spaces.ok()) {
      report->unchecked.push_back(
          {{kNamespacesCheck},
           {member.id},
           absl::StrCat("its watches are not known: ", spaces.status().message()),
           kRunAgainLater});
      continue;
    }
    for (const v1::Namespace& space : *spaces) {
      MostWatches& known = most[space.path()];
      if (space.watches() > known.count) known = {space.watches(), {}};
      if (space.watches() == known.count) known.servers.push_back(member.id);
    }
  }
  return most;
}

// Returns false if it is near a limit.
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
  if (examination.members.empty()) {
    Unchecked& gap = report->unchecked.emplace_back(WithoutMembers(examination));
    gap.checks = {kNamespacesCheck};
    return;
  }
  const absl::StatusOr<NamespaceList> spaces = FetchNamespaces(connection);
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
    // The server of --endpoints may not be reachable at the address that it advertises.
    if (space.watches() > most.count) most = {space.watches(), {}};
    if (!JudgeNamespace(space, most, report)) passed = false;
  }
  if (passed) report->passed.emplace_back(kNamespacesCheck);
}

}  // namespace pando::cli::doctor
