#include <algorithm>
#include <filesystem>
#include <optional>
#include <string_view>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "base/status.h"
#include "cli/files/files.h"
#include "cli/output/output.h"
#include "cli/output/progress.h"
#include "cli/transfer/import.h"
#include "model/limits.h"
#include "model/path.h"

namespace pando::cli {
namespace {

namespace fs = std::filesystem;

constexpr std::string_view kVolumeLink = "..data";

std::string Join(const std::string& parent, const std::string& name) {
  return parent.empty() ? name : parent + "/" + name;
}

// Returns why the file is skipped; "" if it is not.
std::string ObjectionTo(const std::string& name, const ImportEntry& entry) {
  absl::Status valid = model::ValidateName(name);
  if (valid.ok()) valid = model::ValidatePath(entry.node);
  if (!valid.ok()) return std::string(valid.message());
  std::error_code error;
  const fs::file_status status = fs::symlink_status(entry.file, error);
  switch (status.type()) {
    case fs::file_type::regular:
    case fs::file_type::directory:
      return "";
    case fs::file_type::symlink:
      return "a symlink";
    case fs::file_type::none:
    case fs::file_type::not_found:
      return absl::StrCat("cannot be read: ", error.message());
    default:
      return "a special file";
  }
}

// Kubernetes mounts a ConfigMap or Secret like this, and updates it by replacing the link ..data:
//
//   ..2026_01_31_09_30_00.123/KEY    the present version of each file
//   ..data -> ..2026_01_31_09_30_00.123
//   KEY -> ..data/KEY
//
// Returns the folder of the present version, or nullopt if `folder` is no such volume. The link is
// read only once, so that all files are of one version.
std::optional<fs::path> PresentVersionOfVolume(const fs::path& folder) {
  std::error_code error;
  const std::string name = fs::read_symlink(folder / kVolumeLink, error);
  if (!name.starts_with("..") || name == ".." || name.contains('/')) return std::nullopt;
  if (!fs::is_directory(fs::symlink_status(folder / name, error))) return std::nullopt;
  return folder / name;
}

// During an update, a volume also has the link ..data_tmp and the folder of another version.
bool IsKubernetesOwnName(const std::string& name) {
  absl::Time time;
  return name == kVolumeLink || name == "..data_tmp" ||
         absl::ParseTime("..%Y_%m_%d_%H_%M_%E*S", name, &time, nullptr);
}

// REQUIRES: `folder` is in `entries`. The recursion is limited by the maximum depth of paths.
void ScanBelow(const ImportEntry& folder, std::vector<ImportEntry>* entries,
               SkippedPaths* skipped) {
  auto [names, error] = ListFolder(folder.file);
  if (error) {
    skipped->Add(folder.relative.empty() ? "." : folder.relative,
                 absl::StrCat("cannot be read: ", error.message()));
  }
  std::sort(names.begin(), names.end());
  const std::optional<fs::path> version = PresentVersionOfVolume(folder.file);
  for (const std::string& name : names) {
    if (version && (name == version->filename() || IsKubernetesOwnName(name))) continue;
    ImportEntry entry{folder.file + "/" + name, Join(folder.relative, name),
                      model::JoinPath(folder.node, name), false};
    std::error_code ignored;  // ObjectionTo reports errors
    if (version && fs::read_symlink(entry.file, ignored) == fs::path(kVolumeLink) / name)
      entry.file = *version / name;
    const std::string objection = ObjectionTo(name, entry);
    if (!objection.empty()) {
      skipped->Add(entry.relative, objection);
      continue;
    }
    entry.is_folder = fs::is_directory(fs::symlink_status(entry.file, ignored));
    entries->push_back(entry);
    if (entry.is_folder) ScanBelow(entry, entries, skipped);
  }
}

}  // namespace

absl::StatusOr<std::vector<ImportEntry>> ScanFolder(const std::string& folder,
                                                    const std::string& node,
                                                    SkippedPaths* skipped) {
  PANDO_RETURN_IF_ERROR(model::ValidatePath(node));
  std::error_code error;
  if (!fs::is_directory(folder, error)) {
    return absl::InvalidArgumentError(absl::StrCat("there is no folder ", folder));
  }
  std::vector<ImportEntry> entries = {{folder, "", node, true}};
  ScanBelow(ImportEntry(entries.front()), &entries, skipped);
  return entries;
}

absl::StatusOr<TransferSummary> ReadEntries(const std::vector<ImportEntry>& entries,
                                            subtree::SortedTree* tree, SkippedPaths* skipped) {
  tree->top = entries.front().node;
  TransferSummary summary;
  Progress progress(entries.size());
  for (const ImportEntry& entry : entries) {
    subtree::Node node;
    node.path = subtree::RelativePath(tree->top, entry.node);
    if (!entry.is_folder) {
      absl::StatusOr<std::string> bytes = ReadRegularFile(entry.file, model::kValueBytesHardMax);
      if (!bytes.ok()) {
        skipped->Add(entry.relative,
                     absl::IsOutOfRange(bytes.status())
                         ? absl::StrCat("more than the ", BytesText(model::kValueBytesHardMax),
                                        " that a node can hold")
                         : std::string(bytes.status().message()));
        continue;
      }
      node.data = *std::move(bytes);
      summary.bytes += node.data->size();
    }
    if (entry.node != "/") ++(entry.is_folder ? summary.folders : summary.files);
    progress.Step(node.data ? node.data->size() : 0);
    PANDO_RETURN_IF_ERROR(tree->Add(node));
  }
  return summary;
}

}  // namespace pando::cli
