// PendingEvents gathers the events of one revision for one stream, and the ids of the watches that
// each event is for.
//
// A transaction may change 100,000 nodes below thousands of watches of one stream. Consecutive
// events with the same watches therefore share one list, and all lists together have a limit.
//
// One change may also match thousands of streams. The events are therefore gathered in the very
// object that the Outbox is offered, and nothing is constructed or moved on the way.
//
// Invariant: `output_` holds WatchEvents. Unless `too_long_` is set, it has one Match for each
// event, and only the end of the last Match may be missing.
#ifndef PANDO_WATCH_PENDING_EVENTS_H_
#define PANDO_WATCH_PENDING_EVENTS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <variant>

#include "model/change.h"
#include "model/watch.h"
#include "model/watch_output.h"

namespace pando::watch {

class PendingEvents {
 public:
  explicit PendingEvents(size_t ids_max) : ids_max_(ids_max) {}
  PendingEvents(const PendingEvents&) = delete;
  PendingEvents& operator=(const PendingEvents&) = delete;

  bool empty() const { return !has_events_; }

  // Returns the event for the change with this index, and begins it if it is not the last one. A
  // new event shows as little as possible: no data and no Stat.
  model::StreamBatch::Selected& EventFor(uint32_t change) {
    if (std::exchange(has_events_, true)) {
      if (events_.batch.selected.back().change == change) return events_.batch.selected.back();
      FinishEvent();
    }
    events_.matches.push_back({.begin = static_cast<uint32_t>(events_.ids.size())});
    return events_.batch.selected.emplace_back(
        model::StreamBatch::Selected{.change = change, .stat = model::VisibleStat::kNone});
  }
  // Adds a watch to the last event's list.
  void Add(model::WatchId watch) { events_.ids.push_back(watch); }
  // The watch ends with this revision.
  void End(model::WatchId watch) { events_.ended.push_back(watch); }

  // Returns the finished output, which the caller may move from, or null if the lists were too
  // long. Clear must follow in both cases. REQUIRES: !empty().
  model::WatchOutput* Finish(const std::shared_ptr<const model::ChangeBatch>& batch) {
    if (events_.batch.selected.size() == 1 && events_.ids.size() == 1) {
      events_.matches.back().end =
          1;  // the usual case, in which there is nothing to share or limit
    } else {
      FinishEvent();
      if (too_long_) return nullptr;
      events_.ids.shrink_to_fit();  // an Outbox is charged for the size, not for the capacity
    }
    events_.batch.revision = batch->revision;
    events_.batch.batch = batch;
    return &output_;
  }
  void Clear() {
    events_.batch.batch.reset();
    events_.batch.selected.clear();
    events_.matches.clear();
    events_.ids.clear();
    events_.ended.clear();
    has_events_ = too_long_ = false;
  }

 private:
  // Ends the last event's list, shares it with the event before if they are equal, and checks the
  // limit.
  void FinishEvent();

  const size_t ids_max_;
  model::WatchOutput output_{std::in_place_type<model::WatchEvents>};
  model::WatchEvents& events_ = std::get<model::WatchEvents>(output_);
  bool has_events_ = false;  // cheaper to test than the size of the selection
  bool too_long_ = false;
};

}  // namespace pando::watch

#endif  // PANDO_WATCH_PENDING_EVENTS_H_
