// WatchManyCall reads the requests of one WatchMany stream, which add and cancel watches. The core
// carries them out only while the stream's queue is not full, so a client that does not read its
// events is not read either.
#ifndef PANDO_API_WATCH_MANY_H_
#define PANDO_API_WATCH_MANY_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>

#include "api/watch_stream_call.h"

namespace pando::api {

class WatchManyCall : public WatchStreamCall {
 public:
  // No request is read while the updates in flight have this much memory, by WatchUpdate::bytes.
  static constexpr size_t kInFlightBytesMax = 16 * model::kKiB;

  static std::shared_ptr<Reactor> Start(ServerState* server, CallContext* context);

  explicit WatchManyCall(const Call& call) : WatchStreamCall(call) {}

  void OnReadDone(bool ok) override PANDO_EXCLUDES(mutex_);
  void UpdateDone() override PANDO_EXCLUDES(mutex_);

 private:
  void ReadOn() override PANDO_REQUIRES(mutex_);
  WatchQueue::Message NextMessage() override PANDO_REQUIRES(mutex_) { return queue_.Pop(); }

  model::Error TakeRequest() PANDO_REQUIRES(mutex_);
  bool MayRead() const PANDO_REQUIRES(mutex_);

  Buffer input_;
  bool reading_ PANDO_GUARDED_BY(mutex_) = false;
  uint64_t first_cluster_ PANDO_GUARDED_BY(mutex_) = 0;
  std::deque<size_t> in_flight_ PANDO_GUARDED_BY(mutex_);  // These are the sizes of the updates.
  size_t in_flight_bytes_ PANDO_GUARDED_BY(mutex_) = 0;
};

}  // namespace pando::api

#endif  // PANDO_API_WATCH_MANY_H_
