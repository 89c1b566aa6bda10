// Requests takes in the requests of clients in their order, with the rules of core/admission.
//
//   port ──► WaitQueue ──► session ──► lane ──► checks ──► a number, and on to the leader
//                             └──► ReadPath, AdminRequests
//
// A request waits in the WaitQueue for time of the core and for its tenant's limits. A command
// waits in its lane for the reads before it, for its client to read, and while the ensemble is
// overloaded.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_REQUESTS_H_
#define PANDO_REPLICA_REQUESTS_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "admission/wait_queue.h"
#include "base/time.h"
#include "io/client.h"
#include "model/command.h"
#include "model/reply.h"
#include "replica/admin_requests.h"
#include "replica/context.h"
#include "replica/lanes.h"
#include "replica/pending.h"
#include "replica/read_path.h"
#include "replica/session_limits.h"
#include "replica/sessions.h"
#include "replica/storage.h"

namespace pando::replica {

using admission::Backlog;

class Requests {
 public:
  Requests(Context& ctx, const Storage& storage, Sessions& sessions, Pending& pending,
           ReadPath& reads, AdminRequests& admin_requests)
      : ctx_(ctx),
        storage_(storage),
        sessions_(sessions),
        pending_(pending),
        reads_(reads),
        admin_requests_(admin_requests),
        session_limits_(ctx.options),
        queue_(ctx.limiter) {}

  // `must_wait`: earlier events still wait for the state.
  void OnRequests(io::RequestBatch batch, bool must_wait);
  void OnLaneClosed(model::LaneId lane);
  // Takes in the commands that were held back and need not wait any longer. Returns true if there
  // were any.
  bool TakeReleased();
  // Numbers the commands that count sessions for the namespaces in which they have read.
  void ProposeJoins();

  // The next three functions are needed only while there are waiters.
  bool has_waiters() const { return !queue_.empty(); }
  void WorkOffWaiters(bool must_wait);
  // Tells the limiter the time, and which commands are applied.
  void UpdateLimiter();
  base::Instant NextDeadline() const;

  Backlog backlog() const { return queue_.backlog(); }

 private:
  // `busy` means that the request must wait whatever the limits of its tenant are.
  void PassOrQueue(admission::Waiter&& waiter, bool busy);
  void Pass(admission::Waiter&& waiter);
  // Every write is refused now, so nothing has to wait.
  bool WaitsInVain() const { return ctx_.shutting_down || ctx_.serving.cut_off(); }

  void OnRequest(io::Request&& request, Responder responder, Arrival arrival);
  model::Error CheckServing(const io::Request& request) const;
  model::Error CheckRoom() const;
  model::Error CheckDisk(const model::CommandBody& body) const;
  model::Error CheckCommand(const model::Command& command, Arrival arrival, uint64_t* growth) const;
  void OnCommand(model::Command&& command, base::Instant deadline, Responder responder,
                 Arrival arrival);
  // Returns false if it has answered the command instead.
  bool PrepareSessionCommand(model::Command* command, const Responder& responder, Arrival arrival);
  std::optional<Lanes::Held> NextReleased();

  Context& ctx_;
  const Storage& storage_;
  Sessions& sessions_;
  Pending& pending_;
  ReadPath& reads_;
  AdminRequests& admin_requests_;
  SessionLimits session_limits_;
  admission::WaitQueue queue_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_REQUESTS_H_
