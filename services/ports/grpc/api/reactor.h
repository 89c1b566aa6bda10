// Reactor: the base of all calls. It starts reads, writes and the end of its call, and reacts when
// they are done.
//
// Everything here is called on the thread of the EventLoop, and so are a call's Deliver, Pump and
// GoAway. No reaction is called from within StartRead, StartWrite or Finish. The loop keeps a
// reactor until its OnDone has returned.
#ifndef PANDO_API_REACTOR_H_
#define PANDO_API_REACTOR_H_

#include <google/protobuf/message.h>
#include <grpcpp/support/status.h>

#include <optional>

#include "api/raw.h"

namespace pando::api {

class CallContext;

class Reactor {
 public:
  virtual ~Reactor() = default;

  // False if the client sends no more.
  virtual void OnReadDone(bool /*ok*/) {}
  // False if nothing more can be written.
  virtual void OnWriteDone(bool /*ok*/) {}
  // The client has cancelled, its deadline has passed, or the server stops. The reactor must call
  // Finish, now or when its write is done. Not called after Finish.
  virtual void OnCancel() {}
  // Called last, after Finish, when gRPC holds nothing of the call any more.
  virtual void OnDone() {}

 protected:
  // `*message` must stay until OnReadDone. REQUIRES: no read is in progress.
  void StartRead(Buffer* message);
  // REQUIRES: no write is in progress.
  void StartWrite(Buffer message);
  void StartWrite(const google::protobuf::Message* message);
  // Ends the call, after a write that is in progress. A unary call that ends with OK sends its
  // response. Nothing may be started afterwards.
  void Finish(grpc::Status status);
  // Otherwise a unary call notices its cancellation only after CallContext::kPutOffMax.
  void ListenForCancel();
  bool finished() const { return status_.has_value(); }

 private:
  friend class CallContext;

  void Request();

  CallContext* context_ = nullptr;  // from when the reactor has been started, until OnDone
  // What the context is to start.
  Buffer* next_read_ = nullptr;
  Buffer next_write_;
  std::optional<grpc::Status> status_;
  bool listens_ = false;
};

}  // namespace pando::api

#endif  // PANDO_API_REACTOR_H_
