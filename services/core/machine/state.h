// State: all replicated state, as decoded and indexed records.
//
//                     ┌─► tree, sessions, ACLs, sources, scalars   what queries read
//   typed write ──────┼─► digest       the sum of all records' hashes
//                     ├─► delta        what the store writes
//                     └─► journal      the previous value, until the transaction is committed
//
// Loading and rollback update the same structures from the key and bytes of a record. Owned by the
// machine; core thread only.
#ifndef PANDO_MACHINE_STATE_H_
#define PANDO_MACHINE_STATE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "base/status.h"
#include "base/time.h"
#include "codec/key_reference.h"
#include "codec/record.h"
#include "machine/clock_offsets.h"
#include "machine/shared_lists.h"
#include "model/acl.h"
#include "model/command.h"
#include "model/delta.h"
#include "model/ids.h"
#include "model/last_backup.h"
#include "model/membership.h"
#include "model/move.h"
#include "model/namespace.h"
#include "model/record.h"
#include "quota/quotas.h"
#include "session/session.h"
#include "tree/tree.h"

namespace pando::machine {

// Takes over the memory of a node that is erased, so that its data need not be copied.
using NodeKeeper = std::shared_ptr<tree::DetachedNode>;

class State {
 public:
  // --- Reading --------------------------------------------------------------------------------

  const tree::Tree& tree() const { return tree_; }
  // The shared lists are a cache and not part of the replicated state, so queries may change them.
  SharedLists& shared_lists() const { return shared_lists_; }
  const session::SessionTable& sessions() const { return sessions_; }
  // Returns null if there is no such session.
  const session::Session* FindSession(model::SessionId id) const;
  // Shared, because most nodes have one of a few ACLs. REQUIRES: a node has this ACL.
  std::shared_ptr<const model::Acl> AclOf(codec::AclId id) const;
  // True if a node can get `acl` without a new record.
  bool HasAcl(const model::Acl& acl) const;
  // False if all nodes have the open ACL.
  bool has_acls() const { return !acls_.empty(); }
  bool has_sources() const { return !sources_.empty(); }
  codec::SourceRecord SourceOf(model::StorageId storage) const;
  model::ClusterId cluster() const { return cluster_; }
  uint64_t origin() const { return origin_; }
  // Returns true if commands are applied with `feature`, which is from model/machine_version.h.
  bool Supports(uint32_t feature) const { return version() >= feature; }
  uint32_t lease_grace_ms() const { return lease_grace_ms_; }
  const std::optional<model::Move>& move() const { return move_; }
  const model::LastBackup& last_backup() const { return last_backup_; }
  // Returns the data of model::kWithdrawalsPath, or null if there is no such node. Each change of
  // the data makes a new string, so callers can detect a change by comparing pointers.
  const std::shared_ptr<const std::string>& withdrawals() const { return withdrawals_; }
  base::WallTime stamp() const { return stamp_; }
  const ClockOffsets& clock() const { return clock_; }
  // The ctime or mtime of a node that is written now.
  base::WallTime time() const { return clock_.TimeOf(stamp_); }
  uint32_t version() const { return version_; }
  const model::Membership& membership() const { return membership_; }
  uint64_t digest() const { return digest_; }
  size_t ephemerals() const { return ephemerals_; }
  // Estimates of the memory that the whole state takes, and its sessions with their kept replies.
  size_t heap_bytes() const { return tree_.heap_bytes() + index_bytes_ + session_bytes(); }
  size_t session_bytes() const;
  // The quotas that nodes below /zookeeper/quota define. The tree knows the usage.
  const quota::Quotas& quotas() const { return quotas_; }
  // Never null. Replaced, not changed.
  const std::shared_ptr<const model::Namespaces>& namespaces() const { return namespaces_; }
  // Of the namespace's subtree and the nodes of its quotas.
  model::Usage UsageOf(const model::Namespace& space) const;
  // The number of sessions that count for a namespace, and of those that have an identity.
  int64_t SessionsOf(model::NamespaceId space) const;
  int64_t SessionsOf(const model::Identity& identity) const;
  // True if the node's data is derived from the rest of the state (kept_data.cc).
  bool MaintainsDataOf(std::string_view path) const;
  using ReapIndex = absl::btree_set<std::pair<int64_t, std::string>>;
  // TTL nodes without children, by the stamp after which they may be deleted.
  const ReapIndex& childless_ttl_nodes() const { return childless_ttl_nodes_; }
  // Containers that have had a child and have none now, by the revision at which they lost it.
  const ReapIndex& emptied_containers() const { return emptied_containers_; }
  // The nodes whose next sequence number is at least model::kSequenceHighMin, by that number.
  const auto& high_sequences() const { return high_sequences_; }

  // --- Writing --------------------------------------------------------------------------------

  // REQUIRES: the node's parent exists, and stays as long as the node. If the machine maintains the
  // node's data (KeptData), the data in `node` is ignored. Returns the new node.
  const tree::Node& PutNode(std::string_view path, const codec::NodeRecord& node);
  // Deletes the node's record and its directory's, if it has one. REQUIRES: it has no children.
  // The node goes to `keeper`, if there is one; in a transaction, at the latest when that commits.
  void EraseNode(std::string_view path, NodeKeeper keeper);
  // `child_change`, if set, is the index of a change of one of the node's children; it REQUIRES
  // that there is no transaction.
  void PutDirectory(std::string_view path, const codec::DirectoryRecord& directory,
                    std::optional<uint32_t> child_change = {});
  // Returns the id by which nodes refer to `acl`; records the ACL if it is new.
  codec::AclId InternAcl(const model::Acl& acl);

  void PutSession(model::SessionId id, const codec::SessionRecord& session);
  // Returns the paths of the session's ephemeral nodes in ascending order, and empties its index
  // of them at once. REQUIRES: no transaction; the caller erases all these nodes next.
  std::vector<std::string> TakeEphemerals(model::SessionId id);
  // Erases these nodes, with visitors as for Tree::EraseLeaves. `on_leaf` may look up ACLs, and
  // adds one change for each node; the first gets the index `first_change`. `on_parent` counts the
  // nodes in their parent's directory.
  void EraseEphemerals(std::span<std::string> paths, uint32_t first_change,
                       tree::Tree::LeafVisitor on_leaf, tree::Tree::ParentVisitor on_parent);
  // Deletes the session and its kept replies. REQUIRES: it owns no ephemeral nodes.
  void EraseSession(model::SessionId id);
  void PutKeptReply(model::SessionId id, model::RequestId request,
                    const codec::KeptReplyRecord& kept);
  void EraseKeptReply(model::SessionId id, model::RequestId request);
  // Drops the data of the oldest kept replies until this session and all sessions together are
  // within their limits (kKeptDataOfSessionBytesMax and kKeptDataOfAllBytesMax).
  void LimitKeptData(model::SessionId id);

  // REQUIRES: the session exists.
  void PutClient(model::SessionId id, const model::SessionClient& client);

  // REQUIRES: the top node exists for as long as the namespace does, unless the members own the top
  // node.
  void PutNamespace(const model::Namespace& space);
  void EraseNamespace(const std::string& top);

  void PutSource(model::StorageId storage, const codec::SourceRecord& source);
  void PutCluster(model::ClusterId cluster);
  void PutOrigin(uint64_t origin);
  void PutLeaseGrace(uint32_t grace_ms);
  void PutMove(const model::Move& move);
  void PutStamp(base::WallTime stamp);
  void PutClockOffset(codec::ClockOffset offset);
  void PutVersion(uint32_t version);
  void PutMembership(const model::Membership& membership);
  // Deletes the ensemble's id, its members, and the last numbers of their commands.
  void EraseEnsemble();

  // Whether the delta may have references in the place of long keys (codec/key_reference.h).
  void AllowKeyReferences(bool allowed) { key_references_allowed_ = allowed; }
  // Until EndCommand, all writes are added to `*delta`.
  void BeginCommand(model::Delta* delta) { delta_ = delta; }
  // Updates the nodes that show the usage of quotas: once per command, however many nodes it has
  // changed.
  void EndCommand();

  // --- Transactions ---------------------------------------------------------------------------

  // All writes after Begin are undone by Rollback. REQUIRES: not nested.
  void Begin();
  void Commit();
  void Rollback();

  // --- Loading --------------------------------------------------------------------------------

  // Loads one record. REQUIRES: keys in ascending order, beginning with an empty state. Returns
  // DATA_LOSS if it is not a valid record.
  absl::Status Load(std::string_view key, std::string_view value);
  // Call after the last record: checks that references between records are consistent.
  absl::Status CheckLoaded() const;

 private:
  struct SharedAcl {
    std::shared_ptr<const model::Acl> acl;
    uint64_t users = 0;
  };
  struct Source {
    codec::SourceRecord record;
    // Every command replaces the record, and so needs its key and its hash.
    std::string key;
    uint64_t digest = 0;
  };
  // The previous value of a record is in `node` if that is set, else in `before`. A node is moved
  // here from the tree, and back, because a small transaction can delete gigabytes.
  struct Undo {
    std::string key;
    std::optional<std::string> before;
    tree::DetachedNode node;
    NodeKeeper keeper;  // gets `node` at the commit
  };

  // Returns true if the next write, whose key and values have `bytes`, has to be staged. The first
  // writes of a transaction go to the delta at once, which costs less. From kUnstagedBytesMax on,
  // all are staged.
  bool MustStage(size_t bytes) const;
  // Notes how to undo a write that is not staged. Does nothing outside of a transaction.
  void NoteUnstaged(std::string_view key, std::optional<std::string_view> before);
  void UndoStaged();
  void UndoUnstaged();
  // Updates the digest, and keeps the write until the transaction commits. Returns the place where
  // `after` is stored; valid until the next write.
  const std::optional<std::string>& Stage(std::string&& key, std::optional<std::string_view> before,
                                          std::optional<std::string>&& after);
  // Updates digest and delta for a record of the node at `path`, whose key follows from a change.
  // REQUIRES: no transaction.
  void AddToDelta(codec::KeyReference key, std::string_view path,
                  std::optional<std::string_view> before, std::optional<std::string_view> after);
  // Updates digest, delta and journal for a record that is not a node.
  void Record(std::string&& key, std::optional<std::string_view> before,
              std::optional<std::string>&& after);
  // Updates them for a node, and the tree too. `old` is the node at `path`, or null. A null `node`
  // erases it. Returns the node that is there afterwards.
  const tree::Node* RecordNode(std::string_view path, const tree::Node* old,
                               const codec::NodeRecord* node, NodeKeeper keeper = nullptr);
  // The in-memory part of a write: sets the value for `key`. Returns false if it is malformed.
  bool ApplyRecord(std::string_view key, std::optional<std::string_view> value);
  bool ApplyNode(std::string_view key, std::optional<std::string_view> value);
  bool ApplyAcl(codec::AclId id, std::optional<std::string_view> value);
  bool ApplySession(model::SessionId id, std::optional<std::string_view> value);
  // Kept replies that include the data of their reads.
  struct KeptDataPool {
    absl::btree_map<model::Revision, codec::KeptReplyName> replies;
    size_t bytes = 0;  // of that data
  };
  KeptDataPool& PoolFor(size_t data_bytes);
  void DropKeptData(codec::KeptReplyName name);
  bool ApplyKeptReply(codec::KeptReplyName name, std::optional<std::string_view> value);
  bool ApplyClient(model::SessionId id, std::optional<std::string_view> value);
  void CountClient(const model::SessionClient& client, bool present);
  bool ApplyNamespace(std::string_view key, std::optional<std::string_view> value);
  bool ApplyScalar(std::string_view name, std::optional<std::string_view> value);

  // The data that the machine maintains in the node at `path`: the members, or the usage of a
  // quota. None for all other nodes. See kept_data.cc.
  std::optional<std::string> KeptData(std::string_view path, const codec::NodeRecord& node) const;
  const tree::Node& WriteNode(std::string_view path, const codec::NodeRecord& node);
  // Notes that the node at `path` was written or erased, so that the usage shown for its quotas
  // gets updated.
  void MarkQuotasDirty(std::string_view path);
  // Updates the nodes that show the usage of dirty quotas. As in ZooKeeper, this changes neither
  // their version nor their time and triggers no watch.
  void UpdateQuotaStats();

  // `old`, the node that was at `path`, is moved to `*replaced`, unless that is null. `restored`,
  // if set, is a node that has `value` already. Returns the node that is at `path` afterwards.
  const tree::Node* SetNode(std::string_view path, const tree::Node* old,
                            std::optional<std::string_view> value,
                            tree::DetachedNode* replaced = nullptr,
                            tree::DetachedNode restored = nullptr);
  // Adds the node at `path`, whose record is `value`, to all indexes, or removes it from them.
  void IndexNode(std::string_view path, std::string_view value, bool present);
  void IndexQuota(std::string_view node, std::optional<std::string_view> data);
  void SetDirectory(std::string_view path, const codec::DirectoryRecord* directory);
  void IndexEphemeral(std::string_view path, model::SessionId owner, size_t record_bytes,
                      bool present);
  void IndexForReap(std::string_view path, bool present);
  void IndexSequence(std::string_view path, int64_t next, bool present);
  // Deletes the ACL's record when no node uses it.
  void EraseAclIfUnused(codec::AclId id);
  void PutScalar(std::string_view name, std::string value);
  void EraseScalar(std::string_view name);

  tree::Tree tree_;
  mutable SharedLists shared_lists_;
  session::SessionTable sessions_;
  absl::btree_map<codec::AclId, SharedAcl> acls_;
  absl::btree_map<model::Acl, codec::AclId> acl_ids_;
  std::map<model::StorageId, Source> sources_;
  // Encoded; the members below hold the decoded values.
  std::map<std::string, std::string, std::less<>> scalars_;
  ReapIndex childless_ttl_nodes_;
  ReapIndex emptied_containers_;
  absl::btree_set<std::pair<int64_t, std::string>> high_sequences_;
  size_t ephemerals_ = 0;
  size_t index_bytes_ = 0;       // memory of the ACLs, and of the paths in indexes
  size_t kept_reply_bytes_ = 0;  // without the data of their reads, which has limits of its own
  // Small and large data are kept apart, so that a few large reads do not displace many small ones.
  KeptDataPool small_data_;
  KeptDataPool large_data_;
  size_t client_bytes_ = 0;
  std::shared_ptr<const model::Namespaces> namespaces_ = std::make_shared<model::Namespaces>();
  absl::btree_map<model::NamespaceId, int64_t> sessions_by_namespace_;
  absl::btree_map<model::Identity, int64_t> sessions_by_identity_;
  quota::Quotas quotas_;
  // Tops of the quotas whose usage the current command may have changed; true if the quotas above
  // are in here too.
  absl::btree_map<std::string, bool> dirty_quotas_;

  model::ClusterId cluster_;
  uint64_t origin_ = 0;
  uint32_t lease_grace_ms_ = model::SetLeaseGrace::kInitialMs;
  std::optional<model::Move> move_;
  model::LastBackup last_backup_;
  std::shared_ptr<const std::string> withdrawals_;
  base::WallTime stamp_;
  ClockOffsets clock_;
  uint32_t version_ = 0;
  model::Membership membership_;

  uint64_t digest_ = 0;
  model::Delta* delta_ = nullptr;  // It is null between commands.
  bool key_references_allowed_ = false;
  bool in_transaction_ = false;
  uint64_t digest_before_ = 0;  // when the transaction began
  model::Delta delta_before_;   // when the transaction began
  // The key and the previous value of each write of the transaction that is not staged, encoded.
  std::string unstaged_journal_;
  std::vector<Undo> journal_;  // of the staged writes, which all follow the others
  std::vector<model::RecordWrite> staged_;
  // By key, the index in staged_ of each record that the transaction has written. Writing a record
  // again replaces its entry there: a small transaction may write a large node thousands of times.
  absl::flat_hash_map<std::string, size_t> written_;
};

}  // namespace pando::machine

#endif  // PANDO_MACHINE_STATE_H_
