#include "replica/members/membership_changes.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/host_name.h"
#include "codec/membership.h"
#include "model/config_text.h"
#include "model/limits.h"
#include "model/machine_version.h"
#include "model/mutant.h"
#include "replica/members/upgrade_hold.h"

namespace pando::replica {
namespace {

using model::Error;
using model::Reason;

// The channels of a server that has asked for its own removal stay open this long, so that it gets
// the reply.
constexpr base::Duration kRemovedChannelGrace = std::chrono::seconds(1);

Error NoSuchMember(model::ServerId id) {
  return {.reason = Reason::kNoNode, .detail = absl::StrCat("there is no member ", id.value())};
}

Error NoMajority() {
  return {.reason = Reason::kBehind,
          .detail = "too few of the remaining voters respond: they could commit nothing"};
}

// Returns the member `row` with the addresses and versions that its server has announced. The
// member keeps its listing (model/membership.h), unless it has moved to addresses other than the
// listed ones.
model::Member WithAnnouncement(const model::Member& row, model::Member announced) {
  const bool moved = !base::SameAddress(row.peer_address, announced.peer_address) ||
                     row.zookeeper_address != announced.zookeeper_address;
  const bool same_host =
      !row.storage || base::SameAddress(row.listing.peer_address, announced.peer_address);
  const bool as_listed = same_host && model::RunsAt(announced, row.listing);
  announced.id = row.id;
  announced.role = row.role;
  announced.becomes_voter = row.becomes_voter;
  announced.listing = !moved || as_listed ? row.listing : model::Listing();
  return announced;
}

// Returns true if the leader can judge a change of the members. A new leader first has to find out
// which voters respond, and gives each an election timeout for its first answer.
bool MayChangeMembers(const Context& ctx) {
  if (!ctx.IsLeaderReady() || ctx.state.on_worker()) return false;
  const std::vector<model::ServerId> voters = ctx.Voters();
  return std::none_of(voters.begin(), voters.end(), [&](model::ServerId voter) {
    const raft::Progress* progress = ctx.raft.FindProgress(voter);
    return progress != nullptr && !progress->HasAnswered() &&
           ctx.now() < progress->heard + ctx.options.raft.election_max;
  });
}

}  // namespace

void MembershipChanges::Execute(model::ServerId from, const io::AdminRequest& request) {
  Execute(Origin{.from = from, .id = request.id, .config = request.config}, request.operation);
}

void MembershipChanges::Execute(Origin origin, const io::AdminOperation& operation) {
  const bool changes = !std::holds_alternative<io::TransferLeadership>(operation);
  if (changes && !MayChangeMembers(ctx_)) {
    deferred_operations_.emplace_back(origin, operation);
    return;
  }
  std::visit([&](const auto& o) { Execute(origin, o); }, operation);
}

void MembershipChanges::ExecuteDeferred() {
  if (deferred_operations_.empty() || !MayChangeMembers(ctx_)) return;
  for (const auto& [origin, operation] : std::exchange(deferred_operations_, {})) {
    Execute(origin, operation);
  }
}

void MembershipChanges::Execute(Origin origin, const io::AddMember& add) {
  model::Membership next = ctx_.raft.membership();
  const model::Member* known = next.Find(add.member.id);
  if (known != nullptr) {
    const bool same = known->peer_address == add.member.peer_address &&
                      (!add.member.storage || known->storage == add.member.storage);
    Error error;
    if (!same) {
      error = {
          .reason = Reason::kNodeExists,
          .detail = absl::StrCat("member ", known->id.value(), " is at ", known->peer_address)};
    }
    if (same && add.member.becomes_voter && origin.id != 0) {
      return Execute(
          origin, io::ChangeMember{.id = known->id, .role = io::ChangeMember::Role::kBecomesVoter});
    }
    return ReplyOnceApplied(origin, std::move(error));
  }
  if (origin.id == 0 && peers_.WasRemoved(add.member)) return;
  if (!ctx_.options.has_peer_port) {
    return Reply(origin, {.reason = Reason::kInvalidArgument,
                          .detail = "this server has no peer port: restart it with --listen-peer"});
  }
  if (next.members.size() >= model::kMembersMax) {
    Reply(origin,
          {.reason = Reason::kInvalidArgument,
           .detail = absl::StrCat("an ensemble has at most ", model::kMembersMax, " members")});
    return;
  }
  model::Member member = add.member;
  member.role = model::Member::Role::kLearner;
  if (Error error = CheckVoterLimit(add.member); member.becomes_voter && !error.ok()) {
    if (origin.id != 0) return Reply(origin, std::move(error));
    member.becomes_voter = false;
  }
  const auto place = std::find_if(next.members.begin(), next.members.end(),
                                  [&](const model::Member& other) { return other.id > member.id; });
  next.members.insert(place, std::move(member));
  Propose(origin, next);
}

void MembershipChanges::Execute(Origin origin, const io::PromoteMember& promote) {
  if (ctx_.raft.membership().Find(promote.id) == nullptr) peers_.Invite(promote.id);
  Execute(origin, io::ChangeMember{.id = promote.id, .role = io::ChangeMember::Role::kVoter});
}

void MembershipChanges::Execute(Origin origin, const io::ChangeMember& change) {
  using Role = model::Member::Role;
  model::Membership next = ctx_.raft.membership();
  model::Member* member = next.Find(change.id);
  if (member == nullptr) return ReplyOnceApplied(origin, NoSuchMember(change.id));
  const model::Member before = *member;
  const bool has_role = change.role != io::ChangeMember::Role::kUnchanged;
  if (has_role) {
    const bool votes = change.role != io::ChangeMember::Role::kLearner;
    const bool may_vote = before.role == Role::kVoter || HasCaughtUp(before);
    if (votes && !may_vote && change.role == io::ChangeMember::Role::kVoter) {
      return Reply(
          origin, {.reason = Reason::kBehind,
                   .detail = absl::StrCat("member ", change.id.value(), " has not caught up yet")});
    }
    if (Error error = CheckVoterLimit(before); votes && !error.ok()) {
      return Reply(origin, std::move(error));
    }
    member->role = votes && may_vote ? Role::kVoter : Role::kLearner;
    member->becomes_voter = votes && !may_vote;
  }
  if (!change.listing.empty()) member->listing = change.listing;
  if (*member == before && (has_role || !change.listing.empty())) {
    return ReplyOnceApplied(origin, {});
  }
  // A member that is running keeps the peer address that it has announced, or the ensemble could no
  // longer reach it. Only a member that is down gets the address of its new listing.
  const bool runs = change.id == ctx_.options.id || peers_.channels().Of(change.id) != nullptr;
  if (!change.listing.empty() && !runs) member->peer_address = change.listing.peer_address;
  if (member->role != before.role) {
    if (change.id == ctx_.options.id) return HandOverFirst(origin);
    if (!ctx_.raft.HasRespondingMajority(next)) return Reply(origin, NoMajority());
  }
  Propose(origin, next);
}

// A healthy learner has reached what was the end of this leader's log at some time after it became
// a member. That includes every committed entry that a server with its id has ever acknowledged.
bool MembershipChanges::HasCaughtUp(const model::Member& learner) const {
  return peers_.health().Of(learner) == model::Health::kHealthy ||
         Is(model::Mutant::kPromotedTooEarly);
}

// Returns an error if making `learner` a voter would exceed kVotersMax. Other learners that are to
// become voters count as voters, so that none of them waits for ever.
Error MembershipChanges::CheckVoterLimit(const model::Member& learner) const {
  size_t others = 0;
  for (const model::Member& member : ctx_.raft.membership().members) {
    others += member.id != learner.id &&
              (member.role == model::Member::Role::kVoter || member.becomes_voter);
  }
  if (others < model::kVotersMax) return {};
  return {.reason = Reason::kInvalidArgument,
          .detail = absl::StrCat("an ensemble has at most ", model::kVotersMax, " voters")};
}

void MembershipChanges::Execute(Origin origin, const io::RemoveMember& remove) {
  model::Membership next = ctx_.raft.membership();
  const model::Member* member = next.Find(remove.id);
  if (member == nullptr) return ReplyOnceApplied(origin, NoSuchMember(remove.id));
  if (remove.id == ctx_.options.id) return HandOverFirst(origin);
  std::erase_if(next.members, [&](const model::Member& other) { return other.id == remove.id; });
  if (!ctx_.raft.HasRespondingMajority(next)) return Reply(origin, NoMajority());
  Propose(origin, next);
}

// A leader does not remove or demote itself, but transfers the leadership. The server that sent the
// request then repeats it to the next leader.
void MembershipChanges::HandOverFirst(Origin origin) {
  if (Error error = CheckConfig(origin); !error.ok()) return Reply(origin, std::move(error));
  if (ctx_.raft.transferring() || ctx_.raft.TransferLeadership(ctx_.now(), {}).ok()) return;
  Reply(origin, {.reason = Reason::kInvalidArgument, .detail = "there is no other voter to lead"});
}

void MembershipChanges::Execute(Origin origin, const io::TransferLeadership& transfer) {
  if (transfer.to == ctx_.options.id) return Reply(origin, {}, ctx_.state.applied());
  if (transfer.to && ctx_.raft.membership().Find(transfer.to) == nullptr) {
    return Reply(origin, NoSuchMember(transfer.to));
  }
  const absl::Status started = ctx_.raft.TransferLeadership(ctx_.now(), transfer.to);
  if (!started.ok() && !absl::IsAborted(started)) {
    return Reply(origin, {.reason = Reason::kInvalidArgument,
                          .detail = static_cast<std::string>(started.message())});
  }
  requested_transfers_.push_back(origin);
}

// If the caller has named a revision of the configuration, checks that it is the current one. The
// check also fails while a change is not applied yet, because the caller may not know of that
// change.
Error MembershipChanges::CheckConfig(const Origin& origin) const {
  if (!origin.config) return {};
  if (ctx_.raft.membership_index() > ctx_.state.applied()) {
    return {.reason = Reason::kConfigInProgress, .detail = "the membership is being changed"};
  }
  if (ctx_.state.machine().config_revision() == origin.config) return {};
  return {.reason = Reason::kBadVersion,
          .detail = "the configuration has changed meanwhile",
          .expected = static_cast<int64_t>(origin.config.value()),
          .actual = static_cast<int64_t>(ctx_.state.machine().config_revision().value())};
}

void MembershipChanges::Propose(Origin origin, model::Membership next) {
  if (Error error = CheckConfig(origin); !error.ok()) return Reply(origin, std::move(error));
  ApplyUpgradeHold(ctx_, &next);
  if (ctx_.state.version() >= model::kRetiredStoragesVersion &&
      !Is(model::Mutant::kRemovalForgotten)) {
    Retired::Append(ctx_.raft.membership(), next, &next.retired);
  }
  const absl::StatusOr<model::Revision> index =
      ctx_.raft.Propose(ctx_.now(), model::EntryKind::kMembership, codec::EncodeMembership(next));
  if (index.ok()) {
    deferred_replies_[*index].push_back({origin, {}});
    peers_.OnMembershipProposed(next);
    return;
  }
  Reply(origin,
        {.reason = absl::IsAborted(index.status()) ? Reason::kConfigInProgress : Reason::kNoLeader,
         .detail = static_cast<std::string>(index.status().message())});
}

// Replies once the newest membership is applied, because `error` depends on it.
void MembershipChanges::ReplyOnceApplied(Origin origin, Error error) {
  const model::Revision index = ctx_.raft.membership_index();
  if (index <= ctx_.state.applied()) return Reply(origin, std::move(error), index);
  deferred_replies_[index].push_back({origin, std::move(error)});
}

void MembershipChanges::Reply(Origin origin, Error error, model::Revision revision) {
  if (origin.id == 0) return;
  io::AdminReply reply{origin.id, std::move(error), revision, ctx_.raft.leader()};
  if (!origin.from) return reply_to_self_(reply);
  ctx_.Enqueue(origin.from, std::move(reply));
}

void MembershipChanges::OnMembershipApplied(model::Revision revision) {
  if (const auto replies = deferred_replies_.extract(revision)) {
    for (const DeferredReply& reply : replies.mapped()) {
      Reply(reply.origin, reply.error, revision);
      const bool removed =
          reply.origin.from && ctx_.raft.membership().Find(reply.origin.from) == nullptr;
      if (removed) recheck_channels_at_ = ctx_.now() + kRemovedChannelGrace;
    }
  }
  // Refuses the channels of removed servers, which tells those servers why they are disconnected.
  if (ctx_.IsLeader() && recheck_channels_at_ == base::kNever) peers_.RecheckChannels();
  peers_.ReviewSoon();  // the next change may have waited for this one
}

void MembershipChanges::Tick() {
  for (const Origin& origin : std::exchange(requested_transfers_, {})) {
    Reply(origin, {.reason = Reason::kTimeout,
                   .detail = "the chosen server did not take over the leadership in time"});
  }
  if (ctx_.now() < recheck_channels_at_) return;
  recheck_channels_at_ = base::kNever;
  peers_.RecheckChannels();
}

void MembershipChanges::FollowAnnouncements() {
  if (ctx_.raft.transferring()) return;
  model::Membership next = ctx_.raft.membership();
  for (model::Member& member : next.members) {
    const io::PeerHello* hello = peers_.FindServerOf(member);
    const bool is_self = member.id == ctx_.options.id;
    if (!is_self && hello == nullptr) continue;
    model::Member described = WithAnnouncement(member, is_self ? peers_.Self() : hello->self);
    if (!is_self) described.storage = hello->storage;
    // --join-as counts only for a member that has never announced itself, which has no versions.
    // The members of a successor have no storage ids either, but keep their roles.
    if (!is_self && !member.storage && member.version_max == 0 && hello->wants_vote) {
      described.becomes_voter = CheckVoterLimit(member).ok();
    }
    member = std::move(described);
    ApplyUpgradeHold(ctx_, &next);
    if (next != ctx_.raft.membership()) return Propose({}, next);
  }
  for (model::Member& joiner : peers_.Joiners()) {
    if (peers_.WasRemoved(joiner)) continue;
    return Execute(Origin{}, io::AddMember{std::move(joiner)});
  }
  RepairOrPromote();
}

void MembershipChanges::RepairOrPromote() {
  using Role = model::Member::Role;
  if (!ctx_.IsLeaderReady() || ctx_.raft.membership_index() > ctx_.raft.committed()) return;
  for (const model::Member& member : ctx_.raft.membership().members) {
    model::Member changed = member;
    std::string event = absl::StrCat("server ", member.id.value());
    if (const io::PeerHello* hello = peers_.FindReplacement(member)) {
      changed = WithAnnouncement(member, hello->self);
      changed.storage = hello->storage;
      if (member.role == Role::kVoter && !Is(model::Mutant::kReplacementKeepsVote)) {
        changed.role = Role::kLearner;
        changed.becomes_voter = true;
      }
      event += " has come back without its data, and is a learner until it has caught up";
    } else if (member.becomes_voter && HasCaughtUp(member)) {
      changed.role = Role::kVoter;
      changed.becomes_voter = false;
      event += " has caught up, and becomes a voter";
    } else {
      continue;
    }
    model::Membership next = ctx_.raft.membership();
    *next.Find(member.id) = std::move(changed);
    if (!ctx_.raft.HasRespondingMajority(next)) continue;
    ctx_.LogEvent(event);
    return Propose({}, next);
  }
}

}  // namespace pando::replica
