#include "cli/connection/server_error.h"

#include <string_view>

#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "base/check.h"
#include "pando/internal/v1/error.pb.h"

namespace pando::cli {
namespace {

constexpr std::string_view kErrorInfoType = "type.googleapis.com/google.rpc.ErrorInfo";
constexpr std::string_view kReasonPrefix = "REASON_";

// Returns a message for well-known reasons, or "". `path`: of the node.
std::string Advice(const ServerError& error, const std::string& path) {
  const std::string& reason = error.reason;
  if (reason.empty() && error.code == grpc::StatusCode::UNIMPLEMENTED) {
    return "the call has reached nothing that knows it: a proxy may lack a route for it, or the "
           "address is not the client port (7400) of a server";
  }
  // These errors are about the namespace, not about its top node.
  if (IsAboutNamespace(error)) return "";
  // For a member, there is no path, and the server's message is specific.
  if (reason == "NO_NODE" && !path.empty()) return absl::StrCat("there is no node ", path);
  if (reason == "NODE_EXISTS" && !path.empty()) {
    return absl::StrCat(path, " already exists; `pando set` changes its data");
  }
  if (reason == "NO_PARENT") {
    return absl::StrCat("the parent of ", path, " does not exist; `pando create -p` creates it");
  }
  if (reason == "NOT_EMPTY") {
    return absl::StrCat(path, " has children; `pando rm -r` deletes them, too");
  }
  if (reason == "BAD_VERSION") {
    return absl::StrCat(path, " is at version ", error.Metadata("actual_version"), ", not ",
                        error.Metadata("expected_version"), "; read it again");
  }
  if (reason == "NO_CHILDREN_FOR_EPHEMERALS") {
    return absl::StrCat(path,
                        " cannot be created: its parent is ephemeral, and cannot have children");
  }
  // Administrative calls have no path.
  if (reason == "PERMISSION_DENIED" && !path.empty()) {
    return absl::StrCat("the ACL does not let you do that to ", path);
  }
  // For these, the server's message says which of several causes it is.
  if (reason == "NO_LEADER") {
    return absl::StrCat(error.message, "; `pando status` shows which servers are up");
  }
  if (reason == "COMPACTED") {
    return absl::StrCat("the change log starts at revision ", error.Metadata("oldest_revision"),
                        "; read the tree again and watch from now on");
  }
  if (reason == "WRONG_CLUSTER") {
    return "that server belongs to another cluster; check --endpoints and --cluster";
  }
  if (reason == "CONFIG_IN_PROGRESS") {
    return "another membership change is in progress; try again later";
  }
  return "";
}

}  // namespace

std::string ServerError::Metadata(const std::string& key) const {
  const auto found = metadata.find(key);
  return found == metadata.end() ? "" : found->second;
}

ServerError ErrorOf(const grpc::Status& status) {
  CHECK(!status.ok());
  ServerError error;
  error.code = status.error_code();
  error.message = status.error_message();
  internal::v1::Status details;
  if (!details.ParseFromString(status.error_details())) return error;
  for (const auto& detail : details.details()) {
    internal::v1::ErrorInfo info;
    if (detail.type_url() != kErrorInfoType || !info.ParseFromString(detail.value())) continue;
    error.reason = info.reason();
    error.metadata.insert(info.metadata().begin(), info.metadata().end());
  }
  return error;
}

grpc::Status ResponseLostStatus() {
  internal::v1::ErrorInfo info;
  info.set_reason("RESPONSE_LOST");
  (*info.mutable_metadata())["maybe_applied"] = "true";
  internal::v1::Status details;
  auto* detail = details.add_details();
  detail->set_type_url(std::string(kErrorInfoType));
  detail->set_value(info.SerializeAsString());
  return {grpc::StatusCode::DATA_LOSS,
          "the transaction was applied, but the server has not kept the data that it read",
          details.SerializeAsString()};
}

ServerError ErrorOf(const v1::OperationError& operation_error) {
  ServerError error;
  error.code = static_cast<grpc::StatusCode>(operation_error.code());
  const std::string name = v1::Reason_Name(operation_error.reason());
  error.reason = name.empty() ? absl::StrCat(static_cast<int>(operation_error.reason()))
                              : name.substr(kReasonPrefix.size());
  error.message = operation_error.message();
  error.metadata.insert(operation_error.metadata().begin(), operation_error.metadata().end());
  return error;
}

ServerError ErrorOf(const absl::Status& status) {
  ServerError error;
  error.code = static_cast<grpc::StatusCode>(status.code());
  internal::v1::ErrorInfo info;
  const auto payload = status.GetPayload(std::string(kErrorInfoType));
  // These reasons are the client's own.
  if (payload && info.ParseFromString(std::string(*payload)) && info.reason() != "NO_SERVER" &&
      info.reason() != "UNIMPLEMENTED") {
    error.reason = info.reason();
  }
  error.metadata.insert(info.metadata().begin(), info.metadata().end());
  error.message =
      std::string(absl::StripSuffix(status.message(), absl::StrCat(" (", error.reason, ")")));
  return error;
}

bool IsAboutNamespace(const ServerError& error) {
  return error.Metadata("about_namespace") == "true";
}

ErrorClass Classify(const ServerError& error) {
  if (error.Metadata("maybe_applied") == "true") return ErrorClass::kLost;
  if (error.reason == "WRONG_CLUSTER") return ErrorClass::kElsewhere;
  if (!error.reason.empty()) {
    return error.Metadata("retriable") == "true" ? ErrorClass::kTryAgain : ErrorClass::kRefused;
  }
  switch (error.code) {
    // gRPC's codes for a connection that broke or does not respond.
    case grpc::StatusCode::UNAVAILABLE:
    case grpc::StatusCode::DEADLINE_EXCEEDED:
    case grpc::StatusCode::CANCELLED:
    case grpc::StatusCode::INTERNAL:
    case grpc::StatusCode::UNKNOWN:
      return ErrorClass::kLost;
    default:
      return ErrorClass::kRefused;
  }
}

std::string Describe(const ServerError& error) {
  const std::string path = error.Metadata("path");
  std::string words = Advice(error, path);
  if (words.empty()) {
    words = error.message.empty() ? "the server gave no reason" : error.message;
    // The server's message may contain the path.
    if (!path.empty() && words.find(path) == std::string::npos) {
      words = absl::StrCat(path, ": ", words);
    }
  }
  if (!error.Metadata("failed_operation").empty()) {
    words = absl::StrCat("\"", error.Metadata("branch"), "\" operation ",
                         error.Metadata("failed_operation"), " (from 0): ", words);
  }
  if (!error.reason.empty()) return absl::StrCat(words, " (", error.reason, ")");
  return absl::StrCat(words, " (gRPC code ", static_cast<int>(error.code), ")");
}

std::string DescribeOperationError(ServerError error) {
  error.metadata.erase("branch");
  error.metadata.erase("failed_operation");
  return Describe(error);
}

absl::Status FinalStatus(const ServerError& error, bool is_write) {
  const std::string words = Describe(error);
  // No server has seen the call, as when a proxy has no route for it.
  if (error.reason.empty() && error.code == grpc::StatusCode::UNIMPLEMENTED)
    return absl::UnavailableError(words);
  switch (Classify(error)) {
    case ErrorClass::kRefused:
    case ErrorClass::kElsewhere:
      return absl::FailedPreconditionError(words);
    case ErrorClass::kTryAgain:
      // A server that cannot serve counts as unreachable. All other errors refuse the request.
      if (error.code == grpc::StatusCode::UNAVAILABLE) return absl::UnavailableError(words);
      return absl::FailedPreconditionError(words);
    case ErrorClass::kLost:
      break;
  }
  if (!is_write) return absl::UnavailableError(absl::StrCat("the response was lost: ", words));
  return absl::AbortedError(absl::StrCat(
      "the response was lost, and the write may have been applied: look before you repeat it; ",
      words));
}

}  // namespace pando::cli
