#include "data_dir/offline_check.h"

#include <cstdio>
#include <string>

#include "absl/strings/str_cat.h"
#include "data_dir/offline.h"
#include "data_dir/repair.h"
#include "data_dir/start.h"
#include "store/recover.h"
#include "store/set_aside.h"

namespace pando::server {
namespace {

// Prints what is not damage, but worth knowing.
void PrintRemarks(const wal::CheckReport& log, const LogRange& range,
                  const store::CheckResult& result) {
  if (!log.torn_file.empty()) {
    std::puts(absl::StrCat("incomplete write at ", log.torn_file, ", offset ", log.torn_offset,
                           ": the next start removes it. After a crash this is a write that was "
                           "never acknowledged; damage to the last write looks the same")
                  .c_str());
  }
  const model::Revision snapshot =
      result.snapshots.empty() ? model::Revision() : result.snapshots.back();
  if (log.segments > 0 && snapshot < range.previous) {
    std::puts(absl::StrCat("no snapshot reaches the start of the log, revision ",
                           range.previous.value() + 1,
                           ": unless the server has just been restored or has just received a "
                           "snapshot, a file in snapshots/ or the oldest in wal/ is missing. No "
                           "write is lost, and the next start takes a new snapshot")
                  .c_str());
  }
}

}  // namespace

int CheckDataDir(const Config& config) {
  const absl::StatusOr<Offline> offline = OpenOffline(config.data_dir, OfflineAccess::kRead);
  if (!offline.ok()) return PrintFailure(offline.status());
  io::Disk* const disk = offline->disk.get();
  const absl::StatusOr<Verified> verified = VerifyDataDir(disk);
  if (!verified.ok()) return PrintFailure(verified.status());
  const auto& [files, log, range] = *verified;
  for (const std::string& damage : files.damages) std::fprintf(stderr, "%s\n", damage.c_str());
  if (!files.damages.empty()) return 1;
  std::puts(absl::StrCat("intact: ", files.records, " records at revision ",
                         files.mark.revision.value(), ", log to revision ", log.last.index.value(),
                         ", ", files.snapshots.size(), " snapshots")
                .c_str());
  PrintRemarks(log, range, files);
  const store::SetAside set_aside = store::FindSetAside(disk).value_or(store::SetAside());
  for (const std::string& dir : set_aside.data) {
    std::puts(absl::StrCat("data was set aside: the earlier data is in ", config.data_dir, "/", dir,
                           ", which is a data directory of its own")
                  .c_str());
  }
  return 0;
}

int RecoverDataDir(const Config& config) {
  const absl::StatusOr<Offline> offline = OpenOffline(config.data_dir, OfflineAccess::kWrite);
  if (!offline.ok()) return PrintFailure(offline.status());
  // A tree must not be replaced by an older one that the log cannot bring up to date.
  const absl::StatusOr<model::Revision> snapshot =
      FindSnapshotToRebuildFrom(offline->disk.get(), model::Revision());
  if (!snapshot.ok()) {
    return PrintFailure(
        base::Annotate(DamagedLog(config, snapshot.status()),
                       "a tree rebuilt from the newest snapshot could not be used"));
  }
  const absl::StatusOr<io::StateMark> mark =
      store::Recover(offline->disk.get(), *snapshot, StateOptionsOf(config));
  if (!mark.ok()) return PrintFailure(mark.status());
  std::printf("rebuilt the tree at revision %s; the next start applies the rest of the log\n",
              absl::StrCat(mark->revision.value()).c_str());
  return 0;
}

}  // namespace pando::server
