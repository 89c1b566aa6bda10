// The first revision of a restored ensemble is read from the clock. It grows by one with each
// microsecond, and no ensemble uses revisions that fast. So it is above all revisions that any
// earlier restore of any backup of the same data has led to, even if no server knows of those.
#ifndef PANDO_MACHINE_FIRST_REVISION_H_
#define PANDO_MACHINE_FIRST_REVISION_H_

#include "base/time.h"
#include "machine/machine.h"
#include "model/ids.h"

namespace pando::machine {

// Returns the first revision of an ensemble that is made of `state` at the time `now`. Whatever the
// clock says, it is above the state's revision and `above`, the highest other one that is known.
// REQUIRES: neither of the two is above model::kRestoreRevisionMax.
model::Revision FirstRevisionOfRestore(const Machine& state, model::Revision above,
                                       base::WallTime now);

}  // namespace pando::machine

#endif  // PANDO_MACHINE_FIRST_REVISION_H_
