#include "cli/ensemble/succession_steps.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/quantity.h"
#include "base/text.h"
#include "cli/output/output.h"

namespace pando::cli {
namespace {

constexpr std::chrono::seconds kPostponementInterval{1};

int64_t FinishWithinMs(std::chrono::milliseconds timeout) {
  return std::clamp<std::chrono::milliseconds>(timeout, SuccessionSteps::kFinishWithinMin,
                                               std::chrono::hours(1))
      .count();
}

// Returns null if the server has not answered.
const v1::StatusResponse* FindStatus(const ServerStatuses& statuses, int64_t id) {
  const auto found = statuses.find(id);
  return found == statuses.end() ? nullptr : &found->second;
}

}  // namespace

std::chrono::milliseconds LongestLease(const std::map<int64_t, Survey::Answer>& servers) {
  int64_t longest_ms = 0;
  for (const auto& [id, server] : servers)
    longest_ms = std::max(longest_ms, server.status.server().longest_lease_ms());
  return std::chrono::milliseconds(longest_ms);
}

SuccessionSteps::SuccessionSteps(const RestorePlan& plan, uint64_t upload, int64_t above,
                                 std::chrono::milliseconds timeout)
    : servers_(plan.servers), first_(plan.first) {
  v1::RestoreRequest request;
  request.set_storage_id(Planned(first_).storage_id());
  request.set_upload_id(upload);
  request.set_above_revision(std::max(above, plan.last_revision));
  request.set_finish_within_ms(FinishWithinMs(timeout));
  request.mutable_additional_members()->Add(plan.additional_members.begin(),
                                            plan.additional_members.end());
  order_ = ServerCall{first_, std::move(request)};
  for (const auto& [id, server] : servers_) {
    awaited_.insert(id);
    NoteLog(server.status);
    if (id != first_ && !plan.replaced_last.contains(id)) replaced_first_.insert(id);
  }
}

SuccessionSteps::SuccessionSteps(const RecoveryPlan& plan, std::chrono::milliseconds timeout)
    : servers_(plan.servers), first_(plan.survivor), replaced_first_(plan.rivals) {
  if (plan.has_leader) {
    stage_ = Stage::kFollowing;
    successor_ = plan.cluster;
    return;
  }
  v1::RecoverQuorumRequest request;
  request.set_storage_id(Planned(first_).storage_id());
  request.set_finish_within_ms(FinishWithinMs(timeout));
  for (const auto& [id, server] : servers_) {
    request.set_above_revision(std::max(request.above_revision(), Planned(id).last_log_revision()));
    NoteLog(server.status);
  }
  order_ = ServerCall{first_, std::move(request)};
  awaited_ = {first_};
}

std::vector<ServerCall> SuccessionSteps::Next(const ServerStatuses& statuses, base::Instant now) {
  obstacle_.clear();
  waits_for_leases_ = false;
  if (stage_ == Stage::kFollowing) return Follow(statuses);
  for (const auto& [id, status] : statuses) {
    NoteLog(status);
    lease_ = std::max(lease_, std::chrono::milliseconds(status.server().longest_lease_ms()));
  }
  if (stage_ == Stage::kBuilding) CheckBuilt(statuses);
  return stage_ == Stage::kFinishing ? Finish(statuses, now) : std::vector<ServerCall>();
}

void SuccessionSteps::NoteLog(const v1::StatusResponse& status) {
  if (status.header().cluster_id() != servers_.at(first_).cluster()) return;
  newest_log_ = std::max(
      newest_log_, std::pair(status.server().last_log_term(), status.server().last_log_revision()));
}

void SuccessionSteps::CheckBuilt(const ServerStatuses& statuses) {
  const v1::StatusResponse* const status = FindStatus(statuses, first_);
  if (status == nullptr || status->server().start_id() == Planned(first_).start_id()) return;
  const v1::ServerState& now = status->server();
  // A new storage id alone does not prove success: a server with a failing disk may have been
  // repaired by the old ensemble instead, which `lost_data` shows.
  if (now.storage_id() == Planned(first_).storage_id() || now.lost_data() ||
      !now.restore_error().empty()) {
    result_ = absl::FailedPreconditionError(absl::StrCat(
        "server ", first_, " still runs with its old data, and nothing was changed: ",
        now.restore_error().empty() ? "its log says why" : base::Printable(now.restore_error())));
  } else if (status->header().cluster_id() != 0) {
    successor_ = status->header().cluster_id();
    stage_ = Stage::kFinishing;
  }
}

std::vector<ServerCall> SuccessionSteps::Finish(const ServerStatuses& statuses, base::Instant now) {
  const v1::StatusResponse* const first = FindStatus(statuses, first_);
  if (first == nullptr) {
    WaitFor(first_, statuses);
    return {};
  }
  if (first->header().cluster_id() != successor_) {
    result_ = absl::AbortedError(absl::StrCat(
        "server ", first_,
        " has gone back to its old data, because it has restarted or the other servers took too "
        "long; see `pando doctor`, and run this command again",
        refusals_.empty() ? "" : ". " + refusals_.begin()->second));
    return {};
  }
  if (!first->server().has_unfinished_successor()) {
    stage_ = Stage::kFollowing;
    return Follow(statuses);
  }
  std::vector<ServerCall> calls;
  v1::FinishSuccessorRequest finish;
  for (const int64_t id : replaced_first_) {
    if (IsReplaced(id, statuses)) {
      finish.add_replaced_storage_ids(Planned(id).storage_id());
      continue;
    }
    WaitFor(id, statuses);
    const v1::StatusResponse* const status = FindStatus(statuses, id);
    if (status != nullptr && MayReplace(*status))
      calls.push_back(FollowCall(id, status->server().storage_id()));
  }
  if (!obstacle_.empty()) {
    without_majority_since_ = base::kNever;
    return calls;
  }
  without_majority_since_ = std::min(without_majority_since_, now);
  if (!skips_leases_ && now < without_majority_since_ + lease_) return Postpone(now);
  finish.set_successor_id(successor_);
  finish.set_last_log_term(newest_log_.first);
  finish.set_last_log_revision(newest_log_.second);
  return {{first_, std::move(finish)}};
}

// The first server is given more time again and again, and not the whole lease at once. So it goes
// back to its old data just as soon if the command is interrupted while it waits.
std::vector<ServerCall> SuccessionSteps::Postpone(base::Instant now) {
  waits_for_leases_ = true;
  if (now < next_postponement_) return {};
  next_postponement_ = now + kPostponementInterval;
  v1::FinishSuccessorRequest request;
  request.set_successor_id(successor_);
  request.set_postpone(true);
  return {{first_, std::move(request)}};
}

std::vector<ServerCall> SuccessionSteps::Follow(const ServerStatuses& statuses) {
  std::vector<ServerCall> calls;
  for (const auto& [id, planned] : servers_) {
    const v1::StatusResponse* const status = FindStatus(statuses, id);
    const bool serves = status != nullptr && status->header().cluster_id() == successor_ &&
                        status->server().not_serving().empty();
    const bool is_awaited =
        awaited_.contains(id) || (replaced_first_.contains(id) && !IsReplaced(id, statuses));
    if (!serves && is_awaited) WaitFor(id, statuses);
    if (status == nullptr || status->header().cluster_id() == successor_) continue;
    if (IsReplaced(id, statuses)) {
      // A server without --cluster-id would not join the successor by itself, so it is told to.
      if (status->server().configured_cluster_id() == 0) calls.push_back(FollowCall(id, 0));
    } else if (MayReplace(*status)) {
      calls.push_back(FollowCall(id, status->server().storage_id()));
    }
  }
  if (obstacle_.empty()) result_ = successor_;
  return calls;
}

bool SuccessionSteps::IsReplaced(int64_t id, const ServerStatuses& statuses) const {
  const bool was_empty = Planned(id).last_log_revision() == 0;
  const v1::StatusResponse* const status = FindStatus(statuses, id);
  if (status == nullptr) return was_empty;
  if (status->header().cluster_id() != 0) return status->header().cluster_id() == successor_;
  return was_empty || status->server().storage_id() != Planned(id).storage_id();
}

// The cluster id is checked as well as the storage id, because a server that has set its data aside
// may since have got a new copy from the old ensemble.
bool SuccessionSteps::MayReplace(const v1::StatusResponse& status) const {
  const v1::ServerState& planned = Planned(status.server().id());
  const uint64_t cluster = status.header().cluster_id();
  if (status.server().storage_id() == planned.storage_id() &&
      (planned.last_log_revision() != 0 || status.members_size() == 1)) {
    return true;
  }
  return cluster != 0 && std::ranges::any_of(servers_, [cluster](const auto& server) {
           return server.second.cluster() == cluster;
         });
}

ServerCall SuccessionSteps::FollowCall(int64_t id, uint64_t storage) const {
  v1::FollowSuccessorRequest request;
  request.set_storage_id(storage);
  request.set_successor_id(successor_);
  if (stage_ == Stage::kFinishing) request.set_source_storage_id(Planned(first_).storage_id());
  return {id, std::move(request)};
}

void SuccessionSteps::OnResponse(const ServerCall& call, const absl::Status& status) {
  if (!absl::IsInvalidArgument(status) && !absl::IsPermissionDenied(status)) return;
  refusals_[call.server] = absl::StrCat("Server ", call.server, " has said: ", status.message());
}

void SuccessionSteps::WaitFor(int64_t id, const ServerStatuses& statuses) {
  const v1::StatusResponse* const status = FindStatus(statuses, id);
  std::string why = "it does not answer";
  if (status != nullptr) {
    why = status->server().not_serving().empty()
              ? "it still serves cluster " + ClusterIdText(status->header().cluster_id())
              : base::Printable(status->server().not_serving());
  }
  obstacle_ = absl::StrCat("server ", id, ": ", why);
  if (refusals_.contains(id)) absl::StrAppend(&obstacle_, ". ", refusals_.at(id));
}

absl::Status SuccessionSteps::TimeoutError(std::chrono::milliseconds waited) const {
  const std::string after = absl::StrCat("after ", base::FormatDuration(waited), ", ");
  switch (stage_) {
    case Stage::kBuilding:
      return absl::AbortedError(absl::StrCat(
          after, "server ", first_,
          " has not come back with the new data, and will keep its old data. See its log, and run "
          "this command again; a large tree may need a longer --timeout"));
    case Stage::kFinishing:
      return absl::AbortedError(absl::StrCat(after, "the command still waits for ", obstacle_,
                                             ". See `pando doctor`, and run it again"));
    case Stage::kFollowing:
      break;
  }
  return absl::FailedPreconditionError(
      absl::StrCat("cluster ", ClusterIdText(successor_), " has replaced the old data, but ", after,
                   "it still lacks ", obstacle_, ". See `pando doctor`"));
}

}  // namespace pando::cli
