// Jobs runs long commands and queries on the worker thread, which gets the state for that time.
//
// Invariant: at most one job runs at a time. `finish_` is set exactly while the state is on the
// worker.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_JOBS_H_
#define PANDO_REPLICA_JOBS_H_

#include <cstdint>
#include <functional>
#include <utility>

#include "base/check.h"
#include "base/time.h"
#include "replica/applied_state.h"
#include "replica/context.h"

namespace pando::replica {

class Jobs {
 public:
  explicit Jobs(Context& ctx) : ctx_(ctx) {}

  // Returns true if work of this cost (Machine::CostOf) must run as a job.
  bool IsLong(uint64_t cost) const {
    return cost >= ctx_.options.long_job_cost && ctx_.adapters.worker != nullptr;
  }
  // `work` runs on the worker, and may outlive the replica. `finish` then runs on the core.
  void Start(std::function<void(AppliedState::Contents&)> work, std::function<void()> finish) {
    started_ = ctx_.now();
    finish_ = std::move(finish);
    ctx_.adapters.worker->Run(
        [state = ctx_.state.HandToWorker(), work = std::move(work)] { work(*state); });
  }
  // Called when the worker has finished the job. Takes the state back, and runs `finish`.
  void OnDone() {
    CHECK(ctx_.state.on_worker());
    ctx_.state.TakeFromWorker();
    std::exchange(finish_, nullptr)();
  }
  // Returns the time since the last job was started.
  base::Duration elapsed() const { return ctx_.now() - started_; }

 private:
  Context& ctx_;
  base::Instant started_;
  std::function<void()> finish_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_JOBS_H_
