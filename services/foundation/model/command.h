// Command: the request to the state machine in a log entry. codec/command.h encodes it.
#ifndef PANDO_MODEL_COMMAND_H_
#define PANDO_MODEL_COMMAND_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "base/time.h"
#include "model/acl.h"
#include "model/identities.h"
#include "model/ids.h"
#include "model/inspection.h"
#include "model/namespace.h"
#include "model/node.h"
#include "model/reply.h"

namespace pando::model {

// --- Operations on the tree -------------------------------------------------------------------

struct Create {
  std::string path;  // a sequential node's suffix is appended; its path may end with '/'
  NodeBytes data;
  NodeKind kind = NodeKind::kPersistent;
  bool sequential = false;
  // Fail with QUOTA_EXCEEDED if the number exceeds 31 bits: the client reads no larger ones. Below
  // a node that has come from ZooKeeper, the numbers go on as they do there.
  bool sequence_is_int32 = false;
  int64_t ttl_ms = 0;  // kTtl only: 1..kTtlMsMax
  Acl acl;             // empty: inherited, or OpenAcl() below kInheritedAclVersion
  bool create_parents = false;
  bool if_not_exists = false;  // succeed and change nothing if the node exists
  // The node starts as if it had had this many children: its first sequential one gets this number.
  // For copies of nodes whose numbers must not be given out again. 0..kCreatesMinMax.
  int64_t creates_min = 0;
};

struct Set {
  std::string path;
  NodeBytes data;
  std::optional<int64_t> expected_version;
};

struct Delete {
  std::string path;
  std::optional<int64_t> expected_version;
  bool recursive = false;
  // Recursive only: fail with NOT_EMPTY if there are more nodes. 0: only kRecursiveNodesMax
  // applies. With a limit, this is ClickHouse Keeper's RemoveRecursive: from
  // kZooKeeperParityVersion on, it succeeds if the node is missing.
  uint32_t nodes_max = 0;
  // Not recursive only: succeed and change nothing if the node is missing, has another version or
  // has children. ClickHouse Keeper's TryRemove, from kMoveVersion on.
  bool if_possible = false;
};

struct SetAcl {
  std::string path;
  Acl acl;
  std::optional<int64_t> expected_acl_version;
  bool recursive = false;
};

// Fails unless the node exists, at `expected_version` if set. ZooKeeper's check, for transactions.
struct Check {
  static constexpr size_t kStatFields = 11;

  std::string path;
  std::optional<int64_t> expected_version;
  // Empty, or the fields of a Stat as in ZooKeeperFieldsOf; -1 matches any value.
  // ClickHouse Keeper's CheckStat, from kMoveVersion on.
  std::vector<int64_t> expected_stat = {};
};

// Fails if the node exists, at `expected_version` if set. ClickHouse Keeper's checkNotExists.
struct CheckAbsent {
  std::string path;
  std::optional<int64_t> expected_version;
};

// In a transaction, a read sees the effects of the operations before it.
struct Get {
  std::string path;
  bool without_data = false;
};

// Gives a copy of a node the counters and times of its original. Never lowers a counter. For
// transactions, from kZooKeeperParityVersion on.
struct ImportStat {
  std::string path;
  // 0..kCreatesMinMax
  int64_t version = 0;
  int64_t acl_version = 0;
  int64_t next_sequence = 0;  // the number of the node's next sequential child
  // 0..kImportedTimeMsMax; none: unchanged
  std::optional<int64_t> ctime_ms;
  std::optional<int64_t> mtime_ms;
};

// codec's tags follow the order of the alternatives: append only. Each has a `path`, and its
// traits are in machine/operation_traits.h.
using Operation = std::variant<Create, Set, Delete, SetAcl, Check, Get, CheckAbsent, ImportStat>;

struct Compare {
  enum class Subject : uint8_t {
    kExists = 1,  // number: 1 or 0
    kVersion = 2,
    kCreateRevision = 3,
    kModifyRevision = 4,
    kData = 5,  // bytes; null data is less than empty data
    kChildrenCount = 6,
    kOwner = 7,  // number: a session id, 0 for none
  };
  enum class Relation : uint8_t { kEqual = 1, kNotEqual = 2, kLess = 3, kGreater = 4 };

  std::string path;
  Subject subject = Subject::kExists;
  Relation relation = Relation::kEqual;
  int64_t number = 0;
  NodeBytes bytes;  // kData only
};

// Runs then_operations if all compares are true, else else_operations: all of the branch or
// nothing. For a missing node every compare is false, except those of kExists.
struct Transaction {
  std::vector<Compare> compares;
  std::vector<Operation> then_operations;
  std::vector<Operation> else_operations;
};

// --- Sessions ---------------------------------------------------------------------------------

struct OpenSession {
  int64_t timeout_ms = 0;  // already clamped: see machine/versions.h
  std::string token_hash;  // SHA-256 of the secret token, 32 bytes
  // From kNamespacesVersion on.
  Protocol protocol = Protocol::kUnknown;
  std::string name;  // at most kClientNameBytesMax
  std::string root;  // if this is in a namespace, the session counts for it from the start
};
// Moves the session to the sending connection. The command's revision is the new attachment.
struct AttachSession {
  SessionId session;
};
// AttachSession with a new timeout: ZooKeeper's clients request one at each connect.
struct ReattachSession {
  SessionId session;
  int64_t timeout_ms = 0;  // as in OpenSession
};
struct CloseSession {
  SessionId session;
};
// Proposed by a new leader only after it has confirmed its leadership.
struct ExpireSessions {
  std::vector<SessionId> sessions;
};

// Records the command's identities as those of its session: ZooKeeper's clients authenticate after
// they have connected. From kNamespacesVersion on.
struct IdentifySession {};
// Counts the command's session for the namespace, as its first write there would. Proposed by a
// server at which the session has only read. From kNamespacesVersion on.
struct JoinNamespace {
  NamespaceId space;
};

// --- Namespaces, from kNamespacesVersion on ---------------------------------------------------
// The ports let only the ensemble's administrators send the first three.

// Also creates the top node and its parents, if they are missing.
struct CreateNamespace {
  std::string top;
  NamespaceLimits limits;
  bool members_own_top_node = false;  // If set, only the parents are created.
  std::vector<NamespaceMember> members = {};

  // Returns true if the command needs kOwnedTopNodeVersion.
  bool concerns_members() const { return members_own_top_node || !members.empty(); }
};
struct SetNamespaceLimits {
  static constexpr int64_t kUnchanged = -1;
  std::string top;
  NamespaceLimits limits;
};
// Also deletes the top node, and fails with NOT_EMPTY if that has children; unless `keep_nodes`,
// which leaves the nodes to their ACLs.
struct RemoveNamespace {
  std::string top;
  bool keep_nodes = false;
};
// Needs the role admin, unless the caller is one of the ensemble's administrators.
struct SetNamespaceRole {
  std::string top;
  NamespaceMember member;  // kNone: revoke
  bool by_administrator = false;
};

// --- The move from ZooKeeper ------------------------------------------------------------------

// Ends Move::reversible. The ports let only the ensemble's administrators send it, and it gets
// into the log only if there is a Move.
struct FinalizeMove {
  bool enforce_quotas = false;  // false: they stay as they are
};

// --- Internal commands ------------------------------------------------------------------------

// The first command of every log: creates the root node and sets the ensemble's cluster id.
struct Bootstrap {
  ClusterId cluster;
};
// Deletes container and TTL nodes that the leader considers due. Apply checks each again.
struct Reap {
  struct Node {
    std::string path;
    Revision create_revision;
    base::WallTime mtime;
  };
  std::vector<Node> nodes;
};
// Switches the machine to the behaviour of `version`. Proposed when every member supports it.
struct SetMachineVersion {
  uint32_t version = 0;
};
// From now on, the time of a node is the stamp of its command plus this offset. Proposed when the
// leader's wall clock has stepped. Has no effect below this version of the machine.
struct SetClockOffset {
  static constexpr uint32_t kMachineVersion = 2;
  int64_t offset_ms = 0;
};
// Records how long a leader that has lost its majority may go on renewing sessions, and so how long
// its successor must wait (replica/sessions/lease_grace.h). Has no effect below kLeaseGraceVersion.
struct SetLeaseGrace {
  // This is in force until the first such command. It is that of the default election timeout.
  static constexpr uint32_t kInitialMs = 800;
  uint32_t grace_ms = kInitialMs;
};
// Replaces a numbered command that the leader's limits refuse. Uses up its number, does nothing.
struct Refuse {
  Reason reason = Reason::kOverloaded;
};
// Replaces a numbered command whose caller was already told `maybe_applied`.
struct Noop {};

// codec's tags follow the order of the alternatives: append only. The traits of those that are not
// operations or transactions are in machine/command_traits.h.
using CommandBody =
    std::variant<Noop, Refuse, Bootstrap, SetMachineVersion, Create, Set, Delete, SetAcl,
                 Transaction, OpenSession, AttachSession, CloseSession, ExpireSessions, Reap,
                 ReattachSession, SetClockOffset, IdentifySession, JoinNamespace, CreateNamespace,
                 SetNamespaceLimits, RemoveNamespace, SetNamespaceRole, FinalizeMove,
                 SetLeaseGrace>;

// One start of one server: the sender of numbered commands.
struct Source {
  StorageId storage;  // none: a leader's internal command, which has no number
  StartCount start;
  friend bool operator==(const Source&, const Source&) = default;
};

struct Command {
  Source source;
  SourceNumber number;
  base::WallTime stamp;  // set by the leader (replica/ensemble_time.h)
  Identities identities;

  SessionId session;      // none: a write without a session
  Attachment attachment;  // none: a unary call
  RequestId request;      // none: the reply is not kept, and a repeated request is applied again
  RequestId first_outstanding;  // kept replies to lower ids are dropped; none: drop nothing
  uint64_t request_hash = 0;    // hash of the request as the client sent it; only with `request`
  // The id of the claim that this command releases, if the session's claim ids ascend; otherwise 0.
  // From then on, the session cannot create a place for this claim, even if the body fails
  // (released_claims.h). Only from kReleasedClaimVersion on.
  uint64_t released_claim = 0;

  CommandBody body;
};

}  // namespace pando::model

#endif  // PANDO_MODEL_COMMAND_H_
