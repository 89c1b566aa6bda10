#include "store/set_aside.h"

#include <algorithm>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "store/data_dir.h"
#include "store/peers_file.h"
#include "store/snapshot_file.h"

namespace pando::store {
namespace {

constexpr char kIntentFile[] = "setting-aside";
// Written when all data has been moved, so it tells a complete damaged/ from a partial one.
constexpr char kWhyFile[] = "damaged/why";

// Returns no names for a directory that does not exist.
absl::StatusOr<std::vector<std::string>> NamesIn(io::Disk* disk, const std::string& dir) {
  absl::StatusOr<std::vector<std::string>> names = disk->List(dir);
  if (absl::IsNotFound(names.status())) names.emplace();
  return names;
}

bool HasName(const std::vector<std::string>& names, std::string_view name) {
  return std::find(names.begin(), names.end(), name) != names.end();
}

bool IsLogOrState(const std::string& name) { return name == "wal" || StateOf(name) != 0; }

absl::Status MoveOrDeleteData(io::Disk* disk, const std::string& why) {
  const absl::StatusOr<std::vector<std::string>> names = disk->List(".");
  if (!names.ok()) return names.status();
  const absl::StatusOr<std::vector<std::string>> moved = NamesIn(disk, kDamagedDir);
  if (!moved.ok()) return moved.status();
  const bool complete = HasName(*moved, "why");
  PANDO_RETURN_IF_ERROR(disk->MakeDir(kDamagedDir));
  PANDO_RETURN_IF_ERROR(disk->SyncDir("."));
  for (const std::string& name : *names) {
    if (!IsStoredData(name) && name != kIdentityFile && name != kPeersFile) continue;
    // After a crash, a renamed entry may have both names.
    PANDO_RETURN_IF_ERROR(complete || HasName(*moved, name)
                              ? disk->DeleteTree(name)
                              : disk->Rename(name, absl::StrCat(kDamagedDir, "/", name)));
  }
  PANDO_RETURN_IF_ERROR(disk->SyncDir(kDamagedDir));
  PANDO_RETURN_IF_ERROR(disk->SyncDir("."));
  return complete ? absl::OkStatus() : io::ReplaceFile(disk, kWhyFile, why);
}

}  // namespace

bool IsSetAsideEntry(std::string_view name) {
  return name == kDamagedDir || name == kDamagedTreeDir || name == kIntentFile;
}

absl::Status SetDataAside(io::Disk* disk, std::string_view why) {
  const std::string text = absl::StrCat(base::View(why), "\n");
  const absl::StatusOr<std::vector<std::string>> older = NamesIn(disk, kDamagedDir);
  if (!older.ok()) return older.status();
  if (std::any_of(older->begin(), older->end(), IsLogOrState)) {
    if (!HasName(*older, "why")) PANDO_RETURN_IF_ERROR(io::ReplaceFile(disk, kWhyFile, text));
  } else if (!older->empty()) {
    // An operator has moved the data back, so this is its only copy.
    PANDO_RETURN_IF_ERROR(disk->DeleteTree(kDamagedDir));
    PANDO_RETURN_IF_ERROR(disk->SyncDir("."));
  }
  PANDO_RETURN_IF_ERROR(io::ReplaceFile(disk, kIntentFile, text));
  return ResumeSettingAside(disk);
}

absl::Status ResumeSettingAside(io::Disk* disk) {
  const absl::StatusOr<std::string> why = io::ReadFile(disk, kIntentFile);
  if (absl::IsNotFound(why.status())) return absl::OkStatus();
  if (!why.ok()) return why.status();
  PANDO_RETURN_IF_ERROR(MoveOrDeleteData(disk, *why));
  PANDO_RETURN_IF_ERROR(disk->Delete(kIntentFile));
  return disk->SyncDir(".");
}

absl::Status SetTreeAside(io::Disk* disk, model::Revision rebuilt) {
  const absl::StatusOr<DataDir> dir = DataDir::OpenExisting(disk);
  if (!dir.ok()) return dir.status();
  const absl::StatusOr<std::vector<std::string>> names = disk->List(".");
  if (!names.ok()) return names.status();
  const absl::StatusOr<std::vector<model::Revision>> snapshots = ListSnapshots(disk);
  if (!snapshots.ok()) return snapshots.status();
  const uint64_t in_force = dir->current().value_or(Current()).state;
  std::vector<std::string> paths;
  for (const std::string& name : *names) {
    if (StateOf(name) != 0 && StateOf(name) != in_force) paths.push_back(name);
  }
  for (const model::Revision revision : *snapshots) {
    if (revision > rebuilt) paths.push_back(SnapshotPath(revision));
  }
  if (paths.empty()) return absl::OkStatus();
  const bool has_older = HasName(*names, kDamagedTreeDir);
  PANDO_RETURN_IF_ERROR(disk->MakeDir(kDamagedTreeDir));
  for (const std::string& path : paths) {
    const std::string to = absl::StrCat(kDamagedTreeDir, "/", path.substr(path.rfind('/') + 1));
    PANDO_RETURN_IF_ERROR(has_older ? disk->DeleteTree(path) : disk->Rename(path, to));
  }
  PANDO_RETURN_IF_ERROR(disk->SyncDir(kDamagedTreeDir));
  return disk->SyncDir(".");
}

absl::StatusOr<SetAside> FindSetAside(io::Disk* disk) {
  const absl::StatusOr<std::vector<std::string>> names = disk->List(".");
  if (!names.ok()) return names.status();
  return SetAside{.data = HasName(*names, kDamagedDir), .tree = HasName(*names, kDamagedTreeDir)};
}

absl::Status DeleteSetAside(io::Disk* disk) {
  PANDO_RETURN_IF_ERROR(disk->DeleteTree(kDamagedTreeDir));
  PANDO_RETURN_IF_ERROR(disk->DeleteTree(kDamagedDir));
  return disk->SyncDir(".");
}

}  // namespace pando::store
