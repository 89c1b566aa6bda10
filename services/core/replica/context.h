// Context: what all parts of a replica share: the time, Raft, the replicated state, and the ways to
// reach clients, other servers and the operator. Whatever only one part changes belongs to that
// part.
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
#include "admission/rate_limiter.h"
#include "base/exit.h"
#include "base/rng.h"
#include "base/time.h"
#include "io/peers.h"
#include "io/shared_namespaces.h"
#include "model/ids.h"
#include "model/machine_version.h"
#include "model/membership.h"
#include "model/reply.h"
#include "raft/raft.h"
#include "replica/ensemble_time.h"
#include "replica/formation.h"
#include "replica/joins.h"
#include "replica/lanes.h"
#include "replica/lendable_state.h"
#include "replica/observer.h"
#include "replica/options.h"
#include "replica/serving.h"
#include "replica/turn_budget.h"
#include "watch/streams.h"

namespace pando::replica {

class Context {
 public:
  // Takes the machine and the log's entries out of `recovered`.
  Context(Options given_options, Recovered* recovered, Adapters given_adapters,
          Observer given_observer, base::Rng given_rng, base::Instant start,
          watch::Streams::Sink* sink);

  // --- This server's place in the ensemble ----------------------------------------------------

  // Raft has made this server the leader, and it is about to make the first proposals of its term.
  void StartLeading() {
    leads_in_ = raft.term();
    leads_from_ = raft.last_index();
  }
  bool IsLeader() const { return raft.role() == raft::Role::kLeader && raft.term() == leads_in_; }
  // This server leads, and has applied its first entry and with it everything from before its term.
  // Until then its predecessor's entries may still expire a session or change the membership, so it
  // answers nothing about these.
  bool IsLeaderReady() const { return IsLeader() && state.applied() >= leads_from_; }
  bool Follows() const { return raft.leader() && raft.leader() != options.id; }
  bool IsMember(const io::PeerHello& hello) const;
  // The servers to connect to: those of the membership, or of the ensemble that is forming.
  const model::Membership& KnownMembers() const;
  std::vector<model::ServerId> Voters() const;
  // Members can be replaced and promoted by the leader, and exchange HealthReports.
  bool HasSelfRepairVersion() const { return state.summary().version >= model::kSelfRepairVersion; }
  // A server that has been silent for this long is taken to be gone.
  base::Duration silence_max() const {
    return std::max<base::Duration>(std::chrono::seconds(1), options.raft.election_max);
  }
  // The newest revision in the log, committed or not. Once a leader is confirmed, it knows by this
  // that no client has seen a newer one.
  model::Revision LastKnown() const { return std::max(raft.last_index(), state.applied()); }

  // --- Clients --------------------------------------------------------------------------------

  // Work that needs the state may be done now.
  bool MayWork() const { return !state.lent() && !budget.spent(); }
  // Requests that need the state would wait for it in vain.
  bool RefusesAll() const {
    return shutting_down || (state.lent() && serving.state() == Serving::State::kStalled);
  }
  model::Error NotServing() const;
  void Answer(const Responder& responder, model::SessionId session, model::Reply&& reply);
  void Refuse(const Responder& responder, model::Error error);

  // Tells the watches and the ports the machine's namespaces. REQUIRES: the state is not lent.
  void PublishNamespaces();
  // Tells the ports if the machine's version has namespaces.
  void PublishVersion() const;

  // --- Other servers --------------------------------------------------------------------------

  void Enqueue(model::ServerId to, io::PeerMessage message);
  void SendQueued();

  // --- The operator ---------------------------------------------------------------------------

  void LogEvent(const std::string& event) const;
  // The same text is reported at most once a minute.
  void Warn(const std::string& warning);
  void Stop(base::ExitStatus status, const std::string& why);
  // Stops, so that the driver starts this server again without its data.
  void StopToRepair(const std::string& why);
  bool stopped() const { return stopped_; }

  // Stands in for that of the adapters, if they have none.
  io::SharedNamespaces own_namespaces;
  const Options options;
  const Adapters adapters;  // `namespaces` is not null
  const Observer observer;
  base::Rng rng;

  // As of the start of this process.
  const base::Instant started;
  const model::Term recovered_term;
  const model::Revision recovered_last;
  const model::Revision last_recovered_write;  // none: the log had no command
  // Of the event that is being handled.
  base::Instant now;
  base::WallTime wall;

  raft::Raft raft;
  LendableState state;
  EnsembleTime ensemble_time;
  std::optional<Forming> forming;  // none: the ensemble is formed, or this server joins one
  // This server knows that a member with its id had other data, and has not taken its place yet.
  bool lost_data;
  Lanes lanes;
  Serving serving;
  TurnBudget budget;
  Joins joins;
  admission::RateLimiter limiter;
  bool shutting_down = false;

 private:
  model::Term leads_in_;        // the last term in which StartLeading() was called
  model::Revision leads_from_;  // its first entry
  absl::btree_map<model::ServerId, std::vector<io::PeerMessage>> outgoing_;
  absl::btree_map<std::string, base::Instant> warned_;  // when each recent warning was given
  bool stopped_ = false;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_CONTEXT_H_
