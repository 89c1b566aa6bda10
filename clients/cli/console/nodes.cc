// The routes that read and write nodes.
#include <algorithm>
#include <optional>
#include <string>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/hash.h"
#include "base/text.h"
#include "cli/console/exchange.h"
#include "cli/console/target.h"
#include "cli/console/write_condition.h"
#include "cli/copy/take_back.h"
#include "cli/copy/undo_limit.h"
#include "cli/files/text_file.h"
#include "cli/output/acl_text.h"
#include "cli/subtree/reads.h"
#include "cli/txn/txn.h"
#include "cli/txn/txn_parser.h"
#include "model/limits.h"
#include "pando/v1/history.grpc.pb.h"

namespace pando::cli::console {
namespace {

using Tree = v1::TreeService::Stub;
using History = v1::HistoryService::Stub;

// How often a PUT starts again because another client has just created the node.
constexpr int kPutTriesMax = 10;

// `node` is a response of the servers that has a header and a Stat.
Response WithETag(const auto& node, Response response) {
  response.tag = {node.stat().version(), node.stat().create_revision(), node.header().cluster_id()};
  return response;
}

// These two are for the views that show the Stat beside the data, or beside the ACL.
Response WithViewETag(const auto& node, Response response) {
  response = WithETag(node, std::move(response));
  response.tag->stat_hash = base::Hash64(node.stat().SerializeAsString());
  return response;
}
Response WithAclETag(const auto& node, Response response) {
  response = WithViewETag(node, std::move(response));
  response.tag->version = node.stat().acl_version();
  response.tag->is_of_acl = true;
  return response;
}

// Deletes a node without children. Sets `take_back` if that may have happened.
Failure DeleteLeaf(const Exchange& exchange, const WriteCondition& condition,
                   RecursiveChange* change, std::string* take_back) {
  // A lost response tells no revision, and the last one that the console has seen may be hours old.
  v1::SyncResponse synced;
  Failure failure = exchange.shared.backend.Read(exchange.caller, &Tree::Sync, {}, &synced);
  if (failure) return failure;
  failure = WriteIf(exchange, condition, change->operation, &change->result);
  if (exchange.OnLoss() == subtree::OnLoss::kIgnore ||
      (failure && failure->Metadata("maybe_applied") != "true"))
    return failure;
  const int64_t before =
      failure ? synced.header().revision() : change->result.delete_().header().revision() - 1;
  *take_back =
      TakeBackDeletion(exchange.path, before, OptionsToReach(exchange.shared.backend.options()));
  if (failure) failure->metadata["take_back"] = *take_back;
  return failure;
}

// Fails if the history could not bring back what `request` destroys, unless the caller accepts it.
Failure CheckNothingIsLost(const Exchange& exchange, const v1::TransactRequest& request) {
  if (exchange.OnLoss() == subtree::OnLoss::kIgnore || !MayExceedHistory(request))
    return std::nullopt;
  Failure failure = exchange.shared.backend.Run(exchange.caller, [&](Connection* connection) {
    return CheckCanBeUndone(connection, request);
  });
  if (failure) failure->metadata.erase("maybe_applied");
  return failure;
}

Failure ReadNode(const Exchange& exchange, v1::GetResponse* node) {
  const auto revision =
      exchange.Has("revision") ? std::optional(exchange.Number("revision")) : std::nullopt;
  return exchange.shared.backend.Use(CallKind::kRead, exchange.caller, [&](Connection* connection) {
    auto read =
        FetchNode(connection, exchange.path, /*without_data=*/exchange.Flag("stat"), revision);
    if (read.ok()) *node = std::move(*read);
    node->mutable_header()->set_cluster_id(connection->cluster());
    return read.status();
  });
}

int32_t PageSizeOf(const Exchange& exchange) {
  return static_cast<int32_t>(
      std::min(exchange.Number("page_size"), static_cast<int64_t>(model::kListPageMax)));
}

absl::Status CheckNullHasNoBody(const Exchange& exchange) {
  return exchange.Flag("null") && !exchange.request.body.empty()
             ? absl::InvalidArgumentError("a request with ?null cannot have a body")
             : absl::OkStatus();
}

absl::StatusOr<v1::CreateRequest> CreateRequestOf(const Exchange& exchange) {
  if (const absl::Status checked = CheckNullHasNoBody(exchange); !checked.ok()) return checked;
  v1::CreateRequest request;
  request.set_path(exchange.path);
  if (!exchange.Flag("null")) request.set_data(exchange.request.body);
  request.set_create_parents(exchange.Flag("parents"));
  request.set_sequential(exchange.Flag("sequential"));
  if (exchange.Flag("container") && exchange.Has("ttl_ms")) {
    return absl::InvalidArgumentError("container and ttl_ms exclude each other");
  }
  if (exchange.Flag("container")) request.set_kind(v1::NODE_KIND_CONTAINER);
  if (exchange.Has("ttl_ms")) request.set_kind(v1::NODE_KIND_TTL);
  request.set_ttl_ms(exchange.Number("ttl_ms"));
  const absl::StatusOr<model::Acl> acl = ParseAclEntries(ValuesOf(exchange.query, "grant"));
  if (!acl.ok()) return acl.status();
  ToProto(*acl, request.mutable_acl());
  return request;
}

Response Created(const v1::CreateResponse& created) {
  Response response = WithETag(created, JsonResponse(ToJson(created), 201));
  response.headers.emplace_back("Location", absl::StrCat("/v1/nodes", EncodePath(created.path())));
  return response;
}

}  // namespace

Response GetData(const Exchange& exchange) {
  v1::GetResponse node;
  if (const Failure failure = ReadNode(exchange, &node)) return ErrorResponse(*failure);
  // A browser saves it instead of showing it, whatever it looks like.
  return WithETag(
      node, {node.has_data() ? 200 : 204,
             {{"Content-Type", "application/octet-stream"}, {"Content-Disposition", "attachment"}},
             node.data()});
}

Response GetJson(const Exchange& exchange) {
  v1::GetResponse node;
  if (const Failure failure = ReadNode(exchange, &node)) return ErrorResponse(*failure);
  return WithViewETag(node, JsonResponse(ToJson(node)));
}

Response GetChildren(const Exchange& exchange) {
  v1::ListRequest request;
  request.set_path(exchange.path);
  request.set_prefix(exchange.Text("prefix"));
  request.set_page_size(PageSizeOf(exchange));
  request.set_with_stat(exchange.Flag("with_stat"));
  request.set_with_data(exchange.Flag("with_data"));
  if (const absl::Status taken = exchange.TakePageToken(&request); !taken.ok()) {
    return Invalid(taken);
  }
  return exchange.Read(&Tree::List, request);
}

Response GetAcl(const Exchange& exchange) {
  if (exchange.Has("revision")) return GetPastAcl(exchange);
  v1::GetAclRequest request;
  request.set_path(exchange.path);
  v1::GetAclResponse acl;
  const Failure failure =
      exchange.shared.backend.Read(exchange.caller, &Tree::GetAcl, request, &acl);
  if (failure) return ErrorResponse(*failure);
  return WithAclETag(acl, JsonResponse(ToJson(acl)));
}

Response GetHistory(const Exchange& exchange) {
  v1::ListChangesRequest request;
  request.set_path(exchange.path);
  request.set_recursive(exchange.Flag("recursive"));
  request.set_start_revision(exchange.Number("start_revision"));
  request.set_end_revision(exchange.Number("end_revision"));
  request.set_newest_first(exchange.Flag("newest_first"));
  request.set_page_size(PageSizeOf(exchange));
  request.set_since_ms(exchange.Number("since_ms"));
  request.set_without_data(exchange.Flag("without_data"));
  if (const absl::Status taken = exchange.TakePageToken(&request); !taken.ok()) {
    return Invalid(taken);
  }
  return exchange.Read(&History::ListChanges, request);
}

// Not a transaction with a compare, which would need the permission to read the node.
Response PutNode(const Exchange& exchange) {
  const absl::StatusOr<v1::CreateRequest> create = CreateRequestOf(exchange);
  if (!create.ok()) return Invalid(create.status());
  WriteCondition condition;
  Failure failure = ResolveCondition(exchange, &condition);
  if (failure) return RefusedWrite(exchange, *failure);
  v1::TransactOperation operation;
  v1::SetRequest& set = *operation.mutable_set();
  set.set_path(exchange.path);
  if (create->has_data()) set.set_data(create->data());
  if (condition.version) set.set_expected_version(*condition.version);

  for (int tries = 0; tries < kPutTriesMax; ++tries) {
    if (!condition.absent) {
      v1::TransactResult result;
      failure = WriteIf(exchange, condition, operation, &result);
      if (!failure) return WithETag(result.set(), JsonResponse(ToJson(result.set())));
      if (condition.exists || failure->reason != "NO_NODE") break;
    }
    v1::CreateResponse created;
    failure = exchange.shared.backend.Write(exchange.caller, &Tree::Create, *create, &created);
    if (!failure) return Created(created);
    if (condition.absent || failure->reason != "NODE_EXISTS") break;
  }
  return RefusedWrite(exchange, *failure);
}

Response PutAcl(const Exchange& exchange) {
  const absl::StatusOr<std::string> text = DecodeUserText(exchange.request.body);
  if (!text.ok()) return Invalid(text.status());
  v1::GetAclResponse given;  // for its field "acl"
  if (const absl::Status read = FromJson(*text, &given); !read.ok()) return Invalid(read);
  WriteCondition condition;
  Failure failure = ResolveCondition(exchange, &condition);
  if (failure) return RefusedWrite(exchange, *failure);
  RecursiveChange change{.operation = {}, .create_revision = condition.create_revision};
  v1::SetAclRequest& request = *change.operation.mutable_set_acl();
  request.set_path(exchange.path);
  *request.mutable_acl() = given.acl();
  request.set_recursive(exchange.Flag("recursive"));
  if (condition.version) request.set_expected_acl_version(*condition.version);
  std::string take_back;
  failure = request.recursive() ? ChangeRecursively(exchange, &change, &take_back)
                                : WriteIf(exchange, condition, change.operation, &change.result);
  if (failure) return RefusedWrite(exchange, *failure);
  v1::SetAclResponse& top = *change.result.mutable_set_acl();
  top.set_changed_count(top.changed_count() + change.batched);
  Json json = ToJson(top);
  if (change.operation.set_acl().recursive()) json["take_back"] = take_back;
  return WithAclETag(top, JsonResponse(json));
}

Response PostNode(const Exchange& exchange) {
  const absl::StatusOr<v1::CreateRequest> request = CreateRequestOf(exchange);
  if (!request.ok()) return Invalid(request.status());
  WriteCondition condition;
  Failure failure = ResolveCondition(exchange, &condition);
  if (failure) return RefusedWrite(exchange, *failure);
  v1::CreateResponse created;
  failure = exchange.shared.backend.Write(exchange.caller, &Tree::Create, *request, &created);
  return failure ? RefusedWrite(exchange, *failure) : Created(created);
}

Response DeleteNode(const Exchange& exchange) {
  WriteCondition condition;
  Failure failure = ResolveCondition(exchange, &condition);
  if (failure) return RefusedWrite(exchange, *failure);
  RecursiveChange change{.operation = {}, .create_revision = condition.create_revision};
  v1::DeleteRequest& request = *change.operation.mutable_delete_();
  request.set_path(exchange.path);
  request.set_recursive(exchange.Flag("recursive"));
  if (condition.version) request.set_expected_version(*condition.version);
  std::string take_back;
  failure = request.recursive() ? ChangeRecursively(exchange, &change, &take_back)
                                : DeleteLeaf(exchange, condition, &change, &take_back);
  if (failure) return RefusedWrite(exchange, *failure);
  v1::DeleteResponse& top = *change.result.mutable_delete_();
  top.set_removed_count(top.removed_count() + change.batched);
  Json json = ToJson(top);
  json["take_back"] = take_back;
  return JsonResponse(json);
}

// The body tells its format. Its Content-Type does not: curl calls everything a form.
Response PostTransaction(const Exchange& exchange) {
  const absl::StatusOr<std::string> text = DecodeUserText(exchange.request.body);
  if (!text.ok()) return Invalid(text.status());
  v1::TransactRequest request;
  if (base::TrimBlanks(*text).find_first_of("{[") == 0) {
    if (const absl::Status read = FromJson(*text, &request); !read.ok()) return Invalid(read);
  } else {
    const absl::StatusOr<TransactionFile> file = ParseTransaction(*text);
    if (!file.ok()) return Invalid(file.status());
    request = ToRequest(*file);
  }
  if (const Failure refusal = CheckNothingIsLost(exchange, request)) return ErrorResponse(*refusal);
  v1::TransactResponse response;
  const Failure failure =
      exchange.shared.backend.Write(exchange.caller, &Tree::Transact, request, &response);
  if (failure) return ErrorResponse(*failure);
  if (!response.compared_true() && request.else_operations().empty()) {
    return ErrorResponse("COMPARE_FAILED",
                         "nothing was done, because a compare is false and the transaction has no "
                         "else branch");
  }
  return JsonResponse(ToJson(response));
}

}  // namespace pando::cli::console
