// Call is the base of all calls, and has their whole life cycle: reading, writing, cancellation,
// the status, and what the call counts for in the metrics and the server's quotas.
//
//   Start ──► open ── EndWith ──► ending ── nothing is left to write ──► finished ──► OnDone
//
// A subclass only reacts to events. After each event, the base starts what can be started. The
// first status counts. Once there is one, the subclass only hands over the responses that it still
// has, and gets no events but OnWritten and OnCancelled. So it cannot use what gRPC has freed.
//
// A call runs on the loop's thread. Other threads may use only the members that say so. The loop
// owns the call until OnDone, and the core owns it until it has answered.
#ifndef PANDO_API_CALL_H_
#define PANDO_API_CALL_H_

#include <google/protobuf/message.h>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "api/caller.h"
#include "api/errors.h"
#include "base/mutex.h"

namespace pando::api {

class Call : public io::ReplySink, public Writer, public std::enable_shared_from_this<Call> {
 public:
  // How long a call stays open if its client does not end it.
  enum class Lifetime : uint8_t {
    kUntilAnswered,
    kUntilShutdown,
    kWhileServing,  // It also ends when the server stops serving, so that its client moves.
  };

  // Runs `serve` as the first event. Its error ends the call.
  void Start(absl::FunctionRef<model::Error()> serve);

  // CallContext and EventLoop report these events.
  void OnReadDone(Buffer request);
  void OnWriteDone(bool ok);
  void OnClosed();
  void OnDone();
  void Deliver(std::vector<io::Completion> completions) final;
  void Pump() final;
  // CallMemory calls this if the client does not read a response whose memory others need.
  void CancelStalled();
  io::Tenant tenant() const { return tenant_; }
  // Returns true if the call's unanswered requests hold memory that other clients need.
  bool HoldsScarceRoom() const {
    return (!request_charges_.empty() && request_charges_.front().second.IsShort()) ||
           (!parts_charges_.empty() && parts_charges_.front().second->IsShort());
  }

  // Has the loop run `task` as an event, unless the call is ending by then. Tasks run in their
  // order. Any thread may call this, even after the server is gone.
  void RunOnLoop(std::function<void()> task) PANDO_EXCLUDES(mutex_);
  // Any thread may call this.
  bool ending() const { return ending_; }

  ServerState* server() const { return server_; }
  const CallContext& context() const { return *context_; }
  const Root* root() const { return context_->root(); }
  Caller& caller() { return caller_; }
  // The call has to be answered by then. This is a little before the client's deadline, so that the
  // client still learns whether its write was sent to a leader.
  base::Instant deadline() const { return deadline_; }

  // Parses a message of the client, and puts the root before its paths. Returns OVERLOADED, and
  // parses nothing, if the server has no memory for the parts of the message now.
  [[nodiscard]] model::Error Parse(Buffer bytes, google::protobuf::Message* out);
  // Keeps the call's only request until OnDone, or until a unary call ends. Counts its memory for
  // each request to the core.
  void KeepRequest(std::unique_ptr<google::protobuf::Message> request);
  [[nodiscard]] model::Error Authorize(const v1::RequestHeader& header);
  // Makes the call count for the tenant that `path` belongs to.
  void SetTenant(std::string_view path);

  // These build the caller's requests to the core. ReadOf is for a read that is not a Query.
  io::Request CommandOf(model::CommandBody body) const;
  io::Request QueryOf(model::QueryBody body) const;
  io::Request ReadOf(decltype(io::Request::body) body) const;
  // If `reply` is a page of a queue's listing, charges the call for it, because the call keeps all
  // pages until it has the last one. Returns OVERLOADED if there is no memory for the page. It is
  // safe to pass any other reply.
  [[nodiscard]] model::Error CountPage(const model::Reply& reply);
  // The call gets the core's replies even after it has ended, for work that has to be completed.
  // OnReply must then not use the context.
  void TakeRepliesAfterEnd() { takes_replies_after_end_ = true; }

 protected:
  explicit Call(CallContext* context, Lifetime lifetime = Lifetime::kUntilAnswered);

  // These are the events. An error that one returns ends the call.
  virtual model::Error OnRequest(Buffer /*request*/) { return {}; }
  virtual void OnRequestsEnd() { EndWith({}); }
  virtual model::Error OnReply(io::Completion& /*completion*/) { return {}; }
  virtual void OnShutdown() { EndWithStatus(GoingAway()); }  // This may be called repeatedly.
  // The cancellation by the client, its deadline or the server has just ended the call.
  virtual void OnCancelled() {}

  // After each event, the base calls these three in this order, as far as they apply.
  virtual void Advance() {}
  // Returns null if there is nothing to write.
  virtual Buffer NextResponse() { return std::move(response_); }
  virtual bool WantsRequest() { return false; }
  // Returns true if responses that are charged to the MemoryAccount wait for the present write.
  virtual bool HasQueuedResponses() const { return false; }

  // The client's connection has taken the last result of NextResponse.
  virtual void OnWritten() {}
  // Frees what the call holds here and in the core, once gRPC has finished with it.
  virtual void Release() {}

  // Does the second half of Parse, for a message that has been measured and has room.
  [[nodiscard]] model::Error ParseMeasured(std::string_view text, google::protobuf::Message* out);
  // Keeps the charge for the parts of the last message until all posted requests are answered.
  void KeepPartsUntilAnswered();
  // Authorizes the first message of a stream. A later one replaces the caller's header, and must
  // not name another cluster or session.
  [[nodiscard]] model::Error AuthorizeInStream(const v1::RequestHeader& header);
  // Charges a long-lived call to its tenant, including the request that the call keeps.
  void ChargeStream();
  // Like ChargeStream, but returns OVERLOADED if the tenant has no room for the call. If
  // `may_use_reserve` is true, the account's reserve counts as room.
  [[nodiscard]] model::Error CountStream(bool may_use_reserve = false);
  // Checks a response that was built without first waiting for memory. Returns OVERLOADED if it
  // must not be sent, because the tenant's unread responses far exceed its share.
  [[nodiscard]] model::Error CheckRoomForResponse(size_t bytes, bool is_write = false) const;
  // Stops charging the tenant for the call's unanswered requests.
  void ReleaseRequests() {
    request_charges_.clear();
    charged_request_bytes_ = 0;
  }
  size_t charged_request_bytes() const { return charged_request_bytes_; }
  // Counts one operation of a stream whose method is counted by operations.
  void CountOperation(base::Instant began, const model::Error& error) const;

  io::RequestBatch BatchOf(io::Request&& request);
  // The call's later requests are the server's own work. They do not show that the client is alive,
  // so they do not renew its session.
  void StopRenewing() { renews_session_ = false; }
  bool renews_session() const { return renews_session_; }
  // Returns OVERLOADED if the core cannot take the request now. The core always takes requests that
  // keep or end a session, or that may release a lock.
  [[nodiscard]] model::Error TryPost(io::Request&& request, bool from_new_connection = false);
  // Returns false, and keeps the requests, if the core cannot take them now. Advance is called when
  // it can.
  bool PostWithBackpressure(io::RequestBatch* batch);
  // Renews the caller's session, and ignores the result.
  void RenewSession();
  // Returns a value for RequestBatch::from_new_connection.
  bool IsFirstOfItsConnection() const;
  // Runs `task` later as an event, in place of an earlier one.
  void SetAlarm(base::Duration after, std::function<void()> task);

  // Fills in the header of a response that shows the state at `revision`. If the caller has a
  // session, its stream_revision must come from the core, at that revision or later. If there is
  // none yet, this asks the core and returns false. The base then keeps the call open, and calls
  // Advance and NextResponse again once the answer is there.
  [[nodiscard]] bool TryWriteHeader(model::Revision revision, v1::ResponseHeader* out);
  // Does the same without asking, for the reply to a command, query or KeepAlive of the caller's
  // session, which comes with its stream_revision.
  void WriteHeader(model::Revision revision, model::Revision stream_revision,
                   v1::ResponseHeader* out) const;
  // Takes the root off the message's paths, and serialises it.
  Buffer Encode(google::protobuf::Message* response) const;
  // Sets what NextResponse returns by default, or the response of a unary call.
  void SetResponse(Buffer response) { response_ = std::move(response); }
  bool writing() const { return writing_ || response_ != nullptr || unstarted_ != nullptr; }
  void EndWith(const model::Error& error) PANDO_EXCLUDES(mutex_);
  void EndIfError(const model::Error& error) PANDO_EXCLUDES(mutex_);
  // The metrics and the audit log show `error`.
  void EndWithStatus(grpc::Status status, const model::Error& error = {}) PANDO_EXCLUDES(mutex_);
  // Has the loop call Advance and NextResponse. Any thread may call this. REQUIRES: !ending().
  void SchedulePump() PANDO_REQUIRES(mutex_);

  ServerState* const server_;
  CallContext* context_;  // This is null after OnDone.
  const base::Instant began_;
  Caller caller_;
  io::Tenant tenant_;
  std::unique_ptr<google::protobuf::Message> kept_request_;
  size_t request_bytes_ = 0;
  // This is what MessageParts has measured of the last message. If it is over
  // io::kSmallPartsBytesMax, the parsed message has a charge, until KeepPartsUntilAnswered.
  size_t parts_bytes_ = 0;
  std::unique_ptr<io::Charge> large_parts_;
  // The lock is for what other threads use. The call does not begin to end while one of them has
  // it.
  base::Mutex mutex_;

 private:
  // These are the tags of the requests of TryWriteHeader and RenewSession. No subclass uses them.
  static constexpr uint64_t kStreamRevisionTag = ~uint64_t{0};
  static constexpr uint64_t kRenewalTag = kStreamRevisionTag - 1;

  void OnStreamRevision(const io::Completion& completion);
  void FollowServer();
  void RunTasks() PANDO_EXCLUDES(mutex_);
  void Proceed();
  // Returns true if the call keeps a large request while it waits for something else than the core.
  bool KeepsUnchargedRequest() const;
  bool MayWrite(const Buffer& response);
  void EndWrite();
  // Returns false if the core cannot take the batch now. If `waits` is true, the call is then
  // pumped when it should try again.
  bool Post(io::RequestBatch* batch, bool waits);
  void Count(base::Instant began, const char* outcome, const model::Error& error) const;

  const Lifetime lifetime_;
  const bool keeps_session_;  // The method keeps or ends a session, or releases a lock.
  const uint64_t outages_at_start_;
  uint64_t withdrawals_seen_;  // This is a generation of frontend::WithdrawnPasswords.
  const base::Instant deadline_;
  std::optional<uint64_t> first_cluster_;  // This is from the first message of a stream.
  // TryWriteHeader has asked the core for the revisions up to this one. While it waits for the
  // answer, there is no stream_revision_.
  model::Revision ordered_through_;
  std::optional<model::Revision> stream_revision_ = model::Revision();
  Alarm alarm_;
  Buffer response_;
  grpc::Status status_;
  // Each charge is released when `answered_` reaches the number that is paired with it.
  std::list<std::pair<uint64_t, io::Charge>> request_charges_;
  size_t charged_request_bytes_ = 0;  // This is the sum of those charges.
  // These are released in the same way. They outlast the call's end, as the core's requests do.
  std::list<std::pair<uint64_t, std::unique_ptr<io::Charge>>> parts_charges_;
  std::unique_ptr<io::Charge> kept_pages_;
  uint64_t posted_ = 0;
  uint64_t answered_ = 0;
  Buffer unstarted_;              // This result of NextResponse waits for memory.
  bool has_large_write_ = false;  // The present write is registered with CallMemory.
  bool is_charged_as_stream_ = false;
  bool takes_replies_after_end_ = false;
  bool renews_session_ = true;
  bool inbox_full_ = false;  // The Inbox has refused a batch, and is going to pump the call.
  bool may_read_ = true;     // No read is in progress, and the client may send more.
  bool writing_ = false;
  bool closed_ = false;  // Nothing more can be written.
  bool finished_ = false;
  std::atomic<bool> ending_ = false;
  std::atomic<bool> scheduled_ = false;  // It changes only under the lock.
  std::vector<std::function<void()>> tasks_ PANDO_GUARDED_BY(mutex_);
};

}  // namespace pando::api

#endif  // PANDO_API_CALL_H_
