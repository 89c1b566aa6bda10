// A Gate decides which connections of a port are kept until their clients have shown who they are.
//
//   accept ─┬─ a slot ──► silent ───────► speaks ───────────────────► served
//           └─ none ────► provisional ──► is an administrator ──────► served from the reserve
//
// A silent connection gives its slot up to a new one, so that it cannot keep others out.
//
// Clients that keep reconnecting cannot keep an administrator out either. A new connection is
// always kept provisionally, and displaces the oldest one of the address that has the most. A full
// port accepts so slowly that each lasts for kGrace, while later connections wait in the kernel's
// queue. A port that is not full never pauses, because clients that would get a slot would then
// wait behind those that are over a limit of their own.
//
// The class is not thread-safe.
#ifndef PANDO_FRONTEND_GATE_H_
#define PANDO_FRONTEND_GATE_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "frontend/connection_id.h"
#include "frontend/permit.h"

namespace pando::frontend {

class Gate {
 public:
  // A client has this long to speak, and a provisional one to show that it is an administrator.
  static constexpr base::Duration kTimeout = std::chrono::seconds(10);
  // A port without a reserve keeps a provisional connection only to answer a health probe, or to
  // say that it is full.
  static constexpr base::Duration kTimeoutWithoutReserve = std::chrono::seconds(1);
  static constexpr base::Duration kGrace = std::chrono::milliseconds(250);

  enum class Eviction : uint8_t {
    kSilent,       // The client has not spoken in time.
    kSlotNeeded,   // The client has not spoken, and a new connection needs its slot at once.
    kProvisional,  // The provisional connection has timed out, or a newer one displaces it.
  };
  // Tells the port to close a connection, which the gate has forgotten by then.
  using Evict = std::function<void(ConnectionId, Eviction)>;

  // `limit` must outlive the gate and its permits. If the port has a reserve, a silent connection
  // keeps its slot for at least `silent_grace`, because it could be an administrator's.
  Gate(const ConnectionLimit* limit, base::Duration silent_grace, Evict evict)
      : limit_(limit), silent_grace_(silent_grace), evict_(std::move(evict)) {}

  // Adds a new connection. It is provisional if its permit has no slot, and silent otherwise.
  Permit Accept(ConnectionId id, const std::string& host, base::Instant now);
  // Returns how long the port must wait before it accepts the next connection.
  base::Duration Pause(base::Instant now) const;

  // The End functions ignore a connection that is not in that state.
  void BeginSilence(ConnectionId id, base::Instant accepted) { silent_.emplace(id, accepted); }
  void EndSilence(ConnectionId id) { silent_.erase(id); }
  void BeginProvisional(ConnectionId id, const std::string& host, base::Instant now);
  void EndProvisional(ConnectionId id);

  // Evicts the connections that have timed out. The port calls this once a second.
  void Expire(base::Instant now);

  bool has_reserve() const { return limit_->clients().reserve != 0; }

 private:
  using Counts = std::map<std::string, size_t>;
  struct Provisional {
    ConnectionId id;
    Counts::iterator host;
    base::Instant began;
  };

  bool IsCrowded() const;
  const Provisional& NextToDisplace() const;
  base::Instant SilentTimeout() const;
  base::Instant ProvisionalTimeout() const;
  void Remove(ConnectionId id, Eviction why);

  const ConnectionLimit* const limit_;
  const base::Duration silent_grace_;
  const Evict evict_;
  // In both of these, the oldest connection comes first.
  std::map<ConnectionId, base::Instant> silent_;
  std::vector<Provisional> provisional_;
  Counts provisional_of_host_;
};

}  // namespace pando::frontend

#endif  // PANDO_FRONTEND_GATE_H_
