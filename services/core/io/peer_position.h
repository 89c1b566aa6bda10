// PeerPosition: how far the log of another member is known to reach. A member that starts again
// with a shorter log runs on an old copy of its data directory (replica/members/peer_positions.h).
#ifndef PANDO_IO_PEER_POSITION_H_
#define PANDO_IO_PEER_POSITION_H_

#include "model/ids.h"

namespace pando::io {

struct PeerPosition {
  model::StorageId storage;
  model::StartCount start;   // the newest one that was seen
  model::Revision revision;  // committed, and on the member's disk

  friend bool operator==(const PeerPosition&, const PeerPosition&) = default;
};

}  // namespace pando::io

#endif  // PANDO_IO_PEER_POSITION_H_
