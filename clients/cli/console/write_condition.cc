#include "cli/console/write_condition.h"

#include <string>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/copy/send_operation.h"

namespace pando::cli::console {
namespace {

using Tree = v1::TreeService::Stub;

// Returns false if the node has to be read to decide.
bool ResolveWithoutRead(const Exchange& exchange, WriteCondition* condition) {
  const auto& [match, none] = exchange.preconditions;
  const std::string& method = exchange.request.method;
  if (!match) {
    const bool creates = method != "DELETE" && !exchange.Flag("acl");
    condition->absent = creates && none == Preconditions::Tags{"*"};
    return !none || condition->absent;
  }
  if (none || match->size() != 1 || method == "POST") return false;
  condition->exists = true;
  const std::string& tag = match->front();
  if (tag == "*") return true;
  int64_t version = 0;
  if (!absl::SimpleAtoi(tag.substr(1, tag.size() - 2), &version) || version < 0) return false;
  condition->version = version;
  return tag == VersionText(version);
}

}  // namespace

Failure ResolveCondition(const Exchange& exchange, WriteCondition* condition) {
  if (ResolveWithoutRead(exchange, condition)) return std::nullopt;
  const Preconditions& wanted = exchange.preconditions;
  v1::GetRequest request;
  request.set_path(exchange.path);
  request.set_without_data(true);
  v1::GetResponse node;
  if (Failure failure = exchange.shared.backend.Read(exchange.caller, &Tree::Get, request, &node)) {
    const bool creates = exchange.request.method != "DELETE" && !exchange.Flag("acl");
    condition->absent = creates && failure->reason == "NO_NODE" && !wanted.if_match;
    return condition->absent ? Failure() : failure;
  }
  const v1::Stat& stat = node.stat();
  const bool is_of_acl = exchange.Flag("acl");
  const EntityTag tag{.version = is_of_acl ? stat.acl_version() : stat.version(),
                      .create_revision = stat.create_revision(),
                      .cluster = node.header().cluster_id(),
                      .is_of_acl = is_of_acl};
  *condition = {.exists = true, .version = tag.version, .create_revision = tag.create_revision};
  if (wanted.IfMatchHolds(true, tag) && wanted.IfNoneMatchHolds(true, tag)) return std::nullopt;
  return ServerError{
      .reason = "BAD_VERSION",
      .message = absl::StrCat("the condition does not hold: the ETag is ", TagText(tag)),
      .metadata = {{"path", exchange.path}, {"actual_version", absl::StrCat(tag.version)}}};
}

Failure WriteIf(const Exchange& exchange, const WriteCondition& condition,
                const v1::TransactOperation& operation, v1::TransactResult* result) {
  Failure failure =
      exchange.shared.backend.Use(CallKind::kWrite, exchange.caller, [&](Connection* connection) {
        return SendOperation(connection, operation, condition.create_revision, result);
      });
  if (failure || result->result_case() != v1::TransactResult::RESULT_NOT_SET) return failure;
  return ServerError{.reason = "BAD_VERSION", .message = "the node has just been deleted"};
}

Response RefusedWrite(const Exchange& exchange, const ServerError& error) {
  const auto& [match, none] = exchange.preconditions;
  Response response = ErrorResponse(error);
  if (error.reason == "BAD_VERSION" || (match && error.reason == "NO_NODE") ||
      (none && error.reason == "NODE_EXISTS")) {
    response.status = 412;
  }
  return response;
}

}  // namespace pando::cli::console
