#include "data_dir/scrubbed_files.h"

#include <memory>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/log.h"
#include "codec/record.h"
#include "data_dir/log_check.h"
#include "store/recover.h"
#include "store/snapshot_file.h"
#include "wal/segment.h"

namespace pando::server {
namespace {

Damage DamageOf(DamagedPart part, const absl::Status& status) {
  return {part, absl::StrCat(status.message())};
}

ScrubbedFile TextFile(const FileOwners& owners, const std::string& name, DamagedPart part) {
  const auto verify = [=](io::Disk* disk) { return owners.data_dir->Verify(disk, name); };
  const auto repair = [=](const absl::Status& damage) {
    const absl::Status written = owners.data_dir->Rewrite(name);
    if (absl::IsNotFound(written) && owners.restart != nullptr) {
      owners.restart->Request(DamageOf(part, damage));  // the data dir itself is gone
    }
    owners.record->Add(DamageOf(part, damage));
    if (!written.ok()) {
      base::Log(base::Severity::kError, "cannot replace a damaged file",
                {{"error", absl::StrCat(written.message())}});
    }
    return written.ok();
  };
  return {name, verify, repair};
}

ScrubbedFile LogSegment(const FileOwners& owners, const wal::Segment& segment) {
  const std::string path = absl::StrCat(kWalDir, "/", segment.name.ToString());
  const auto verify = [=](io::Disk* disk) {
    const absl::StatusOr<std::unique_ptr<io::File>> file = disk->Open(path, io::OpenMode::kRead);
    if (!file.ok()) return file.status();
    return base::Annotate(wal::VerifySegment(file->get(), segment.name, segment.bytes), path);
  };
  const auto repair = [=](const absl::Status& damage) {
    owners.log->NoteDamage(segment.name, absl::StrCat(damage.message()));
    return true;
  };
  return {path, verify, repair};
}

ScrubbedFile Snapshot(const FileOwners& owners, model::Revision revision) {
  const auto verify = [=](io::Disk* disk) {
    return store::CheckSnapshot(disk, revision, codec::RecordDigest);
  };
  const auto repair = [=](const absl::Status& damage) {
    owners.record->Add(DamageOf(DamagedPart::kSnapshot, damage));
    owners.store->ReplaceSnapshot(revision);
    return true;
  };
  return {store::SnapshotPath(revision), verify, repair};
}

ScrubbedFile TreeFile(const FileOwners& owners, const std::string& path) {
  const auto verify = [=](io::Disk* disk) { return store::VerifyTreeFile(disk, path); };
  const auto repair = [=](const absl::Status& damage) {
    if (owners.restart != nullptr) owners.restart->Request(DamageOf(DamagedPart::kTree, damage));
    owners.record->Add(DamageOf(DamagedPart::kTree, damage));
    return false;
  };
  return {path, verify, repair};
}

ScrubbedFile ChangeSegment(const FileOwners& owners, const std::string& dir,
                           const std::shared_ptr<const store::Segment>& segment, bool closed) {
  const auto verify = [=](io::Disk* disk) {
    return store::VerifySegment(disk, dir, *segment, closed);
  };
  const auto repair = [=](const absl::Status& damage) {
    owners.store->DiscardChanges(dir, *segment, damage);
    return true;
  };
  return {absl::StrCat(dir, "/", segment->name()), verify, repair};
}

}  // namespace

// The log and the snapshots are listed before the tree, so that they are repaired first: a damaged
// tree is rebuilt from them.
std::vector<ScrubbedFile> ListScrubbedFiles(const FileOwners& owners) {
  std::vector<ScrubbedFile> files = {TextFile(owners, store::kIdentityFile, DamagedPart::kIdentity),
                                     TextFile(owners, store::kCurrentFile, DamagedPart::kTree)};
  for (const wal::Segment& segment : owners.log->segments()) {
    if (segment.damage.empty()) files.push_back(LogSegment(owners, segment));
  }
  const store::StoreThread::Files stored = owners.store->files();
  // The newest snapshot is needed, so it is listed even if its file is missing.
  std::set<model::Revision> snapshots = {stored.newest_snapshot};
  if (const auto found = store::ListSnapshots(owners.disk); found.ok()) {
    snapshots.insert(found->begin(), found->end());
  }
  for (const model::Revision revision : stored.damaged_snapshots) snapshots.erase(revision);
  for (const model::Revision revision : snapshots) {
    if (revision) files.push_back(Snapshot(owners, revision));
  }
  for (const std::string& path : stored.tree) files.push_back(TreeFile(owners, path));
  for (const auto& segment : stored.changes) {
    const bool closed = segment != stored.changes.back();
    files.push_back(ChangeSegment(owners, stored.changes_dir, segment, closed));
  }
  return files;
}

}  // namespace pando::server
