// Errors of calls: an absl::Status with the gRPC code and a message for people. Its payload has the
// reason and the details from the server. Match on ReasonOf, never on the message.
#ifndef PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_ERROR_H_
#define PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_ERROR_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "pando/v1/common.pb.h"

namespace pando::client {

enum class Reason {
  kNone = 0,  // OK, or an error without a reason
  // As in common.proto.
  kNoNode = v1::REASON_NO_NODE,
  kNodeExists = v1::REASON_NODE_EXISTS,
  kNoParent = v1::REASON_NO_PARENT,
  kNotEmpty = v1::REASON_NOT_EMPTY,
  kBadVersion = v1::REASON_BAD_VERSION,
  kNoChildrenForEphemerals = v1::REASON_NO_CHILDREN_FOR_EPHEMERALS,
  kInvalidPath = v1::REASON_INVALID_PATH,
  kInvalidArgument = v1::REASON_INVALID_ARGUMENT,
  kInvalidAcl = v1::REASON_INVALID_ACL,
  kTooLarge = v1::REASON_TOO_LARGE,
  kSessionExpired = v1::REASON_SESSION_EXPIRED,  // the session is lost
  kSessionMoved = v1::REASON_SESSION_MOVED,
  kPermissionDenied = v1::REASON_PERMISSION_DENIED,
  kUnauthenticated = v1::REASON_UNAUTHENTICATED,
  kQuotaExceeded = v1::REASON_QUOTA_EXCEEDED,
  kNoSpace = v1::REASON_NO_SPACE,
  kNoLeader = v1::REASON_NO_LEADER,
  kBehind = v1::REASON_BEHIND,
  kCompacted = v1::REASON_COMPACTED,
  kOverloaded = v1::REASON_OVERLOADED,
  kTimeout = v1::REASON_TIMEOUT,  // for a write, see MaybeApplied
  kWrongCluster = v1::REASON_WRONG_CLUSTER,
  kConfigInProgress = v1::REASON_CONFIG_IN_PROGRESS,
  kResponseLost = v1::REASON_RESPONSE_LOST,  // the transaction was applied, but its data is gone
  // Reasons of this package.
  kNoServer = 1000,  // no server answers
  kClosed,           // the program has closed the session or the watch
  kUnimplemented,    // the endpoint does not know the rpc of a Session::Call
  kUnknown,          // a reason of a newer server: see MetadataOf
  kCompareFailed,    // a compare of Session::TransactOrFail was false
};

Reason ReasonOf(const absl::Status& status);

// Returns the metadata with this key, as listed in common.proto, or "" if there is none. The key
// "reason" returns the name of the reason.
std::string MetadataOf(const absl::Status& status, const std::string& key);

// Returns the path of the node that caused the error.
std::string PathOf(const absl::Status& status);

// Returns true if the write may have been applied, or may still be.
bool MaybeApplied(const absl::Status& status);

// Returns true if the same request may succeed later, or on another server.
bool IsRetriable(const absl::Status& status);

// Returns true if a wait for a lock or a leadership has ended because others hold it. The reason of
// such an error is kTimeout. A wait that no server has answered ends with kNoServer instead.
bool IsLockBusy(const absl::Status& status);

// For kCompacted: returns the oldest revision from which a watch can still start.
int64_t OldestRevisionOf(const absl::Status& status);

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_ERROR_H_
