// The requests and messages of a watch stream.
#ifndef PANDO_MODEL_WATCH_H_
#define PANDO_MODEL_WATCH_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/container/inlined_vector.h"
#include "model/change.h"
#include "model/ids.h"
#include "model/reply.h"

namespace pando::model {

struct WatchTarget {
  enum class Kind : uint8_t { kNode = 1, kChildren = 2, kSubtree = 3 };
  std::string path;
  Kind kind = Kind::kNode;
  bool with_data = false;
  bool once = false;  // the first matching event removes the target
};

// Returns the error that ends a watch of children with data at a child that may not be read.
Error HiddenChildError(std::string path);

// What a client may see of a changed node's Stat.
enum class VisibleStat : uint8_t { kNone, kOwner, kAll };

// One message for a stream: some changes of one revision, or a progress mark (batch is null).
struct StreamBatch {
  struct Selected {
    uint32_t change = 0;  // index into batch->changes
    bool with_data = false;
    VisibleStat stat = VisibleStat::kAll;
  };
  // Most streams get one change per revision, which then needs no allocation.
  using Selection = absl::InlinedVector<Selected, 2>;
  // With this message, the stream has received all its events up to and including this revision.
  Revision revision;
  std::shared_ptr<const ChangeBatch> batch;
  Selection selected;
  size_t bytes() const;
};

}  // namespace pando::model

#endif  // PANDO_MODEL_WATCH_H_
