// These functions check whether the write-ahead log of a data directory fits its tree. Every use of
// a data directory checks this before it changes the log, so that the operator can still put a
// missing file back.
#ifndef PANDO_DATA_DIR_LOG_CHECK_H_
#define PANDO_DATA_DIR_LOG_CHECK_H_

#include "base/status.h"
#include "model/ids.h"
#include "store/data_dir.h"
#include "wal/wal.h"

namespace pando::server {

inline constexpr char kWalDir[] = "wal";

// A LogRange says which entries a log holds: those above `previous`, up to and including `last`.
struct LogRange {
  model::Revision previous;
  model::Revision last;
  // This is true if the log has no segment, although the server has had one.
  bool missing = false;
};

// These return the range that `log` has once the reset that the file CURRENT may ask for is done.
LogRange RangeOf(const wal::Replayed& log, const store::DataDir& dir);
LogRange RangeOf(const wal::CheckReport& log, const store::DataDir& dir);

// Returns DATA_LOSS unless the log continues a tree at revision `tree` without a gap.
absl::Status CheckLogContinues(const LogRange& range, model::Revision tree);

}  // namespace pando::server

#endif  // PANDO_DATA_DIR_LOG_CHECK_H_
