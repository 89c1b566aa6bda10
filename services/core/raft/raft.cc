#include "raft/raft.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "codec/membership.h"
#include "model/mutant.h"
#include "raft/quorum.h"

namespace pando::raft {
namespace {

model::Membership MembershipOf(const model::Entry& entry) {
  model::Membership membership;
  CHECK(codec::DecodeMembership(entry.payload, &membership));
  return membership;
}

}  // namespace

const char* RoleName(Role role) {
  switch (role) {
    case Role::kLeader:
      return "LEADER";
    case Role::kFollower:
      return "FOLLOWER";
    case Role::kLearner:
      return "LEARNER";
    case Role::kCandidate:
      return "CANDIDATE";
  }
  return "UNKNOWN";
}

Raft::Raft(Config config, Recovered recovered, base::Rng rng, base::Instant now)
    : config_(config),
      rng_(rng),
      now_(now),
      state_(Follower{}),
      term_(recovered.term),
      vote_(recovered.vote),
      log_(recovered.previous, recovered.previous_term),
      members_(recovered.applied, std::move(recovered.membership)),
      heard_(now - config.election_max),
      committed_(recovered.applied),
      delivered_(recovered.applied),
      first_on_disk_(recovered.first_on_disk),
      verified_(recovered.applied) {
  CHECK(config_.id);
  CHECK(config_.heartbeat * 3 <= config_.election_min);
  CHECK(config_.election_min < config_.election_max);
  for (model::Entry& entry : recovered.entries) {
    const bool newer = entry.index > recovered.applied;
    if (newer && entry.kind == model::EntryKind::kMembership) {
      members_.Push(entry.index, MembershipOf(entry));
    }
    log_.Push(std::make_shared<const model::Entry>(std::move(entry)));
  }
  CHECK(recovered.previous <= recovered.applied);
  CHECK(recovered.applied <= log_.last());
  // After a crash, an installed snapshot may be on disk while the term of the leader that sent it
  // is not. This server has then not voted in that term.
  if (term_ < log_.last_term()) {
    term_ = log_.last_term();
    vote_ = {};
  }
  persisted_ = log_.last();
  if (recovered.doubtful_tail) doubtful_tail_.emplace(config_.id, *recovered.doubtful_tail);
  if (Is(model::Mutant::kVoteForgotten)) vote_ = {};
  CommitUpTo(Is(model::Mutant::kRecoveredIsCommitted) ? log_.last() : recovered.committed);
  // Random, so that a late reply to a read of an earlier start matches none of this start.
  last_forwarded_id_ = rng_.Below(uint64_t{1} << 62);
  ResetElectionTimer();
}

// --- Inputs -----------------------------------------------------------------------------------

// Called first by every input: a leader that no majority has answered for too long steps down
// before it acts on the input.
void Raft::AdvanceClock(base::Instant now) {
  CHECK(now >= now_);
  now_ = now;
  const auto* leader = std::get_if<Leader>(&state_);
  if (leader != nullptr && !HasQuorumWithin(config_.election_max, now_)) BecomeFollower(term_, {});
}

void Raft::Tick(base::Instant now) {
  AdvanceClock(now);
  if (auto* leader = std::get_if<Leader>(&state_)) {
    if (now_ >= leader->heartbeat_at) {
      CountUnanswered();
      StartRound();
    }
    if (leader->transfer && now_ >= leader->transfer->until) leader->transfer.reset();
    leader->appends_wait_for_tick = false;
    for (auto& [id, follower] : leader->followers) {
      follower.bytes_since_tick = 0;
      if (now_ >= follower.snapshot_deadline()) follower.Restart(log_.last() + 1);
    }
    return;
  }
  if (now_ < NextDeadline()) return;
  // A candidate starts again with a pre-vote, so as not to disturb a leader that was elected
  // meanwhile.
  if (role() == Role::kCandidate || CanCampaign()) {
    Campaign(true, false);
  } else {
    BecomeFollower(term_, {});
  }
}

void Raft::Receive(base::Instant now, model::ServerId from, Message message) {
  AdvanceClock(now);
  if (from == config_.id) return;
  std::visit(
      [this, from](auto& m) {
        if (m.term <= kTermMax) On(from, m);
      },
      message);
}

void Raft::SetInitialMembership(base::Instant now, model::Membership membership) {
  AdvanceClock(now);
  CHECK(members_.current().members.empty());
  CHECK(log_.last() == log_.previous());
  members_ = MembershipLog({}, std::move(membership));
  ResetElectionTimer();
}

AppendId Raft::PersistFormation(base::Instant now, const model::Formation& formation) {
  AdvanceClock(now);
  PendingAppend().formation = formation;
  return last_append_;
}

void Raft::PeerLost(base::Instant now, model::ServerId peer) {
  AdvanceClock(now);
  if (role() == Role::kLeader || peer != leader_) return;
  leader_gone_ = true;
  const base::Instant soon = now_ + Uniform(base::Duration(0), config_.failover_first_max);
  if (auto* follower = std::get_if<Follower>(&state_)) {
    follower->election_at = std::min(follower->election_at, soon);
  } else if (auto* candidate = std::get_if<Candidate>(&state_); candidate->pre) {
    candidate->again_at = std::min(candidate->again_at, soon);
  }
}

absl::StatusOr<model::Revision> Raft::Propose(base::Instant now, model::EntryKind kind,
                                              std::string payload) {
  AdvanceClock(now);
  auto* leader = std::get_if<Leader>(&state_);
  if (leader == nullptr) return absl::FailedPreconditionError("not the leader");
  if (leader->transfer) return absl::UnavailableError("the leadership is being handed over");
  if (kind == model::EntryKind::kCommand && !MayPropose()) {
    return absl::ResourceExhaustedError("too much is not committed yet");
  }
  if (kind == model::EntryKind::kMembership) {
    model::Membership next;
    CHECK(codec::DecodeMembership(payload, &next));
    PANDO_RETURN_IF_ERROR(CheckMembership(next));
  }
  AppendEntry(std::make_shared<const model::Entry>(
      model::Entry{log_.last() + 1, term_, kind, std::move(payload)}));
  return log_.last();
}

void Raft::Read(base::Instant now, ReadId id) {
  AdvanceClock(now);
  auto* leader = std::get_if<Leader>(&state_);
  if (leader == nullptr) {
    fresh_reads_.push_back(id);
  } else {
    leader->fresh_reads.push_back({.id = id.value()});
  }
}

void Raft::Persisted(base::Instant now, AppendId id) {
  AdvanceClock(now);
  CHECK(id <= last_append_);
  persisted_append_ = std::max(persisted_append_, id);
  while (!unpersisted_.empty() && unpersisted_.front().id <= id) {
    persisted_ = std::max(persisted_, unpersisted_.front().last);
    unpersisted_.pop_front();
  }
  sync_time_.OnSynced(now_, !unpersisted_.empty());
  while (!deferred_messages_.empty() && deferred_messages_.front().after <= id) {
    output_.messages.emplace_back(deferred_messages_.front().to,
                                  std::move(deferred_messages_.front().message));
    deferred_messages_.pop_front();
  }
  if (election_open_until_ == base::kNever && id >= hard_state_append_) OnVotePersisted();
  TryCommit();
  Deliver();
}

void Raft::Compact(model::Revision stored) {
  CHECK(stored <= delivered_);
  members_.Compact(stored);
  log_.Compact(stored, members_.current().members.size() > 1 ? config_.tail_bytes_max : 0);
}

void Raft::DropPrefix(model::Revision first) {
  CHECK(first <= committed_ + 1);
  first_on_disk_ = std::max(first_on_disk_, first);
}

void Raft::Installed(base::Instant now, model::Revision index, model::Term term,
                     model::Membership membership) {
  AdvanceClock(now);
  CHECK(!output_.append);
  if (ContradictsCommitted(index, term)) return;
  if (index <= delivered_) {
    // The log has reached `index` by itself meanwhile. Only the log on disk starts anew.
    first_on_disk_ = std::max(first_on_disk_, index + 1);
    return;
  }
  if (log_.TermAt(index) == term) {
    persisted_ = std::max(persisted_, index);
    delivered_ = index;
    CommitUpTo(index);  // this server may lead by now, and a leader counts uncommitted bytes
    std::vector<std::pair<model::Revision, model::Membership>> later;
    for (model::Revision i = index + 1; i <= log_.last(); ++i) {
      if (log_.At(i)->kind == model::EntryKind::kMembership) {
        later.emplace_back(i, MembershipOf(*log_.At(i)));
      }
    }
    log_.Compact(index, 0);
    members_ = MembershipLog(index, std::move(membership));
    for (auto& [at, next] : later) members_.Push(at, std::move(next));
  } else {
    CHECK(index > committed_);
    log_.Reset(index, term);
    members_ = MembershipLog(index, std::move(membership));
    // Appends in progress belong to the old log.
    for (Unpersisted& append : unpersisted_) append.last = std::min(append.last, index);
    persisted_ = std::min(persisted_, index);
  }
  first_on_disk_ = log_.first();
  persisted_ = std::max(persisted_, index);
  committed_ = std::max(committed_, index);
  delivered_ = index;
  verified_ = std::max(verified_, committed_);
  acknowledge_ = true;
  Deliver();
  CHECK(log_.last() >= index);
}

void Raft::SetCapacity(Capacity capacity) {
  if (capacity == capacity_) return;
  capacity_ = capacity;
  if (role() == Role::kLeader) UpdateEnsembleCapacity();
}

// --- State ------------------------------------------------------------------------------------

Role Raft::role() const {
  if (std::holds_alternative<Leader>(state_)) return Role::kLeader;
  if (std::holds_alternative<Candidate>(state_)) return Role::kCandidate;
  return IsVoter() ? Role::kFollower : Role::kLearner;
}

base::Duration Raft::Uniform(base::Duration low, base::Duration high) {
  return base::Duration(static_cast<int64_t>(
      rng_.Between(static_cast<uint64_t>(low.count()), static_cast<uint64_t>(high.count()))));
}

model::Revision Raft::known_committed() const {
  const auto* leader = std::get_if<Leader>(&state_);
  return std::max(committed_, leader != nullptr ? leader->first_of_term : leader_committed_);
}

// True also for a server that is not a voter any more by an entry that is not committed yet. No
// server without that entry can win an election against it (thesis 4.2.2). Its own vote does not
// count then.
bool Raft::CanCampaign() const {
  return !is_passive_ && members_.MayBeVoter(config_.id, config_.storage, committed_);
}

bool Raft::IsVoter() const { return members_.IsVoter(config_.id, config_.storage); }

bool Raft::IsOnlyVoter() const { return members_.voters().size() == 1 && IsVoter(); }

void Raft::SetTerm(model::Term term) {
  CHECK(term > term_);
  term_ = term;
  SetVote({});
  leader_ = {};
  election_open_until_ = now_;
  // The log of the new term's leader is unknown, except that it has everything that is committed.
  verified_ = committed_;
  acknowledged_ = {};
  acknowledge_ = false;
  answered_round_ = 0;
}

void Raft::SetVote(model::ServerId vote) {
  vote_ = vote;
  PendingAppend().vote = Append::Vote{term_, vote_};
  hard_state_append_ = last_append_;
}

// Also used if only the leader changes.
void Raft::BecomeFollower(model::Term term, model::ServerId leader) {
  const Role before = role();
  const bool same =
      before != Role::kLeader && before != Role::kCandidate && term == term_ && leader == leader_;
  if (same) return;
  if (auto* old = std::get_if<Leader>(&state_)) {
    // This server's own reads are sent to the next leader.
    for (const PendingRead& read : old->unconfirmed_reads) {
      if (!read.from) fresh_reads_.push_back(ReadId(read.id));
    }
    for (const PendingRead& read : old->fresh_reads) {
      if (!read.from) fresh_reads_.push_back(ReadId(read.id));
    }
    uncommitted_bytes_ = 0;
    leader_no_space_ = leader_overloaded_ = false;
  }
  if (forwarded_reads_ && leader != leader_) {
    for (const ReadId id : forwarded_reads_->reads) fresh_reads_.push_back(id);
    forwarded_reads_.reset();
  }
  if (term > term_) SetTerm(term);
  if (leader) {
    leader_gone_ = false;
    election_open_until_ = now_;
  }
  leader_ = leader;
  if (!std::holds_alternative<Follower>(state_)) {
    state_ = Follower{};
    ResetElectionTimer();
  }
  ReportRole();
}

void Raft::ReportRole() { output_.role = RoleChange{role(), term_, leader_}; }

// --- The log ----------------------------------------------------------------------------------

Append& Raft::PendingAppend() {
  if (!output_.append) {
    ++last_append_;
    output_.append = Append{.id = last_append_};
    constexpr size_t kUsualEntries = 32;
    output_.append->entries.reserve(kUsualEntries);
    unpersisted_.push_back({last_append_, log_.last()});
    sync_time_.OnWrite(now_);
  }
  return *output_.append;
}

void Raft::AppendEntry(EntryRef entry) {
  PendingAppend().entries.push_back(entry);
  if (entry->kind == model::EntryKind::kMembership) {
    members_.Push(entry->index, MembershipOf(*entry));
    UpdateFollowers();
  }
  if (role() == Role::kLeader) uncommitted_bytes_ += entry->bytes();
  log_.Push(std::move(entry));
  unpersisted_.back().last = log_.last();
}

// The log in memory has all that matters of the lost batch. Any later vote reaches the disk after
// it.
void Raft::EndDoubt() {
  doubtful_tail_.reset();
  PendingAppend().ends_doubt = true;
}

void Raft::CommitUpTo(model::Revision index) {
  CHECK(index <= log_.last());
  if (index <= committed_) return;
  if (role() == Role::kLeader) {
    for (model::Revision i = committed_ + 1; i <= index; ++i) {
      uncommitted_bytes_ -= log_.At(i)->bytes();
    }
  }
  committed_ = index;
  verified_ = std::max(verified_, committed_);
  Deliver();
}

// Entries may be committed before they are on this server's disk. They are delivered only
// afterwards: the store must never be ahead of the log that a restart reads.
void Raft::Deliver() {
  const bool unsynced = Is(model::Mutant::kApplyBeforeSync);
  const model::Revision last = unsynced ? committed_ : std::min(committed_, persisted_);
  if (output_.committed.empty() && delivered_ < last) output_.committed.reserve(last - delivered_);
  while (delivered_ < last) {
    ++delivered_;
    output_.committed.push_back(log_.At(delivered_));
  }
}

void Raft::SendOncePersisted(model::ServerId to, Message message) {
  if (persisted_append_ >= hard_state_append_ || Is(model::Mutant::kPromiseBeforeSync)) {
    output_.messages.emplace_back(to, std::move(message));
  } else {
    deferred_messages_.push_back({hard_state_append_, to, std::move(message)});
  }
}

void Raft::Send(model::ServerId to, Message message) {
  output_.messages.emplace_back(to, std::move(message));
}

// --- Output -----------------------------------------------------------------------------------

Output Raft::Take(base::Instant now) {
  AdvanceClock(now);
  if (std::holds_alternative<Leader>(state_)) {
    ContinueTransfer();
    GrantReads();
    SendAppends();
    BroadcastCommit();
    // A leader that has removed itself steps down once that is committed.
    if (!IsVoter() && committed_ >= members_.index()) BecomeFollower(term_, {});
  } else {
    Acknowledge();
    ForwardReads();
  }
  return std::exchange(output_, {});
}

base::Instant Raft::NextDeadline() const {
  if (AppendsWaitForTick()) return now_;
  if (const auto* leader = std::get_if<Leader>(&state_)) return leader->heartbeat_at;
  if (const auto* candidate = std::get_if<Candidate>(&state_)) {
    return std::max(candidate->again_at, election_open_until_);
  }
  if (CanCampaign()) return std::max(std::get<Follower>(state_).election_at, election_open_until_);
  // A learner does not stand for election, but forgets a silent leader after this time.
  return leader_ ? heard_ + 2 * config_.election_max : base::kNever;
}

}  // namespace pando::raft
