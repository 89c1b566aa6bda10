// The two ways to read a segment of the change log. Both append the changes above found->through to
// `*found` and advance it. They return true if they stop for good, false if the next segment is to
// follow. After an error, `*found` is valid as far as it goes.
#ifndef PANDO_STORE_CHANGE_SEARCH_H_
#define PANDO_STORE_CHANGE_SEARCH_H_

#include <cstddef>
#include <string>

#include "base/status.h"
#include "io/disk.h"
#include "io/history.h"
#include "store/change_segment.h"

namespace pando::store {

// For watches: all changes, until the batches take `bytes_max` of memory.
absl::StatusOr<bool> ReadFromSegment(io::Disk* disk, const std::string& dir, const Segment& segment,
                                     size_t bytes_max, io::ChangeSource::Found* found);

// For the history: the changes of a path, until it has read `*budget` bytes, which it counts down.
absl::StatusOr<bool> SearchSegment(io::Disk* disk, const std::string& dir, const Segment& segment,
                                   const io::ChangeSource::Search& search, size_t* budget,
                                   io::ChangeSource::Found* found);

// As ChangeSource::PartStart. REQUIRES: the segment holds `revision`.
model::Revision PartStartInSegment(const Segment& segment, model::Revision revision, size_t bytes);

}  // namespace pando::store

#endif  // PANDO_STORE_CHANGE_SEARCH_H_
