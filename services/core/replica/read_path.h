// ReadPath: requests that change nothing. Each waits for its place in its lane, for the leader's
// confirmation if it is linearizable, for the revision that it needs, and for its turn on the core.
// After a start, reads of nodes also wait until the state is readable (serving.h).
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
// Returns true if the request is cheap, and can be answered while the worker has the state.
bool IsUrgent(const io::Request& request, const Responder& responder);

class ReadPath {
 public:
  ReadPath(Context& ctx, Jobs& jobs, Sessions& sessions, const Reports& reports)
      : ctx_(ctx), jobs_(jobs), sessions_(sessions), reports_(reports) {}

  void OnRead(io::Request&& arrived, Responder responder);
  // Asks the leader to confirm the linearizable reads that have arrived.
  void StartRound();
  void OnGrant(const raft::ReadGrant& grant);
  // Runs those that wait for nothing but the core, or queues them.
  void RunReady();
  // Runs queued short reads while the turn's budget lasts.
  void RunQueued();
  // For a read that was taken from queue(): a short one, and a long one.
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
