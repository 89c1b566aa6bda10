// Context holds what all parts of a replica share: the time, Raft, the replicated state, and the
// ways to reach clients, other servers and the operator. Each field is a constant, or an object
// that keeps its own invariants, or has one owner, which alone can change it.
//
// Invariant: now() never decreases. Once stopped() or shutting_down() is true, it stays true.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_CONTEXT_H_
#define PANDO_REPLICA_CONTEXT_H_

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "admission/rate_limiter.h"
#include "admission/tree_reserve.h"
#include "base/exit.h"
#include "base/rng.h"
#include "base/time.h"
#include "io/peers.h"
#include "io/shared_namespaces.h"
#include "lifecycle/known_ensembles.h"
#include "lifecycle/lifecycle.h"
#include "model/ids.h"
#include "model/membership.h"
#include "model/reply.h"
#include "model/succession.h"
#include "raft/raft.h"
#include "replica/applied_state.h"
#include "replica/ensemble_time.h"
#include "replica/observer.h"
#include "replica/options.h"
#include "replica/owned.h"
#include "replica/requests/lanes.h"
#include "replica/requests/recent_load.h"
#include "replica/serving.h"
#include "replica/sessions/joins.h"
#include "replica/turn_budget.h"
#include "watch/streams.h"

namespace pando::replica {

class Founding;
class PeerDirectory;
class Replica;
class Rivals;

class Context {
 public:
  // Takes the machine and the log's entries out of `recovered`.
  Context(Options given_options, Recovered* recovered, Adapters given_adapters,
          Observer given_observer, base::Rng given_rng, base::Instant start,
          watch::Streams::Sink* sink);

  // These are the monotonic time and the wall time of the current Handle or Flush.
  base::Instant now() const { return now_; }
  base::WallTime wall() const { return wall_; }
  bool shutting_down() const { return shutting_down_; }

  // --- This server's place in the ensemble ----------------------------------------------------

  // Called when Raft has made this server the leader, before the first proposals of its term.
  // IsLeader() is false until then.
  void StartLeading() {
    leads_in_ = raft.term();
    leads_from_ = raft.last_index();
  }
  bool IsLeader() const { return raft.role() == raft::Role::kLeader && raft.term() == leads_in_; }
  // Returns true if this server leads and has applied the first entry of its term, and so all
  // entries of earlier terms. Until then those entries may still expire a session or change the
  // membership, so the leader answers no request about either.
  bool IsLeaderReady() const { return IsLeader() && state.applied() >= leads_from_; }
  // Returns true if this server serves no client, takes no part in Raft, and refuses all callers.
  bool IsHalted() const { return *is_unfinished || lineage->stopped_for; }
  // Returns true if another server is known to be the leader.
  bool Follows() const { return raft.leader() && raft.leader() != options.id; }
  // Returns true if the membership has the sender of `hello`, with the same storage id.
  bool IsMember(const io::PeerHello& hello) const;
  // The servers to connect to: those of the membership, or of the ensemble that is forming.
  const model::Membership& KnownMembers() const;
  std::vector<model::ServerId> Voters() const;
  lifecycle::ServerView view() const;
  // Returns the version of the state machine that the ensemble runs, or to which any leader will
  // raise it. Unlike the applied version, this is also right on a server that has restarted and has
  // not applied its log yet.
  uint32_t ReachedVersion() const;
  // Returns true until this server has applied a version with which it serves.
  bool IsBelowFloor() const { return state.version() < options.version_floor; }
  // A server that has been silent for this long is taken to be gone.
  base::Duration silence_max() const {
    return std::max<base::Duration>(std::chrono::seconds(1), options.raft.election_max);
  }
  // Returns the newest revision in the log, committed or not. A leader that a majority has
  // confirmed knows that no client has seen a newer one.
  model::Revision LastKnown() const { return std::max(raft.last_index(), state.applied()); }

  // --- Clients --------------------------------------------------------------------------------

  // Returns true if work that needs the state may be done now: the worker does not have the state,
  // and the turn's budget is not spent.
  bool MayWork() const { return !state.on_worker() && !budget.spent(); }
  // Returns true if the requests that need the state are refused instead of waiting for it, because
  // the server is shutting down or a job has stalled on the worker.
  bool RefusesAll() const {
    return shutting_down_ || (state.on_worker() && serving->state() == Serving::State::kStalled);
  }
  // Returns the error for a request that is refused because this server does not serve.
  model::Error NotServing() const;
  void Answer(const Responder& responder, model::SessionId session, model::Reply&& reply);
  void Refuse(const Responder& responder, model::Error error);

  // Passes the machine's namespaces to the ports, the rate limiter and the watch streams. REQUIRES:
  // the state is not on the worker.
  void PublishNamespaces();
  // Passes the machine's withdrawals to the observer. REQUIRES: the state is not on the worker.
  void PublishWithdrawals();

  // --- Other servers --------------------------------------------------------------------------

  // Queues a message until SendQueued, which the replica calls at the end of the turn.
  void Enqueue(model::ServerId to, io::PeerMessage message);
  void SendQueued();

  // --- The operator ---------------------------------------------------------------------------

  void LogEvent(const std::string& event) const;
  // Reports a warning to the operator. The same text is reported at most once a minute.
  void Warn(const std::string& warning);
  void Stop(base::ExitStatus status, const std::string& why);
  // Stops the replica, and asks the driver to start this server again.
  void Restart(const model::RestartCause& cause);
  bool stopped() const { return stopped_; }

  // `adapters.namespaces` points to this object if the driver has not provided one.
  io::SharedNamespaces own_namespaces;
  const Options options;
  const Adapters adapters;  // `namespaces` is not null
  const Observer observer;
  base::Rng rng;

  // The time at which this process started, and the last log index that it found on disk.
  const base::Instant started;
  const model::Revision recovered_last;
  // The index of the last command in the log at the start; none if the log had no command.
  const model::Revision last_recovered_write;
  const std::string succession_error;  // as in Recovered
  const model::StorageId yielded_to;   // as in Recovered
  // If this start has built a successor, this is the longest lease of the data that it replaces.
  const int64_t replaced_lease_ms;

  raft::Raft raft;
  AppliedState state;
  EnsembleTime ensemble_time;
  Owned<lifecycle::Lifecycle, Founding> life;
  Owned<lifecycle::KnownEnsembles, PeerDirectory> known_ensembles;
  // The members whose last call came from another ensemble with this cluster id.
  Owned<absl::btree_set<model::ServerId>, PeerDirectory> founded_again;
  Owned<model::Lineage, Rivals> lineage;
  // True while this server runs a successor that it has built, and that no command has finished
  // yet.
  Owned<bool, Rivals> is_unfinished;
  Lanes lanes;
  Owned<Serving, Replica> serving;
  TurnBudget budget;
  Joins joins;
  RecentLoad load;
  admission::RateLimiter limiter;
  admission::TreeReserve reserve;

 private:
  // The event loop sets the time and begins the shutdown.
  friend class Replica;
  friend class PartTest;

  Context(Options given_options, const lifecycle::StoredFacts& stored, Recovered* recovered,
          Adapters given_adapters, Observer given_observer, base::Rng given_rng,
          base::Instant start, watch::Streams::Sink* sink);
  std::string DescribeNotServing() const;

  base::Instant now_ = started;
  base::WallTime wall_;
  bool shutting_down_ = false;
  // The last term in which StartLeading() was called, and the index of that term's first entry.
  model::Term leads_in_;
  model::Revision leads_from_;
  absl::btree_map<model::ServerId, std::vector<io::PeerMessage>> outgoing_;
  absl::btree_map<std::string, base::Instant> warned_;  // when each recent warning was given
  bool stopped_ = false;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_CONTEXT_H_
