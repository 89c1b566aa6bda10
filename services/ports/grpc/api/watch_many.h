// WatchManyCall reads the requests of one WatchMany stream, which add and cancel watches. The core
// carries them out only while the stream's queue is not full, so a client that does not read its
// events is not read either.
#ifndef PANDO_API_WATCH_MANY_H_
#define PANDO_API_WATCH_MANY_H_

#include <cstddef>
#include <deque>

#include "api/watch_stream_call.h"

namespace pando::api {

class WatchManyCall : public WatchStreamCall {
 public:
  // No request is read while the updates in flight have this much memory, by WatchUpdate::bytes.
  static constexpr size_t kInFlightBytesMax = 16 * model::kKiB;

  explicit WatchManyCall(CallContext* context) : WatchStreamCall(context) {}

  void UpdateDone() override;

 private:
  bool WantsRequest() override { return !opening() && in_flight_bytes_ < kInFlightBytesMax; }
  model::Error OnRequest(Buffer bytes) override;
  void OnRequestsEnd() override;
  WatchQueue::Message NextMessage() override PANDO_REQUIRES(mutex_) { return queue_.Pop(); }

  std::deque<size_t> in_flight_;  // These are the sizes of the updates.
  size_t in_flight_bytes_ = 0;
};

}  // namespace pando::api

#endif  // PANDO_API_WATCH_MANY_H_
