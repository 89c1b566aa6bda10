// A SessionKeeper stands for clients that hold locks. It keeps one session alive in each ensemble
// that it reaches, and records until when its client would rely on that session. It never learns of
// a restore, like a client whose network stalls.
//
// Single-threaded. It must outlive the schedule's actions.
#ifndef PANDO_SIM_SUCCESSIONS_SESSION_KEEPER_H_
#define PANDO_SIM_SUCCESSIONS_SESSION_KEEPER_H_

#include <cstdint>
#include <map>
#include <memory>

#include "base/rng.h"
#include "base/time.h"
#include "model/ids.h"
#include "sim/schedule.h"
#include "sim/sim_server.h"

namespace pando::sim {

class SessionKeeper {
 public:
  struct Lease {
    model::ClusterId cluster;
    model::SessionId session;
    // This is the time at which the last request was sent that a server has answered with a lease.
    base::Instant renewed;
    base::Instant until;
  };

  SessionKeeper(Schedule* schedule, base::Rng rng) : schedule_(schedule), rng_(rng) {}

  // Renews the session in the server's ensemble, or opens one. REQUIRES: the server serves.
  void Visit(SimServer* server);
  // Returns the newest lease in this ensemble, or null. Later renewals change it.
  std::shared_ptr<const Lease> LeaseIn(model::ClusterId cluster) const;

 private:
  Schedule* const schedule_;
  base::Rng rng_;
  std::map<model::ClusterId, std::shared_ptr<Lease>> leases_;
};

}  // namespace pando::sim

#endif  // PANDO_SIM_SUCCESSIONS_SESSION_KEEPER_H_
