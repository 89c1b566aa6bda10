// Move: what an ensemble that began with ZooKeeper's data remembers of that. Replicated state, from
// kMoveVersion on.
#ifndef PANDO_MODEL_MOVE_H_
#define PANDO_MODEL_MOVE_H_

#include <cstdint>

#include "model/ids.h"

namespace pando::model {

struct Move {
  // Which of the quotas between a node and the root limit a write.
  enum class Quotas : uint8_t {
    kNone = 0,     // as in ZooKeeper by default
    kNearest = 1,  // as in ZooKeeper with enforceQuota
    kAll = 2,      // as in an ensemble that has not moved
  };

  // The newest zxid that a client can have seen of the data that was converted.
  Revision last_zxid;
  // The revision with which Pando has continued. None in the converted file: the restore sets it.
  Revision first_revision;
  // Sessions of ZooKeeper clients get the passwords that ZooKeeper derives from their ids, so that
  // they survive a move back.
  bool reversible = false;
  Quotas quotas = Quotas::kNone;

  // True if `zxid` can only be of a write that ZooKeeper has made after the converted data.
  bool Lacks(Revision zxid) const { return zxid > last_zxid && zxid < first_revision; }
  friend bool operator==(const Move&, const Move&) = default;
};

}  // namespace pando::model

#endif  // PANDO_MODEL_MOVE_H_
