#include "store/deferred_writes.h"

#include <algorithm>
#include <iterator>
#include <string_view>
#include <utility>

#include "absl/container/flat_hash_set.h"
#include "base/check.h"

namespace pando::store {
namespace {

// Returns the indexes of the writes that have the newest value of a key. The last write is always
// among them, because it has the revision and the digest.
std::vector<size_t> NeededWrites(const WindowWrites& window) {
  absl::flat_hash_set<std::string_view> later_keys;
  std::vector<size_t> needed;
  for (size_t i = window.size(); i-- > 0;) {
    const size_t known = later_keys.size();
    window[i].delta.ForEach(
        [&](const model::RecordView& record) { later_keys.insert(record.key); });
    if (needed.empty() || later_keys.size() > known) needed.push_back(i);
  }
  std::reverse(needed.begin(), needed.end());
  return needed;
}

}  // namespace

bool DeferredWrites::MergeInto(WindowWrites* window) {
  if (held_.empty()) replay_bytes_ = records_ = 0;
  for (const io::StoreWrite& write : *window) {
    // An entry that fails can be large without a delta, and a short one can rewrite a large node.
    replay_bytes_ += std::max(write.entry_bytes, write.delta.bytes());
    records_ += std::max<size_t>(write.delta.size(), 1);
  }
  if (!held_.empty()) {
    std::move(window->begin(), window->end(), std::back_inserter(held_));
    *window = std::exchange(held_, {});
  }
  if (replay_bytes_ > replay_bytes_max_ || replay_bytes_ < records_ * kBytesPerRecordMin) {
    return false;
  }
  needed_ = NeededWrites(*window);
  size_t bytes = 0;
  for (const size_t i : needed_) bytes += sizeof(io::StoreWrite) + (*window)[i].delta.bytes();
  return bytes >= kHeldBytesMin && bytes <= replay_bytes_max_ / kHeldDivisor &&
         bytes > replay_bytes_ / kPaidOffDivisor;
}

void DeferredWrites::Hold(WindowWrites window) {
  CHECK(held_.empty());
  CHECK(needed_.back() + 1 == window.size());
  for (const size_t i : needed_) held_.emplace_back(std::move(window[i])).changes = nullptr;
}

}  // namespace pando::store
