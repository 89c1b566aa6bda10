// Refusals: counts the callers that were rejected at the peer port, by reason, and logs at most one
// a second for each reason. Thread-safe.
#ifndef PANDO_PEER_REFUSALS_H_
#define PANDO_PEER_REFUSALS_H_

#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>
#include <utility>

#include "base/log.h"
#include "base/time.h"
#include "io/peers.h"

namespace pando::peer {

class Refusals {
 public:
  enum class Reason : uint8_t {
    // The same numbers as in io::Refusal.
    kWrongCluster = 1,
    kWrongStorage,
    kLogLost,
    kNotAMember,
    kWrongVersion,
    kWrongServer,
    kTooOld,
    // Reasons of the listener itself.
    kWrongName,   // the certificate belongs to another server
    kUnreadable,  // it sent something that cannot be decoded
    kSilent,      // it did not identify itself in time
    kCrowded,     // too many unidentified callers, or too many channels of one server
    kEnd
  };
  static Reason ReasonOf(io::Refusal refusal) {
    return refusal == io::Refusal::kLogLostRepair ? Reason::kLogLost : static_cast<Reason>(refusal);
  }
  static const char* Name(Reason reason);

  explicit Refusals(std::function<base::Instant()> now) : now_(std::move(now)) {}

  void Record(Reason reason, std::string_view caller, std::string_view why);
  uint64_t count(Reason reason) const { return kinds_[static_cast<size_t>(reason)].count; }

 private:
  struct Kind {
    std::atomic<uint64_t> count{0};
    base::LogLimit limit{std::chrono::seconds(1)};
  };

  const std::function<base::Instant()> now_;
  std::array<Kind, static_cast<size_t>(Reason::kEnd)> kinds_;  // the first is unused
};

static_assert(static_cast<uint8_t>(Refusals::Reason::kTooOld) ==
              static_cast<uint8_t>(io::Refusal::kTooOld));

}  // namespace pando::peer

#endif  // PANDO_PEER_REFUSALS_H_
