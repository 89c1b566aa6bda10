#include "replica/namespace_gauges.h"

#include <chrono>
#include <utility>

namespace pando::replica {

void NamespaceGaugeCache::Compute() {
  next_update_ = ctx_.now() + std::chrono::milliseconds(500);
  const machine::Machine& machine = ctx_.state.machine();
  auto all = std::make_shared<std::vector<model::NamespaceGauges>>();
  for (const auto& space : ctx_.state.namespaces().all()) {
    all->push_back({.path = space->path,
                    .limits = space->limits,
                    .usage = machine.UsageOf(*space),
                    .sessions = machine.SessionsOf(space->id),
                    .watches = ctx_.adapters.namespaces->watches(space->id)});
    ctx_.limiter.FillIn(space->id, &all->back());
  }
  if (all->empty()) all = nullptr;
  gauges_ = std::move(all);
}

}  // namespace pando::replica
