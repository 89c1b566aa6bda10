// Replica: one server of the ensemble, without its threads, clocks and sockets.
//
// It is the event loop: it gives each event to the part that it concerns, and lets the parts work
// in a fixed order. Owned by the core thread; every call runs to completion and never blocks. Time
// and randomness are arguments, so that a test can run a whole ensemble in one thread.
//
//        io::Event ──► Handle ──► raft, machine, watch ──► Flush ──► io::Log, io::Store, io::Peers,
//                                                                    io::Egress, Outboxes
//
// The driver handles all queued events and then flushes once: one append, one sync and one batch of
// replies for all of them. This amounts to group commit. Every such turn is short, whatever the
// requests cost: see scheduling.cc.
#ifndef PANDO_REPLICA_REPLICA_H_
#define PANDO_REPLICA_REPLICA_H_

#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "base/rng.h"
#include "base/time.h"
#include "io/event.h"
#include "io/peers.h"
#include "machine/machine.h"
#include "raft/raft.h"
#include "replica/applier.h"
#include "replica/context.h"
#include "replica/jobs.h"
#include "replica/leadership.h"
#include "replica/members/admin_requests.h"
#include "replica/members/bootstrap.h"
#include "replica/members/digest_check.h"
#include "replica/members/founding.h"
#include "replica/members/peer_directory.h"
#include "replica/members/successions.h"
#include "replica/namespace_gauges.h"
#include "replica/observer.h"
#include "replica/options.h"
#include "replica/requests/forwarding.h"
#include "replica/requests/read_path.h"
#include "replica/requests/requests.h"
#include "replica/sessions/sessions.h"
#include "replica/snapshots.h"
#include "replica/storage.h"
#include "replica/watches/watch_updates.h"

namespace pando::replica {

class Replica {
 public:
  using Backlog = replica::Backlog;

  Replica(Options options, Recovered recovered, Adapters adapters, Observer observer, base::Rng rng,
          base::Instant now);
  Replica(const Replica&) = delete;
  Replica& operator=(const Replica&) = delete;
  ~Replica();

  // Handles one event. `wall` is the timestamp of commands that it proposes.
  void Handle(base::Instant now, base::WallTime wall, io::Event event);
  // Called after the last queued event. Passes all output to the adapters.
  void Flush(base::Instant now, base::WallTime wall);
  // When Flush must be called again if no event arrives before.
  base::Instant NextDeadline() const;
  // Returns true once a Shutdown is complete: all requests are answered, and all streams have
  // ended.
  bool finished() const;

  Backlog backlog() const { return requests_.backlog(); }
  // REQUIRES: the worker is not running a job on another thread.
  const machine::Machine& machine() const { return ctx_.state.machine_unchecked(); }
  const raft::Raft& raft() const { return ctx_.raft; }
  Gauges gauges() const;

 private:
  // Events
  void Dispatch(io::Event& event);
  void OnPeerMessages(io::PeerMessages messages);
  void Dispatch(const io::PeerHello& from, io::PeerMessage& message);
  void OnRaftMessage(const io::PeerHello& from, raft::Message message);
  void OnPeerReady(const io::PeerReady& ready);
  void OnStored(const io::Stored& stored);
  void OnInstalled(const io::Installed& installed);
  void OnShutdown(const io::Shutdown& shutdown);

  // The end of a turn
  void RunPeriodicTasks();
  void ReviewMembers();
  void SendPending();
  void Process(raft::Output output);
  void OnRole(const raft::RoleChange& role);
  void UpdateServing();

  // scheduling.cc: work that waits for its turn
  bool NeedsState(const io::Event& event) const;
  bool WaitsForStart(const io::Event& event) const;
  void ReleaseEarlyWatches();
  void ProcessBacklog();
  bool HasWorkLeft() const;
  void StartJob();
  void OnJobDone();

  // Each part uses only those above it, and the leadership.
  WatchUpdates watches_{&ctx_};
  Context ctx_;
  Jobs jobs_{ctx_};
  Storage storage_;
  DigestCheck digests_{ctx_};
  PeerDirectory peers_;
  Snapshots snapshots_{ctx_, storage_, peers_};
  Founding founding_{ctx_, peers_};
  Bootstrap bootstrap_{ctx_, peers_.channels(), founding_};
  Successions successions_;
  std::unique_ptr<Leadership> leadership_;  // not null if ctx_.IsLeader()
  Sessions sessions_{ctx_, leadership_};
  AdminRequests admin_requests_{ctx_, peers_.reports(), leadership_};
  Forwarding forwarding_{ctx_};
  ReadPath reads_{ctx_, jobs_, sessions_, peers_.reports()};
  Requests requests_{ctx_,      storage_,
                     sessions_, forwarding_.pending(),
                     reads_,    {admin_requests_, bootstrap_, successions_, peers_.channels()}};
  Applier applier_{
      ctx_,
      jobs_,
      {storage_, snapshots_, digests_, peers_, sessions_, forwarding_, reads_, leadership_}};

  NamespaceGaugeCache namespace_gauges_{ctx_};

  std::deque<io::Event> postponed_;  // they need the state, and wait for a later turn
  // Events of watches that have come before the state is readable, and when they stop waiting.
  std::vector<io::Event> early_watches_;
  base::Instant early_watches_until_ = base::kNever;
  bool last_job_was_query_ = false;
  model::ServerId last_leader_;
  uint64_t leader_changes_ = 0;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_REPLICA_H_
