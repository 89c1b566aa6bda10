// WatchManyCall: one WatchMany stream: the gRPC side, and the outbox that the core writes to.
//
//   client ──► WatchUpdate ──► core, scan thread ──► queue_ ──► client
//      └─ not read while the updates in flight are     └─ full at kOutboxBytesMax; StreamDrained
//         many or large                                   once half of it is written
//
// The core carries out updates only while the queue has room, so a client that does not read is
// not read either. Owned by gRPC until OnDone, and by the core until the stream ends there. After
// the end, everything written is accepted and dropped. Thread-safe.
#ifndef PANDO_API_WATCH_MANY_H_
#define PANDO_API_WATCH_MANY_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <vector>

#include "api/call.h"
#include "api/server_state.h"
#include "api/watch_many_queue.h"
#include "base/mutex.h"
#include "io/multiplexed_stream.h"
#include "pando/v1/tree.pb.h"

namespace pando::api {

class WatchManyCall : public Reactor,
                      public io::MultiplexedStream,
                      public io::ReplySink,
                      public Writer,
                      public OpenStream,
                      public std::enable_shared_from_this<WatchManyCall> {
 public:
  // No request is read while the updates in flight have this much memory, by WatchUpdate::bytes.
  static constexpr size_t kInFlightBytesMax = 16 * model::kKiB;

  static std::shared_ptr<Reactor> Start(ServerState* server, CallContext* context);

  explicit WatchManyCall(const Call& call);

  void OnReadDone(bool ok) override PANDO_EXCLUDES(mutex_);
  void OnWriteDone(bool ok) override PANDO_EXCLUDES(mutex_);
  void OnCancel() override PANDO_EXCLUDES(mutex_);
  void OnDone() override;

  bool TryWrite(model::WatchOutput output) override PANDO_EXCLUDES(mutex_);
  bool Write(model::WatchOutput output) override PANDO_EXCLUDES(mutex_);
  void Hurry(model::Revision revision) override PANDO_EXCLUDES(mutex_);
  void UpdateDone() override PANDO_EXCLUDES(mutex_);
  void End(model::Error error) override PANDO_EXCLUDES(mutex_);

  void Deliver(std::vector<io::Completion> completions) override PANDO_EXCLUDES(mutex_);
  void Pump() override PANDO_EXCLUDES(mutex_);
  void GoAway() override PANDO_EXCLUDES(mutex_);

 private:
  enum class Phase : uint8_t {
    kFirst,     // waits for the first request
    kChecking,  // the core checks its header
    kOpen,      // the core knows the stream until WatchClose
  };

  model::Error TakeRequest() PANDO_REQUIRES(mutex_);
  model::Error CheckFirstHeader(const v1::RequestHeader& header) PANDO_REQUIRES(mutex_);
  model::Error CheckLaterHeader(const v1::RequestHeader& header) const PANDO_REQUIRES(mutex_);
  void Post(io::WatchUpdate update) PANDO_REQUIRES(mutex_);
  bool MayRead() const PANDO_REQUIRES(mutex_);

  void Push(model::WatchOutput output, size_t bytes) PANDO_REQUIRES(mutex_);
  void SchedulePump() PANDO_REQUIRES(mutex_);
  void EndWith(grpc::Status status, const model::Error& error = {}) PANDO_REQUIRES(mutex_);
  // Starts everything that can be started.
  void Proceed() PANDO_REQUIRES(mutex_);
  void WriteNext() PANDO_REQUIRES(mutex_);

  ServerState* const server_;
  const Call call_;
  const model::StreamId stream_;

  base::Mutex mutex_;
  grpc::ByteBuffer input_;   // owned by gRPC while reading_
  grpc::ByteBuffer output_;  // owned by gRPC while writing_
  Phase phase_ PANDO_GUARDED_BY(mutex_) = Phase::kFirst;
  Caller caller_ PANDO_GUARDED_BY(mutex_);
  uint64_t first_cluster_ PANDO_GUARDED_BY(mutex_) = 0;
  io::WatchUpdate first_update_ PANDO_GUARDED_BY(mutex_);  // waits while the header is checked
  model::Revision opened_at_ PANDO_GUARDED_BY(mutex_);
  std::deque<size_t> in_flight_ PANDO_GUARDED_BY(mutex_);  // bytes of each update
  size_t in_flight_bytes_ PANDO_GUARDED_BY(mutex_) = 0;
  bool reading_ PANDO_GUARDED_BY(mutex_) = false;
  bool half_closed_ PANDO_GUARDED_BY(mutex_) = false;

  WatchManyQueue queue_ PANDO_GUARDED_BY(mutex_);
  bool refused_ PANDO_GUARDED_BY(mutex_) = false;    // StreamDrained has to be sent
  bool scheduled_ PANDO_GUARDED_BY(mutex_) = false;  // a call of Pump is scheduled
  // The message in output_, without its slices.
  std::optional<WatchManyQueue::Message> writing_ PANDO_GUARDED_BY(mutex_);
  bool broken_ PANDO_GUARDED_BY(mutex_) = false;                       // nothing can be written
  std::optional<grpc::Status> final_status_ PANDO_GUARDED_BY(mutex_);  // sent after queue_
  bool finished_ PANDO_GUARDED_BY(mutex_) = false;
};

}  // namespace pando::api

#endif  // PANDO_API_WATCH_MANY_H_
