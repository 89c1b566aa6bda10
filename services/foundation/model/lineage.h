// The id of a restored ensemble shows which one it was restored from, so that clients can follow.
#ifndef PANDO_MODEL_LINEAGE_H_
#define PANDO_MODEL_LINEAGE_H_

#include <cstdint>

#include "model/ids.h"

namespace pando::model {

// The lowest bits of a cluster id are random. Each restore adds one to the number above them.
inline constexpr int kOwnIdBits = 28;
inline constexpr uint64_t kOwnIdMask = (uint64_t{1} << kOwnIdBits) - 1;

// Returns the origin of an ensemble that begins with a backup of `source`, which is none for a
// backup from ZooKeeper. `hash` identifies the backup. The result is never 0.
constexpr uint64_t OriginOf(ClusterId source, uint64_t hash) {
  if (!source) return hash | 1;
  return ((source.value() | kOwnIdMask) + 1) | (hash & kOwnIdMask) | 1;
}

// `origin` is 0 for an ensemble that begins empty.
constexpr ClusterId NewClusterId(uint64_t origin, uint64_t random) {
  return ClusterId((origin == 0 ? random : (origin & ~kOwnIdMask) | (random & kOwnIdMask)) | 1);
}

// Returns true if `ensemble` stems from `earlier` through restores, or is another attempt at the
// restore that made `earlier`.
constexpr bool IsRestoredFrom(ClusterId ensemble, ClusterId earlier) {
  constexpr uint64_t kRestoresMax = 255;
  const uint64_t distance = (ensemble.value() & ~kOwnIdMask) - (earlier.value() & ~kOwnIdMask);
  return ensemble != earlier && distance >> kOwnIdBits <= kRestoresMax;
}

}  // namespace pando::model

#endif  // PANDO_MODEL_LINEAGE_H_
