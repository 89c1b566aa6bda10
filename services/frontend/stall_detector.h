// A StallDetector tells a slow client from one that has stopped. Only such a client is closed for
// the memory that it holds.
//
// It counts checks and not time, so that the clients of a suspended server do not seem stalled.
#ifndef PANDO_FRONTEND_STALL_DETECTOR_H_
#define PANDO_FRONTEND_STALL_DETECTOR_H_

#include <chrono>
#include <cstdint>

#include "base/time.h"

namespace pando::frontend {

class StallDetector {
 public:
  static constexpr base::Duration kCheckInterval = std::chrono::seconds(1);
  // A client has stalled if it has moved fewer bytes in so many checks. Pings are no progress.
  static constexpr uint64_t kProgressBytesMin = uint64_t{16} << 10;
  static constexpr int kChecksMax = 5;

  // Takes the number of bytes that have been moved so far, and returns true for progress.
  bool Check(uint64_t moved_bytes) {
    const bool progress = moved_bytes >= moved_bytes_ + kProgressBytesMin;
    if (progress) moved_bytes_ = moved_bytes;
    checks_ = progress ? 0 : checks_ + (stalled() ? 0 : 1);
    return progress;
  }
  bool stalled() const { return checks_ == kChecksMax; }

 private:
  uint64_t moved_bytes_ = 0;
  int checks_ = 0;
};

inline constexpr char kStalledReader[] =
    "it has not read its replies for 5 s, while other clients need the memory";

}  // namespace pando::frontend

#endif  // PANDO_FRONTEND_STALL_DETECTOR_H_
