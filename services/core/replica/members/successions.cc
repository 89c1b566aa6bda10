#include "replica/members/successions.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "model/limits.h"
#include "model/lineage.h"
#include "model/mutant.h"
#include "replica/members/upgrade_hold.h"
#include "replica/sessions/longest_lease.h"

namespace pando::replica {
namespace {

constexpr base::Duration kTimeForRecoveryReply = std::chrono::milliseconds(100);
constexpr char kOtherDirectory[] = "this server has another data directory than storage_id names";

bool FitsLimits(const std::vector<model::Member>& members) {
  const auto other_voters = std::ranges::count(members, true, &model::Member::becomes_voter);
  return members.size() <= model::kMembersMax &&
         static_cast<size_t>(other_voters) < model::kVotersMax;
}

}  // namespace

void Successions::RecoverQuorum(const io::RecoverQuorum& recover, const Responder& responder) {
  model::Succession succession = Plan({});
  succession.above = recover.above;
  succession.finish_within_ms = recover.finish_within_ms;
  const bool is_meant = !recover.storage || recover.storage == ctx_.options.storage;
  Order(std::move(succession), is_meant ? WhyNoRecovery() : kOtherDirectory, responder);
}

void Successions::Restore(const io::Restore& restore, const Responder& responder) {
  model::Succession succession = Plan(restore.additional_members);
  succession.upload = restore.upload;
  succession.above = restore.above;
  succession.finish_within_ms = restore.finish_within_ms;
  std::string_view obstacle;
  if (!FitsLimits(succession.members.members))
    obstacle = "the ensemble would have too many members or voters";
  if (restore.storage != ctx_.options.storage) obstacle = kOtherDirectory;
  Order(std::move(succession), obstacle, responder);
}

void Successions::Finish(const io::FinishSuccessor& finish, const Responder& responder) {
  if (finish.successor != ctx_.state.cluster())
    return Refuse("this server does not have the data of that successor", responder);
  if (finish.postpones) {
    postponed_at_ = ctx_.now();
  } else if (unfinished_) {
    if (const absl::Status stored = FinishSuccessor(finish); !stored.ok())
      return Refuse(absl::StrCat("cannot finish the successor: ", stored.message()), responder);
  }
  ctx_.Answer(responder, {}, {.revision = ctx_.state.applied()});
}

absl::Status Successions::FinishSuccessor(const io::FinishSuccessor& finish) {
  std::vector<model::Predecessor> predecessors = unfinished_->predecessors;
  if (!predecessors.empty()) {
    model::Predecessor& replaced = predecessors.front();
    replaced.given_up = std::max(replaced.given_up, finish.last_log);
    for (model::Member& member : replaced.members.members) {
      if (std::ranges::count(finish.replaced, member.storage) == 0) continue;
      member.storage = {};
      member.peer_address.clear();
    }
  }
  PANDO_RETURN_IF_ERROR(peers_.rivals().Finish(std::move(predecessors)));
  unfinished_.reset();
  peers_.Invalidate();
  ctx_.LogEvent("the command has finished the successor, and this server is its only voter");
  return absl::OkStatus();
}

void Successions::Follow(const io::FollowSuccessor& follow, const Responder& responder) {
  if (!follow.storage || follow.successor == ctx_.state.cluster()) {
    peers_.Vouch(follow.successor);
    return ctx_.Answer(responder, {}, {.revision = ctx_.state.applied()});
  }
  std::string_view obstacle;
  if (ctx_.options.cluster && !model::IsOrReplaces(follow.successor, ctx_.options.cluster)) {
    obstacle = "this server's --cluster-id names another ensemble";
  }
  if (follow.storage != ctx_.options.storage) obstacle = kOtherDirectory;
  Order(model::Superseded{follow.source}, obstacle, responder);
}

void Successions::Order(model::RestartCause cause, std::string_view obstacle,
                        const Responder& responder) {
  if (due_ != base::kNever) obstacle = "this server is about to restart for an earlier command";
  if (unfinished_) obstacle = "this server waits for an earlier command to finish its successor";
  if (!obstacle.empty()) return Refuse(obstacle, responder);
  cause_ = std::move(cause);
  due_ = ctx_.now() + kTimeForRecoveryReply;
  ctx_.Answer(responder, {}, {.revision = ctx_.state.applied()});
}

void Successions::Refuse(std::string_view obstacle, const Responder& responder) {
  ctx_.Refuse(responder,
              {.reason = model::Reason::kInvalidArgument, .detail = std::string(obstacle)});
}

base::Instant Successions::next_deadline() const {
  // No deadline is needed while the worker has the state. The end of its job is an event, after
  // which Tick runs again.
  const bool needs_state = std::holds_alternative<model::Succession>(cause_);
  if (ctx_.shutting_down() || (needs_state && ctx_.state.on_worker())) return base::kNever;
  if (!unfinished_) return due_;
  return postponed_at_ + std::chrono::milliseconds(unfinished_->finish_within_ms);
}

void Successions::Tick() {
  if (ctx_.now() < next_deadline()) return;
  if (unfinished_) {
    const bool needs_command =
        unfinished_->finish_within_ms != 0 && !Is(model::Mutant::kUnfinishedCounts);
    if (!needs_command && FinishSuccessor({}).ok()) return;
    return ctx_.Restart(model::Reload{"no command has finished the successor in time"});
  }
  // The log and the term may have advanced since the command ordered the succession, so update
  // them.
  if (auto* succession = std::get_if<model::Succession>(&cause_)) {
    succession->above = std::max(succession->above, ctx_.LastKnown());
    succession->term = ctx_.raft.term();
    succession->predecessors = peers_.rivals().PredecessorsOfSuccessor();
    succession->longest_lease_ms = LongestLeaseMs(ctx_);
  }
  ctx_.Restart(cause_);
}

std::string_view Successions::WhyNoRecovery() const {
  if (!ctx_.state.cluster()) return "this server has no data to go on with";
  if (ctx_.lineage->stopped_for) return {};
  if (ctx_.serving->state() != Serving::State::kNoLeader) {
    return "this server has a leader, or has not been without one for long enough";
  }
  const std::vector<model::ServerId> voters = ctx_.Voters();
  const auto intact = std::count_if(voters.begin(), voters.end(), [this](model::ServerId voter) {
    const io::PeerHello* hello = peers_.channels().Of(voter);
    return voter == ctx_.options.id || (hello != nullptr && ctx_.IsMember(*hello));
  });
  if (2 * static_cast<size_t>(intact) > voters.size()) {
    return "a majority of the voters is connected with its data, and can elect a leader";
  }
  return {};
}

model::Succession Successions::Plan(const std::vector<model::Member>& additional_members) const {
  using Role = model::Member::Role;
  model::Succession plan{.members = ctx_.raft.membership(),
                         .configured = ctx_.options.cluster,
                         .random = ctx_.rng.Next()};
  std::vector<model::Member>& members = plan.members.members;
  for (const model::Member& one : additional_members) {
    if (std::ranges::count(members, one.id, &model::Member::id) != 0) continue;
    members.push_back(one);
    if (Is(model::Mutant::kRolesFromFlags))
      members.back().becomes_voter = ctx_.options.initial_membership.Find(one.id) != nullptr;
  }
  std::erase_if(members, [this](const auto& member) { return member.id == ctx_.options.id; });
  for (model::Member& member : members) {
    member.becomes_voter = member.becomes_voter || member.role == Role::kVoter;
    member.role = Role::kLearner;
    member.storage = {};
  }
  members.emplace_back(ctx_.options.self).role = Role::kVoter;
  std::ranges::sort(members, {}, &model::Member::id);
  if (ctx_.state.cluster()) ApplyUpgradeHold(ctx_, &plan.members);
  return plan;
}

}  // namespace pando::replica
