// AdminRequests holds the requests to change the members or the leader, on the server that got them
// from a client. It sends each to the leader, and sends it again when the channel to the leader is
// reopened or the leader changes. Repeating is safe, because an operation succeeds if its effect is
// already there. The exception is a transfer of the leadership that names no successor. It is
// requested only within one term, and counts as done when a later term has a leader.
//
// Invariant: a request is in `requests_` until it is answered, and is answered once.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_MEMBERS_ADMIN_REQUESTS_H_
#define PANDO_REPLICA_MEMBERS_ADMIN_REQUESTS_H_

#include <cstdint>
#include <memory>

#include "absl/container/btree_map.h"
#include "base/time.h"
#include "io/client.h"
#include "io/peers.h"
#include "model/ids.h"
#include "replica/context.h"
#include "replica/leadership.h"
#include "replica/members/reports.h"
#include "replica/requests/lanes.h"

namespace pando::replica {

class AdminRequests {
 public:
  AdminRequests(Context& ctx, const Reports& reports, const std::unique_ptr<Leadership>& leadership)
      : ctx_(ctx), reports_(reports), leadership_(leadership) {}

  void Add(io::Administer request, base::Instant deadline, Responder responder);
  void OnReply(model::ServerId from, const io::AdminReply& reply);
  // Sends the unfinished requests again. Called when the leader has changed, or when messages to it
  // may have been lost.
  void Resend();
  // Answers the requests that are done or have passed their deadline. REQUIRES: the state is not on
  // the worker.
  void AnswerFinished();
  // Moves all later deadlines to `deadline`.
  void CapDeadlines(base::Instant deadline);

 private:
  struct Waiting {
    io::Administer request;
    Responder responder;
    base::Instant until;
    // The term in which the request arrived. Only a transfer of the leadership uses it.
    model::Term term;
    // The request is answered once this server has applied this revision. It is none until the
    // operation is known to be done.
    model::Revision answer_at;
    // For a removal: the member existed when the request arrived.
    bool member_existed = false;
  };

  void Send(uint64_t id, const Waiting& pending);
  bool IsHandedOver(const Waiting& pending) const;

  Context& ctx_;
  const Reports& reports_;
  const std::unique_ptr<Leadership>& leadership_;
  uint64_t last_id_ = 0;
  absl::btree_map<uint64_t, Waiting> requests_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_ADMIN_REQUESTS_H_
