// NamespaceGaugeCache keeps the value of ServerStatus::namespaces, which costs too much to compute
// in every turn.
//
// Invariant: a vector that get() has returned never changes. An update makes a new one.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_NAMESPACE_GAUGES_H_
#define PANDO_REPLICA_NAMESPACE_GAUGES_H_

#include <memory>
#include <vector>

#include "base/time.h"
#include "model/inspection.h"
#include "model/namespace.h"
#include "replica/context.h"

namespace pando::replica {

class NamespaceGaugeCache {
 public:
  explicit NamespaceGaugeCache(const Context& ctx) : ctx_(ctx) {}

  // Computes the gauges again, at most twice a second. REQUIRES: the state is not on the worker.
  void Update() {
    if (ctx_.now() >= next_update_ && (gauges_ != nullptr || !ctx_.state.namespaces().empty())) {
      Compute();
    }
  }
  // Returns null if there were no namespaces at the last update.
  const std::shared_ptr<const std::vector<model::NamespaceGauges>>& get() const { return gauges_; }

 private:
  void Compute();

  const Context& ctx_;
  base::Instant next_update_;
  std::shared_ptr<const std::vector<model::NamespaceGauges>> gauges_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_NAMESPACE_GAUGES_H_
