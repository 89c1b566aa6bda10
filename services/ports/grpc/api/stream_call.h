// StreamCall is the base of the calls whose responses come from the core or from a scan. Those
// threads leave their output in the call, under its lock, and the loop writes it message by
// message.
#ifndef PANDO_API_STREAM_CALL_H_
#define PANDO_API_STREAM_CALL_H_

#include <optional>

#include "api/core_call.h"
#include "base/mutex.h"

namespace pando::api {

class StreamCall : public CoreCall, public OpenStream {
 public:
  void OnWriteDone(bool ok) final PANDO_EXCLUDES(mutex_);
  void OnCancel() final PANDO_EXCLUDES(mutex_);
  void OnDone() final PANDO_EXCLUDES(mutex_);
  void Pump() override PANDO_EXCLUDES(mutex_);
  // This is called only if the stream was given to ServerState::AddStream.
  void GoAway() final PANDO_EXCLUDES(mutex_);

 protected:
  using CoreCall::CoreCall;

  // Takes a reply of the core, unless the stream is ending.
  virtual void TakeReply(io::Completion& completion) PANDO_REQUIRES(mutex_) = 0;
  // Starts a read if one is wanted.
  virtual void ReadOn() PANDO_REQUIRES(mutex_) {}
  // Starts a write, or returns false if there is nothing to write.
  virtual bool WriteNext() PANDO_REQUIRES(mutex_) = 0;
  virtual void OnWritten() PANDO_REQUIRES(mutex_) {}
  // Frees what the call holds here and in the core, once gRPC has finished with it.
  virtual void Release() PANDO_REQUIRES(mutex_) {}

  // Ends the stream if the core cannot take the request.
  void Post(io::Request&& request) PANDO_REQUIRES(mutex_);
  // Starts everything that can be started. Only the loop calls this.
  void Proceed() PANDO_REQUIRES(mutex_);
  // Has the loop call Proceed. The core and the scans must not call gRPC themselves.
  void SchedulePump() PANDO_REQUIRES(mutex_);
  // The first status counts. It is sent once WriteNext has nothing left.
  void EndWith(const model::Error& error) PANDO_REQUIRES(mutex_);
  void EndWithStatus(grpc::Status status, const model::Error& error = {}) PANDO_REQUIRES(mutex_);

  bool ending() const PANDO_REQUIRES(mutex_) { return final_status_.has_value(); }
  bool failed() const PANDO_REQUIRES(mutex_) { return ending() && !final_status_->ok(); }
  bool writing() const PANDO_REQUIRES(mutex_) { return writing_; }

  base::Mutex mutex_;

 private:
  void OnReply(io::Completion& completion) final PANDO_EXCLUDES(mutex_);

  bool scheduled_ PANDO_GUARDED_BY(mutex_) = false;
  bool writing_ PANDO_GUARDED_BY(mutex_) = false;
  bool broken_ PANDO_GUARDED_BY(mutex_) = false;  // Nothing more can be written.
  std::optional<grpc::Status> final_status_ PANDO_GUARDED_BY(mutex_);
};

}  // namespace pando::api

#endif  // PANDO_API_STREAM_CALL_H_
