// Which changes a full change log gives up. Each namespace has a share of the log, and so has the
// tree outside them.
//
// Half of the log is reserved, and divided max-min fairly: shares that need less than an equal part
// keep all their changes, and the others divide the rest equally. So a
// log over its limit has a segment that is mostly unreserved. The oldest of these is replaced by
// one with its reserved changes only. That frees more bytes than it copies, which bounds the work.
//
// A share that exceeds its part uses half of that for its newest changes, which watches need. The
// rest goes to its tiers from the highest down, so that a busy node erases no deletion.
#ifndef PANDO_STORE_CHANGE_SHARES_H_
#define PANDO_STORE_CHANGE_SHARES_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "base/time.h"
#include "model/ids.h"
#include "model/kept_history.h"
#include "store/change_segment.h"

namespace pando::store {

struct EvictionLimits {
  uint64_t log_bytes_max = 0;
  // Earlier replacements are merged into the new one, up to this size and this time between the
  // first and the last change. Otherwise a flood would leave a file for each segment that it wrote.
  uint64_t segment_bytes_max = 0;
  base::Duration segment_age_max{0};
  const Segment* spared = nullptr;  // It is not replaced. REQUIRES: it is no replacement.
};

struct Eviction {
  // The indexes of the segments to replace.
  size_t first = 0;
  size_t last = 0;
  model::KeptHistory kept = {};  // This is what the log has afterwards.
};

// Returns the next step for a log that is over its limit, or none if it can give up nothing. The
// newest segment is never replaced.
std::optional<Eviction> PlanEviction(const Segments& segments, const model::KeptHistory& kept,
                                     const EvictionLimits& limits);

}  // namespace pando::store

#endif  // PANDO_STORE_CHANGE_SHARES_H_
