// WindowFloor keeps a SendWindow open while answers are late for a reason that a smaller window
// does not remove: a longer route, jitter, other traffic, or a starved processor.
//
// However long the delay is, the answers to data that was sent together arrive as far apart as the
// narrowest link needs for that data (a packet train). So the floor is twice the most bytes that
// were recently acknowledged within kTrainSpan. It doubles with each round trip until the link
// needs about two such spans for it, which is all the queue that it adds.
//
// The floor is a number of bytes, and not an allowance on top of the measured round trip. With an
// allowance, connections that share a link would take each other's queues for a longer route, and
// outbid each other until heartbeats are late.
//
// A relay that collects data and passes it on at once makes any train look short. Its delay grows
// with the data, though, so the floor is dropped if the round trip grows with it.
//
// After a lost packet, the answers to all that was in flight arrive late and together, on any link.
// So a floor begins only with data that was sent after the first of the late answers. And until the
// link has carried a large window, a train counts only if it has not waited in a long queue.
//
// Invariant: the floor is zero unless answers have recently been late. Has no clock. Not
// thread-safe.
#ifndef PANDO_PEER_WINDOW_FLOOR_H_
#define PANDO_PEER_WINDOW_FLOOR_H_

#include <algorithm>
#include <chrono>
#include <cstddef>

#include "base/time.h"

namespace pando::peer {

class WindowFloor {
 public:
  static constexpr base::Duration kTrainSpan = std::chrono::milliseconds(25);
  // A train counts for this many of its round trips, because jitter breaks up most trains.
  static constexpr int kRoundTripsKept = 4;

  // A link that has carried a window of this size in time, or under a floor, is not a narrow one.
  static constexpr size_t kWideBytes = size_t{512} << 10;
  // On any other link, a train counts only if its round trip is within this of the shortest late
  // one.
  static constexpr base::Duration kTrainQueueMax = std::chrono::milliseconds(150);
  // The shortest late round trip may be replaced by a longer one after this time.
  static constexpr base::Duration kShortestKept = std::chrono::seconds(5);

  size_t bytes(base::Instant now) const { return now < until_ ? bytes_ : 0; }

  // An answer has come in time, while the window had this size without the floor.
  void OnAnswerInTime(size_t window_bytes) {
    late_since_ = base::kNever;
    is_wide_ |= window_bytes >= kWideBytes;
  }
  // A late answer has acknowledged `bytes`. `raised` is true if the floor had raised the window
  // when its ping was sent.
  void OnLateAnswer(base::Instant now, base::Duration round_trip, size_t bytes, bool raised) {
    late_since_ = std::min(late_since_, now);
    if (round_trip <= shortest_ || (!raised && now > shortest_at_ + kShortestKept)) {
      shortest_ = round_trip;
      shortest_at_ = now;
    }
    if (this->bytes(now) == 0 && now - round_trip < late_since_) return;
    if (!raised) round_trip_without_ = round_trip;
    if (round_trip > round_trip_without_ * 3 / 2) {
      bytes_ = 0;
      return;
    }
    if (!is_wide_ && round_trip > shortest_ + kTrainQueueMax) return;
    if (now > train_began_ + kTrainSpan) {
      train_began_ = now;
      train_bytes_ = bytes;
      return;  // one answer alone says nothing about the link's rate
    }
    train_bytes_ += bytes;
    if (2 * train_bytes_ < this->bytes(now)) return;
    bytes_ = 2 * train_bytes_;
    is_wide_ |= bytes_ >= kWideBytes;
    until_ = now + kRoundTripsKept * round_trip;
  }

 private:
  size_t bytes_ = 0;
  base::Instant until_;  // bytes_ counts until then
  // The time of the first late answer since the last one in time.
  base::Instant late_since_ = base::kNever;
  // The shortest recent round trip of a late answer, and when it ended.
  base::Duration shortest_{0};
  base::Instant shortest_at_;
  bool is_wide_ = false;  // see kWideBytes
  // The latest late round trip to which the floor has not contributed.
  base::Duration round_trip_without_{0};
  base::Instant train_began_;
  size_t train_bytes_ = 0;
};

}  // namespace pando::peer

#endif  // PANDO_PEER_WINDOW_FLOOR_H_
