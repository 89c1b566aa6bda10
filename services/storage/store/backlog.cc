#include "store/backlog.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/check.h"
#include "base/status.h"

namespace pando::store {

std::vector<model::RecordView> LastWrites(std::span<const WindowWrites* const> windows) {
  // The newest writes come first. So each key keeps the first of its records that is seen, and
  // these lie close together, where the comparisons find them in the processor's cache.
  absl::flat_hash_set<absl::string_view> seen;
  std::vector<model::RecordView> last;
  std::vector<model::RecordView> records;
  for (auto window = windows.rbegin(); window != windows.rend(); ++window) {
    for (auto write = (*window)->rbegin(); write != (*window)->rend(); ++write) {
      write->delta.ForEach([&](const model::RecordView& record) { records.push_back(record); });
      for (; !records.empty(); records.pop_back()) {
        if (seen.insert(base::View(records.back().key)).second) last.push_back(records.back());
      }
    }
  }
  // A large command writes long runs of sorted keys, on which quicksort chooses bad pivots.
  std::stable_sort(last.begin(), last.end(),
                   [](const auto& a, const auto& b) { return a.key < b.key; });
  return last;
}

Backlog::Backlog(std::vector<std::shared_ptr<const WindowWrites>> windows)
    : windows_(std::move(windows)) {
  CHECK(!windows_.empty());
  std::vector<const WindowWrites*> pointers;
  pointers.reserve(windows_.size());
  for (const auto& window : windows_) pointers.push_back(window.get());
  last_writes_ = LastWrites(pointers);
}

io::StateMark Backlog::mark() const {
  const io::StoreWrite& newest = windows_.back()->back();
  return {newest.revision, newest.term, newest.digest};
}

RecordWrites Backlog::From(std::string_view begin) const {
  return {std::partition_point(last_writes_.begin(), last_writes_.end(),
                               [&](const auto& write) { return write.key < begin; }),
          last_writes_.end()};
}

}  // namespace pando::store
