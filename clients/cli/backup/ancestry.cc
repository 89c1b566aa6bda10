#include "cli/backup/ancestry.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "codec/membership.h"
#include "codec/record.h"
#include "codec/snapshot.h"
#include "model/lineage.h"

namespace pando::cli {

absl::StatusOr<Ancestry> ReadAncestry(const codec::ReadBytes& read) {
  const std::string root_key = codec::NodeKey("/");
  const std::string members_key = codec::ScalarKey(codec::kMembershipScalar);
  const std::string stamp_key = codec::ScalarKey(codec::kStampScalar);
  std::optional<base::WallTime> founded;
  uint64_t stamp = 0;
  std::vector<model::StorageId> storages;
  model::Membership membership;
  codec::SnapshotDecoder decoder([&](std::string_view key, std::string_view value) {
    if (key == members_key && codec::DecodeMembership(value, &membership)) {
      for (const model::Member& member : membership.members) {
        if (member.storage) storages.push_back(member.storage);
      }
    }
    if (key == stamp_key && !codec::DecodeNumber(value, &stamp)) stamp = 0;
    codec::NodeRecord root;
    if (key != root_key || !codec::DecodeNode(value, &root)) return absl::OkStatus();
    founded = root.ctime;
    return absl::AbortedError("the rest of the backup is not needed");
  });
  const absl::Status status =
      codec::UnpackBackup("it", read, [&](std::string_view part) { return decoder.Feed(part); });
  const std::optional<codec::SnapshotHeader>& header = decoder.header();
  if (founded && header) {
    return Ancestry{header->cluster,       *founded, std::move(storages),
                    header->mark.revision, stamp,    std::move(membership)};
  }
  return status.ok() ? absl::DataLossError("it is damaged: it has no root") : status;
}

absl::Status CheckIsAncestor(const Ancestry& backup, const Ancestry& newest) {
  if (backup.cluster != newest.cluster) {
    return absl::FailedPreconditionError("it is a backup of another ensemble");
  }
  const bool shares_member =
      std::ranges::find_first_of(backup.storages, newest.storages) != backup.storages.end();
  if (backup.founded != newest.founded && !shares_member) {
    return absl::FailedPreconditionError(
        "it is a backup of another ensemble that was founded with the same cluster id");
  }
  // Such a backup is ahead if the servers have gone back to older copies of their data directories.
  if (backup.revision > newest.revision || backup.stamp > newest.stamp) {
    return absl::FailedPreconditionError("it has changes that the ensemble has lost");
  }
  return absl::OkStatus();
}

bool IsOfPredecessor(const Ancestry& backup, const Ancestry& later) {
  return backup.cluster != later.cluster && model::IsOrReplaces(later.cluster, backup.cluster) &&
         backup.founded == later.founded;
}

}  // namespace pando::cli
