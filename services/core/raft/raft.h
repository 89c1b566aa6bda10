// Raft: one server's part in the consensus on the log. Takes inputs and returns an Output: it has
// no I/O, clock, threads, logging or randomness of its own.
//
//   Tick, Receive, Propose, Read, Persisted, … ──► Raft ──► Take(): append, messages, committed, …
//
// A message that promises that something is on disk (a vote, an acknowledgement) is put into an
// Output only after Persisted() has confirmed the write. A leader sends entries to its followers
// while its own disk is still writing them (Raft thesis 10.2.1).
//
// Rules, with their sections in Ongaro's thesis:
//   pre-vote (9.6): a server that cannot win an election does not raise the others' terms
//   stickiness (4.2.3): a server that hears from a leader grants no vote, unless that leader is
//     transferring its leadership
//   check-quorum (6.2): a leader steps down if no majority has answered it for an election timeout,
//     counted from when the answered round was sent. This is checked before every input, so that a
//     server that was suspended does not act as leader when it resumes
//   commit (3.6.2): only entries of the current term are counted
//   ReadIndex (6.4): a round of heartbeats confirms the leader, once its first entry is committed;
//     there are no leader leases
//   membership (4.1): in force when appended; changes one voter at a time, and only after the first
//     entry of the term is committed
//   fast failover: a follower whose channel from the leader breaks asks for pre-votes within 20 ms
//   tie-break: of servers that ask for pre-votes at once, the one with the longest log and then the
//     lowest id goes on. The others wait for it, so that the vote is not split
//   slow disks: an election takes two syncs, however long these are. A server that has voted helps
//     to start no other election while it writes its vote, and for two of its syncs after that. A
//     candidate counts the votes of its term however late they arrive
//   doubtful tail: a server whose last batch was broken helps to elect no leader that may lack it
//     (raft/doubtful_tail.h)
//
// Owned by the core thread.
#ifndef PANDO_RAFT_RAFT_H_
#define PANDO_RAFT_RAFT_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "base/rng.h"
#include "base/status.h"
#include "base/time.h"
#include "model/entry.h"
#include "model/ids.h"
#include "model/limits.h"
#include "model/membership.h"
#include "raft/doubtful_tail.h"
#include "raft/log.h"
#include "raft/log_end.h"
#include "raft/membership_log.h"
#include "raft/message.h"
#include "raft/output.h"
#include "raft/progress.h"
#include "raft/sync_time.h"

namespace pando::raft {

struct Config {
  model::ServerId id;
  // A member with this id and another storage is not this server, but one whose data was lost.
  model::StorageId storage;
  base::Duration heartbeat = std::chrono::milliseconds(50);
  base::Duration election_min = std::chrono::milliseconds(400);
  base::Duration election_max = std::chrono::milliseconds(800);
  // Delays before a candidacy after the leader's channel broke: for the first, and for all later
  // ones, which also wait for two to three round trips.
  base::Duration failover_first_max = std::chrono::milliseconds(20);
  base::Duration failover_again_min = std::chrono::milliseconds(20);
  base::Duration failover_again_max = std::chrono::milliseconds(50);
  // How long a follower may take to install a snapshot after it was sent.
  base::Duration install_max = std::chrono::seconds(60);
  // Entries up to the stored revision that are kept in memory for slow followers.
  size_t tail_bytes_max = model::kLogTailBytesMax;
  // The entries of one AppendRequest.
  size_t append_bytes_max = model::kAppendBytesMax;
  // A leader accepts no commands while it has this much that is not committed.
  size_t uncommitted_bytes_max = model::kUncommittedBytesMax;
};

// The durable state at the start.
struct Recovered {
  model::Term term;
  model::ServerId vote;
  // The entries to keep in memory: contiguous, after (`previous`, `previous_term`).
  model::Revision previous;
  model::Term previous_term;
  std::vector<model::Entry> entries;
  // The first entry that is on disk, or the next one to be written if there is none.
  model::Revision first_on_disk;
  // Set if a broken last batch was dropped: the furthest that the log can have reached with it.
  std::optional<LogEnd> doubtful_tail;
  // The last entry that was applied. REQUIRES: previous <= applied <= the last entry's index.
  model::Revision applied;
  // One of `entries` that is known to be committed, if any. The entries up to it are delivered
  // without a leader.
  model::Revision committed = {};
  // The membership at `applied`; `entries` may have a later one. Empty: the server waits for a
  // leader to send it the members.
  model::Membership membership;
};

class Raft {
 public:
  Raft(Config config, Recovered recovered, base::Rng rng, base::Instant now);

  // --- Inputs ---------------------------------------------------------------------------------

  void Tick(base::Instant now);
  // Accepts any message from any server, and drops those that are irrelevant or impossible.
  void Receive(base::Instant now, model::ServerId from, Message message);
  // `peer` has started with a log that ends at `last`. Returns false if it has lost entries that it
  // acknowledged to this leader, in `term` or before: it must then never rejoin.
  bool PeerStarted(base::Instant now, model::ServerId peer, model::StartCount start,
                   model::Term term, model::Revision last);
  // The channel to `peer` is new: messages in flight are lost.
  void PeerReady(base::Instant now, model::ServerId peer);
  // The channel from the peer broke.
  void PeerLost(base::Instant now, model::ServerId peer);
  // Writes the server's formation to disk. It is durable once the append with the returned id is.
  AppendId PersistFormation(base::Instant now, const model::Formation& formation);
  // Sets the members of a log without entries. REQUIRES: the log and the membership are empty.
  void SetInitialMembership(base::Instant now, model::Membership membership);

  // Appends an entry and returns its index. Errors:
  //   FAILED_PRECONDITION: this server is not the leader
  //   UNAVAILABLE: it is transferring its leadership, which may still fail
  //   RESOURCE_EXHAUSTED: for a command: too much is not committed yet
  //   ABORTED: for a membership: an earlier change is not committed yet, or no entry of this term
  //   is
  // REQUIRES: a new membership differs from the current one by at most one voter.
  absl::StatusOr<model::Revision> Propose(base::Instant now, model::EntryKind kind,
                                          std::string payload);
  // Requests the confirmation that a read sees everything committed before this call. Any leader
  // may grant it, also a later one. It may never come: the caller needs a timeout.
  void Read(base::Instant now, ReadId id);
  // This append and all earlier ones are on disk.
  void Persisted(base::Instant now, AppendId id);
  // The result of a LogRead. Empty: the log does not have the entries any more, or they are
  // damaged. Followers that need them then get a snapshot.
  void EntriesRead(base::Instant now, model::Revision first, std::vector<model::Entry> entries);
  // Entries up to `stored` are needed in memory only for slow followers.
  void Compact(model::Revision stored);
  // The log on disk starts with `first`.
  void DropPrefix(model::Revision first);

  // The result of a snapshot that an Output requested.
  void SnapshotSent(base::Instant now, model::ServerId to, bool good);
  // A snapshot of the state at `index` was installed on disk. If the log has that entry, the later
  // ones are kept. Otherwise the log starts anew after it. Entries above `index` may have been
  // delivered as committed meanwhile. REQUIRES: Take() was called since the last input.
  void Installed(base::Instant now, model::Revision index, model::Term term,
                 model::Membership membership);

  // Transfers leadership to `to`, or to BestSuccessor() if that is none. FAILED_PRECONDITION: this
  // server is not the leader. INVALID_ARGUMENT: there is no such voter. ABORTED: a transfer is in
  // progress. The transfer is abandoned if catching up or standing for election takes the successor
  // an election timeout longer than its syncs explain; see transferring().
  absl::Status TransferLeadership(base::Instant now, model::ServerId to);

  // Sets this server's capacity, which is reported to the leader, or by the leader to all.
  void SetCapacity(Capacity capacity);
  // Sets the measured round trip to the farthest voter. Elections wait that long for their replies.
  void SetRoundTrip(base::Duration round_trip) { round_trip_ = round_trip; }
  // A passive server does not stand for election. REQUIRES: it is a follower.
  void SetPassive(bool is_passive) { is_passive_ = is_passive; }

  // --- Outputs --------------------------------------------------------------------------------

  // Returns all outputs since the last call. Several inputs may share one call.
  Output Take(base::Instant now);
  // When Tick must be called if there is no other input before.
  base::Instant NextDeadline() const;

  Role role() const;
  // None: unknown.
  model::ServerId leader() const { return leader_; }
  model::Term term() const { return term_; }
  model::Term last_term() const { return log_.last_term(); }
  // The server it voted for in this term; none: it has not voted.
  model::ServerId vote() const { return vote_; }
  model::Revision committed() const { return committed_; }
  model::Revision last_index() const { return log_.last(); }
  // The log up to here is on this server's disk.
  const Log& log() const { return log_; }
  model::Revision persisted() const { return persisted_; }
  // The newest append that was handed to the disk, and the newest that is on it.
  AppendId last_append() const { return last_append_; }
  AppendId persisted_append() const { return persisted_append_; }
  // Returns true if this server may have forgotten entries that it has acknowledged, or a vote.
  bool doubts_tail() const { return doubtful_tail_.has_value(); }
  // How long this server's own disk takes.
  const SyncTime& sync_time() const { return sync_time_; }
  // That of the newest membership entry in the log, committed or not.
  const model::Membership& membership() const { return members_.current(); }
  model::Revision membership_index() const { return members_.index(); }
  // Returns true if this server leads and is transferring its leadership.
  bool transferring() const;
  // Returns true if this server leads and accepts commands.
  bool MayPropose() const;
  // Returns true if this server leads and will send more entries after the next Tick.
  bool AppendsWaitForTick() const;
  // Returns true if this server leads, and a majority has confirmed that within `span` before
  // `now`.
  bool HasQuorumWithin(base::Duration span, base::Instant now) const;
  const Capacity& capacity() const { return capacity_; }
  // The size of a leader's uncommitted entries.
  size_t uncommitted_bytes() const { return uncommitted_bytes_; }
  // As last reported by the leader: it lacks room, or too many voters do for a majority.
  bool leader_no_space() const { return leader_no_space_; }
  bool leader_overloaded() const { return leader_overloaded_; }
  // The revision that this server must apply to be up to date, as far as it knows: the last commit
  // index from the leader, and for a leader also its own first entry.
  model::Revision known_committed() const;
  // Returns true if an entry of this term is known to be committed. Until then, known_committed()
  // may lack what earlier leaders have committed.
  bool committed_in_term() const { return leader_ && log_.TermAt(committed_) == term_; }
  // Returns what this leader knows about a follower; null if it does not lead or does not know it.
  const Progress* FindProgress(model::ServerId peer) const;
  // Returns true if a majority of the voters of `next` has answered a recent heartbeat. A
  // membership without one could commit nothing, not even its own correction. REQUIRES: this server
  // leads.
  bool HasRespondingMajority(const model::Membership& next) const;
  struct Counts {
    uint64_t elections = 0;              // in which this server was a candidate
    uint64_t heartbeats_unanswered = 0;  // by a member when this leader's next one was due
  };
  // Since the start.
  const Counts& counts() const { return counts_; }
  // Returns the voter with the most complete log that responds and has room; none if there is none.
  model::ServerId BestSuccessor() const;

 private:
  // No number of elections gets there, and counting on from a higher term could overflow.
  static constexpr model::Term kTermMax{uint64_t{1} << 62};

  struct Follower {
    base::Instant election_at;
  };
  struct Candidate {  // also for pre-votes
    bool pre = true;
    bool transfer = false;
    bool may_withdraw = true;  // not in two attempts in a row: the rival may be unable to win
    bool withdrawn = false;    // it ignores the pre-votes of this attempt
    base::Instant again_at;
    absl::btree_set<model::ServerId> pre_votes;  // of this attempt
    // The votes of the current term, which it keeps while it asks for pre-votes for the next one.
    // Invariant: empty until its own vote is on disk.
    absl::btree_set<model::ServerId> votes;
  };
  struct Round {
    uint64_t number = 0;
    base::Instant sent;
  };
  struct PendingRead {
    model::ServerId from;  // none: this server
    uint64_t id = 0;
    uint64_t round = 0;     // the round that confirms it
    model::Revision index;  // the commit index when that round was sent
  };
  struct Transfer {
    model::ServerId to;
    base::Instant until;
    bool sent = false;  // TimeoutNow, to the successor
  };
  struct Leader {
    absl::btree_map<model::ServerId, Progress> followers;  // includes learners
    model::Revision first_of_term;
    base::Instant heartbeat_at;
    uint64_t last_round = 0;
    std::deque<Round> rounds;      // sent but not confirmed, oldest first
    uint64_t confirmed_round = 0;  // the newest that a majority has answered
    base::Instant confirmed_at;    // when that round was sent
    std::vector<PendingRead> fresh_reads;
    std::deque<PendingRead> unconfirmed_reads;  // in the order of their rounds
    std::optional<Transfer> transfer;
    std::optional<model::Revision> disk_read;  // the first entry of the disk read in progress
    bool appends_wait_for_tick = false;
  };
  struct Unpersisted {
    AppendId id;
    model::Revision last;  // the end of the log with this append
  };
  // A message that may be sent only once an append is on disk.
  struct DeferredMessage {
    AppendId after;
    model::ServerId to;
    Message message;
  };
  // Reads for which a follower has sent a request to the leader.
  struct ForwardedReads {
    uint64_t id = 0;
    std::vector<ReadId> reads;
    base::Instant asked;
  };

  // raft.cc
  void AdvanceClock(base::Instant now);
  bool CanCampaign() const;
  bool IsVoter() const;
  bool IsOnlyVoter() const;
  base::Duration Uniform(base::Duration low, base::Duration high);
  void BecomeFollower(model::Term term, model::ServerId leader);
  void SetTerm(model::Term term);
  void SetVote(model::ServerId vote);
  void ReportRole();
  Append& PendingAppend();
  void AppendEntry(EntryRef entry);
  void EndDoubt();
  void CommitUpTo(model::Revision index);
  void Deliver();
  void SendOncePersisted(model::ServerId to, Message message);
  void Send(model::ServerId to, Message message);

  // election.cc
  void ResetElectionTimer();
  void Campaign(bool pre, bool transfer);
  base::Duration RetryDelay();
  base::Duration ElectionDelay();
  bool MayElect(model::ServerId candidate, model::Term term, LogEnd end) const;
  void WeighDoubt(model::ServerId from, const VoteRequest& request);
  void Vote(model::ServerId candidate);
  void OnVotePersisted();
  void MakeWayFor(model::ServerId rival, const VoteRequest& request);
  void RequestVote(model::ServerId voter);
  void RequestVotes();
  bool IsMajority(const absl::btree_set<model::ServerId>& servers) const;
  bool HasLeaderOtherThan(model::ServerId candidate) const;
  void On(model::ServerId from, const VoteRequest& request);
  void On(model::ServerId from, const VoteReply& reply);
  void On(model::ServerId from, const TimeoutNow& request);

  // follower.cc
  bool AcceptLeader(model::ServerId from, model::Term term);
  void On(model::ServerId from, AppendRequest& request);
  void On(model::ServerId from, const Heartbeat& heartbeat);
  void On(model::ServerId from, const ReadReply& reply);
  bool ContradictsCommitted(model::Revision index, model::Term term);
  void TakeEntries(AppendRequest& request);
  void TruncateFrom(model::Revision first);
  void Acknowledge();
  void ForwardReads();

  // leader.cc
  void BecomeLeader();
  void UpdateFollowers();
  void On(model::ServerId from, const AppendReply& reply);
  void On(model::ServerId from, const HeartbeatReply& reply);
  void On(model::ServerId from, const ReadRequest& request);
  absl::Status CheckMembership(const model::Membership& next) const;
  void TryCommit();
  void CountUnanswered();
  void StartRound();
  void ConfirmRounds();
  void GrantReads();
  void SendAppends();
  void SendAppendsTo(model::ServerId to, Progress& follower);
  bool FitsAppend(size_t entries, size_t bytes) const;
  void SendEntries(model::ServerId to, Progress& follower, model::Revision previous,
                   model::Term previous_term, std::vector<EntryRef> entries);
  base::Instant TransferDeadline(model::ServerId to) const;
  void ContinueTransfer();
  void BroadcastCommit();
  void UpdateEnsembleCapacity();
  Heartbeat MakeHeartbeat() const;

  const Config config_;
  base::Rng rng_;
  base::Instant now_;
  std::variant<Follower, Candidate, Leader> state_;

  // Hard state.
  model::Term term_;
  model::ServerId vote_;
  Log log_;
  MembershipLog members_;
  std::optional<DoubtfulTail> doubtful_tail_;

  model::Term led_term_;    // the last term that this server has led since its start
  model::ServerId leader_;  // of this term; none: unknown
  base::Instant heard_;     // when this server last heard from the leader
  bool leader_gone_ = false;
  bool leader_no_space_ = false;
  bool leader_overloaded_ = false;
  model::Revision leader_committed_;
  Capacity capacity_;
  base::Duration round_trip_{0};
  bool is_passive_ = false;
  // Until then, the election in which this server has voted may still be waiting for disks, and the
  // server neither asks for pre-votes nor grants them. It is kNever while the vote is being
  // written. Invariant: it is in the past once the term's leader is known, and if there is no vote.
  base::Instant election_open_until_;

  model::Revision committed_;
  model::Revision delivered_;  // committed, also on this server's disk, and put into an Output
  model::Revision first_on_disk_;
  size_t uncommitted_bytes_ = 0;
  // The log up to here equals that of this term's leader. Includes everything that is committed.
  model::Revision verified_;
  model::Revision acknowledged_;  // to this term's leader
  bool acknowledge_ = false;      // the leader waits for a reply, even if there is nothing new
  uint64_t answered_round_ = 0;   // the newest of its heartbeats that was answered

  // Appends in progress, and the part of the log that is on disk. Cutting the log also clamps these
  // appends, so that their completion covers only entries that are still in the log.
  AppendId last_append_;
  AppendId persisted_append_;
  AppendId hard_state_append_;  // has the newest term and vote
  std::deque<Unpersisted> unpersisted_;
  model::Revision persisted_;
  SyncTime sync_time_;
  std::deque<DeferredMessage> deferred_messages_;

  std::vector<ReadId> fresh_reads_;  // not sent to the leader yet
  std::optional<ForwardedReads> forwarded_reads_;
  uint64_t last_forwarded_id_ = 0;

  Counts counts_;
  Output output_;
};

}  // namespace pando::raft

#endif  // PANDO_RAFT_RAFT_H_
