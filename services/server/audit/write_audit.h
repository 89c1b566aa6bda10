// WriteAudit writes a line to the audit log for each change that this server applies, whichever
// server and port the client used. It writes on a thread of its own, pando-audit, so that a slow
// file delays nothing else. Changes that do not fit into its queue are left out, and a line in the
// audit log says which.
//
// Server owns this object, which is thread-safe.
//
// Invariant: lines are written in the order of the calls of Add, and the line about changes that
// were left out stands in their place.
#ifndef PANDO_AUDIT_WRITE_AUDIT_H_
#define PANDO_AUDIT_WRITE_AUDIT_H_

#include <chrono>
#include <cstddef>
#include <memory>
#include <thread>

#include "audit/audit_log.h"
#include "base/time.h"
#include "model/change.h"

namespace pando::server {

class WriteAudit {
 public:
  // This is the usual limit of the queue. A queued change keeps its node's data in memory, so that
  // data counts towards the limit.
  static constexpr size_t kQueueBytesMax = size_t{64} << 20;
  static constexpr base::Duration kStopTimeout = std::chrono::seconds(2);

  WriteAudit(std::shared_ptr<AuditLog> log, size_t queue_bytes_max,
             base::Duration stop_timeout = kStopTimeout);
  // Waits until the queued changes are written. If that takes longer than `stop_timeout`, it
  // detaches the thread and returns.
  ~WriteAudit();

  // Queues the changes of `batch`, or records that they are left out. It never waits for the file.
  void Add(const std::shared_ptr<const model::ChangeBatch>& batch);

 private:
  class Queue;

  const std::shared_ptr<Queue> queue_;
  const base::Duration stop_timeout_;
  std::thread thread_;
};

}  // namespace pando::server

#endif  // PANDO_AUDIT_WRITE_AUDIT_H_
