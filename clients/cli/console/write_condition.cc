#include "cli/console/write_condition.h"

#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/subtree/reads.h"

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
  return tag == TagText({.version = version}, /*unique=*/false);
}

Failure WriteToSameNode(const Exchange& exchange, int64_t create_revision,
                        v1::TransactOperation operation, v1::TransactResult* result) {
  v1::TransactRequest request;
  AddEquals(exchange.path, v1::COMPARE_SUBJECT_CREATE_REVISION, create_revision, &request);
  *request.add_then_operations() = std::move(operation);
  v1::TransactResponse response;
  Failure failure =
      exchange.shared.backend.Write(exchange.caller, &Tree::Transact, request, &response);
  if (failure) return failure;
  if (response.results().empty()) {
    return ServerError{.reason = "BAD_VERSION", .message = "the node has just been deleted"};
  }
  *result = response.results(0);
  if (result->has_set()) *result->mutable_set()->mutable_header() = response.header();
  if (result->has_set_acl()) *result->mutable_set_acl()->mutable_header() = response.header();
  if (result->has_delete_()) *result->mutable_delete_()->mutable_header() = response.header();
  return std::nullopt;
}

}  // namespace

Failure ResolveCondition(const Exchange& exchange, WriteCondition* condition) {
  if (ResolveWithoutRead(exchange, condition)) return std::nullopt;
  const Preconditions& wanted = exchange.preconditions;
  v1::GetRequest request;
  request.mutable_header()->set_consistency(v1::CONSISTENCY_LINEARIZABLE);
  request.set_path(exchange.path);
  request.set_without_data(true);
  v1::GetResponse node;
  if (Failure failure = exchange.shared.backend.Read(exchange.caller, &Tree::Get, request, &node)) {
    const bool creates = exchange.request.method != "DELETE" && !exchange.Flag("acl");
    condition->absent = creates && failure->reason == "NO_NODE" && !wanted.if_match;
    return condition->absent ? Failure() : failure;
  }
  const v1::Stat& stat = node.stat();
  const EntityTag tag{exchange.Flag("acl") ? stat.acl_version() : stat.version(),
                      stat.create_revision()};
  *condition = {.exists = true, .version = tag.version, .create_revision = tag.create_revision};
  if (wanted.IfMatchHolds(true, tag) && wanted.IfNoneMatchHolds(true, tag)) return std::nullopt;
  return ServerError{
      .reason = "BAD_VERSION",
      .message = absl::StrCat("the condition does not hold: the node has version ", tag.version,
                              ", and was created at revision ", tag.create_revision),
      .metadata = {{"path", exchange.path}, {"actual_version", absl::StrCat(tag.version)}}};
}

Failure WriteIf(const Exchange& exchange, const WriteCondition& condition,
                v1::TransactOperation operation, v1::TransactResult* result) {
  if (condition.create_revision) {
    return WriteToSameNode(exchange, *condition.create_revision, std::move(operation), result);
  }
  Backend& backend = exchange.shared.backend;
  const Caller& caller = exchange.caller;
  if (operation.has_set()) {
    return backend.Write(caller, &Tree::Set, operation.set(), result->mutable_set());
  }
  if (operation.has_set_acl()) {
    return backend.Write(caller, &Tree::SetAcl, operation.set_acl(), result->mutable_set_acl());
  }
  return backend.Write(caller, &Tree::Delete, operation.delete_(), result->mutable_delete_());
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
