// PreviousNode: a node just before one of its changes, as far as that change tells.
#ifndef PANDO_HISTORY_PREVIOUS_NODE_H_
#define PANDO_HISTORY_PREVIOUS_NODE_H_

#include "model/change.h"
#include "model/reply.h"

namespace pando::history {

struct PreviousNode {
  // Its ACL is empty and its kind is absent if the change does not have them.
  model::WalkResult::Node node;
  // Only the node's change before this one has the data and, for a set, its size, revision and
  // time.
  bool data_omitted = false;
};

// REQUIRES: `change` is not a creation.
PreviousNode NodeBefore(const model::Change& change);

}  // namespace pando::history

#endif  // PANDO_HISTORY_PREVIOUS_NODE_H_
