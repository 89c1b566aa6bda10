#include "store/backlog.h"

#include <algorithm>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/check.h"

namespace pando::store {

std::vector<model::RecordView> LastWrites(std::span<const WindowWrites* const> windows) {
  absl::flat_hash_map<std::string_view, size_t> index_of;
  std::vector<model::RecordView> last;
  for (const WindowWrites* window : windows) {
    for (const io::StoreWrite& write : *window) {
      write.delta.ForEach([&](const model::RecordView& record) {
        const auto [index, first] = index_of.try_emplace(record.key, last.size());
        (first ? last.emplace_back() : last[index->second]) = record;
      });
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
