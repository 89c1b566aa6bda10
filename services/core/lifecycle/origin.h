// The origin tells apart two ensembles with the same cluster id. There are two if `pando bootstrap`
// is run again while no server has its volume. Their logs have the same terms and indexes, so Raft
// would mix them without noticing.
#ifndef PANDO_LIFECYCLE_ORIGIN_H_
#define PANDO_LIFECYCLE_ORIGIN_H_

#include <cstdint>

namespace pando::lifecycle {

struct Origin {
  // Returns the origin as model/lineage.h expects it: `number` after a restore, and otherwise 0.
  uint64_t of_restore() const { return is_restored ? number : 0; }

  // After a restore, this number identifies the restore. Otherwise it is the root's ctime, which is
  // the time of the founding unless a client has imported another ctime. It is 0 for an empty
  // state.
  uint64_t number = 0;
  bool is_restored = false;
};

}  // namespace pando::lifecycle

#endif  // PANDO_LIFECYCLE_ORIGIN_H_
