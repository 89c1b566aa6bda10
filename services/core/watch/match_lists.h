// MatchLists: gathers the ids of the watches that each event of one revision is for.
//
// A transaction may change 100,000 nodes below thousands of watches of one stream. Consecutive
// events with the same watches therefore share one list, and all lists together have a limit.
#ifndef PANDO_WATCH_MATCH_LISTS_H_
#define PANDO_WATCH_MATCH_LISTS_H_

#include <cstddef>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "model/watch.h"
#include "model/watch_output.h"

namespace pando::watch {

class MatchLists {
 public:
  explicit MatchLists(size_t ids_max) : ids_max_(ids_max) {}

  void BeginEvent();
  // Adds a watch to the last event's list.
  void Add(model::WatchId watch) { ids_.push_back(watch); }
  // The watch ends with this revision.
  void End(model::WatchId watch) { ended_.push_back(watch); }

  // Returns false if the lists were too long. Empties this object in both cases.
  [[nodiscard]] bool MoveTo(model::WatchEvents* out);

 private:
  void FinishEvent();

  const size_t ids_max_;
  absl::InlinedVector<model::WatchEvents::Match, 2> matches_;
  std::vector<model::WatchId> ids_;
  std::vector<model::WatchId> ended_;
  bool too_long_ = false;
};

}  // namespace pando::watch

#endif  // PANDO_WATCH_MATCH_LISTS_H_
