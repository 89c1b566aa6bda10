// WatchStreamCall is the path of all watch events to gRPC clients. The calls Watch and WatchMany
// add only their own requests and responses.
//
//   WatchUpdate ──► core, scan thread ──► queue_ ──► NextMessage ──► client
//
// The queue is full at kOutboxBytesMax, and the core hears when half of it is written. While events
// follow each other closely, they are written in the rounds of FanOut, unless the client is known
// to wait for them. Output that comes after the end of the stream is accepted and dropped.
#ifndef PANDO_API_WATCH_STREAM_CALL_H_
#define PANDO_API_WATCH_STREAM_CALL_H_

#include <cstddef>
#include <memory>

#include "api/call.h"
#include "api/watch_queue.h"
#include "io/multiplexed_stream.h"

namespace pando::api {

class WatchStreamCall : public Call, public io::MultiplexedStream {
 public:
  bool TryWrite(model::WatchOutput output) final PANDO_EXCLUDES(mutex_);
  bool Write(model::WatchOutput output) override PANDO_EXCLUDES(mutex_);
  void Hurry(model::Revision revision) final PANDO_EXCLUDES(mutex_);
  void UpdateDone() override {}
  void End(model::Error error) override PANDO_EXCLUDES(mutex_);

 protected:
  explicit WatchStreamCall(CallContext* context);

  // Has the core check the token of caller_ and wait for its revision, and then opens the stream
  // with `update`. Returns why the stream cannot be opened.
  [[nodiscard]] model::Error Open(io::WatchUpdate update);
  // Removes the output of the next message from the queue. The message has no slices if the client
  // is told nothing of that output.
  virtual WatchQueue::Message NextMessage() PANDO_REQUIRES(mutex_) = 0;

  bool opening() const { return first_update_ != nullptr; }
  bool opened() const { return opened_; }

  const model::StreamId stream_;
  WatchQueue queue_ PANDO_GUARDED_BY(mutex_);
  bool ended_by_core_ PANDO_GUARDED_BY(mutex_) = false;
  // If this is set, an end without an error may mean that nothing is left to watch.
  bool may_complete_ = false;

 private:
  model::Error OnReply(io::Completion& completion) final;
  Buffer NextResponse() final PANDO_EXCLUDES(mutex_);
  void OnWritten() final PANDO_EXCLUDES(mutex_);
  void Release() final PANDO_EXCLUDES(mutex_);

  bool DropsOutput() const PANDO_REQUIRES(mutex_) { return ended_by_core_ || ending(); }
  // Returns whether `bytes` more fit the queue. If not, StreamDrained is due.
  bool Fits(size_t bytes) PANDO_REQUIRES(mutex_);
  void Push(model::WatchOutput&& output, size_t bytes) PANDO_REQUIRES(mutex_);

  std::unique_ptr<io::WatchUpdate> first_update_;
  bool opened_ = false;
  WatchQueue::Message written_ PANDO_GUARDED_BY(mutex_);
  // The loop is going to call NextResponse when its write is done.
  bool sending_ PANDO_GUARDED_BY(mutex_) = false;
  bool drain_due_ PANDO_GUARDED_BY(mutex_) = false;
  base::Instant busy_until_ PANDO_GUARDED_BY(mutex_);  // Events before this time are paced.
  model::Revision awaited_ PANDO_GUARDED_BY(mutex_);   // The client waits for this revision.
  bool paced_ PANDO_GUARDED_BY(mutex_) = false;        // FanOut is going to call Pump.
};

}  // namespace pando::api

#endif  // PANDO_API_WATCH_STREAM_CALL_H_
