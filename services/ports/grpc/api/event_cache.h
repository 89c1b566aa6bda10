// EventCache: the most recently serialised watch events. An event's bytes depend on nothing
// of its stream but the root, so streams that are about equally far send the same memory.
// Not thread-safe.
#ifndef PANDO_API_EVENT_CACHE_H_
#define PANDO_API_EVENT_CACHE_H_

#include <grpcpp/support/slice.h>

#include <cstddef>
#include <cstdint>
#include <deque>
#include <tuple>

#include "absl/container/flat_hash_map.h"
#include "api/root.h"
#include "model/limits.h"
#include "model/watch.h"

namespace pando::api {

class EventCache {
 public:
  static constexpr size_t kEventsMax = 4'096;
  static constexpr size_t kBytesMax = 8 * model::kMiB;

  // Returns a WatchResponse that has only this event. REQUIRES: it is within `root`, if any.
  // The reference is valid until the next call.
  const grpc::Slice& Serialize(const model::ChangeBatch& batch,
                               model::StreamBatch::Selected selected, const Root* root = nullptr);

 private:
  // The fields of Selected, and the length of the root: all roots of an event begin its path.
  using Key = std::tuple<model::Revision, uint32_t, bool, model::VisibleStat, uint16_t>;

  absl::flat_hash_map<Key, grpc::Slice> events_;
  std::deque<Key> oldest_first_;
  size_t bytes_ = 0;
};

}  // namespace pando::api

#endif  // PANDO_API_EVENT_CACHE_H_
