#include "replica/quorum_recovery.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <vector>

#include "replica/upgrade_hold.h"

namespace pando::replica {
namespace {

constexpr base::Duration kTimeForRecoveryReply = std::chrono::milliseconds(100);

}  // namespace

void QuorumRecovery::Add(const Responder& responder) {
  if (const std::string_view obstacle = FindObstacle(); !obstacle.empty()) {
    return ctx_.Refuse(
        responder, {.reason = model::Reason::kInvalidArgument, .detail = std::string(obstacle)});
  }
  due_ = std::min(due_, ctx_.now + kTimeForRecoveryReply);
  ctx_.Answer(responder, {}, {.revision = ctx_.state.applied()});
}

void QuorumRecovery::Tick() {
  if (ctx_.now >= due_ && !ctx_.shutting_down) ctx_.StopToRecoverQuorum(NewMembers());
}

std::string_view QuorumRecovery::FindObstacle() const {
  if (!ctx_.state.cluster()) return "this server has no data to go on with";
  if (ctx_.serving.state() != Serving::State::kNoLeader) {
    return "this server has a leader, or has not been without one for long enough";
  }
  const std::vector<model::ServerId> voters = ctx_.Voters();
  const auto intact = std::count_if(voters.begin(), voters.end(), [this](model::ServerId voter) {
    const io::PeerHello* hello = channels_.Of(voter);
    return voter == ctx_.options.id || (hello != nullptr && ctx_.IsMember(*hello));
  });
  if (2 * static_cast<size_t>(intact) > voters.size()) {
    return "a majority of the voters is connected with its data, and can elect a leader";
  }
  return {};
}

model::Membership QuorumRecovery::NewMembers() const {
  using Role = model::Member::Role;
  model::Membership next = ctx_.raft.membership();
  std::erase_if(next.members, [this](const auto& member) { return member.id == ctx_.options.id; });
  for (model::Member& member : next.members) {
    member.becomes_voter = member.becomes_voter || member.role == Role::kVoter;
    member.role = Role::kLearner;
    member.storage = {};
  }
  model::Member self = ctx_.options.self;
  self.role = Role::kVoter;
  const auto place = std::find_if(next.members.begin(), next.members.end(),
                                  [&](const model::Member& other) { return other.id > self.id; });
  next.members.insert(place, std::move(self));
  ApplyUpgradeHold(ctx_, &next);
  return next;
}

}  // namespace pando::replica
