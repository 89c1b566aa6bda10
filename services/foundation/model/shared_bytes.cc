#include "model/shared_bytes.h"

#include "model/usage.h"

namespace pando::model {

std::pair<SharedBytes, SharedBytes> SharedBytes::CopyBoth(View first, View second) {
  std::pair<SharedBytes, SharedBytes> copies;
  const size_t bytes = DataBytes(first) + DataBytes(second);
  std::shared_ptr<char[]> block =
      bytes == 0 ? nullptr : std::make_shared_for_overwrite<char[]>(bytes);
  char* at = block.get();
  if (second) {
    copies.second.view_.emplace(at, second->copy(at, second->size()));
    copies.second.owner_ = block;
    at += second->size();
  }
  if (first) {
    copies.first.view_.emplace(at, first->copy(at, first->size()));
    copies.first.owner_ = std::move(block);
  }
  return copies;
}

}  // namespace pando::model
