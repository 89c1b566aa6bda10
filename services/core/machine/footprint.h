// The memory that the parts of the state take beside the tree. The constants are the entries of
// B-trees, whose nodes are about two thirds full; BM_TreeBytes compares the sum with the heap.
#ifndef PANDO_MACHINE_FOOTPRINT_H_
#define PANDO_MACHINE_FOOTPRINT_H_

#include <cstddef>
#include <string_view>

#include "codec/record.h"
#include "model/acl.h"
#include "model/memory.h"

namespace pando::machine {

inline constexpr size_t kSessionBytes = 256;

// A path in the index of ephemeral nodes, of nodes to reap, or of quotas.
inline size_t IndexedBytes(std::string_view path) {
  return 56 + model::StringHeapBytes(path.size());
}

inline size_t KeptReplyBytes(size_t encoded_bytes) {
  return 72 + model::StringHeapBytes(encoded_bytes);
}

// Each identity is counted as if no other session had it.
inline size_t ClientBytes(const model::SessionClient& client) {
  size_t bytes = model::HeapBytes(sizeof client) + model::StringHeapBytes(client.name.size()) +
                 client.namespaces.size() * sizeof(model::NamespaceId);
  for (const model::Identity& identity : client.identities) {
    bytes += 2 * (sizeof identity + model::StringHeapBytes(identity.id.size()));
  }
  return bytes;
}

// An ACL is held twice: by its id, and as the key that finds the id.
inline size_t AclBytes(const model::Acl& acl) {
  size_t bytes = model::HeapBytes(acl.size() * sizeof(model::AclEntry));
  for (const model::AclEntry& entry : acl) {
    bytes += model::StringHeapBytes(entry.identity.id.size());
  }
  return 144 + 2 * bytes;
}

// The part of a path beyond 4 KiB. It counts like memory, although the tree keeps only the last
// name: each record on disk has the whole path, so a tree of short names below a long one could
// otherwise fill any volume.
inline size_t LongPathBytes(std::string_view path) {
  constexpr size_t kUncountedBytes = 4 * model::kKiB;
  return path.size() > kUncountedBytes ? path.size() - kUncountedBytes : 0;
}

// LevelDB keeps a key for each block in memory, and a long path fills a block. A node has up to two
// records, and a compaction has the keys of both the old and the new tables, in buffers that
// double.
inline size_t LongPathCost(std::string_view path) { return 8 * LongPathBytes(path); }

}  // namespace pando::machine

#endif  // PANDO_MACHINE_FOOTPRINT_H_
