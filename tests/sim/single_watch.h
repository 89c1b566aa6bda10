// Opens a multiplexed stream with one watch, as the API does for a call of Watch.
#ifndef PANDO_SIM_SINGLE_WATCH_H_
#define PANDO_SIM_SINGLE_WATCH_H_

#include <memory>
#include <vector>

#include "io/multiplexed_stream.h"
#include "sim/sim_server.h"

namespace pando::sim {

// Receives the initial state of a watch, and then its events and progress marks.
class WatchReceiver {
 public:
  virtual ~WatchReceiver() = default;
  // Returns false if the batch does not fit.
  virtual bool TryWrite(model::StreamBatch batch) = 0;
  virtual void End(model::Error error) = 0;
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
  model::StreamPurpose purpose = model::StreamPurpose::kClient;
  // The watch is MultiplexedOpen::only_watch, and does not come in an update.
  bool is_in_open = false;
};

void OpenWatch(SimServer* server, SingleWatch watch);

}  // namespace pando::sim

#endif  // PANDO_SIM_SINGLE_WATCH_H_
