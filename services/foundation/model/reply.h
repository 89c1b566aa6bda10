// Reply: the result of a command or a query, or an error. api/ converts errors to gRPC statuses.
#ifndef PANDO_MODEL_REPLY_H_
#define PANDO_MODEL_REPLY_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "model/acl.h"
#include "model/cause.h"
#include "model/health.h"
#include "model/ids.h"
#include "model/inspection.h"
#include "model/limit_kind.h"
#include "model/membership.h"
#include "model/move.h"
#include "model/names.h"
#include "model/node.h"
#include "model/phase.h"
#include "model/sequence.h"
#include "model/shared_bytes.h"

namespace pando::model {

// Why a request was refused. The numbers are part of the disk format (kept replies): append only.
enum class Reason : uint8_t {
  kOk = 0,
  kNoNode = 1,
  kNodeExists = 2,
  kNoParent = 3,
  kNotEmpty = 4,
  kBadVersion = 5,
  kNoChildrenForEphemerals = 6,
  kInvalidPath = 7,
  kInvalidArgument = 8,
  kInvalidAcl = 9,
  kTooLarge = 10,
  kSessionExpired = 11,
  kSessionMoved = 12,
  kPermissionDenied = 13,
  kUnauthenticated = 14,
  kQuotaExceeded = 15,
  kNoSpace = 16,
  kNoLeader = 17,
  kBehind = 18,
  kCompacted = 19,
  kOverloaded = 20,
  kTimeout = 21,
  kWrongCluster = 22,
  kConfigInProgress = 23,
  kResponseLost = 24,
};
// Returns "NO_NODE" and so on, as spelled in api.md.
const char* ReasonName(Reason reason);

// REQUIRES for a failure: reason != kOk.
struct Error {
  Reason reason = Reason::kOk;
  std::string path;                 // of the node that caused the error; may be empty
  std::string detail;               // one sentence for people; see cause.h before changing one
  std::optional<int64_t> expected;  // kBadVersion
  std::optional<int64_t> actual;    // kBadVersion
  Revision oldest;                  // kCompacted: the oldest revision from which a watch can start
  // True if the command may have taken effect despite the error, or may still do so.
  bool maybe_applied = false;
  // kQuotaExceeded: by a quota below /zookeeper/quota, not by another limit. Not in kept replies.
  bool by_quota_node = false;
  // True if kNoNode, kNodeExists, kNotEmpty or kPermissionDenied is about a namespace, and not
  // about a node or its ACL.
  bool about_namespace = false;
  // True if kInvalidArgument means that another kind of lock uses the path (model/contender.h).
  bool foreign_recipe = false;
  // True if kTooLarge is about the size of a gRPC message, which was therefore not read.
  bool oversized_message = false;
  std::optional<LimitKind> limit = {};  // See LimitOf.
  Cause cause = Cause::kNone;           // This and `subject` are set by ErrorOf.
  // For kWrongCluster, this server's ensemble if it was restored from the one that was asked for.
  ClusterId restored_cluster = {};
  ErrorSubject subject = {};

  bool ok() const { return reason == Reason::kOk; }
  friend bool operator==(const Error&, const Error&) = default;
};

// Returns the kind of limit that has caused `error`, if a limit has.
std::optional<LimitKind> LimitOf(const Error& error);

// The result of one operation on one node. Which fields are set depends on the operation.
struct OperationResult {
  std::string path;      // Create: the actual path
  Stat stat;             // Create, Set, SetAcl, Get
  SharedBytes data;      // Get
  int64_t touched = 0;   // Delete: nodes removed; SetAcl: nodes changed
  bool existed = false;  // Create with if_not_exists: the node existed before
  friend bool operator==(const OperationResult&, const OperationResult&) = default;
};

struct TransactionResult {
  bool compared_true = false;            // which branch ran: then, or else
  std::vector<OperationResult> results;  // one per operation of the branch that ran
  // The index of the operation that failed, if one did. The transaction then changed nothing, and
  // `results` ends with the failed operation. The reply has its error.
  std::optional<uint32_t> failed_operation;
  // True in a kept reply that lacks the data of its reads. A retry then gets kResponseLost.
  bool data_omitted = false;
  friend bool operator==(const TransactionResult&, const TransactionResult&) = default;
};

struct SessionResult {
  SessionId session;
  Attachment attachment;     // OpenSession, AttachSession, ReattachSession
  int64_t timeout_ms = 0;    // as granted
  int64_t time_left_ms = 0;  // KeepAlive: time until the session expires
  // OpenSession: its token is not the one that was asked for, but acl::SessionPassword of its id.
  bool derived_token = false;
  friend bool operator==(const SessionResult&, const SessionResult&) = default;
};

struct ListResult {
  struct Child {
    std::string name;
    std::optional<Stat> stat;
    SharedBytes data;
    // True for an ephemeral node of a ZooKeeper client whose name ends with a sequence number. It
    // is false without a `stat`.
    bool is_numbered_by_zookeeper_client = false;
    bool is_refused = false;  // Only with List::needs_every_child, which then fails.
    friend bool operator==(const Child&, const Child&) = default;
  };
  std::vector<Child> children;  // sorted by the bytes of their names
  std::string next_after;       // the last name of this page; empty if there are no more
  Stat parent;
  friend bool operator==(const ListResult&, const ListResult&) = default;
};

struct AclResult {
  Acl acl;
  Stat stat;
  friend bool operator==(const AclResult&, const AclResult&) = default;
};

struct WalkResult {
  struct Node {
    std::string path;
    NodeBytes data;
    Stat stat;
    Acl acl;                       // if asked for
    std::optional<NodeKind> kind;  // none in the initial state of a watch
    int64_t ttl_ms = 0;
    friend bool operator==(const Node&, const Node&) = default;
  };
  std::vector<Node> nodes;  // a parent before its children
  friend bool operator==(const WalkResult&, const WalkResult&) = default;
};

struct SessionsResult {
  struct Session {
    SessionId session;
    int64_t timeout_ms = 0;
    int64_t ephemerals = 0;
    int64_t kept_replies = 0;
    Attachment attachment;
    friend bool operator==(const Session&, const Session&) = default;
  };
  std::vector<Session> sessions;
  friend bool operator==(const SessionsResult&, const SessionsResult&) = default;
};

struct NamesResult {
  Names names;                  // sorted bytewise
  Stat parent;                  // List and ListNames only
  std::string next_after = {};  // List only: as in ListResult
  friend bool operator==(const NamesResult&, const NamesResult&) = default;
};

struct CountResult {
  int64_t nodes = 0;
  friend bool operator==(const CountResult&, const CountResult&) = default;
};

struct StatsResult {
  std::vector<std::optional<Stat>> stats;  // none: there is no such node
  // The ascending positions of the nodes that the caller may not read, and of the paths in the
  // namespaces of others.
  std::vector<size_t> hidden = {};
  friend bool operator==(const StatsResult&, const StatsResult&) = default;
};

struct ManyResult {
  using Part = std::variant<Error, OperationResult, NamesResult, ListResult>;
  std::vector<Part> parts;
  size_t bytes = 0;  // the sum of BytesOf for all parts
  friend bool operator==(const ManyResult&, const ManyResult&) = default;
};

// The state of the ensemble as seen by one server.
struct EnsembleStatus {
  enum class Role : uint8_t { kLeader = 1, kFollower = 2, kLearner = 3, kCandidate = 4 };
  struct Member {
    ServerId id;
    Role role = Role::kFollower;
    Term term;
    Revision applied;
    uint64_t lag = 0;  // revisions behind the newest one that this server knows to be committed
    uint64_t disk_bytes = 0;  // size of the data dir; 0 if unknown
    std::string version;      // of the binary; empty if unknown
    bool reachable = false;
    std::string client_address;
    std::string peer_address;
    std::string http_address;
    std::string zookeeper_address;
    Health health = Health::kUnknown;
    bool lost_data = false;  // a server with its id and another storage id is connected
    // The time since the member last came back without its data; 0 if this server has not seen
    // that.
    int64_t rejoined_ago_ms = 0;
    // A server knows the memory that its tree takes, and the limit on it, only for its own row.
    uint64_t tree_bytes = 0;
    uint64_t tree_bytes_max = 0;
    friend bool operator==(const Member&, const Member&) = default;
  };
  // The server that answers. The fields are those of ServerState in cluster.proto.
  struct Server {
    ServerId id;
    StorageId storage;
    std::string not_serving;
    Phase phase = Phase::kMember;
    bool needs_bootstrap = false;
    ClusterId configured_cluster;
    Term last_log_term;
    Revision last_log_revision;
    Membership known_servers = {};
    StartCount start = {};
    std::string restore_error = {};
    bool has_unfinished_successor = false;
    ClusterId stopped_for = {};
    std::vector<ServerId> of_other_founding = {};
    int64_t longest_lease_ms = 0;
    friend bool operator==(const Server&, const Server&) = default;
  };
  ClusterId cluster;
  ServerId leader;  // none: unknown
  Term term;
  std::vector<Member> members;  // sorted by id; includes unreachable ones
  std::optional<Move> move = {};
  std::vector<HighSequence> high_sequences = {};  // the highest first
  Server server = {};
  friend bool operator==(const EnsembleStatus&, const EnsembleStatus&) = default;
};

struct DigestResult {
  Revision revision;
  uint64_t digest = 0;  // of the whole replicated state
  friend bool operator==(const DigestResult&, const DigestResult&) = default;
};

struct Reply {
  using Result =
      std::variant<std::monostate, OperationResult, TransactionResult, SessionResult, ListResult,
                   AclResult, WalkResult, SessionsResult, EnsembleStatus, Membership, DigestResult,
                   NamesResult, CountResult, StatsResult, NamespacesResult, InspectedSessions,
                   InspectedWatches, SessionActivity, ManyResult>;

  // The command's revision if it was applied, else the newest applied revision.
  Revision revision;
  Error error;
  Result result;

  static Reply Failure(Error error) { return {.error = std::move(error)}; }
  // Returns a reply with an empty result of this type, which the caller fills in place.
  template <class Type>
  static Reply With() {
    return {.result = Result(std::in_place_type<Type>)};
  }
  bool ok() const { return error.ok(); }
  friend bool operator==(const Reply&, const Reply&) = default;
};

// The size of the data and names in the reply: a lower bound of its encoded size.
size_t BytesOf(const Reply& reply);

}  // namespace pando::model

#endif  // PANDO_MODEL_REPLY_H_
