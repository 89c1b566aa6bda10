// Release 0.5.0 built a successor without a cluster id, which it got from its first leader. Its
// first calls therefore name no ensemble, like those of a server without data.
#ifndef PANDO_LIFECYCLE_LEGACY_RELEASED_SUCCESSOR_H_
#define PANDO_LIFECYCLE_LEGACY_RELEASED_SUCCESSOR_H_

#include "io/peers.h"

namespace pando::lifecycle {

// Returns true for such a call. That release gave successors even origins. The origin of every
// other restore is odd.
inline bool IsNamelessSuccessor(const io::PeerHello& hello) {
  return !hello.cluster && hello.origin != 0 && hello.origin % 2 == 0;
}

}  // namespace pando::lifecycle

#endif  // PANDO_LIFECYCLE_LEGACY_RELEASED_SUCCESSOR_H_
