// ClientContext: state shared by all clients of one ensemble. Single-threaded.
#ifndef PANDO_SIM_CLIENT_CONTEXT_H_
#define PANDO_SIM_CLIENT_CONTEXT_H_

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "model/ids.h"
#include "model/machine_version.h"
#include "sim/linearizability.h"
#include "sim/schedule.h"
#include "sim/sim_server.h"
#include "sim/truth.h"

namespace pando::sim {

struct ClientContext {
  Schedule* schedule = nullptr;
  Truth* truth = nullptr;  // A LockClient also runs without one.
  // Returns a server, running or not; never null.
  std::function<SimServer*()> pick;
  std::vector<Call>* history = nullptr;  // writes and LINEARIZABLE reads
  std::function<void(const std::string&)> trace;
  uint64_t last_id = 0;          // of streams and lanes
  uint64_t calls = 0;            // number of calls made
  uint64_t denials = 0;          // of tenants' requests and watches
  model::Revision acknowledged;  // newest revision in a reply to a write or a LINEARIZABLE read
  bool quick = false;            // in the liveness phase: clients pause only briefly between calls
};

// Checks a keep-alive that was sent at `sent`, and that `server` has just answered with a promise.
// A successor waits only for the logged grace, so a leader must not renew sessions for longer than
// that after a majority has last confirmed it (replica/sessions/lease_grace.h).
inline void CheckRenewal(const SimServer& server, base::Instant sent) {
  const raft::Raft& raft = server.replica().raft();
  const machine::Machine& machine = server.replica().machine();
  if (raft.role() != raft::Role::kLeader) return;
  if (raft.HasQuorumWithin(std::chrono::milliseconds(machine.lease_grace_ms()), sent)) return;
  FailInvariant("a leader has renewed a session after the grace that is in the log");
}

}  // namespace pando::sim

#endif  // PANDO_SIM_CLIENT_CONTEXT_H_
