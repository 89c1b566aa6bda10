#include "cli/ensemble/ensemble_status.h"

#include <algorithm>
#include <future>
#include <optional>
#include <tuple>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "model/health.h"

namespace pando::cli {
namespace {

// The servers report an unreachable voter as a follower, so its role is shown as UNKNOWN. The role
// LEARNER comes from the membership, and is known even then.
std::string ShownRole(const EnsembleStatus& status, const v1::MemberStatus& member) {
  const bool is_known = member.reachable() || status.answered.contains(member.id()) ||
                        member.role() == v1::SERVER_ROLE_LEARNER;
  return is_known ? EnumText(member.role()) : "UNKNOWN";
}

// Recomputes the lag of the servers that are cut off or slow, because they do not know what the
// others have committed. A healthy server keeps its own figure, which is more exact, because the
// servers were not asked at the same instant.
void CorrectLags(v1::StatusResponse* view) {
  int64_t committed = 0;
  for (const v1::MemberStatus& member : view->members()) {
    committed = std::max(committed, member.applied_revision() + member.lag());
  }
  for (v1::MemberStatus& member : *view->mutable_members()) {
    if (member.reachable() && member.health() == v1::MEMBER_HEALTH_HEALTHY) continue;
    member.set_lag(committed - member.applied_revision());
  }
}

const char* YesOrNo(bool yes) { return yes ? "yes" : "no"; }

std::string StatusJson(const EnsembleStatus& status) {
  const v1::StatusResponse& view = status.view;
  Json members = Json::array();
  for (const v1::MemberStatus& member : view.members()) {
    members.push_back({{"id", member.id()},
                       {"role", ShownRole(status, member)},
                       {"term", member.term()},
                       {"applied", member.applied_revision()},
                       {"lag", member.lag()},
                       {"disk_bytes", member.disk_bytes()},
                       {"version", member.version()},
                       {"reachable", member.reachable()},
                       {"answers", status.answered.contains(member.id())},
                       {"client", member.addresses().client()},
                       {"health", HealthText(member.health())},
                       {"tree_bytes", member.tree_bytes()},
                       {"tree_bytes_max", member.tree_bytes_max()}});
  }
  const Json json = {{"cluster_id", ClusterIdText(view.header().cluster_id())},
                     {"leader_id", view.leader_id()},
                     {"members", std::move(members)}};
  return Line(json) + "\n";
}

}  // namespace

absl::Status AskStatus(Connection* connection, v1::StatusResponse* response) {
  auto status = connection->ReadLocal(&v1::ClusterService::Stub::Status);
  if (!status.ok()) return status.status();
  *response = *std::move(status);
  return absl::OkStatus();
}

absl::Status AskStatusAt(const ConnectionOptions& options, v1::StatusResponse* response) {
  Connection connection(options);
  return AskStatus(&connection, response);
}

bool IsMoreRecent(const v1::StatusResponse& a, const v1::StatusResponse& b) {
  const auto rank = [](const v1::StatusResponse& response) {
    return std::tuple(response.leader_id() != 0, response.header().term(),
                      response.leader_id() == response.header().server_id());
  };
  return rank(a) > rank(b);
}

absl::StatusOr<v1::ListMembersResponse> FetchMembers(Connection* connection) {
  return connection->Read(&v1::ClusterService::Stub::ListMembers);
}

absl::StatusOr<v1::ListMembersResponse> FetchKnownMembers(Connection* connection) {
  return connection->ReadLocal(&v1::ClusterService::Stub::ListMembers);
}

absl::StatusOr<v1::DescribeServerResponse> AskDescription(Connection* connection) {
  return connection->ReadLocal(&v1::ClusterService::Stub::DescribeServer);
}

absl::StatusOr<EnsembleStatus> FetchEnsembleStatus(Connection* connection, const AskMemberAt& ask) {
  v1::StatusResponse first;
  PANDO_RETURN_IF_ERROR(AskStatus(connection, &first));
  std::vector<std::future<std::optional<v1::StatusResponse>>> asked;
  for (const v1::MemberStatus& member : first.members()) {
    const std::string& address = member.addresses().client();
    if (member.id() == first.header().server_id() || address.empty()) continue;
    asked.push_back(std::async(std::launch::async, [&ask, options = connection->OptionsForMember(
                                                              address, kStatusTimeMax)] {
      v1::StatusResponse response;
      return ask(options, &response).ok() ? std::optional(response) : std::nullopt;
    }));
  }
  std::vector<v1::StatusResponse> others;
  for (auto& one : asked) {
    if (std::optional<v1::StatusResponse> answer = one.get()) others.push_back(*std::move(answer));
  }
  return CombineStatus(first, others);
}

EnsembleStatus CombineStatus(const v1::StatusResponse& first,
                             const std::vector<v1::StatusResponse>& others) {
  EnsembleStatus status;
  std::vector<const v1::StatusResponse*> all = {&first};
  for (const v1::StatusResponse& other : others) all.push_back(&other);
  const v1::StatusResponse* best = all.front();
  for (const v1::StatusResponse* response : all) {
    if (IsMoreRecent(*response, *best)) best = response;
  }
  status.view = *best;
  for (const v1::StatusResponse* response : all) {
    const int64_t id = response->header().server_id();
    status.answered.insert(id);
    const auto own = std::find_if(response->members().begin(), response->members().end(),
                                  [&](const v1::MemberStatus& row) { return row.id() == id; });
    auto* const rows = status.view.mutable_members();
    const auto row = std::find_if(rows->begin(), rows->end(),
                                  [&](const v1::MemberStatus& r) { return r.id() == id; });
    if (own == response->members().end() || row == rows->end()) continue;
    const v1::MemberStatus seen = std::exchange(*row, *own);
    row->set_reachable(seen.reachable());
    row->set_health(seen.health());
    // A server that is still catching up may have an old membership in which it was a voter.
    const bool lost_vote = status.view.leader_id() != 0 && seen.role() == v1::SERVER_ROLE_LEARNER;
    if (lost_vote) row->set_role(seen.role());
  }
  CorrectLags(&status.view);
  return status;
}

std::string HealthText(v1::MemberHealth health) {
  if (!v1::MemberHealth_IsValid(health)) return absl::StrCat(static_cast<int>(health));
  return model::HealthName(static_cast<model::Health>(health));
}

std::string EnsembleStatusText(const EnsembleStatus& status, Format format, Columns columns) {
  if (format == Format::kJson) return StatusJson(status);
  const v1::StatusResponse& view = status.view;
  const bool all_answer = std::all_of(
      view.members().begin(), view.members().end(),
      [&](const v1::MemberStatus& member) { return status.answered.contains(member.id()); });
  Table table({{"ID", true},
               {"ROLE"},
               {.heading = "TERM", .right = true, .is_detail = true},
               {.heading = "APPLIED", .right = true, .is_detail = true},
               {"LAG", true},
               {.heading = "DISK", .right = true, .is_detail = true},
               {"VERSION"},
               {.heading = "REACHABLE", .is_detail = true},
               {.heading = "ANSWERS", .is_detail = all_answer},
               {"CLIENTS AT"},
               {"HEALTH"}});
  for (const v1::MemberStatus& member : view.members()) {
    const auto disk_bytes = static_cast<uint64_t>(member.disk_bytes());
    table.Add({absl::StrCat(member.id()), ShownRole(status, member), absl::StrCat(member.term()),
               absl::StrCat(member.applied_revision()), absl::StrCat(member.lag()),
               format == Format::kRaw ? absl::StrCat(disk_bytes) : BytesText(disk_bytes),
               member.version(), YesOrNo(member.reachable()),
               YesOrNo(status.answered.contains(member.id())), member.addresses().client(),
               HealthText(member.health())});
  }
  table.Select(columns);
  if (format == Format::kRaw) return table.Render(format);
  const std::string leader = view.leader_id() == 0
                                 ? std::string("no leader")
                                 : absl::StrCat("server ", view.leader_id(), " leads");
  return absl::StrCat("cluster ", ClusterIdText(view.header().cluster_id()), ", ", leader, "\n\n",
                      table.Render(format));
}

}  // namespace pando::cli
