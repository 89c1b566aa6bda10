// StallDetector: tells whether a thread is busy without making progress. It counts the thread's
// processor time, so one that sleeps or waits for a processor does not stall.
#ifndef PANDO_API_STALL_DETECTOR_H_
#define PANDO_API_STALL_DETECTOR_H_

#include <chrono>
#include <cstdint>
#include <ctime>
#include <optional>

#include "base/time.h"

namespace pando::api {

class StallDetector {
 public:
  // `clock` is that of the thread's processor time.
  StallDetector(clockid_t clock, base::Duration busy_max) : clock_(clock), busy_max_(busy_max) {}

  // Called now and then with a number that changes when the thread makes progress.
  bool Stalls(uint64_t progress) {
    timespec time{};
    if (clock_gettime(clock_, &time) != 0) return false;  // the thread has ended
    const base::Duration used =
        std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
    if (progress_ != progress) {
      progress_ = progress;
      used_ = used;
    }
    return used - used_ >= busy_max_;
  }

 private:
  const clockid_t clock_;
  const base::Duration busy_max_;
  std::optional<uint64_t> progress_;
  base::Duration used_{0};  // when progress_ was first seen
};

}  // namespace pando::api

#endif  // PANDO_API_STALL_DETECTOR_H_
