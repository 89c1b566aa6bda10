// WatchManyCall: one WatchMany stream: the gRPC side, and the outbox that the core writes to.
//
//   client ──► WatchUpdate ──► core, scan thread ──► queue_ ──► client
//      └─ not read while the updates in flight are     └─ full at kOutboxBytesMax; StreamDrained
//         many or large                                   once half of it is written
//
// The core carries out updates only while the queue has room, so a client that does not read is
// not read either. While events follow each other closely, they are written in the rounds of
// FanOut, unless the client is known to wait for them.
#ifndef PANDO_API_WATCH_MANY_H_
#define PANDO_API_WATCH_MANY_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>

#include "api/watch_many_queue.h"
#include "api/watch_stream_call.h"
#include "base/mutex.h"
#include "io/multiplexed_stream.h"
#include "pando/v1/tree.pb.h"

namespace pando::api {

class WatchManyCall : public WatchStreamCall, public io::MultiplexedStream {
 public:
  // No request is read while the updates in flight have this much memory, by WatchUpdate::bytes.
  static constexpr size_t kInFlightBytesMax = 16 * model::kKiB;

  static std::shared_ptr<Reactor> Start(ServerState* server, CallContext* context);

  explicit WatchManyCall(const Call& call);

  void OnReadDone(bool ok) override PANDO_EXCLUDES(mutex_);
  void Pump() override PANDO_EXCLUDES(mutex_);

  bool TryWrite(model::WatchOutput output) override PANDO_EXCLUDES(mutex_);
  bool Write(model::WatchOutput output) override PANDO_EXCLUDES(mutex_);
  void Hurry(model::Revision revision) override PANDO_EXCLUDES(mutex_);
  void UpdateDone() override PANDO_EXCLUDES(mutex_);
  void End(model::Error error) override PANDO_EXCLUDES(mutex_);

 private:
  void Open(model::Revision revision) override PANDO_REQUIRES(mutex_);
  void ReadOn() override PANDO_REQUIRES(mutex_);
  bool WriteNext() override PANDO_REQUIRES(mutex_);
  void OnWritten(bool ok) override PANDO_REQUIRES(mutex_);
  void DropOutput() override PANDO_REQUIRES(mutex_) { queue_.Clear(); }

  model::Error TakeRequest() PANDO_REQUIRES(mutex_);
  model::Error CheckLaterHeader(const v1::RequestHeader& header) const PANDO_REQUIRES(mutex_);
  void Post(io::WatchUpdate update) PANDO_REQUIRES(mutex_);
  bool MayRead() const PANDO_REQUIRES(mutex_);
  void Push(model::WatchOutput output, size_t bytes) PANDO_REQUIRES(mutex_);

  grpc::ByteBuffer input_;  // owned by gRPC while reading_
  bool reading_ PANDO_GUARDED_BY(mutex_) = false;
  bool half_closed_ PANDO_GUARDED_BY(mutex_) = false;
  Caller caller_ PANDO_GUARDED_BY(mutex_);
  uint64_t first_cluster_ PANDO_GUARDED_BY(mutex_) = 0;
  // The first update, while the core checks its header.
  std::unique_ptr<io::WatchUpdate> first_update_ PANDO_GUARDED_BY(mutex_);
  model::Revision opened_at_ PANDO_GUARDED_BY(mutex_);
  std::deque<size_t> in_flight_ PANDO_GUARDED_BY(mutex_);  // bytes of each update
  size_t in_flight_bytes_ PANDO_GUARDED_BY(mutex_) = 0;

  WatchManyQueue queue_ PANDO_GUARDED_BY(mutex_);
  WatchManyQueue::Message written_ PANDO_GUARDED_BY(mutex_);  // the last, without its slices
  base::Instant busy_until_ PANDO_GUARDED_BY(mutex_);         // events before then are paced
  model::Revision awaited_ PANDO_GUARDED_BY(mutex_);          // by the client
  bool paced_ PANDO_GUARDED_BY(mutex_) = false;               // FanOut is going to call Pump
};

}  // namespace pando::api

#endif  // PANDO_API_WATCH_MANY_H_
