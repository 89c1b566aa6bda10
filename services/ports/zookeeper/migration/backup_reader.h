// BackupReader: turns a backup of Pando into the state of a ZooKeeper. The reverse of backup.h.
//
// Each server of an ensemble may convert its own last state. Their zxids are ordered as Raft orders
// logs, by term and then by revision, so ZooKeeper's election finds a server with every committed
// write, and the others fetch its snapshot. Only equal states have equal zxids.
//
// Not thread-safe.
#ifndef PANDO_MIGRATION_BACKUP_READER_H_
#define PANDO_MIGRATION_BACKUP_READER_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "codec/record.h"
#include "codec/snapshot.h"
#include "migration/data_tree.h"
#include "model/membership.h"
#include "model/namespace.h"

namespace pando::migration {

// ZooKeeper has no namespaces. kAsAcls limits the ACL of each node in one to its members.
enum class NamespacePolicy : uint8_t { kRefuse, kAsAcls };

struct ZooKeeperState {
  DataTree tree;
  codec::SnapshotHeader backup;
  model::Membership members;
  Zxid zxid = 0;  // its epoch is the current one
  // The next leader begins the epoch after this one.
  uint32_t accepted_epoch = 0;
  // Their clients are told that they have expired: ZooKeeper derives another password for them.
  uint64_t sessions_with_random_passwords = 0;
  std::vector<std::string> warnings;
};

class BackupReader {
 public:
  explicit BackupReader(NamespacePolicy policy);
  BackupReader(const BackupReader&) = delete;
  BackupReader& operator=(const BackupReader&) = delete;

  // Take the next bytes, and the end. DATA_LOSS: the backup is damaged. FAILED_PRECONDITION:
  // ZooKeeper cannot have its state. No message names the file. After an error, neither may be
  // called again.
  absl::Status Feed(std::string_view bytes) { return decoder_.Feed(bytes); }
  absl::StatusOr<ZooKeeperState> Finish() &&;

 private:
  // Nodes of which the operator must know.
  struct Notable {
    uint64_t count = 0;
    std::string first;

    void Add(std::string_view path);
    std::string Text() const;
  };

  absl::Status Take(std::string_view key, std::string_view value);
  // These return false if the record is invalid.
  bool TakeAcl(std::string_view key, std::string_view value);
  bool TakeNamespace(std::string_view key, std::string_view value);
  bool TakeNode(const std::string& path, std::string_view value);
  bool TakeDirectory(const std::string& path, std::string_view value);
  bool TakeSession(std::string_view key, std::string_view value);
  absl::Status CheckNamespaces() const;
  void AddWarnings();

  const NamespacePolicy policy_;
  codec::SnapshotDecoder decoder_;
  uint64_t digest_ = 0;
  std::map<codec::AclId, AclIndex> acls_ = {{0, kOpenAclIndex}};
  model::Namespaces namespaces_;
  ZooKeeperState state_;
  Notable ttl_nodes_;
  Notable hard_quotas_;
  Notable large_nodes_;
  Notable negative_sequences_;
  size_t data_bytes_max_ = 0;
};

}  // namespace pando::migration

#endif  // PANDO_MIGRATION_BACKUP_READER_H_
