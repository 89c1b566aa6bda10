#include "model/watch.h"

#include <utility>

namespace pando::model {

Error HiddenChildError(std::string path) {
  return {.reason = Reason::kPermissionDenied,
          .path = std::move(path),
          .detail =
              "the caller may not read this child's data: watch the children without data, or "
              "watch the subtree, which leaves such nodes out"};
}

size_t StreamBatch::bytes() const {
  size_t sum = sizeof(StreamBatch);
  for (const Selected& s : selected) {
    const Change& change = batch->changes[s.change];
    sum += sizeof(Stat) + change.path.size();
    if (s.with_data && change.data) sum += change.data->size();
  }
  return sum;
}

}  // namespace pando::model
