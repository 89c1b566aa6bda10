// WatchStreamCall: what the calls Watch and WatchMany share: how the core comes to know the stream,
// how the loop is asked to write what the core has left, and how the stream ends.
//
// Owned by the loop until OnDone, and by the core until the stream ends there. After the end,
// everything written is accepted and dropped. The lock is for the calls of the core and a scan.
#ifndef PANDO_API_WATCH_STREAM_CALL_H_
#define PANDO_API_WATCH_STREAM_CALL_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <vector>

#include "api/call.h"
#include "api/server_state.h"
#include "base/mutex.h"

namespace pando::api {

class WatchStreamCall : public Reactor,
                        public io::ReplySink,
                        public Writer,
                        public OpenStream,
                        public std::enable_shared_from_this<WatchStreamCall> {
 public:
  void OnWriteDone(bool ok) final PANDO_EXCLUDES(mutex_);
  void OnCancel() final PANDO_EXCLUDES(mutex_);
  void OnDone() final PANDO_EXCLUDES(mutex_);

  void Deliver(std::vector<io::Completion> completions) final PANDO_EXCLUDES(mutex_);
  void Pump() override PANDO_EXCLUDES(mutex_);
  void GoAway() final PANDO_EXCLUDES(mutex_);

 protected:
  explicit WatchStreamCall(const Call& call);

  // Posts the event that opens the stream in the core, which is at `revision`.
  virtual void Open(model::Revision revision) PANDO_REQUIRES(mutex_) = 0;
  // Starts a read if one is wanted.
  virtual void ReadOn() PANDO_REQUIRES(mutex_) {}
  // Starts a write. Returns false if there is nothing to write.
  virtual bool WriteNext() PANDO_REQUIRES(mutex_) = 0;
  virtual void OnWritten(bool ok) PANDO_REQUIRES(mutex_) = 0;
  // Frees what was not written: the call is finished.
  virtual void DropOutput() PANDO_REQUIRES(mutex_) = 0;

  // Has the core check the caller's token and wait for its revision; Open follows if all is well.
  // `bytes` is the size of the request.
  [[nodiscard]] model::Error CheckCaller(const Caller& caller, size_t bytes);
  // Starts everything that can be started.
  void Proceed() PANDO_REQUIRES(mutex_);
  // For the core and a scan, which must not call gRPC or serialise messages.
  void SchedulePump() PANDO_REQUIRES(mutex_);

  // Returns whether `bytes` fit an Outbox that has `queued`. If not, StreamDrained is due.
  bool Fits(size_t queued, size_t bytes) PANDO_REQUIRES(mutex_);
  // Posts StreamDrained if it is due, and the Outbox has room.
  void OnReleased(size_t queued) PANDO_REQUIRES(mutex_);
  void CountDelivery(base::Instant oldest, size_t events) const;

  // The first status counts. It is sent after what is in the Outbox.
  void EndWith(grpc::Status status, const model::Error& error = {}) PANDO_REQUIRES(mutex_);
  // The core has ended the stream. `may_complete`: kOk may mean that nothing is left to watch.
  void EndByCore(const model::Error& error, bool may_complete) PANDO_REQUIRES(mutex_);

  bool opened() const PANDO_REQUIRES(mutex_) { return opened_; }
  bool ending() const PANDO_REQUIRES(mutex_) { return final_status_.has_value(); }
  bool writing() const PANDO_REQUIRES(mutex_) { return writing_; }

  ServerState* const server_;
  const Call call_;
  const model::StreamId stream_;
  base::Mutex mutex_;

 private:
  bool opened_ PANDO_GUARDED_BY(mutex_) = false;     // the core knows the stream until WatchClose
  bool scheduled_ PANDO_GUARDED_BY(mutex_) = false;  // a call of Pump is scheduled
  bool refused_ PANDO_GUARDED_BY(mutex_) = false;    // StreamDrained is due
  bool writing_ PANDO_GUARDED_BY(mutex_) = false;
  bool broken_ PANDO_GUARDED_BY(mutex_) = false;  // nothing more can be written
  std::optional<grpc::Status> final_status_ PANDO_GUARDED_BY(mutex_);
};

}  // namespace pando::api

#endif  // PANDO_API_WATCH_STREAM_CALL_H_
