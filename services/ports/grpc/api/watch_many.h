// WatchManyCall reads the requests of one WatchMany stream, which add and cancel watches, and posts
// each to the core as a WatchUpdate. The core carries updates out only while the stream's queue is
// not full. So if a client does not read its events, the server stops reading its requests.
//
// The core calls UpdateDone, and the rest runs on the loop's thread.
//
// Invariant: `in_flight_bytes_` is the sum of `in_flight_`.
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

  // These are the sizes of the updates that the core has not finished yet, oldest first.
  std::deque<size_t> in_flight_;
  size_t in_flight_bytes_ = 0;
};

}  // namespace pando::api

#endif  // PANDO_API_WATCH_MANY_H_
