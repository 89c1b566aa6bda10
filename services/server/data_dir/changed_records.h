// ChangedRecords collects the records that commands have changed since a state was loaded from
// disk. Merging them with the records on disk gives the new state, which therefore need not be
// stored first. It is not thread-safe.
//
// Invariant: for each key, `changed_` has only the latest write.
#ifndef PANDO_DATA_DIR_CHANGED_RECORDS_H_
#define PANDO_DATA_DIR_CHANGED_RECORDS_H_

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/status.h"
#include "model/delta.h"
#include "store/tree_db.h"

namespace pando::server {

// A RecordSource passes all records of a state, in key order, to the function that it is called
// with.
using RecordSource = std::function<absl::Status(const store::TreeDb::RecordReader&)>;

class ChangedRecords {
 public:
  // Adds the writes of `delta`. A later write of a key replaces an earlier one.
  void Add(const model::Delta& delta);
  // Passes the records of `source`, with the changes applied, to `write` in key order.
  absl::Status Merge(const RecordSource& source, const store::TreeDb::RecordReader& write) const;

 private:
  // A key without a value has been deleted.
  std::map<std::string, std::optional<std::string>> changed_;
};

}  // namespace pando::server

#endif  // PANDO_DATA_DIR_CHANGED_RECORDS_H_
