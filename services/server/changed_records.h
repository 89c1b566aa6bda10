// ChangedRecords: the difference between a state on disk and the state that is made from it.
#ifndef PANDO_SERVER_CHANGED_RECORDS_H_
#define PANDO_SERVER_CHANGED_RECORDS_H_

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "base/status.h"
#include "model/delta.h"
#include "store/tree_db.h"

namespace pando::server {

// Passes all records of a state to its argument, in key order.
using RecordSource = std::function<absl::Status(const store::TreeDb::RecordReader&)>;

class ChangedRecords {
 public:
  // Later writes of a key replace earlier ones.
  void Add(const model::Delta& delta);
  // Passes the records of `source`, as changed, to `write`, in key order.
  absl::Status Merge(const RecordSource& source, const store::TreeDb::RecordReader& write) const;

 private:
  std::map<std::string, std::optional<std::string>> changed_;  // none: deleted
};

}  // namespace pando::server

#endif  // PANDO_SERVER_CHANGED_RECORDS_H_
