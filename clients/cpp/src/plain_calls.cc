// The methods of Session that take a path. Each builds a request for a method of calls.cc.
#include <string>
#include <utility>
#include <vector>

#include "errors.h"
#include "pando/client/acl.h"
#include "pando/client/session.h"
#include "pando/client/transaction.h"

namespace pando::client {
namespace {

// Returns what a Set would have returned, for the result of the transaction of a Put.
absl::StatusOr<v1::SetResponse> AsResultOfSet(const absl::StatusOr<v1::TransactResponse>& put) {
  if (!put.ok()) return WithoutMetadata(put.status(), {"branch", "failed_operation"});
  v1::SetResponse response;
  *response.mutable_header() = put->header();
  for (const v1::TransactResult& result : put->results()) {
    *response.mutable_stat() = result.has_set() ? result.set().stat() : result.create().stat();
  }
  return response;
}

}  // namespace

absl::StatusOr<v1::CreateResponse> Session::Create(std::string path,
                                                   std::optional<std::string> data,
                                                   const CreateOptions& options) {
  absl::StatusOr<Acl> acl = ParseAcl(options.acl);
  if (!acl.ok()) return acl.status();
  v1::CreateRequest request;
  request.set_path(std::move(path));
  if (data) request.set_data(*std::move(data));
  request.set_kind(options.kind);
  request.set_sequential(options.sequential);
  request.set_ttl_ms(options.ttl.count());
  *request.mutable_acl() = *std::move(acl);
  request.set_create_parents(options.create_parents);
  request.set_if_not_exists(options.if_not_exists);
  return Create(std::move(request), {.timeout = options.timeout});
}

absl::StatusOr<v1::GetResponse> Session::Get(std::string path, CallOptions options) {
  v1::GetRequest request;
  request.set_path(std::move(path));
  return Get(std::move(request), options);
}

absl::StatusOr<bool> Session::Exists(std::string path, CallOptions options) {
  v1::GetRequest request;
  request.set_path(std::move(path));
  request.set_without_data(true);
  absl::Status status = Get(std::move(request), options).status();
  if (!status.ok() && ReasonOf(status) != Reason::kNoNode) return status;
  return status.ok();
}

absl::StatusOr<v1::SetResponse> Session::Set(std::string path, std::string data,
                                             const SetOptions& options) {
  v1::SetRequest request;
  request.set_path(std::move(path));
  request.set_data(std::move(data));
  if (options.expected_version) request.set_expected_version(*options.expected_version);
  return Set(std::move(request), {.timeout = options.timeout});
}

absl::StatusOr<v1::SetResponse> Session::Put(std::string path, std::string data,
                                             CallOptions options) {
  return Await<v1::SetResponse>(
      [&](auto done) { AsyncPut(std::move(path), std::move(data), std::move(done), options); });
}

void Session::AsyncPut(std::string path, std::string data, Callback<v1::SetResponse> done,
                       CallOptions options) {
  Transaction put;
  put.If(NodeExists(path)).Set(std::move(path), std::move(data));
  // A create without a path takes the path and the data of the set, so the data is sent only once.
  v1::CreateRequest create;
  create.set_create_parents(true);
  AsyncTransact(
      put.Else().Create(std::move(create)),
      [done = std::move(done)](const absl::StatusOr<v1::TransactResponse>& response) mutable {
        done(AsResultOfSet(response));
      },
      options);
}

absl::StatusOr<v1::DeleteResponse> Session::Delete(std::string path, const DeleteOptions& options) {
  v1::DeleteRequest request;
  request.set_path(std::move(path));
  if (options.expected_version) request.set_expected_version(*options.expected_version);
  request.set_recursive(options.recursive);
  return Delete(std::move(request), {.timeout = options.timeout});
}

absl::StatusOr<std::vector<std::string>> Session::Children(std::string path, CallOptions options) {
  v1::ListRequest request;
  request.set_path(std::move(path));
  const absl::StatusOr<std::vector<v1::ListEntry>> entries = Children(std::move(request), options);
  if (!entries.ok()) return entries.status();
  std::vector<std::string> names;
  names.reserve(entries->size());
  for (const v1::ListEntry& entry : *entries) names.push_back(entry.name());
  return names;
}

}  // namespace pando::client
