#include "cli/backup/ancestry.h"

#include <optional>
#include <string>

#include "codec/record.h"
#include "codec/snapshot.h"

namespace pando::cli {

absl::StatusOr<Ancestry> ReadAncestry(const std::function<absl::Status(const TakeBytes&)>& read) {
  const std::string root_key = codec::NodeKey("/");
  std::optional<base::WallTime> founded;
  codec::SnapshotDecoder decoder([&](std::string_view key, std::string_view value) {
    codec::NodeRecord root;
    if (key != root_key || !codec::DecodeNode(value, &root)) return absl::OkStatus();
    founded = root.ctime;
    return absl::AbortedError("the rest of the backup is not needed");
  });
  const absl::Status status = read([&](std::string_view part) { return decoder.Feed(part); });
  const std::optional<codec::SnapshotHeader>& header = decoder.header();
  if (founded && header) return Ancestry{header->cluster, *founded, header->mark.revision};
  if (!status.ok() && !absl::IsDataLoss(status)) return status;
  return absl::DataLossError("it is damaged, or a newer release has written it");
}

absl::Status CheckIsAncestor(const Ancestry& backup, const Ancestry& newest) {
  if (backup.cluster != newest.cluster) {
    return absl::FailedPreconditionError("it is a backup of another ensemble");
  }
  if (backup.founded != newest.founded) {
    return absl::FailedPreconditionError(
        "it is a backup of another ensemble that was founded with the same cluster id");
  }
  // The servers have gone back to older copies of their data directories.
  if (backup.revision > newest.revision) {
    return absl::FailedPreconditionError("it has changes that the ensemble has lost");
  }
  return absl::OkStatus();
}

}  // namespace pando::cli
