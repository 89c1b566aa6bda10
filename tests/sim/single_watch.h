// Opens a multiplexed stream with one watch, as the API does for a call of Watch.
#ifndef PANDO_SIM_SINGLE_WATCH_H_
#define PANDO_SIM_SINGLE_WATCH_H_

#include <memory>
#include <vector>

#include "io/client.h"
#include "sim/sim_server.h"

namespace pando::sim {

// Receives the initial state of a watch, and then what an io::Stream receives.
class WatchReceiver : public io::Stream {
 public:
  // Returns false if the part does not fit.
  virtual bool TryWriteInitial(model::WalkResult /*part*/) { return true; }
  virtual void WriteInitialDone(model::Revision /*revision*/, model::WalkResult /*rest*/) {}
};

struct SingleWatch {
  model::StreamId stream;
  std::shared_ptr<WatchReceiver> outbox;
  model::SessionId session;
  std::vector<model::Identity> identities;
  std::vector<model::WatchTarget> targets;
  model::Revision start_revision;
  bool send_initial = false;
};

void OpenWatch(SimServer* server, SingleWatch watch);

}  // namespace pando::sim

#endif  // PANDO_SIM_SINGLE_WATCH_H_
