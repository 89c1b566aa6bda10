// Writes ZooKeeper's files in memory, and converts them. Shares no encoding with the readers.
#ifndef PANDO_MIGRATION_TESTING_FILES_H_
#define PANDO_MIGRATION_TESTING_FILES_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "machine/machine.h"
#include "migration/backup.h"
#include "migration/data_dir.h"
#include "migration/data_tree.h"
#include "migration/replay.h"

namespace pando::migration::testing {

std::string Int(int64_t number);
std::string Long(int64_t number);
std::string Buffer(std::optional<std::string_view> bytes);
std::string AclBytes(const model::Acl& acl);

// `bytes` must outlive the source. REQUIRES: piece_bytes > 0.
Source BytesSource(std::string_view bytes, size_t piece_bytes = kPieceBytes);

// The time of a transaction is a function of its zxid.
int64_t TimeOf(Zxid zxid);

struct Txn {
  TransactionType type = TransactionType::kError;
  std::string body;
  uint64_t session = 1;
};
Txn Create(std::string_view path, int32_t parent_creates, const model::NodeBytes& data = "",
           const model::Acl& acl = model::OpenAcl());
Txn CreateEphemeral(std::string_view path, int32_t parent_creates, uint64_t session);
Txn Delete(std::string_view path);
Txn SetData(std::string_view path, const model::NodeBytes& data, int32_t version);
Txn SetAcl(std::string_view path, const model::Acl& acl, int32_t version);
Txn Multi(const std::vector<Txn>& operations);
Txn OpenSession(uint64_t session, int32_t timeout_ms = 30'000);
// With `paths`, as ZooKeeper 3.6 logs it.
Txn CloseSession(uint64_t session, const std::optional<std::vector<std::string>>& paths = {});
Txn WithDigest(Txn txn, uint64_t digest);

// The transactions get the zxids from `first` on.
std::string LogBytes(Zxid first, const std::vector<Txn>& txns);

struct SnapshotContents {
  DataTree::Sessions sessions;
  std::vector<model::Acl> acls = {model::OpenAcl()};  // by Node::acl
  std::map<std::string, Node> nodes = {{"/", {.data = ""}}};
  std::optional<std::pair<Zxid, uint64_t>> digest;
  bool last_zxid = false;
};
std::string SnapshotBytes(const SnapshotContents& contents);
std::string Gzip(std::string_view bytes);
std::string Snappy(std::string_view bytes);

// By the zxids in their names.
struct Files {
  std::map<Zxid, std::string> snapshots;
  std::map<Zxid, std::string> logs;
  size_t piece_bytes = 7;

  // Refers to this object.
  DataDir List() const;
};

struct Converted {
  std::unique_ptr<machine::Machine> machine;  // has loaded the backup
  BackupSummary summary;
  std::map<std::string, std::string> records;

  // REQUIRES: the node exists.
  codec::NodeRecord NodeAt(std::string_view path) const;
  model::Acl AclAt(std::string_view path) const;
};
absl::StatusOr<Converted> Convert(const DataDir& dir, SessionPolicy policy = SessionPolicy::kKeep);

}  // namespace pando::migration::testing

#endif  // PANDO_MIGRATION_TESTING_FILES_H_
