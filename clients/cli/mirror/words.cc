#include "cli/mirror/words.h"

#include <algorithm>

namespace pando::cli {

Write Revised(Write write, const Answer& found) {
  if (found.outcome == Answer::Outcome::kNoNode) {
    write.is_new = write.sets_data = write.sets_acl = true;
    write.before = {};
    return write;
  }
  const bool is_put = write.kind == Write::Kind::kPut;
  // Children of later writes may be counted already.
  const int64_t next_sequence = std::clamp(found.counters.next_sequence, write.before.next_sequence,
                                           write.after.next_sequence);
  write.is_new = false;
  write.sets_data = is_put && found.data != write.data;
  write.sets_acl = is_put && found.acl != write.acl;
  write.before = {found.counters.version, found.counters.acl_version, next_sequence};
  const Counters unraised = write.Unraised();
  write.after.version = std::max(is_put ? write.after.version : 0, unraised.version);
  write.after.acl_version = std::max(is_put ? write.after.acl_version : 0, unraised.acl_version);
  return write;
}

}  // namespace pando::cli
