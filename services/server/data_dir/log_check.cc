#include "data_dir/log_check.h"

#include "absl/strings/str_cat.h"

namespace pando::server {
namespace {

LogRange RangeOfContents(const wal::Contents& log, size_t segments, const store::DataDir& dir) {
  // A server learns its cluster id only after it has created its log. So a directory with a cluster
  // id and no segment has lost its log.
  LogRange range{log.previous().index, log.last().index, segments == 0 && dir.identity().cluster};
  if (!dir.current() || !dir.current()->wal_reset) return range;
  const store::Current::WalReset& reset = *dir.current()->wal_reset;
  if (range.previous >= reset.revision) return range;
  range.previous = reset.revision;
  if (log.TermAt(reset.revision) != reset.term) range.last = reset.revision;
  return range;
}

}  // namespace

LogRange RangeOf(const wal::Replayed& log, const store::DataDir& dir) {
  return RangeOfContents(log.contents, log.segments.size(), dir);
}

LogRange RangeOf(const wal::CheckReport& log, const store::DataDir& dir) {
  return RangeOfContents(log.contents, log.segments, dir);
}

absl::Status CheckLogContinues(const LogRange& range, model::Revision tree) {
  if (range.missing) {
    return absl::DataLossError(absl::StrCat(kWalDir, ": the write-ahead log is missing"));
  }
  if (range.previous > tree) {
    return absl::DataLossError(absl::StrCat(
        kWalDir, ": the write-ahead log begins at revision ", range.previous.value() + 1,
        ", but the tree ends at revision ", tree.value(),
        ": the oldest segments of the log, or files of the tree, are damaged or missing"));
  }
  if (range.last < tree) {
    return absl::DataLossError(absl::StrCat(kWalDir, ": the write-ahead log ends at revision ",
                                            range.last.value(), ", but the tree is at revision ",
                                            tree.value(),
                                            ": the end of the log is damaged or missing"));
  }
  return absl::OkStatus();
}

}  // namespace pando::server
