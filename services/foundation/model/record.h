// Record: the unit of replicated state. The whole state is one sorted map of records, from key
// bytes to value bytes: the tree, ACLs, sessions, kept replies, source numbers, membership,
// version, stamp. The machine holds it decoded, LevelDB and snapshots store it encoded, and the
// digest covers it. codec/record.h defines the encoding.
#ifndef PANDO_MODEL_RECORD_H_
#define PANDO_MODEL_RECORD_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "model/ids.h"

namespace pando::model {

// One write of a delta: sets `key` to the value, or deletes it if there is none.
struct RecordWrite {
  std::string key;
  std::optional<std::string> value;

  size_t bytes() const { return sizeof(RecordWrite) + key.size() + (value ? value->size() : 0); }
  friend bool operator==(const RecordWrite&, const RecordWrite&) = default;
};

// The same for bytes that something else owns.
struct RecordView {
  std::string_view key;
  std::optional<std::string_view> value;
};

// Identifies a state.
struct StateMark {
  Revision revision;
  Term term;            // of the entry of that revision
  uint64_t digest = 0;  // of all records
  friend bool operator==(const StateMark&, const StateMark&) = default;
};

}  // namespace pando::model

#endif  // PANDO_MODEL_RECORD_H_
