// Watcher: a client's watch stream that resumes on other servers where it left off. Compares its
// initial state and all events with the Truth. Single-threaded.
#ifndef PANDO_SIM_WATCHER_H_
#define PANDO_SIM_WATCHER_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "base/rng.h"
#include "io/client.h"
#include "model/watch.h"
#include "sim/client_context.h"
#include "sim/sim_server.h"
#include "sim/watch_check.h"

namespace pando::sim {

class Watcher {
 public:
  // The whole tree, with data.
  static std::vector<model::WatchTarget> Everything();
  // Random targets: some nodes, the children of the root, or the whole tree; with or without data.
  static std::vector<model::WatchTarget> Some(base::Rng* rng);

  Watcher(ClientContext* context, base::Rng rng, std::vector<model::WatchTarget> targets)
      : context_(context),
        rng_(rng),
        check_(context->truth, std::move(targets), /*shares_events=*/false) {}

  void Start();
  // The watcher has received everything up to this revision.
  model::Revision seen() const { return check_.seen(); }
  uint64_t resumed() const { return resumed_; }

 private:
  class Outbox;
  void Open();
  void CheckStream();

  ClientContext* const context_;
  base::Rng rng_;
  WatchCheck check_;
  SimServer* server_ = nullptr;
  uint64_t incarnation_ = 0;
  uint64_t stream_ = 0;
  std::shared_ptr<Outbox> outbox_;
  bool ended_ = false;
  uint64_t resumed_ = 0;
};

}  // namespace pando::sim

#endif  // PANDO_SIM_WATCHER_H_
