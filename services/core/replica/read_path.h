// ReadPath answers the requests that change nothing. A read waits until it is at the front of its
// lane, until the leader has confirmed it if it is linearizable, until the revision that it needs
// is applied, and until the core has time. After a start, a read of nodes also waits until the
// state is readable (serving.h).
//
// Invariant: a waiting read is in at most one of two places: in `read_queue_` if it waits only for
// the core or the worker, and otherwise in `reads_`.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_READ_PATH_H_
#define PANDO_REPLICA_READ_PATH_H_

#include <cstdint>

#include "base/time.h"
#include "io/client.h"
#include "model/ids.h"
#include "raft/raft.h"
#include "replica/context.h"
#include "replica/jobs.h"
#include "replica/lanes.h"
#include "replica/read_queue.h"
#include "replica/reads.h"
#include "replica/reports.h"
#include "replica/sessions.h"

namespace pando::replica {

bool AsksForStatus(const io::Request& request);
bool ReadsNodes(const io::Request& request);
// Returns true for a unary keep-alive or request for the status. Such a request bypasses the
// WaitQueue and the ReadQueue, because it is cheap and can be answered while the worker has the
// state.
bool BypassesQueues(const io::Request& request, const Responder& responder);

class ReadPath {
 public:
  ReadPath(Context& ctx, Jobs& jobs, Sessions& sessions, const Reports& reports)
      : ctx_(ctx), jobs_(jobs), sessions_(sessions), reports_(reports) {}

  void OnRead(io::Request&& arrived, Responder responder);
  // Asks the leader to confirm the linearizable reads that have arrived.
  void StartRound();
  void OnGrant(const raft::ReadGrant& grant);
  // Runs the reads that no longer wait for their lane, the leader or a revision. Those that are
  // long, or for which the core has no time now, go into queue().
  void RunReady();
  // Runs queued short reads while the turn's budget lasts.
  void RunQueued();
  // These two run a read that was taken from queue(): Run a short one, and StartJob a long one, on
  // the worker. They refuse the read if its deadline has passed.
  void Run(Read&& queued);
  void StartJob(Read&& queued);
  void RefuseExpired();
  void RefuseAll();

  ReadQueue& queue() { return read_queue_; }
  const ReadQueue& queue() const { return read_queue_; }
  base::Instant next_deadline() const { return reads_.next_deadline(); }

 private:
  model::Revision Readable() const;
  uint64_t CostOf(const Read& read) const;
  bool RefuseIfExpired(const Read& read);
  void StartRead(Read&& read);
  void RunRead(Read&& read);
  void AnswerQuery(const Responder& responder, const model::Query& query, model::Reply&& reply);
  void OnQueryInNamespaces(const model::Query& query, const model::Reply& reply);
  void RunHistory(const Read& read);
  void RunInspection(const Read& read);
  void RunLargeWalk(const Read& read);
  void RunBackup(const Read& read);

  Context& ctx_;
  Jobs& jobs_;
  Sessions& sessions_;
  const Reports& reports_;
  Reads reads_;
  ReadQueue read_queue_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_READ_PATH_H_
