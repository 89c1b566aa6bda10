// RequestQueue has the unanswered requests of one connection. Each gets one reply, in order,
// whether it needs several answers of the core or none.
#ifndef PANDO_ZOOKEEPER_REQUEST_QUEUE_H_
#define PANDO_ZOOKEEPER_REQUEST_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <string>
#include <vector>

#include "jute/decode.h"
#include "zookeeper/connection_context.h"
#include "zookeeper/reconfiguration.h"
#include "zookeeper/session.h"
#include "zookeeper/translate.h"

namespace pando::zookeeper {

class RequestQueue {
 public:
  RequestQueue(ConnectionContext& ctx, Session& session) : ctx_(ctx), session_(session) {}

  // Takes a request that counts for `bytes` in the RequestWindow. `large_parts`, which may be null,
  // is kept until the request is answered. REQUIRES: accepts().
  void Add(const jute::RequestHeader& header, jute::Decoded decoded, jute::Request&& request,
           size_t bytes, std::unique_ptr<io::Charge> large_parts);
  // Returns true if the parts of an unanswered request hold memory that other clients need.
  bool HoldsScarceParts() const;
  // Returns false while the queue is full, or its last request must end before the next begins.
  bool accepts() const {
    return !closing_ && reconfiguration_ == nullptr && size() < kOutstandingMax &&
           ctx_.lane.unanswered() < kOutstandingMax;
  }
  // Takes the core's next reply.
  void OnCompletion(io::Completion&& completion);

  // Returns false while the output must wait for a renewal.
  bool MayWrite(base::Instant now) const {
    return session_.lease() == nullptr || session_.lease()->AllowsOutput(now);
  }

  // A ping overtakes the requests before it after this time. Clients ping after a third of their
  // timeout, and give up after two thirds.
  base::Duration PingPatience() const { return session_.timeout() / 8; }
  base::Instant pings_overtake_at() const { return pings_overtake_at_; }
  void AnswerWaitingPings();

  size_t size() const { return outstanding_.size(); }
  // Returns true once the client has sent its last request.
  bool closing() const { return closing_; }

 private:
  struct Outstanding {
    PendingRequest request;
    base::Instant began;
    size_t bytes = 0;  // its part of the RequestWindow
    std::unique_ptr<io::Charge> large_parts;
  };

  // request_queue.cc takes the requests to the core.
  void OnPing(base::Instant now);
  void RefuseReadOnly(jute::Opcode type, PendingRequest* pending) const;
  size_t IdentityBytes() const;
  void Reconfigure(jute::Reconfig request, PendingRequest* pending);
  void SubmitReconfigurationStep();
  void Submit(CoreRequest&& core_request);

  // replies.cc takes the core's answers to the client.
  // Closes the connection, and returns true, if ZooKeeper would not send `error` to a client.
  bool EndsWith(const model::Error& error);
  // Ends the connection without a reply to its oldest request, whose outcome is unknown.
  void GiveUp(std::string why);
  // Answers the requests at the front that need no further answer from the core.
  void Advance();
  // `reply` is the core's last answer; null if none was needed.
  void Finish(const Outstanding& entry, const model::Reply* reply);
  model::Reason FinishLocally(const PendingRequest& pending);
  void TakeAllParts(const PendingRequest& pending, model::ManyResult all);
  bool IsTooLarge(jute::Opcode type, size_t bytes) const;
  void CountReply(const Outstanding& entry, model::Reason reason);

  ConnectionContext& ctx_;
  Session& session_;
  std::deque<Outstanding> outstanding_;
  std::unique_ptr<Reconfiguration> reconfiguration_;
  base::Instant pings_overtake_at_ = base::kNever;
  bool speaks_keeper_ = false;  // The client has used an extension of keeper.h.
  bool closing_ = false;
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_REQUEST_QUEUE_H_
