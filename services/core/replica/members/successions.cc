#include "replica/members/successions.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "base/host_name.h"
#include "model/limits.h"
#include "model/lineage.h"
#include "replica/members/upgrade_hold.h"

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

void Successions::RecoverQuorum(const Responder& responder) {
  Order(Plan({}), WhyNoRecovery(), responder);
}

void Successions::Restore(const io::Restore& restore, const Responder& responder) {
  model::Succession succession = Plan(restore.additional_members);
  succession.upload = restore.upload;
  succession.above = std::max(succession.above, restore.above);
  std::string_view obstacle;
  if (!FitsLimits(succession.members.members))
    obstacle = "the ensemble would have too many members or voters";
  if (restore.storage != ctx_.options.storage) obstacle = kOtherDirectory;
  Order(std::move(succession), obstacle, responder);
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
  Order(model::Superseded{}, obstacle, responder);
}

void Successions::Order(model::RestartCause cause, std::string_view obstacle,
                        const Responder& responder) {
  if (due_ != base::kNever) obstacle = "this server is about to restart for an earlier command";
  if (!obstacle.empty()) {
    return ctx_.Refuse(
        responder, {.reason = model::Reason::kInvalidArgument, .detail = std::string(obstacle)});
  }
  cause_ = std::move(cause);
  due_ = ctx_.now() + kTimeForRecoveryReply;
  ctx_.Answer(responder, {}, {.revision = ctx_.state.applied()});
}

void Successions::Tick() {
  if (ctx_.now() >= next_deadline()) ctx_.Restart(cause_);
}

std::string_view Successions::WhyNoRecovery() const {
  if (!ctx_.state.cluster()) return "this server has no data to go on with";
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
  model::Succession plan{
      .members = ctx_.raft.membership(), .above = ctx_.LastKnown(), .term = ctx_.raft.term()};
  std::vector<model::Member>& members = plan.members.members;
  for (const model::Member& one : additional_members) {
    if (std::ranges::count(members, one.id, &model::Member::id) == 0) members.push_back(one);
  }
  std::erase_if(members, [this](const auto& member) { return member.id == ctx_.options.id; });
  for (model::Member& member : members) {
    member.becomes_voter = member.becomes_voter || member.role == Role::kVoter;
    member.role = Role::kLearner;
    member.storage = {};
  }
  members.emplace_back(ctx_.options.self).role = Role::kVoter;
  std::ranges::sort(members, {}, &model::Member::id);
  if (ctx_.state.cluster()) {
    ApplyUpgradeHold(ctx_, &plan.members);
    // A server at another address may run on a copy, to rehearse. It begins a line of its own, for
    // which no server of the original gives up its data.
    const model::Member* own = ctx_.raft.membership().Find(ctx_.options.id);
    const bool is_in_place =
        own != nullptr && base::SameAddress(own->peer_address, ctx_.options.self.peer_address);
    plan.origin = model::OriginOfSuccessor(
        ctx_.state.cluster(), is_in_place ? ctx_.state.origin().of_restore() : ctx_.rng.Next());
  }
  return plan;
}

}  // namespace pando::replica
