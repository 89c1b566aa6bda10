// The part of Replica that schedules the core's work. It keeps every turn short, so that expensive
// requests cannot delay heartbeats and cost a leader its leadership.
//
// Raft's messages and the renewals of sessions are handled at once. Work that needs the state is
// done only while the turn's budget lasts; the rest waits for the next turn. A command or a query
// that is long by itself runs as a job on the worker, which gets the state for that time. A job
// starts only at the end of a turn, so all waiting work gets its share between two jobs. Proposing,
// forwarding and replicating do not need the state, and are limited by their bytes per turn.
#include <utility>
#include <variant>

#include "base/overloaded.h"
#include "replica/replica.h"

namespace pando::replica {

bool Replica::NeedsState(const io::Event& event) const {
  return std::visit(base::Overloaded{
                        [this](const io::MultiplexedOpen& open) { return !watches_.Refuses(open); },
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

// Returns true if the event must wait until the state is readable after a start. The opening of a
// client's stream waits, and later updates and closes wait behind it to keep their order. That of a
// waiter's stream does not wait but is refused, because the watch of a lock must be in place before
// the reads that follow it.
bool Replica::WaitsForStart(const io::Event& event) const {
  if (ctx_.shutting_down() || ctx_.serving->cut_off()) return false;
  return std::visit(base::Overloaded{
                        [](const io::MultiplexedOpen& open) {
                          return open.purpose == model::StreamPurpose::kClient;
                        },
                        [this](const io::WatchUpdate&) { return !early_watches_.empty(); },
                        [this](const io::WatchClose&) { return !early_watches_.empty(); },
                        [](const auto&) { return false; },
                    },
                    event);
}

void Replica::ReleaseEarlyWatches() {
  const bool over = ctx_.serving->readable() || ctx_.serving->cut_off() || ctx_.shutting_down() ||
                    ctx_.now() >= early_watches_until_;
  if (!over) return;
  for (io::Event& event : std::exchange(early_watches_, {})) postponed_.push_back(std::move(event));
  early_watches_until_ = base::kNever;
}

void Replica::ProcessBacklog() {
  while (!postponed_.empty() && ctx_.MayWork()) {
    io::Event event = std::move(postponed_.front());
    postponed_.pop_front();
    Dispatch(event);
  }
  if (requests_.has_waiters()) requests_.ProcessWaiters(!postponed_.empty());
}

bool Replica::HasWorkLeft() const {
  if (forwarding_.pending().WaitsForNextTurn() || ctx_.raft.AppendsWaitForTick()) return true;
  if (leadership_ != nullptr && leadership_->WaitsForNextTurn()) return true;
  if (ctx_.state.on_worker()) return false;
  return ctx_.lanes.has_output() || !postponed_.empty() ||
         (requests_.has_waiters() && requests_.NextDeadline() <= ctx_.now()) ||
         reads_.queue().waits_for_time() || applier_.MayApply() || watches_.HasWork() ||
         ctx_.joins.any_wanted();
}

// Starts at most one job. If both long commands and long queries are waiting, they alternate. But a
// long read goes first if it must run before the next entry is applied.
void Replica::StartJob() {
  if (ctx_.state.on_worker() || ctx_.stopped()) return;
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
  last_job_was_query_ |= ctx_.state.on_worker();
}

void Replica::OnJobDone() {
  jobs_.OnDone();
  // A read that has reached the front of its lane must run before another entry is applied, because
  // it must not see that entry.
  reads_.RunReady();
  if (ctx_.shutting_down()) ctx_.state.streams().Shutdown();
}

}  // namespace pando::replica
