// Rewinds: how far the watches of a stream had come when its cursor was moved back for a new one.
//
// A watch that is older than a rewind must not get again what it had by then. Older watches have
// always come at least as far as newer ones, so a stack of steps describes them all, and a rewind
// costs the same for any number of watches:
//
//     revision
//        ▲  ───────┐                    watches below number 40 have everything up to 90,
//     90 │         └──────┐             those below 75 everything up to 60,
//     60 │                └───── cursor the others everything up to the cursor
//        └────────40─────75─────► Watch::number
#ifndef PANDO_WATCH_REWINDS_H_
#define PANDO_WATCH_REWINDS_H_

#include <algorithm>
#include <cstdint>
#include <vector>

#include "model/ids.h"

namespace pando::watch {

class Rewinds {
 public:
  // The watches below `number` have everything up to `cursor`, which is about to be moved back.
  void Push(uint64_t number, model::Revision cursor) {
    Pass(cursor);
    steps_.push_back({number, cursor});
  }
  // All watches have everything up to `cursor`.
  void Pass(model::Revision cursor) {
    while (!steps_.empty() && steps_.back().through <= cursor) steps_.pop_back();
  }
  // Returns the lowest number of a watch that needs the revision after that of the last Pass.
  uint64_t first_behind() const { return steps_.empty() ? 0 : steps_.back().below; }
  // Returns the revision up to which the watch had everything at a rewind, or none.
  model::Revision Through(uint64_t number) const {
    const auto step = std::partition_point(steps_.begin(), steps_.end(),
                                           [number](const Step& s) { return s.below <= number; });
    return step == steps_.end() ? model::Revision() : step->through;
  }

 private:
  struct Step {
    uint64_t below = 0;
    model::Revision through;
  };

  std::vector<Step> steps_;  // numbers ascend, revisions descend
};

}  // namespace pando::watch

#endif  // PANDO_WATCH_REWINDS_H_
