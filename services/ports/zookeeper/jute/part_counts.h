// Counts the parts of a request without decoding it. A part may have four bytes on the wire and
// hundreds in memory, so the port must know their number before it decodes them.
#ifndef PANDO_JUTE_PART_COUNTS_H_
#define PANDO_JUTE_PART_COUNTS_H_

#include <cstddef>
#include <string_view>

namespace pando::jute {

struct PartCounts {
  size_t operations = 0;  // These are the parts of a multi.
  size_t reads = 0;       // These are the parts of a multiRead.
  size_t paths = 0;       // These are the paths of a setWatches.
  size_t acl_entries = 0;

  friend bool operator==(const PartCounts&, const PartCounts&) = default;
};

// Returns at least as many parts as DecodeRequest makes of `payload`, which may be any bytes.
PartCounts CountParts(std::string_view payload);

}  // namespace pando::jute

#endif  // PANDO_JUTE_PART_COUNTS_H_
