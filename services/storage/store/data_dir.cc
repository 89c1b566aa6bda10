#include "store/data_dir.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "store/checked_text.h"
#include "store/exchange.h"
#include "store/lineage_file.h"
#include "store/peers_file.h"
#include "store/set_aside.h"
#include "store/snapshot_file.h"

namespace pando::store {
namespace {

constexpr char kCondemnedFile[] = "condemned";
constexpr char kClaimedFile[] = "claimed";
constexpr char kStatePrefix[] = "state-";

// Returns FAILED_PRECONDITION if `text`, which could not be parsed, has the right checksum.
absl::Status CheckNotNewer(const char* name, std::string_view text) {
  std::vector<std::string> lines;
  if (!CheckedLines(text, &lines)) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(name, ": has an unknown format; a newer version of Pando may have written it"));
}

}  // namespace

uint64_t StateOf(std::string_view name) {
  if (!name.starts_with(kStatePrefix)) return 0;
  uint64_t state = 0;
  return ParseDecimal(name.substr(sizeof(kStatePrefix) - 1), &state) ? state : 0;
}

bool IsStoredData(std::string_view name) {
  return name == kCurrentFile || name == "wal" || name == kSnapshotDir || StateOf(name) != 0;
}

bool IsDataDirEntry(std::string_view name) {
  if (name.ends_with(".new")) name.remove_suffix(4);  // of io::ReplaceFile
  return IsStoredData(name) || name == kIdentityFile || name == kCondemnedFile ||
         name == kClaimedFile || name == kPeersFile || name == kLineageFile || name == "lock" ||
         name == kScratchDir || IsSetAsideEntry(name);
}

absl::Status CheckNotCondemned(io::Disk* disk) {
  const absl::StatusOr<std::string> condemned = io::ReadFile(disk, kCondemnedFile);
  if (!condemned.ok()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("data dir must not be used again: ", base::View(*condemned)));
}

std::string FormatIdentity(const Identity& identity) {
  return WithChecksum(absl::StrCat("pando data dir 1\n", "server ", identity.server.value(), "\n",
                                   "storage ", Hex(identity.storage.value()), "\n", "cluster ",
                                   Hex(identity.cluster.value()), "\n"));
}

bool ParseIdentity(std::string_view text, Identity* identity) {
  std::vector<std::string> lines;
  std::string_view server, storage, cluster;
  uint64_t server_id = 0, storage_id = 0, cluster_id = 0;
  if (!CheckedLines(text, &lines) || lines.size() != 4 || lines[0] != "pando data dir 1" ||
      !Value(lines[1], "server", &server) || !ParseDecimal(server, &server_id) ||
      !Value(lines[2], "storage", &storage) || !ParseHex(storage, &storage_id) ||
      !Value(lines[3], "cluster", &cluster) || !ParseHex(cluster, &cluster_id)) {
    return false;
  }
  *identity = {model::ServerId(server_id), model::StorageId(storage_id),
               model::ClusterId(cluster_id)};
  return identity->server && identity->storage;
}

std::string Current::state_dir() const { return absl::StrCat(kStatePrefix, state); }

std::string FormatCurrent(const Current& current) {
  std::string text = absl::StrCat("state ", current.state, "\n");
  if (current.wal_reset) {
    absl::StrAppend(&text, "wal-reset-revision ", current.wal_reset->revision.value(), "\n",
                    "wal-reset-term ", current.wal_reset->term.value(), "\n");
  }
  return WithChecksum(text);
}

bool ParseCurrent(std::string_view text, Current* current) {
  std::vector<std::string> lines;
  std::string_view state, revision, term;
  uint64_t reset_revision = 0, reset_term = 0;
  *current = Current();
  if (!CheckedLines(text, &lines) || !Value(lines[0], "state", &state) ||
      !ParseDecimal(state, &current->state) || current->state == 0) {
    return false;
  }
  if (lines.size() == 1) return true;
  if (lines.size() != 3 || !Value(lines[1], "wal-reset-revision", &revision) ||
      !ParseDecimal(revision, &reset_revision) || !Value(lines[2], "wal-reset-term", &term) ||
      !ParseDecimal(term, &reset_term)) {
    return false;
  }
  current->wal_reset = {model::Revision(reset_revision), model::Term(reset_term)};
  return true;
}

absl::StatusOr<DataDir> DataDir::OpenExisting(io::Disk* disk) {
  DataDir dir(disk);
  PANDO_RETURN_IF_ERROR(dir.ReadIdentity());
  PANDO_RETURN_IF_ERROR(dir.ReadCurrent());
  return dir;
}

absl::StatusOr<DataDir> DataDir::OpenToRecover(io::Disk* disk) {
  DataDir dir(disk);
  PANDO_RETURN_IF_ERROR(dir.ReadIdentity());
  const absl::Status read = dir.ReadCurrent();
  if (!read.ok() && !absl::IsDataLoss(read)) return read;
  return dir;
}

absl::StatusOr<DataDir> DataDir::Open(io::Disk* disk, model::ServerId server,
                                      model::StorageId fresh_storage) {
  CHECK(server && fresh_storage);
  DataDir dir(disk);
  const absl::Status read = dir.ReadIdentity();
  if (read.ok()) {
    PANDO_RETURN_IF_ERROR(CheckNotCondemned(disk));
    if (dir.identity_.server != server) {
      return absl::FailedPreconditionError(
          absl::StrCat("data dir belongs to server ", dir.identity_.server.value(), ", not ",
                       server.value(), "; check --id and --data-dir"));
    }
    PANDO_RETURN_IF_ERROR(dir.ReadCurrent());
    // A crash between rename and sync may have left what was read in the page cache only.
    PANDO_RETURN_IF_ERROR(disk->SyncDir("."));
    return dir;
  }
  if (!absl::IsNotFound(read)) return read;
  // The dir has no identity. If it has a WAL or a state, the identity was lost: do not reuse the
  // dir.
  const absl::StatusOr<std::vector<std::string>> names = disk->List(".");
  if (!names.ok() && !absl::IsNotFound(names.status())) return names.status();
  for (const std::string& name : names.ok() ? *names : std::vector<std::string>()) {
    if (IsStoredData(name)) {
      return absl::FailedPreconditionError(
          absl::StrCat("data dir has ", name, " but no file ", kIdentityFile,
                       ": it is another program's, a restore was interrupted, or the file was "
                       "deleted; put the file back, or use an empty directory"));
    }
  }
  dir.identity_ = {server, fresh_storage, model::ClusterId()};
  PANDO_RETURN_IF_ERROR(io::ReplaceFile(disk, kIdentityFile, FormatIdentity(dir.identity_)));
  return dir;
}

absl::Status DataDir::Make(io::Disk* disk, const Identity& identity, const Current& current) {
  CHECK(identity.server && identity.storage);
  DataDir dir(disk);
  PANDO_RETURN_IF_ERROR(dir.SetCurrent(current));
  return io::ReplaceFile(disk, kIdentityFile, FormatIdentity(identity));
}

absl::Status DataDir::Condemn(std::string_view why) {
  return io::ReplaceFile(disk_, kCondemnedFile, std::string(why));
}

absl::StatusOr<model::ClusterId> DataDir::ReadClaim() const {
  const absl::StatusOr<std::string> text = io::ReadFile(disk_, kClaimedFile);
  if (absl::IsNotFound(text.status())) return model::ClusterId();
  if (!text.ok()) return text.status();
  std::vector<std::string> lines;
  std::string_view digits;
  uint64_t cluster = 0;
  if (CheckedLines(*text, &lines) && lines.size() == 1 && Value(lines[0], "cluster", &digits) &&
      ParseHex(digits, &cluster)) {
    return model::ClusterId(cluster);
  }
  return absl::DataLossError(
      absl::StrCat(kClaimedFile,
                   ": damaged. Another ensemble has had this server as a member: give the server "
                   "the --cluster-id of the right one, and delete this file"));
}

absl::Status DataDir::ReadIdentity() {
  const absl::StatusOr<std::string> identity = io::ReadFile(disk_, kIdentityFile);
  if (!identity.ok()) return identity.status();
  if (!ParseIdentity(*identity, &identity_)) {
    PANDO_RETURN_IF_ERROR(CheckNotNewer(kIdentityFile, *identity));
    return absl::DataLossError(
        absl::StrCat(kIdentityFile, ": damaged, or written by another program"));
  }
  return absl::OkStatus();
}

absl::Status DataDir::ReadCurrent() {
  const absl::StatusOr<std::string> text = io::ReadFile(disk_, kCurrentFile);
  if (absl::IsNotFound(text.status())) {
    // The first start writes CURRENT before it creates the log.
    if (!disk_->List("wal").ok()) return absl::OkStatus();
    return absl::DataLossError(
        absl::StrCat(kCurrentFile, ": missing; `pandod --recover` makes a new one"));
  }
  if (!text.ok()) return text.status();
  Current current;
  if (!ParseCurrent(*text, &current)) {
    PANDO_RETURN_IF_ERROR(CheckNotNewer(kCurrentFile, *text));
    return absl::DataLossError(
        absl::StrCat(kCurrentFile, ": damaged; `pandod --recover` makes a new one"));
  }
  current_ = current;
  return absl::OkStatus();
}

absl::Status DataDir::JoinCluster(model::ClusterId cluster) {
  CHECK(cluster);
  if (identity_.cluster == cluster) return absl::OkStatus();
  if (identity_.cluster) {
    return absl::FailedPreconditionError(absl::StrCat("data dir belongs to cluster ",
                                                      Hex(identity_.cluster.value()), ", not ",
                                                      Hex(cluster.value())));
  }
  const base::MutexLock lock(mutex_.get());
  Identity joined = identity_;
  joined.cluster = cluster;
  PANDO_RETURN_IF_ERROR(io::ReplaceFile(disk_, kIdentityFile, FormatIdentity(joined)));
  identity_ = joined;
  return absl::OkStatus();
}

absl::Status DataDir::SetCurrent(const Current& current) {
  CHECK(current.state != 0);
  // The directory's name must be on disk before CURRENT refers to it.
  PANDO_RETURN_IF_ERROR(disk_->SyncDir("."));
  const base::MutexLock lock(mutex_.get());
  PANDO_RETURN_IF_ERROR(io::ReplaceFile(disk_, kCurrentFile, FormatCurrent(current)));
  current_ = current;
  return absl::OkStatus();
}

absl::StatusOr<uint64_t> DataDir::NextStateNumber() {
  const absl::StatusOr<std::vector<std::string>> names = disk_->List(".");
  if (!names.ok()) return names.status();
  uint64_t newest = current_ ? current_->state : 0;
  for (const std::string& name : *names) newest = std::max(newest, StateOf(name));
  return newest + 1;
}

absl::Status DataDir::DeleteOtherStates() {
  const absl::StatusOr<std::vector<std::string>> names = disk_->List(".");
  if (!names.ok()) return names.status();
  for (const std::string& name : *names) {
    const uint64_t state = StateOf(name);
    if (state == 0 || (current_ && state == current_->state)) continue;
    PANDO_RETURN_IF_ERROR(disk_->DeleteTree(name));
  }
  return absl::OkStatus();
}

std::string DataDir::TextOf(const std::string& name) const {
  CHECK(current_.has_value());
  return name == kIdentityFile ? FormatIdentity(identity_) : FormatCurrent(*current_);
}

absl::Status DataDir::Verify(io::Disk* disk, const std::string& name) const {
  const auto expected = [&] {
    const base::MutexLock lock(mutex_.get());
    return TextOf(name);
  };
  // The read may be slow, so it does not hold the mutex. The file may be replaced meanwhile.
  const std::string before = expected();
  const absl::StatusOr<std::string> text = io::ReadFile(disk, name);
  if (expected() != before || (text.ok() && *text == before)) return absl::OkStatus();
  return text.ok() ? absl::DataLossError(absl::StrCat(name, ": damaged")) : text.status();
}

absl::Status DataDir::Rewrite(const std::string& name) {
  const base::MutexLock lock(mutex_.get());
  return io::ReplaceFile(disk_, name, TextOf(name));
}

}  // namespace pando::store
