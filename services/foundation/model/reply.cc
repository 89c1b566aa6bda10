#include "model/reply.h"

#include "base/check.h"
#include "model/usage.h"

namespace pando::model {

const char* ReasonName(Reason reason) {
  switch (reason) {
    case Reason::kOk:
      return "OK";
    case Reason::kNoNode:
      return "NO_NODE";
    case Reason::kNodeExists:
      return "NODE_EXISTS";
    case Reason::kNoParent:
      return "NO_PARENT";
    case Reason::kNotEmpty:
      return "NOT_EMPTY";
    case Reason::kBadVersion:
      return "BAD_VERSION";
    case Reason::kNoChildrenForEphemerals:
      return "NO_CHILDREN_FOR_EPHEMERALS";
    case Reason::kInvalidPath:
      return "INVALID_PATH";
    case Reason::kInvalidArgument:
      return "INVALID_ARGUMENT";
    case Reason::kInvalidAcl:
      return "INVALID_ACL";
    case Reason::kTooLarge:
      return "TOO_LARGE";
    case Reason::kSessionExpired:
      return "SESSION_EXPIRED";
    case Reason::kSessionMoved:
      return "SESSION_MOVED";
    case Reason::kPermissionDenied:
      return "PERMISSION_DENIED";
    case Reason::kUnauthenticated:
      return "UNAUTHENTICATED";
    case Reason::kQuotaExceeded:
      return "QUOTA_EXCEEDED";
    case Reason::kNoSpace:
      return "NO_SPACE";
    case Reason::kNoLeader:
      return "NO_LEADER";
    case Reason::kBehind:
      return "BEHIND";
    case Reason::kCompacted:
      return "COMPACTED";
    case Reason::kOverloaded:
      return "OVERLOADED";
    case Reason::kTimeout:
      return "TIMEOUT";
    case Reason::kWrongCluster:
      return "WRONG_CLUSTER";
    case Reason::kConfigInProgress:
      return "CONFIG_IN_PROGRESS";
    case Reason::kResponseLost:
      return "RESPONSE_LOST";
  }
  base::Fatal("a Reason outside its enumeration");
}

std::optional<LimitKind> LimitOf(const Error& error) {
  if (error.limit) return error.limit;
  switch (error.reason) {
    case Reason::kNoSpace:
      return LimitKind::kDiskSpace;
    case Reason::kOverloaded:
      return LimitKind::kOverload;
    case Reason::kQuotaExceeded:
      return LimitKind::kQuota;
    case Reason::kTooLarge:
      return error.oversized_message ? LimitKind::kRequestSize : LimitKind::kFixedSize;
    default:
      return std::nullopt;
  }
}

size_t BytesOf(const Reply& reply) {
  if (const auto* result = std::get_if<OperationResult>(&reply.result)) {
    return result->path.size() + DataBytes(result->data.view());
  }
  size_t bytes = 0;
  if (const auto* transaction = std::get_if<TransactionResult>(&reply.result)) {
    for (const OperationResult& result : transaction->results) {
      bytes += result.path.size() + DataBytes(result.data.view());
    }
  } else if (const auto* list = std::get_if<ListResult>(&reply.result)) {
    for (const ListResult::Child& child : list->children) {
      bytes += child.name.size() + DataBytes(child.data.view());
    }
  } else if (const auto* names = std::get_if<NamesResult>(&reply.result)) {
    bytes = names->names.bytes();
  } else if (const auto* many = std::get_if<ManyResult>(&reply.result)) {
    bytes = many->bytes;
  }
  return bytes;
}

}  // namespace pando::model
