#include "replica/leadership.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "acl/names.h"
#include "acl/permission.h"
#include "admission/checks.h"
#include "base/check.h"
#include "base/text.h"
#include "codec/command.h"
#include "codec/membership.h"
#include "model/limits.h"
#include "model/lineage.h"
#include "model/mutant.h"
#include "replica/members/upgrade_hold.h"
#include "replica/members/version_floor.h"

namespace pando::replica {
namespace {

// Limits for one ExpireSessions or Reap command. What exceeds them is left to the next command. The
// last session of a command may take it over kExpiryCostMax.
constexpr size_t kExpiredAtOnceMax = 1'000;
constexpr uint64_t kExpiryCostMax = 10'000;
constexpr size_t kReapedAtOnceMax = 1'000;
// A command grows by at most this much after its size was checked, when it gets its source and its
// number.
constexpr size_t kNumberingBytesMax = 64;

}  // namespace

Leadership::Leadership(Context& ctx, Storage& storage, PeerDirectory& peers,
                       MembershipChanges::ReplyToSelf reply_to_self)
    : ctx_(ctx),
      storage_(storage),
      peers_(peers),
      membership_changes_(ctx, peers, std::move(reply_to_self)),
      lease_grace_(ctx.options.raft.election_max, ctx.now()),
      leases_(ctx.options.raft.election_max / 2),
      next_reap_(ctx.now() + ctx.options.reap_interval) {}

void Leadership::Begin() {
  ctx_.StartLeading();
  StartLeases();
  peers_.ReviewSoon();
  peers_.IntroducePeers();
  if (ctx_.raft.role() != raft::Role::kLeader) return;  // a peer knows a newer term
  peers_.RecheckChannels();
  // The first membership in the log is the one that the ensemble was founded with. The log of a
  // restored ensemble begins after a state that has no members.
  const model::Revision before_log =
      ctx_.state.summary().just_restored ? ctx_.state.applied() : model::Revision();
  if (ctx_.raft.membership_index() <= before_log) {
    const auto founded = ctx_.raft.Propose(ctx_.now(), model::EntryKind::kMembership,
                                           codec::EncodeMembership(ctx_.raft.membership()));
    CHECK(founded.ok());
  }
  // The version is proposed before any client's write and before the cluster id, so that a server
  // that knows the id also knows the version.
  RaiseVersion();
  if (!ctx_.state.cluster()) {
    model::Command bootstrap;
    bootstrap.body = model::Bootstrap{
        .cluster = model::NewClusterId(ctx_.options.cluster, ctx_.state.origin().of_restore(),
                                       ctx_.rng.Next())};
    if (ctx_.options.founds_closed_root) bootstrap.identities = {acl::kSuper};
    Propose(&bootstrap);
  }
}

void Leadership::StartLeases() {
  std::vector<session::Leases::Timeout> sessions;
  for (const auto& [id, session] : ctx_.state.sessions()) {
    sessions.push_back({id, std::chrono::milliseconds(session.timeout_ms)});
  }
  leases_.Start(sessions, lease_grace_.BeforeExpiry(ctx_.state.summary()), ctx_.now());
  leases_cover_earlier_terms_ = ctx_.IsLeaderReady();
}

bool Leadership::MayPromiseLeases() const {
  return ctx_.IsLeaderReady() &&
         ctx_.raft.HasQuorumWithin(lease_grace_.ForRenewals(ctx_.state.summary()), ctx_.now());
}

void Leadership::Tick() {
  if (ctx_.raft.transferring()) return;
  membership_changes_.Tick();
  storage_.TransferIfOverloaded(
      slow_leader_.Update(ctx_.now(), ctx_.raft.persisted(), ctx_.raft.committed()));
  if (!ctx_.raft.MayPropose() || ctx_.state.on_worker() || !RaiseVersion()) return;
  FollowWallClock();
  if (ctx_.IsLeaderReady()) {
    if (!leases_cover_earlier_terms_) StartLeases();
    ChangeLeaseGrace();
    ExpireSessions();
    ExpireLargeSessions();
  }
  ReapNodes();
}

base::Instant Leadership::NextDeadline() const {
  if (!ctx_.raft.MayPropose() || ctx_.state.on_worker() || ctx_.IsBelowFloor()) return base::kNever;
  return expiry_round_ || !ctx_.IsLeaderReady() ? next_reap_
                                                : std::min(next_reap_, leases_.NextDeadline());
}

// --- Proposing --------------------------------------------------------------------------------

void Leadership::ProposePending(Pending* pending) {
  // In an ensemble of one, commands never wait here: the disk thread forms the batches.
  if (ctx_.raft.membership().members.size() > 1 &&
      group_commit_.Waits(ctx_.now(), ctx_.raft.committed(),
                          forwarded_commands_ + pending->unsent(),
                          forwarded_bytes_ + pending->bytes() - pending->sent_bytes())) {
    return;
  }
  const model::Revision before = ctx_.raft.last_index();
  for (; !forwarded_.empty() && !forwarded_budget_.spent(); forwarded_.pop_front()) {
    const Forwarded& oldest = forwarded_.front();
    if (!ProposeForwarded(oldest.source, oldest.forward)) break;
    forwarded_commands_ -= oldest.forward.commands.size();
    forwarded_bytes_ -= oldest.bytes;
  }
  while (PendingCommand* next = pending->NextToSend()) {
    if (!Propose(&next->command)) break;
    pending->Sent();
  }
  if (ctx_.raft.last_index() > before) group_commit_.Proposed(ctx_.now(), ctx_.raft.last_index());
}

void Leadership::On(const io::PeerHello& from, io::Forward forward) {
  if (forward.commands.empty()) return;
  const model::Source source{from.storage, from.start};
  // A follower sends all its commands again if they wait for long. Drop its earlier copies, so that
  // they do not pile up here while Raft accepts no proposals.
  if (forward.from_oldest && !ctx_.raft.MayPropose()) {
    std::erase_if(forwarded_, [&](const Forwarded& earlier) {
      if (earlier.source != source) return false;
      forwarded_commands_ -= earlier.forward.commands.size();
      forwarded_bytes_ -= earlier.bytes;
      return true;
    });
  }
  forwarded_commands_ += forward.commands.size();
  size_t bytes = 0;
  for (const std::string& command : forward.commands) bytes += command.size();
  forwarded_bytes_ += bytes;
  forwarded_.push_back({source, std::move(forward), bytes});
}

// Accepts commands in the order of their numbers, without gaps or repetitions. The machine checks
// this again; here it only keeps repetitions out of the log.
bool Leadership::ProposeForwarded(const model::Source& from, const io::Forward& forward) {
  auto& [start, next] = next_numbers_[from.storage];
  if (start > from.start) return true;
  if (start < from.start) {
    if (!forward.from_oldest) return true;
    start = from.start;
    next = forward.first;
  }
  model::SourceNumber number = forward.first;
  model::Command command;
  for (const std::string& bytes : forward.commands) {
    if (number > next) return true;  // a gap: the sender will repeat them
    if (number == next) {
      if (!codec::DecodeCommand(bytes, &command)) return true;
      if (command.source != from || command.number != number) return true;
      // A refused command must still use up its number, so it is proposed as a Refuse. An overload
      // is no reason to refuse it: the sender stops numbering commands when it hears of the
      // overload.
      if (ctx_.raft.leader_no_space() &&
          !(storage_.MayUseReserve() && admission::IsAcceptedOnFullDisk(command.body))) {
        command.body = model::Refuse{model::Reason::kNoSpace};
      } else if (bytes.size() > model::kCommandBytesHardMax + kNumberingBytesMax) {
        command.body = model::Refuse{model::Reason::kTooLarge};
      }
      if (!Propose(&command)) return false;
      forwarded_budget_.Spend(bytes.size());
      ++next;
    }
    ++number;
  }
  return true;
}

bool Leadership::ProposeOwn(model::CommandBody body) {
  model::Command command;
  command.body = std::move(body);
  return Propose(&command);
}

// Returns false if Raft refuses the command, such as when this server does not lead any more.
bool Leadership::Propose(model::Command* command) {
  if (command->source.storage) FollowWallClock();
  command->stamp = ctx_.ensemble_time.At(ctx_.now(), ctx_.wall());
  return ctx_.raft.Propose(ctx_.now(), model::EntryKind::kCommand, codec::EncodeCommand(*command))
      .ok();
}

// --- Duties -----------------------------------------------------------------------------------

// Raises the machine's version to the newest one that every member supports, and at least to the
// floor. The membership does not show the versions of an upgrade that is held (upgrade_hold.h).
// Returns false if the log stays below the floor.
bool Leadership::RaiseVersion() {
  if (FindMemberBelowFloor(ctx_, peers_.channels()) != nullptr) return false;
  const uint32_t due = std::max(CommonVersion(ctx_.raft.membership()), ctx_.options.version_floor);
  if (due <= std::max(ctx_.state.version(), proposed_version_)) return true;
  if (!ProposeOwn(model::SetMachineVersion{due})) return false;
  proposed_version_ = due;
  return true;
}

// Makes the times of new nodes those of this server's wall clock, if it has stepped.
void Leadership::FollowWallClock() {
  const std::optional<int64_t> offset_ms = ctx_.ensemble_time.NeededOffset(ctx_.now(), ctx_.wall());
  if (!offset_ms || !ProposeOwn(model::SetClockOffset{*offset_ms})) return;
  ctx_.ensemble_time.OnProposed(*offset_ms);
  ctx_.LogEvent(absl::StrCat(
      "the wall clock has stepped, or differs from the last leader's; its offset is now ",
      *offset_ms, " ms: the times of new nodes follow it, and TTLs are not affected"));
}

void Leadership::ChangeLeaseGrace() {
  if (const auto change = lease_grace_.TakeChange(ctx_.state.summary(), ctx_.now())) {
    ProposeOwn(*change);
  }
}

// Only a leader that a quorum has confirmed since the leases ran out may expire sessions: one that
// was suspended while it was replaced must not (etcd #15247). A ReadIndex round confirms it; the
// leases are checked again when it is granted.
void Leadership::ExpireSessions() {
  if (!leases_.AnyDue(ctx_.now())) {
    expiry_confirmed_ = false;
    return;
  }
  if (!expiry_confirmed_ && !Is(model::Mutant::kExpiryUnconfirmed)) {
    if (!expiry_round_) {
      expiry_round_ = true;
      ctx_.raft.Read(ctx_.now(), kExpiryRead);
    }
    return;
  }
  expiry_confirmed_ = false;
  model::ExpireSessions expire;
  uint64_t total = 0;
  while (expire.sessions.size() < kExpiredAtOnceMax && total < kExpiryCostMax) {
    const std::vector<model::SessionId> due = leases_.TakeDue(ctx_.now(), 1);
    if (due.empty()) break;
    if (const uint64_t cost = CostOfEnding(due.front()); cost >= ctx_.options.long_job_cost) {
      expiring_.push_back(due.front());
    } else {
      expire.sessions.push_back(due.front());
      total += cost;
    }
  }
  if (!expire.sessions.empty()) ProposeExpiry(std::move(expire));
}

void Leadership::ExpireLargeSessions() {
  expiry_pace_.Update(storage_.stored(), ctx_.now());
  for (; !expiring_.empty() && expiry_pace_.HasRoom(); expiring_.pop_front()) {
    expiry_pace_.Add(CostOfEnding(expiring_.front()), ctx_.now());
    ProposeExpiry({.sessions = {expiring_.front()}});
    expiry_pace_.SetRevision(ctx_.raft.last_index());
  }
}

uint64_t Leadership::CostOfEnding(model::SessionId session) const {
  return ctx_.state.machine().CostWithoutQuotas(
      model::Command{.body = model::CloseSession{session}});
}

// The message also has the session id in hexadecimal, because ZooKeeper's clients log it that way.
void Leadership::LogExpiry(model::SessionId id) const {
  const session::Session* const session = ctx_.state.machine().FindSession(id);
  if (session == nullptr) return;
  std::string client = "that is not known";
  if (const auto& known = session->client) {
    client = absl::StrCat(known->name.empty() ? "" : base::Quoted(known->name) + " ",
                          acl::NamesOf(known->identities), " on server ", known->server.value());
  }
  const std::optional<base::Duration> silence = leases_.SilenceOf(id, ctx_.now());
  ctx_.LogEvent(
      absl::StrCat("session ", static_cast<int64_t>(id.value()), " (0x", absl::Hex(id.value()),
                   ") of a client ", client, " expires: its timeout is ",
                   session->record.timeout_ms, " ms, and it was last heard ",
                   silence ? absl::StrCat(*silence / std::chrono::milliseconds(1), " ms ago")
                           : "before this server became the leader"));
}

void Leadership::ProposeExpiry(model::ExpireSessions expire) {
  if (ctx_.observer.on_event) {
    for (const model::SessionId session : expire.sessions) LogExpiry(session);
  }
  ProposeOwn(std::move(expire));
}

void Leadership::ReapNodes() {
  if (ctx_.now() < next_reap_) return;
  next_reap_ = ctx_.now() + ctx_.options.reap_interval;
  // A container waits for its first sweep for up to one interval.
  const model::Revision emptied_by =
      container_horizon_.Advance(ctx_.now(), ctx_.state.applied(),
                                 ctx_.options.container_lifetime - ctx_.options.reap_interval);
  model::Reap reap{ctx_.state.machine().DueForReap(ctx_.ensemble_time.At(ctx_.now(), ctx_.wall()),
                                                   kReapedAtOnceMax, emptied_by)};
  if (!reap.nodes.empty()) ProposeOwn(std::move(reap));
}

}  // namespace pando::replica
