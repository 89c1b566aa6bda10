// Execution: applies one command to the state. Private to the machine.
//
// Each operation makes all its checks before its first write, so a single operation never needs a
// rollback. A transaction has several operations and is rolled back with the state's journal.
//
// The details of errors are part of the disk format: see model/cause.h before you change one.
#ifndef PANDO_MACHINE_EXECUTION_H_
#define PANDO_MACHINE_EXECUTION_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "acl/needs.h"
#include "base/time.h"
#include "machine/gate.h"
#include "machine/operation_traits.h"
#include "machine/permissions.h"
#include "machine/stand_ins.h"
#include "machine/state.h"
#include "machine/versions.h"
#include "model/change.h"
#include "model/command.h"
#include "model/ids.h"
#include "model/limits.h"
#include "model/membership.h"
#include "model/reply.h"

namespace pando::machine {

class Execution {
 public:
  // Appends the changes to `*changes` as they are made.
  Execution(State* state, model::Revision revision, const model::Command& command,
            model::ChangeList* changes)
      : state_(state),
        revision_(revision),
        command_(command),
        changes_(changes),
        permissions_(*state, command.identities) {}

  // Runs the command's body, after checking its session and replaying a kept reply if there is one.
  model::Reply Run();
  // Puts `membership` in force.
  void ApplyMembership(const model::Membership& membership);

 private:
  bool HasParity() const { return state_->Supports(model::kZooKeeperParityVersion); }
  bool HasNamespaces() const { return state_->Supports(model::kNamespacesVersion); }
  const model::Namespaces& namespaces() const { return *state_->namespaces(); }

  // execution.cc: sessions around a command, and commands that do not operate on given nodes
  model::Error CheckSession() const;
  void RecordReleasedClaim();
  bool IsPlaceholder() const;
  bool IsTimeout(int64_t ms) const { return ClampSessionTimeout(ms, state_->version()) == ms; }
  model::Reply RunExactlyOnce();
  model::Reply RunBody();
  model::Reply ExecuteBody();
  model::Reply Execute(const model::Noop& noop);
  model::Reply Execute(const model::Refuse& refuse);
  model::Reply Execute(const model::Bootstrap& bootstrap);
  model::Reply Execute(const model::SetMachineVersion& set);
  model::Reply Execute(const model::SetClockOffset& set);
  model::Reply Execute(const model::SetLeaseGrace& set);
  model::Reply Execute(const model::FinalizeMove& finalize);
  model::Reply Execute(const model::Create& create) { return PerformAlone(create); }
  model::Reply Execute(const model::Set& set) { return PerformAlone(set); }
  model::Reply Execute(const model::Delete& del) { return PerformAlone(del); }
  model::Reply Execute(const model::SetAcl& set) { return PerformAlone(set); }
  model::Reply Execute(const model::Transaction& transaction);
  model::Reply Execute(const model::OpenSession& open);
  model::Reply Execute(const model::AttachSession& attach);
  model::Reply Execute(const model::ReattachSession& reattach);
  model::Reply Attach(model::SessionId id, std::optional<int64_t> timeout_ms);
  model::Reply Execute(const model::CloseSession& close);
  model::Reply Execute(const model::ExpireSessions& expire);
  model::Reply Execute(const model::Reap& reap);

  // Every operation, alone or in a transaction, passes the gate of namespaces first. `*result` is
  // empty before, and unspecified after an error.
  template <class Operation>
  model::Error Perform(const Operation& operation, model::OperationResult* result) {
    static_assert(HasOperationTraits<Operation>);
    if (!namespaces().empty()) {
      if (model::Error error = CheckGate(operation); !error.ok()) return error;
    }
    return Apply(operation, result);
  }
  template <class Operation>
  model::Reply PerformAlone(const Operation& operation) {
    model::Reply reply = model::Reply::With<model::OperationResult>();
    model::Error error = Perform(operation, std::get_if<model::OperationResult>(&reply.result));
    if (!error.ok()) reply = model::Reply::Failure(std::move(error));
    return reply;
  }

  // gate.cc
  template <class Operation>
  model::Error CheckGate(const Operation& operation) const {
    model::Error error =
        CheckEntry(NamespaceOf(namespaces(), operation), operation.path, IsWrite(operation));
    if (error.ok() && Traits<Operation>::ScopeOf(operation).subtree) {
      error = CheckEntriesBelow(operation.path);
    }
    return error;
  }
  model::Error CheckGate(const model::Delete& del) const;
  // `space` is the namespace of `path`, or null.
  model::Error CheckEntry(const model::Namespace* space, std::string_view path, bool writes) const;
  // For an operation that changes the whole subtree at `path`.
  model::Error CheckEntriesBelow(const std::string& path) const;
  // Returns true if `path` is the top node of a namespace. Only the namespace gate (gate.h) decides
  // who may create or delete such a node, and the parent's ACL does not apply. Always false below
  // kOwnedTopNodeVersion.
  bool IsLeftToGate(std::string_view path) const;
  // Arguments as for CheckQuota.
  model::Error CheckNamespaceSize(std::string_view path, int64_t nodes, int64_t bytes) const;

  // namespace_commands.cc
  model::Reply Execute(const model::CreateNamespace& create);
  model::Reply Execute(const model::SetNamespaceLimits& set);
  model::Reply Execute(const model::RemoveNamespace& remove);
  model::Reply Execute(const model::SetNamespaceRole& set);
  model::Error CheckNewNamespace(const model::CreateNamespace& create) const;
  model::Error CheckNamespaceExists(const std::string& top) const;

  // session_client.cc
  model::Reply Execute(const model::IdentifySession& identify);
  model::Reply Execute(const model::JoinNamespace& join);
  // Returns true if the node is an ephemeral one of the command's session, and that is a gRPC
  // session. It may then remove the node whatever ACLs and namespaces say: otherwise a holder whose
  // password was revoked would block its lock for as long as it lives. ZooKeeper's clients get
  // ZooKeeper's answer. Always false below kLeaseGraceVersion.
  bool OwnsOverGrpc(std::string_view path) const;
  model::Error CheckClient(const model::OpenSession& open) const;
  void RecordNewClient(model::SessionId id, const model::OpenSession& open);
  // Records the command's identities and server as the session's.
  void RecordConnection(model::SessionId id);
  void RecordConnection(model::SessionId id, model::SessionClient client);
  // Counts the command's session for all these namespaces, or for none if one is full.
  model::Error Join(const std::vector<const model::Namespace*>& spaces);

  // operations.cc, create.cc, set.cc, delete.cc and check.cc: operations on nodes
  model::Error Apply(const model::Create& create, model::OperationResult* result);
  model::Error Apply(const model::Set& set, model::OperationResult* result);
  model::Error Apply(const model::Delete& del, model::OperationResult* result);
  model::Error Apply(const model::SetAcl& set, model::OperationResult* result);
  model::Error Apply(const model::Check& check, model::OperationResult* result) const;
  model::Error Apply(const model::CheckAbsent& check, model::OperationResult* result) const;
  model::Error Apply(const model::Get& get, model::OperationResult* result) const;
  model::Error DeleteOrFail(const model::Delete& del, model::OperationResult* result);
  bool CameFromZooKeeper(const tree::Node& node) const;
  // False if a new node at `path` leaves its parent's next sequence number as it is.
  bool TakesNumber(const std::string& path, const model::Create& create) const;
  model::Error CheckCreate(const model::Create& create) const;
  // Returns QUOTA_EXCEEDED if a quota forbids the change. Arguments as for quota::Quotas::Exceeded.
  model::Error CheckQuota(std::string_view path, int64_t nodes, int64_t bytes) const;
  // Returns PERMISSION_DENIED if kConfigPath is `path` or among `others`, the nodes to be created
  // or deleted, and the client is not the superuser. The ACL of this node grants the right to
  // change the members (reconfig), so nobody else may create it.
  model::Error PermitConfigNode(std::string_view path,
                                const std::vector<std::string>& others) const;
  // A quota restricts all users of a subtree: whoever sets, changes or removes one needs ADMIN on
  // the subtree's top node, or on its nearest existing ancestor.
  model::Error PermitQuota(std::string_view path) const;
  // The further checks of a Set below /zookeeper.
  model::Error CheckSystemSet(const std::string& path) const;
  model::Error CheckSubtree(const acl::Need& need, const std::vector<std::string>& paths) const;
  // Returns TOO_LARGE if the recursive operations of this command together touch more than
  // kRecursiveNodesMax nodes or RecursivePathBytesMax of paths. Each may be small, but a
  // transaction can have thousands.
  model::Error CountRecursive(const std::string& top, const std::vector<std::string>& paths);
  // Returns TOO_LARGE if this command rewrites more than kRewrittenBytesMax in order to change
  // ACLs. A record holds a node's data too, so without a limit a small request could cost seconds.
  model::Error CountRewritten(const std::string& path, int64_t bytes);
  model::Error Permit(const acl::Need& need, std::string_view path, const tree::Node& node) const;
  // `owner` is ignored unless the node is ephemeral.
  void CreateNode(const std::string& path, const model::Create& create, model::NodeKind kind,
                  codec::AclId acl, model::SessionId owner = {}, bool implicit = false);
  codec::AclId InternAcl(const model::Acl& acl);
  // Deletes the node, but does not count it in its parent's directory. Returns its path, which is
  // valid until the next change. Without `keeps_previous`, the change lacks the node's data.
  std::string_view EraseNode(std::string path, bool keeps_previous = true);
  void DeleteNode(std::string path);
  // Returns for each node of a subtree whether its deletion is to keep its data, or nothing if all
  // of it is kept.
  std::vector<bool> ChoosePreviousToKeep(const std::vector<std::string>& paths) const;
  // Deletes a subtree, from the last node to the first, which is its top.
  void DeleteNodes(std::vector<std::string> paths);
  // Counts the creations or deletions that are the last changes so far. `child_change` is as for
  // State::PutDirectory.
  void CountChildren(std::string_view parent, int64_t creates, int64_t deletes,
                     std::optional<uint32_t> child_change = {});

  // end_session.cc
  // Deletes the session and its ephemeral nodes, all at one revision.
  void EndSession(model::SessionId id);

  // implicit_parents.cc
  bool JoinsQueue(const model::Create& create) const;
  // Makes the node and its ancestors persistent, as far as they are implicit.
  void MakeExplicit(std::string_view path);

  // stand_ins.cc
  // Finds the stand-ins that a new node at `path` needs if it is a contender, or refuses the node.
  model::Error PlanStandIns(const model::Create& create, const std::string& path,
                            std::vector<StandIn>* stand_ins);
  void CreateStandIn(const StandIn& stand_in);
  // If the node at `path` is a place, copies its data to its stand-ins.
  void UpdateStandIns(const std::string& path);
  // If the command has deleted a place or a stand-in, deletes that place and all its stand-ins too.
  void DeletePlacesWithStandIns();
  // Establishes the invariant of stand_ins.h when kStandInsVersion takes effect.
  void ReplaceLegacyStandIns();

  // import_stat.cc
  model::Error Apply(const model::ImportStat& stat, model::OperationResult* result);
  model::Error CheckImport(const model::ImportStat& stat);

  // transaction.cc
  model::Error CheckCompare(const model::Compare& compare) const;
  bool Holds(const model::Compare& compare) const;
  model::Error RunOperations(const std::vector<model::Operation>& operations,
                             model::TransactionResult* result);

  // Adds a change with the node's data.
  void RecordChange(model::ChangeKind kind, std::string path, const tree::Node& node) {
    const codec::NodeRecord record = node.record();
    AddChange(kind, std::move(path), node, record).data = node.ShareData(record);
  }
  // Adds a change without data.
  model::Change& AddChange(model::ChangeKind kind, std::string&& path, const tree::Node& node,
                           const codec::NodeRecord& record);
  // Counts the node's data as kept. Returns false if the command would then keep more than
  // `bytes_max`.
  bool MayKeepPrevious(const codec::NodeRecord& record,
                       size_t bytes_max = model::kPreviousBytesMax);
  // Returns what a change keeps of a node that it overwrites or deletes, as MayKeepPrevious allows.
  // The data is copied, unless the caller passes the node on to `keeper`.
  std::optional<model::Change::Previous> KeepPrevious(const codec::NodeRecord& record,
                                                      const NodeKeeper& keeper = nullptr,
                                                      size_t bytes_max = model::kPreviousBytesMax);
  // For a node that is deleted. Null if a copy of its data costs no more.
  static NodeKeeper KeeperFor(const codec::NodeRecord& record);
  model::NamespaceId NamespaceIdOf(std::string_view path) const {
    const model::Namespace* space = namespaces().Of(path);
    return space == nullptr ? model::NamespaceId() : space->id;
  }
  // Reports a changed ACL. If a command changes the ACL of a node several times, only the last
  // change includes the data: there could be thousands of them for one large node.
  void RecordAclChange(const std::string& path, std::shared_ptr<const model::Acl> previous);

  State* const state_;
  const model::Revision revision_;
  const model::Command& command_;
  model::ChangeList* const changes_;
  Permissions permissions_;
  size_t recursive_nodes_ = 0;
  size_t recursive_path_bytes_ = 0;
  int64_t rewritten_bytes_ = 0;
  size_t previous_bytes_ = 0;
  StandInWork stand_in_work_;
  // Nodes that are deleted by the end of their session do not set this flag.
  bool has_deleted_ephemeral_ = false;
  // By path, the index in changes_ of the newest change of its ACL.
  absl::flat_hash_map<std::string, size_t> acl_changes_;
};

// Returns INVALID_PATH or OK. The limit of a path's length depends on the version of `state`.
model::Error CheckPath(const State& state, std::string_view path);
model::Error CheckPath(std::string_view path, size_t bytes_max);
model::Error NoNode(std::string_view path);
// Only a path that was not found has to be validated.
model::Error NoNodeOrInvalidPath(const State& state, std::string_view path);
model::Error NoNamespace(const std::string& top);

// Reads a node. Shared by queries and by reads inside transactions.
model::Error ReadNode(const State& state, const Permissions& permissions, const model::Get& get,
                      model::OperationResult* result);

}  // namespace pando::machine

#endif  // PANDO_MACHINE_EXECUTION_H_
