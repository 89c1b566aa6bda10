#include "data_dir/offline.h"

#include <algorithm>
#include <cstdio>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "data_dir/foreign_files.h"
#include "store/lineage_file.h"

namespace pando::server {
namespace {

absl::Status CheckIsDataDir(posix::PosixDisk* disk) {
  const absl::StatusOr<std::vector<std::string>> names = ListContents(disk);
  if (!names.ok()) return names.status();
  if (std::ranges::find(*names, "identity") != names->end()) return absl::OkStatus();
  return absl::NotFoundError(absl::StrCat(
      disk->data_dir(), " is not the data directory of a Pando server: ",
      names->empty() ? "it is empty"
                     : "it has no file identity, and holds " + DescribeContents(disk, *names)));
}

}  // namespace

absl::StatusOr<Offline> OpenOffline(const std::string& path, OfflineAccess access) {
  Offline offline;
  absl::StatusOr<std::unique_ptr<posix::PosixDisk>> disk =
      posix::PosixDisk::Open(path, posix::PosixDisk::IfMissing::kFail, 0);
  if (!disk.ok()) return disk.status();
  offline.disk = *std::move(disk);
  // This check comes before the lock, so that no lock file is created in a directory that is not
  // Pando's.
  PANDO_RETURN_IF_ERROR(CheckIsDataDir(offline.disk.get()));
  absl::StatusOr<std::unique_ptr<posix::Lock>> lock =
      access == OfflineAccess::kRead ? posix::Lock::AcquireToRead(*offline.disk)
                                     : posix::Lock::Acquire(*offline.disk);
  if (!lock.ok()) return lock.status();
  offline.lock = *std::move(lock);
  const absl::StatusOr<std::string> before = store::FindDataBeforeUnfinished(offline.disk.get());
  if (!before.ok()) return before.status();
  if (!before->empty()) {
    return absl::FailedPreconditionError(absl::StrCat(
        path, " has a restore that no command has finished. The server's next start puts its data ",
        "back, which is in ", path, "/", *before, " until then"));
  }
  return offline;
}

void PrintNote(std::string_view text) {
  std::fprintf(stderr, "pandod: %s\n", std::string(text).c_str());
}

int PrintFailure(const absl::Status& status) {
  PrintNote({status.message().data(), status.message().size()});
  return 1;
}

}  // namespace pando::server
