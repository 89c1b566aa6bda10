// ReadQueue holds the reads that are ready to run, and wait only for the core or the worker to have
// time. The core runs the short ones and the worker the long ones, each kind in the order of
// arrival.
//
// Invariant: a lane has at most one read here, the one at its front. That read must run before the
// lane's next write is applied, so TakeFrom can take it ahead of older reads.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_READ_QUEUE_H_
#define PANDO_REPLICA_READ_QUEUE_H_

#include <cstdint>
#include <optional>
#include <utility>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "model/ids.h"
#include "replica/reads.h"

namespace pando::replica {

class ReadQueue {
 public:
  enum class Length : uint8_t { kShort, kLong };

  void Add(Read read, Length length) {
    const Key key(length, ++last_);
    if (read.responder.lane) by_lane_[read.responder.lane] = key;
    reads_.emplace(key, std::move(read));
  }

  bool empty() const { return reads_.empty(); }
  bool Has(Length length) const {
    return !empty() && (length == Length::kShort ? reads_.begin()->first.first
                                                 : reads_.rbegin()->first.first) == length;
  }
  // REQUIRES: Has(length).
  Read TakeOldest(Length length) { return Take(reads_.lower_bound(Key(length, 0))->first); }

  // Returns none if the lane has no read here.
  std::optional<Length> LengthIn(model::LaneId lane) const {
    const auto found = by_lane_.find(lane);
    return found == by_lane_.end() ? std::nullopt : std::optional(found->second.first);
  }
  // REQUIRES: the lane has a read here.
  Read TakeFrom(model::LaneId lane) { return Take(by_lane_.at(lane)); }

 private:
  using Key = std::pair<Length, uint64_t>;

  Read Take(Key key) {
    Read read = std::move(reads_.extract(key).mapped());
    by_lane_.erase(read.responder.lane);
    return read;
  }

  absl::btree_map<Key, Read> reads_;
  absl::flat_hash_map<model::LaneId, Key> by_lane_;
  uint64_t last_ = 0;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_READ_QUEUE_H_
