// Trials: the connections that a port keeps although it has no slot for them, until they show
// whether they are an administrator's (connection_limit.h).
//
//   accept ──► slot? ── no ──► on trial ──► proves to be an administrator ──► reserve
//                                 └──► makes another's request, is displaced, or times out ──►
//                                 closed
//
// Clients that keep reconnecting cannot keep an administrator out. A new connection always gets a
// trial; it displaces the oldest one of the address that has the most. And a full port accepts no
// faster than lets each trial last kGrace, while later connections wait in the kernel's queue, in
// their order. A port that has room never pauses: clients that would get a slot would wait behind
// those that are over a limit of their own.
//
// Not thread-safe.
#ifndef PANDO_NET_TRIALS_H_
#define PANDO_NET_TRIALS_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "net/connection_limit.h"

namespace pando::net {

class Trials {
 public:
  static constexpr base::Duration kGrace = std::chrono::milliseconds(250);
  static constexpr base::Duration kTimeout = std::chrono::seconds(10);

  // `max` is ClientLimits::trials.
  explicit Trials(size_t max) : max_(max) {}
  bool enabled() const { return max_ != 0; }

  // Begins the trial of connection `id` from the address `host`. Returns the connection that it
  // displaces, which the caller must close. REQUIRES: enabled().
  [[nodiscard]] std::optional<uint64_t> Begin(uint64_t id, const std::string& host,
                                              base::Instant now);
  // How long `port` must wait before it accepts again (Listener::Hold). Ask after Begin.
  base::Duration Pause(const ConnectionLimit& port, base::Instant now) const;
  // The connection has passed, or is closed. Returns false if it was not on trial.
  bool End(uint64_t id);
  // Ends a trial that has lasted kTimeout, and returns its connection, which the caller must close.
  [[nodiscard]] std::optional<uint64_t> TakeExpired(base::Instant now);

 private:
  using Counts = std::map<std::string, size_t>;
  struct Trial {
    uint64_t id;
    Counts::iterator host;
    base::Instant began;
  };

  // REQUIRES: there are trials.
  const Trial& NextToDisplace() const;

  const size_t max_;
  std::vector<Trial> trials_;  // oldest first
  Counts of_host_;
};

}  // namespace pando::net

#endif  // PANDO_NET_TRIALS_H_
