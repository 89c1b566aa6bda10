#include "api/errors.h"

#include <array>
#include <cstddef>
#include <map>
#include <string>
#include <utility>
#include <variant>

#include "base/check.h"
#include "pando/internal/v1/error.pb.h"

namespace pando::api {
namespace {

using grpc::StatusCode;
using model::Error;
using model::Reason;

// gRPC clients accept 8 KiB of trailers in total. The message is sent twice, and the details are
// base64-encoded and may contain a path of 4 KiB.
constexpr size_t kMessageBytesMax = 256;

struct Row {
  Reason reason;
  StatusCode code;
  bool retriable;
  const char* message;  // used if the error has no detail
};

// Indexed by reason.
constexpr std::array kRows = {
    Row{Reason::kOk, StatusCode::OK, false, ""},
    Row{Reason::kNoNode, StatusCode::NOT_FOUND, false, "there is no such node"},
    Row{Reason::kNodeExists, StatusCode::ALREADY_EXISTS, false, "the node exists already"},
    Row{Reason::kNoParent, StatusCode::FAILED_PRECONDITION, false, "the parent does not exist"},
    Row{Reason::kNotEmpty, StatusCode::FAILED_PRECONDITION, false, "the node has children"},
    Row{Reason::kBadVersion, StatusCode::FAILED_PRECONDITION, false,
        "the node's version differs from the expected one"},
    Row{Reason::kNoChildrenForEphemerals, StatusCode::FAILED_PRECONDITION, false,
        "an ephemeral node cannot have children"},
    Row{Reason::kInvalidPath, StatusCode::INVALID_ARGUMENT, false, "the path is not valid"},
    Row{Reason::kInvalidArgument, StatusCode::INVALID_ARGUMENT, false,
        "a field of the request has an invalid value"},
    Row{Reason::kInvalidAcl, StatusCode::INVALID_ARGUMENT, false, "the ACL is not valid"},
    Row{Reason::kTooLarge, StatusCode::INVALID_ARGUMENT, false, "the request exceeds a size limit"},
    Row{Reason::kSessionExpired, StatusCode::FAILED_PRECONDITION, false,
        "the session has expired or was closed"},
    Row{Reason::kSessionMoved, StatusCode::ABORTED, false,
        "the session has moved to a newer connection"},
    Row{Reason::kPermissionDenied, StatusCode::PERMISSION_DENIED, false,
        "the node's ACL does not give the caller this permission"},
    Row{Reason::kUnauthenticated, StatusCode::UNAUTHENTICATED, false,
        "the session token or a credential is wrong or missing"},
    Row{Reason::kQuotaExceeded, StatusCode::RESOURCE_EXHAUSTED, false, "the quota is used up"},
    Row{Reason::kNoSpace, StatusCode::RESOURCE_EXHAUSTED, true, "the servers' disks are full"},
    Row{Reason::kNoLeader, StatusCode::UNAVAILABLE, true, "there is no leader"},
    Row{Reason::kBehind, StatusCode::UNAVAILABLE, true,
        "this server has not applied the requested revision yet"},
    Row{Reason::kCompacted, StatusCode::OUT_OF_RANGE, false,
        "the requested revision is older than the change log: start again from the current state"},
    Row{Reason::kOverloaded, StatusCode::RESOURCE_EXHAUSTED, true,
        "the server is overloaded: try again later"},
    Row{Reason::kTimeout, StatusCode::DEADLINE_EXCEEDED, true,
        "the deadline passed before the request was completed"},
    Row{Reason::kWrongCluster, StatusCode::FAILED_PRECONDITION, false,
        "header.cluster_id is that of another ensemble"},
    Row{Reason::kConfigInProgress, StatusCode::FAILED_PRECONDITION, true,
        "another membership change is in progress: try again when it is done"},
    Row{Reason::kResponseLost, StatusCode::DATA_LOSS, false,
        "the transaction was applied, and the data that it read is gone"},
};

constexpr bool InOrder() {
  for (size_t i = 0; i < kRows.size(); ++i) {
    if (static_cast<size_t>(kRows[i].reason) != i) return false;
  }
  return true;
}
static_assert(InOrder());
static_assert(kRows.size() == v1::Reason_ARRAYSIZE, "a reason without a row");

const Row& RowOf(Reason reason) {
  const size_t number = static_cast<size_t>(reason);
  CHECK(number > 0);
  CHECK(number < kRows.size());
  return kRows[number];
}

// Proto strings must be valid UTF-8, and a truncated path may end within a character.
std::string TruncateUtf8(std::string s, size_t bytes_max) {
  if (s.size() > bytes_max) s.resize(bytes_max);
  size_t last = s.size();
  while (last > 0 && (static_cast<unsigned char>(s[last - 1]) & 0xC0) == 0x80) --last;
  if (last == 0) return s.empty() ? s : std::string();
  const unsigned char lead = static_cast<unsigned char>(s[last - 1]);
  const size_t wanted = lead < 0x80 ? 1 : lead >= 0xF0 ? 4 : lead >= 0xE0 ? 3 : 2;
  if (s.size() - (last - 1) < wanted) s.resize(last - 1);
  return s;
}

std::string MessageOf(const Error& error) {
  return TruncateUtf8(error.detail.empty() ? RowOf(error.reason).message : error.detail,
                      kMessageBytesMax);
}

std::map<std::string, std::string> MetadataOf(const model::Reply& reply, bool retriable) {
  const Error& error = reply.error;
  std::map<std::string, std::string> metadata;
  if (!error.path.empty()) metadata["path"] = TruncateUtf8(error.path, model::kErrorPathBytesMax);
  if (error.expected) metadata["expected_version"] = std::to_string(*error.expected);
  if (error.actual) metadata["actual_version"] = std::to_string(*error.actual);
  if (error.oldest) metadata["oldest_revision"] = std::to_string(error.oldest.value());
  if (error.about_namespace) metadata["about_namespace"] = "true";
  if (error.foreign_recipe) metadata["foreign_recipe"] = "true";
  if (error.restored_cluster) {
    metadata["restored_cluster_id"] = std::to_string(error.restored_cluster.value());
  }
  if (error.maybe_applied) metadata["maybe_applied"] = "true";
  if (retriable) metadata["retriable"] = "true";
  const auto* transaction = std::get_if<model::TransactionResult>(&reply.result);
  if (transaction != nullptr && transaction->failed_operation) {
    metadata["branch"] = transaction->compared_true ? "then" : "else";
    metadata["failed_operation"] = std::to_string(*transaction->failed_operation);
  }
  return metadata;
}

// REQUIRES: !reply.ok().
grpc::Status StatusOf(const model::Reply& reply, bool retriable) {
  // Every gRPC server answers an oversized message with this code.
  const StatusCode code =
      reply.error.oversized_message ? StatusCode::RESOURCE_EXHAUSTED : CodeOf(reply.error.reason);
  const std::string message = MessageOf(reply.error);

  internal::v1::ErrorInfo info;
  info.set_reason(model::ReasonName(reply.error.reason));
  info.set_domain("pando");
  for (auto& [key, value] : MetadataOf(reply, retriable)) (*info.mutable_metadata())[key] = value;

  internal::v1::Status details;
  details.set_code(code);
  details.set_message(message);
  google::protobuf::Any* detail = details.add_details();
  detail->set_type_url("type.googleapis.com/google.rpc.ErrorInfo");
  detail->set_value(info.SerializeAsString());
  return {code, message, details.SerializeAsString()};
}

}  // namespace

StatusCode CodeOf(Reason reason) { return RowOf(reason).code; }

bool IsRetriable(Reason reason) { return RowOf(reason).retriable; }

grpc::Status ToStatus(const model::Reply& reply) {
  return reply.ok() ? grpc::Status::OK : StatusOf(reply, IsRetriable(reply.error.reason));
}

grpc::Status ToStatus(const Error& error) { return ToStatus(model::Reply::Failure(error)); }

grpc::Status ToFinalStatus(const Error& error) {
  return StatusOf(model::Reply::Failure(error), /*retriable=*/false);
}

void ToProto(const model::Reply& reply, v1::OperationError* out) {
  out->set_code(CodeOf(reply.error.reason));
  out->set_reason(static_cast<v1::Reason>(reply.error.reason));
  out->set_message(MessageOf(reply.error));
  const bool retriable = IsRetriable(reply.error.reason);
  for (auto& [key, value] : MetadataOf(reply, retriable)) (*out->mutable_metadata())[key] = value;
}

grpc::Status GoingAway() { return {StatusCode::UNAVAILABLE, "the server is shutting down"}; }

grpc::Status NotServing() {
  return {StatusCode::UNAVAILABLE,
          "the server cannot keep up with its ensemble: connect to another server"};
}

Error SessionRequired() {
  return InvalidArgument("this call needs a session: open one, and set header.session_id");
}

Error SessionChanged() {
  return InvalidArgument("header.session_id differs from that of the stream's first message");
}

Error InvalidArgument(std::string detail) {
  return {.reason = Reason::kInvalidArgument, .detail = std::move(detail)};
}

Error TooManyUnreadResponses(bool is_write) {
  return {
      .reason = Reason::kOverloaded,
      .detail = "the server holds too many responses that clients have not read: try again later",
      .maybe_applied = is_write};
}

Error ErrorOfScan(const absl::Status& status) {
  CHECK(!status.ok());
  // Apart from the time limit, the causes are temporary: too many scans, or a store that is being
  // reopened.
  return {.reason = status.code() == absl::StatusCode::kDeadlineExceeded ? Reason::kTimeout
                                                                         : Reason::kOverloaded,
          .detail = std::string(status.message())};
}

model::Error TooManyCalls() {
  return {.reason = Reason::kOverloaded,
          .detail =
              "this server, or the namespace's share of it, has no memory for more open calls: end "
              "those that are not needed, put many watches on one stream, or use another server",
          .limit = model::LimitKind::kWatches};
}

}  // namespace pando::api
