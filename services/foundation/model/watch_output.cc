#include "model/watch_output.h"

#include "model/usage.h"

namespace pando::model {

size_t BytesOf(const WalkResult& part) {
  size_t bytes = 0;
  for (const WalkResult::Node& node : part.nodes) {
    bytes += sizeof(node) + node.path.size() + DataBytes(node.data);
  }
  return bytes;
}

}  // namespace pando::model
