// MultiplexedWatcher: a client that adds and cancels watches on one stream, and resumes them on
// other servers. Each watch is compared with the Truth. Single-threaded.
#ifndef PANDO_SIM_MULTIPLEXED_WATCHER_H_
#define PANDO_SIM_MULTIPLEXED_WATCHER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <vector>

#include "base/rng.h"
#include "io/multiplexed_stream.h"
#include "model/watch_output.h"
#include "sim/client_context.h"
#include "sim/sim_server.h"
#include "sim/watch_check.h"

namespace pando::sim {

class MultiplexedWatcher {
 public:
  MultiplexedWatcher(ClientContext* context, base::Rng rng) : context_(context), rng_(rng) {}

  void Start();
  // All watches have received everything up to this revision.
  model::Revision seen() const;

 private:
  class Outbox;
  struct Watch {
    WatchCheck check;
    bool send_initial = false;
    bool started = false;
    bool cancelled = false;
    std::vector<model::WalkResult::Node> initial;
  };

  void Open();
  void Act();
  // Adds the watch under a new id. It continues where it was, or begins with the initial state.
  void Add(WatchCheck check, io::WatchUpdate* update);
  Watch& Find(model::WatchId id, bool started);

  void On(const model::WatchProgress& progress);
  void On(const model::WatchEvents& events);
  void On(const model::WatchInitial& initial);
  void On(const model::WatchStarted& started);
  void On(const model::WatchEnded& ended);

  ClientContext* const context_;
  base::Rng rng_;
  SimServer* server_ = nullptr;
  uint64_t incarnation_ = 0;
  model::StreamId stream_;
  std::shared_ptr<Outbox> outbox_;
  std::map<model::WatchId, Watch> watches_;
  std::vector<WatchCheck> failed_;  // to be added again
  model::WatchId last_watch_;
};

}  // namespace pando::sim

#endif  // PANDO_SIM_MULTIPLEXED_WATCHER_H_
