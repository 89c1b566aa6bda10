#include "zookeeper/answer.h"

#include <algorithm>
#include <limits>
#include <string_view>

#include "acl/scheme.h"
#include "base/check.h"
#include "jute/encode.h"
#include "zookeeper/errors.h"
#include "zookeeper/opcode.h"

namespace pando::zookeeper {
namespace {

using jute::ErrorCode;
using jute::FrameWriter;
using jute::Opcode;
using model::Reason;
using model::Reply;

ErrorCode CodeOf(Opcode type, const model::Error& error, bool knows_new_errors) {
  if (error.ok()) return ErrorCode::kOk;
  // ZooKeeper does not validate the path of a read, and so reports no node for an invalid one. The
  // exception is `exists`, which rejects a path that contains a null character.
  const bool seen = type == Opcode::kExists && error.path.find('\0') != std::string::npos;
  if (error.reason == Reason::kInvalidPath && OnlyReads(type) && !seen) return ErrorCode::kNoNode;
  if (error.reason == Reason::kTooLarge && OnlyReads(type)) return ErrorCode::kMarshallingError;
  return ForClient(zookeeper::CodeOf(error.reason), knows_new_errors || error.by_quota_node);
}

void WriteOperation(Opcode type, const model::OperationResult& result, FrameWriter* out) {
  switch (type) {
    case Opcode::kCreate:
    case Opcode::kCreateIfNotExists:
      return out->String(result.path);
    case Opcode::kCreate2:
    case Opcode::kCreateContainer:
    case Opcode::kCreateTtl:
      out->String(result.path);
      return out->Stat(result.stat);
    case Opcode::kSetData:
    case Opcode::kSetAcl:
    case Opcode::kExists:
      return out->Stat(result.stat);
    case Opcode::kGetData:
    case Opcode::kReconfig:
      out->Data(result.data);
      return out->Stat(result.stat);
    default:
      return;  // delete and check have no record
  }
}

// The names and the parent's Stat as for getChildren2, then the children's Stats and their data.
// A list that was not asked for is empty.
void WriteDetailedList(const Reply& reply, FrameWriter* out) {
  if (const auto* names = std::get_if<model::NamesResult>(&reply.result)) {
    out->Names(names->names);
    out->Stat(names->parent);
    out->Int(0);
    return out->Int(0);
  }
  const auto& list = std::get<model::ListResult>(reply.result);
  const auto count = static_cast<int32_t>(list.children.size());
  out->Int(count);
  for (const model::ListResult::Child& child : list.children) out->String(child.name);
  out->Stat(list.parent);
  out->Int(count > 0 && list.children.front().stat ? count : 0);
  for (const model::ListResult::Child& child : list.children) {
    if (child.stat) out->Stat(*child.stat);
  }
  out->Int(count > 0 && list.children.front().data ? count : 0);
  for (const model::ListResult::Child& child : list.children) {
    if (child.data) out->Data(child.data);
  }
}

void WriteRecord(const PendingRequest& pending, const Reply& reply, FrameWriter* out) {
  switch (pending.type) {
    case Opcode::kGetChildren:
      return out->Names(std::get<model::NamesResult>(reply.result).names);
    case Opcode::kGetChildren2:
    case Opcode::kFilteredList: {
      const auto& names = std::get<model::NamesResult>(reply.result);
      out->Names(names.names);
      return out->Stat(names.parent);
    }
    case Opcode::kDetailedList:
      return WriteDetailedList(reply, out);
    case Opcode::kGetAcl: {
      const auto& acl = std::get<model::AclResult>(reply.result);
      out->Acl(acl.acl);
      return out->Stat(acl.stat);
    }
    case Opcode::kSync:
      return out->String(pending.path);
    case Opcode::kGetEphemerals:
      return out->Names(std::get<model::NamesResult>(reply.result).names);
    case Opcode::kGetAllChildrenNumber:
      return out->Int(static_cast<int32_t>(std::min<int64_t>(
          std::get<model::CountResult>(reply.result).nodes, std::numeric_limits<int32_t>::max())));
    case Opcode::kAddWatch:
      return out->Int(0);
    default:
      if (const auto* result = std::get_if<model::OperationResult>(&reply.result)) {
        WriteOperation(pending.type, *result, out);
      }
  }
}

// A failed multi has no error in its header. Its parts have errors as their results.
void WriteMulti(const PendingRequest& pending, const Reply& reply, FrameWriter* out) {
  const PendingRequest::Parts& parts = *pending.parts;
  const auto& transaction = std::get<model::TransactionResult>(reply.result);
  const size_t failed = transaction.failed_operation.value_or(parts.types.size());
  for (size_t i = 0; i < parts.types.size(); ++i) {
    if (reply.ok()) {
      const bool create2 =
          parts.types[i] == Opcode::kCreateContainer || parts.types[i] == Opcode::kCreateTtl;
      const Opcode type = create2 ? Opcode::kCreate2 : parts.types[i];
      out->MultiHeader(type, false, ErrorCode::kOk);
      WriteOperation(type, transaction.results[i], out);
      continue;
    }
    ErrorCode error = i < failed ? ErrorCode::kOk : ErrorCode::kRuntimeInconsistency;
    if (i == failed) {
      const bool here = parts.refused != ErrorCode::kOk && i == parts.refused_at;
      error = here ? parts.refused : CodeOf(parts.types[i], reply.error, pending.knows_new_errors);
    }
    out->MultiHeader(Opcode::kError, false, error);
    out->Int(static_cast<int32_t>(error));
  }
  out->MultiHeader(Opcode::kError, true, ErrorCode::kSystemError);
}

void WriteMultiRead(const PendingRequest& pending, FrameWriter* out) {
  const PendingRequest::Parts& parts = *pending.parts;
  CHECK(parts.replies.size() == parts.types.size());
  for (size_t i = 0; i < parts.types.size(); ++i) {
    const Reply& reply = parts.replies[i];
    if (reply.ok()) {
      PendingRequest one;
      one.type = parts.types[i];
      out->MultiHeader(one.type, false, ErrorCode::kOk);
      WriteRecord(one, reply, out);
    } else {
      const ErrorCode error = CodeOf(parts.types[i], reply.error, pending.knows_new_errors);
      out->MultiHeader(parts.of_keeper ? parts.types[i] : Opcode::kError, false, error);
      if (!parts.of_keeper) out->Int(static_cast<int32_t>(error));
    }
  }
  out->MultiHeader(Opcode::kError, true, ErrorCode::kSystemError);
}

}  // namespace

void AppendAnswer(const PendingRequest& pending, const Reply& reply, int64_t zxid,
                  base::Rope* out) {
  ErrorCode error = ForClient(pending.refused, pending.knows_new_errors);
  const bool parted = pending.type == Opcode::kMulti || pending.type == Opcode::kMultiRead;
  const bool told_by_part = std::holds_alternative<model::TransactionResult>(reply.result) &&
                            std::get<model::TransactionResult>(reply.result).failed_operation;
  if (error == ErrorCode::kOk && !(parted && told_by_part)) {
    error = CodeOf(pending.type, reply.error, pending.knows_new_errors);
  }
  FrameWriter frame(out, {pending.xid, zxid, error});
  if (error != ErrorCode::kOk) return;
  if (pending.type == Opcode::kMulti) {
    WriteMulti(pending, reply, &frame);
  } else if (pending.type == Opcode::kMultiRead) {
    WriteMultiRead(pending, &frame);
  } else {
    WriteRecord(pending, reply, &frame);
  }
}

void AppendWhoAmI(const PendingRequest& pending, const std::vector<model::Identity>& identities,
                  int64_t zxid, std::string* out) {
  FrameWriter frame(out, {pending.xid, zxid});
  const auto counts = [](const model::Identity& identity) { return identity != acl::kAnyone; };
  frame.Int(static_cast<int32_t>(std::count_if(identities.begin(), identities.end(), counts)));
  for (const model::Identity& identity : identities) {
    if (!counts(identity)) continue;
    frame.String(identity.scheme);
    // Of a digest, show the user only: the hash serves as a credential.
    const bool digest = identity.scheme == acl::kDigestScheme;
    frame.String(digest ? std::string_view(identity.id).substr(0, identity.id.find(':'))
                        : std::string_view(identity.id));
  }
}

}  // namespace pando::zookeeper
