// Key references: short placeholders for the keys of a delta that follow from the paths of the same
// command's changes. One command can delete hundreds of megabytes of paths, and all clients wait
// for it. With references it copies none of them; the store builds the keys on its own thread.
//
//   0xff  KeyReference::Of  index of the change, 4 bytes
//
// No record's key begins with 0xff. References exist only in memory.
#ifndef PANDO_CODEC_KEY_REFERENCE_H_
#define PANDO_CODEC_KEY_REFERENCE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "model/change.h"
#include "model/delta.h"

namespace pando::codec {

struct KeyReference {
  // The record of the changed node, of its directory, or of its parent's directory.
  enum class Of : uint8_t { kNode, kDirectory, kParentDirectory };
  Of of = Of::kNode;
  uint32_t change = 0;  // the index in its ChangeBatch
};

// The result fits a std::string without an allocation.
std::string EncodeKeyReference(KeyReference reference);

// Replaces the references in `delta` by their keys. Modifies nothing if there are none.
void ResolveKeyReferences(const model::ChangeBatch& changes, model::Delta* delta);

// Returns what a write adds to the state's digest, without building the key. `path` is the node
// whose record it is: for kParentDirectory, the parent.
uint64_t DigestOfWrite(KeyReference::Of of, std::string_view path,
                       std::optional<std::string_view> before,
                       std::optional<std::string_view> after);

}  // namespace pando::codec

#endif  // PANDO_CODEC_KEY_REFERENCE_H_
