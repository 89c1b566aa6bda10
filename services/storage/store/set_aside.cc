#include "store/set_aside.h"

#include <algorithm>
#include <functional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "store/checked_text.h"
#include "store/data_dir.h"
#include "store/exchange.h"
#include "store/snapshot_file.h"

namespace pando::store {
namespace {

constexpr char kRecheckFile[] = "damaged/recheck";
constexpr std::string_view kEarlierPrefix = "damaged-";

// Returns the N of a name that is `prefix` and a number, or zero for any other name.
uint64_t NumberAfter(std::string_view prefix, std::string_view name) {
  uint64_t number = 0;
  return name.starts_with(prefix) && ParseDecimal(name.substr(prefix.size()), &number) ? number : 0;
}

// Returns the names that are `prefix` and a number, the highest first.
std::vector<std::string> NumberedNames(std::string_view prefix, std::vector<std::string> names) {
  const auto number_of = [prefix](const std::string& name) { return NumberAfter(prefix, name); };
  std::erase_if(names, [&](const std::string& name) { return number_of(name) == 0; });
  std::ranges::sort(names, std::greater<>(), number_of);
  return names;
}

// Frees the name damaged/. If it has no data, an operator has moved that back.
absl::Status RetireDamagedDir(io::Disk* disk) {
  const absl::StatusOr<std::vector<std::string>> names = disk->List(".");
  if (!names.ok()) return names.status();
  if (!HasName(*names, kDamagedDir)) return absl::OkStatus();
  PANDO_RETURN_IF_ERROR(ForbidPuttingBack(disk));
  const absl::StatusOr<bool> holds_data = HoldsData(disk, kDamagedDir);
  if (!holds_data.ok()) return holds_data.status();
  uint64_t newest = 0;
  for (const std::string& name : *names)
    newest = std::max(newest, NumberAfter(kEarlierPrefix, name));
  PANDO_RETURN_IF_ERROR(
      *holds_data ? disk->Rename(kDamagedDir, absl::StrCat(base::View(kEarlierPrefix), newest + 1))
                  : disk->DeleteTree(kDamagedDir));
  return disk->SyncDir(".");
}

}  // namespace

bool IsSetAsideEntry(std::string_view name) {
  return name == kDamagedDir || name == kDamagedTreeDir || IsExchangeMarker(name) ||
         NumberAfter(kEarlierPrefix, name) != 0;
}

absl::Status SetDataAside(io::Disk* disk, std::string_view why, bool may_return) {
  PANDO_RETURN_IF_ERROR(RetireDamagedDir(disk));
  PANDO_RETURN_IF_ERROR(disk->MakeDir(kDamagedDir));
  if (may_return) PANDO_RETURN_IF_ERROR(io::ReplaceFile(disk, kRecheckFile, ""));
  PANDO_RETURN_IF_ERROR(io::ReplaceFile(disk, kWhyFile, absl::StrCat(base::View(why), "\n")));
  return RunExchange(disk, {.out = kDamagedDir});
}

absl::StatusOr<bool> MayPutBack(io::Disk* disk) {
  const absl::StatusOr<std::vector<std::string>> names = NamesIn(disk, kDamagedDir);
  if (!names.ok()) return names.status();
  return HasName(*names, "why") && HasName(*names, "recheck") &&
         std::ranges::any_of(*names, IsStoredData);
}

std::string NewPredecessorDir(const SetAside& found, base::WallTime now) {
  const uint64_t newest =
      found.predecessors.empty() ? 0 : NumberAfter(kPredecessorPrefix, found.predecessors.front());
  return absl::StrCat(kPredecessorPrefix,
                      std::max(newest + 1, static_cast<uint64_t>(now.ms / 1'000)));
}

absl::Status ForbidPuttingBack(io::Disk* disk) {
  const absl::Status deleted = disk->Delete(kRecheckFile);
  if (absl::IsNotFound(deleted)) return absl::OkStatus();
  PANDO_RETURN_IF_ERROR(deleted);
  return disk->SyncDir(kDamagedDir);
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
  SetAside found{.data = NumberedNames(kEarlierPrefix, *names),
                 .predecessors = NumberedNames(kPredecessorPrefix, *names),
                 .tree = HasName(*names, kDamagedTreeDir)};
  if (HasName(*names, kDamagedDir)) found.data.emplace(found.data.begin(), kDamagedDir);
  return found;
}

absl::StatusOr<bool> HoldsData(io::Disk* disk, const std::string& dir) {
  const absl::StatusOr<std::vector<std::string>> names = disk->List(dir);
  if (!names.ok()) return names.status();
  return std::any_of(names->begin(), names->end(), [](const std::string& name) {
    return (IsStoredData(name) && name != kCurrentFile) || name == kDamagedTreeDir;
  });
}

absl::Status DeleteSetAside(io::Disk* disk, const std::vector<std::string>& dirs) {
  PANDO_RETURN_IF_ERROR(disk->DeleteTree(kDamagedTreeDir));
  for (const std::string& dir : dirs) {
    // A dir that is half deleted might no longer show whose data it was, and would stay for ever.
    PANDO_RETURN_IF_ERROR(disk->Rename(dir, kDamagedTreeDir));
    PANDO_RETURN_IF_ERROR(disk->SyncDir("."));
    PANDO_RETURN_IF_ERROR(disk->DeleteTree(kDamagedTreeDir));
  }
  return disk->SyncDir(".");
}

}  // namespace pando::store
