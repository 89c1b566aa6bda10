// When the core does what, so that leadership does not depend on what requests cost.
//
// Messages of Raft and renewals of sessions are handled at once. All other work needs the state,
// and is done only while the turn's budget lasts; the rest waits for the next turn. A command or a
// query that is long by itself is run by the worker, which borrows the state for it. Such a job
// starts only at the end of a turn, so all that waits gets its share between two jobs.
// Proposing, forwarding and replicating need no state, and are limited by their bytes in a turn.
#include <utility>
#include <variant>

#include "base/overloaded.h"
#include "replica/replica.h"

namespace pando::replica {

bool Replica::NeedsState(const io::Event& event) const {
  return std::visit(base::Overloaded{
                        [this](const io::WatchOpen& open) { return !watches_.Refuses(open); },
                        [this](const io::MultiplexedOpen&) { return !ctx_.serving.outdated(); },
                        [](const io::WatchUpdate&) { return true; },
                        [](const io::WatchClose&) { return true; },
                        [](const io::StreamDrained&) { return true; },
                        [](const io::InitialSent&) { return true; },
                        [](const io::ChangesRead&) { return true; },
                        [](const io::Stored&) { return true; },
                        [](const io::SnapshotReceived&) { return true; },
                        [](const io::Installed&) { return true; },
                        [](const auto&) { return false; },
                    },
                    event);
}

// Later events of watches keep their place behind those that wait. The watch of a lock must be in
// place before the reads that follow it, so it is refused instead.
bool Replica::WaitsForStart(const io::Event& event) const {
  if (ctx_.shutting_down || ctx_.serving.cut_off()) return false;
  return std::visit(base::Overloaded{
                        [](const io::MultiplexedOpen&) { return true; },
                        [this](const io::WatchUpdate&) { return !early_watches_.empty(); },
                        [this](const io::WatchClose&) { return !early_watches_.empty(); },
                        [](const auto&) { return false; },
                    },
                    event);
}

void Replica::ReleaseEarlyWatches() {
  const bool over = ctx_.serving.readable() || ctx_.serving.cut_off() || ctx_.shutting_down ||
                    ctx_.now >= early_watches_until_;
  if (!over) return;
  for (io::Event& event : std::exchange(early_watches_, {})) postponed_.push_back(std::move(event));
  early_watches_until_ = base::kNever;
}

void Replica::WorkOffBacklog() {
  while (!postponed_.empty() && ctx_.MayWork()) {
    io::Event event = std::move(postponed_.front());
    postponed_.pop_front();
    Dispatch(event);
  }
  if (requests_.has_waiters()) requests_.WorkOffWaiters(!postponed_.empty());
}

bool Replica::HasWorkLeft() const {
  if (forwarding_.pending().WaitsForNextTurn() || ctx_.raft.AppendsWaitForTick()) return true;
  if (leadership_ != nullptr && leadership_->WaitsForNextTurn()) return true;
  if (ctx_.state.lent()) return false;
  return ctx_.lanes.has_output() || !postponed_.empty() ||
         (requests_.has_waiters() && requests_.NextDeadline() <= ctx_.now) ||
         !reads_.queue().empty() || applier_.MayApply() || watches_.updates().HasWork() ||
         ctx_.joins.any_wanted();
}

// Long commands and long queries take turns.
void Replica::StartJob() {
  if (ctx_.state.lent() || ctx_.stopped()) return;
  ReadQueue& queue = reads_.queue();
  const model::LaneId first = applier_.MayApply() ? applier_.LaneReadingFirst() : model::LaneId();
  const bool query_waits = queue.Has(ReadQueue::Length::kLong);
  if (first && queue.LengthIn(first) == ReadQueue::Length::kLong) {
    reads_.StartJob(queue.TakeFrom(first));
  } else if (applier_.NeedsJob() && !first && (last_job_was_query_ || !query_waits)) {
    last_job_was_query_ = false;
    return applier_.StartJob();
  } else if (query_waits) {
    reads_.StartJob(queue.TakeOldest(ReadQueue::Length::kLong));
  }
  last_job_was_query_ |= ctx_.state.lent();
}

void Replica::OnJobDone() {
  jobs_.OnDone();
  // Before another entry is applied, which a read that has reached its lane's front must not see.
  reads_.RunReady();
  if (ctx_.shutting_down) ctx_.state.streams().Shutdown();
}

}  // namespace pando::replica
