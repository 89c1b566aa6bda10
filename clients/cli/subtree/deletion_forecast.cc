#include "cli/subtree/deletion_forecast.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "acl/scheme.h"
#include "base/status.h"
#include "cli/connection/pipeline.h"
#include "cli/connection/server_error.h"
#include "cli/output/acl_text.h"
#include "cli/output/output.h"
#include "cli/subtree/history_reach.h"
#include "cli/subtree/node.h"
#include "cli/subtree/survey.h"

namespace pando::cli {
namespace {

// A change takes about this much of the change log besides its path and its data.
constexpr uint64_t kLoggedChangeBytes = 100;

// Returns a transaction that always fails: with the error of `request`, or else with NO_NODE when
// it deletes the node again.
v1::TransactRequest RehearsalOf(const v1::DeleteRequest& request) {
  v1::TransactRequest rehearsal;
  for (int i = 0; i < 2; ++i) *rehearsal.add_then_operations()->mutable_delete_() = request;
  return rehearsal;
}

absl::Status CheckDeletionIsAllowed(Connection* connection, const v1::DeleteRequest& request) {
  v1::TransactResponse response;
  absl::Status sent = connection->Call(CallKind::kRepeatableWrite, &v1::TreeService::Stub::Transact,
                                       RehearsalOf(request), &response);
  ServerError refusal = connection->refusal();
  if (refusal.reason.empty()) return sent;
  if (refusal.reason == "NO_NODE" || refusal.reason == "TOO_LARGE") return absl::OkStatus();
  refusal.metadata.erase("branch");
  refusal.metadata.erase("failed_operation");
  return FinalStatus(refusal, /*is_write=*/true);
}

// Returns one of the unreadable `nodes` that has children, or "".
absl::StatusOr<std::string> FindUnreadableParent(Connection* connection,
                                                 const std::vector<SurveyedNode>& nodes) {
  std::string parent;
  auto next = nodes.begin();
  Pipeline pipeline(connection);
  PANDO_RETURN_IF_ERROR(pipeline.Run([&] {
    if (next == nodes.end() || !parent.empty()) return false;
    v1::DeleteRequest request;
    request.set_path(next->path);
    v1::PipelineOperation operation;
    *operation.mutable_transact() = RehearsalOf(request);
    pipeline.Send(std::move(operation), [&parent, node = next++](const Pipeline::Answer& answer) {
      if (parent.empty() && answer.result.error().reason() == v1::REASON_NOT_EMPTY)
        parent = node->path;
      return absl::OkStatus();
    });
    return true;
  }));
  return parent;
}

}  // namespace

absl::StatusOr<DeletionForecast> ForecastDeletion(Connection* connection,
                                                  const v1::DeleteRequest& request) {
  const std::string& top = request.path();
  DeletionForecast forecast;
  if (top == "/") return forecast;  // the server refuses
  // A server that lags may lack a part of the subtree.
  PANDO_RETURN_IF_ERROR(subtree::SyncedRevision(connection).status());

  uint64_t nodes = 0;
  uint64_t data_bytes = 0;
  uint64_t logged_bytes = 0;
  model::Acl last_acl;
  bool has_read_top = false;
  const auto count = [&](const v1::WalkEntry& node) -> absl::StatusOr<bool> {
    ++nodes;
    has_read_top = has_read_top || node.path() == top;
    const auto bytes = static_cast<uint64_t>(node.stat().data_length());
    data_bytes += bytes;
    logged_bytes += bytes + node.path().size() + kLoggedChangeBytes;
    const model::Acl before = std::exchange(last_acl, ToModel(node.acl()));
    // The log has an ACL once for a run of nodes that share it.
    if (last_acl != before) logged_bytes += acl::BytesOf(last_acl);
    if (forecast.warning.empty() && subtree::HidesHashes(last_acl))
      forecast.warning = "only a client with ADMIN permission can bring back " + node.path();
    return false;
  };
  absl::StatusOr<std::vector<SurveyedNode>> unreadable = SurveyDescendants(connection, top, count);
  if (!unreadable.ok()) return unreadable.status();
  if (!has_read_top) unreadable->push_back({.path = top, .readable = false});

  if (nodes > 1 && data_bytes > subtree::kUndoableRequestBytesMax) {
    forecast.atomic_loss =
        absl::StrCat("it has ", BytesText(data_bytes), " of data, and the history keeps ",
                     BytesText(subtree::kUndoableRequestBytesMax), " of one request");
  }
  absl::StatusOr<std::string> too_large =
      subtree::WhyHistoryCannotKeep(connection, top, logged_bytes);
  if (!too_large.ok()) return too_large.status();
  forecast.loss = *std::move(too_large);
  if (unreadable->empty() && forecast.atomic_loss.empty() && forecast.loss.empty()) return forecast;

  PANDO_RETURN_IF_ERROR(CheckDeletionIsAllowed(connection, request));
  if (unreadable->empty()) return forecast;
  const std::string& example = unreadable->front().path;
  forecast.warning = absl::StrCat("only a client that may read ", example, " can bring it back");
  if (has_read_top)
    forecast.atomic_loss = "you may not read " + example + ", so its size is unknown";
  const absl::StatusOr<std::string> parent = FindUnreadableParent(connection, *unreadable);
  if (!parent.ok()) return parent.status();
  if (!parent->empty()) {
    forecast.loss = absl::StrCat("the ACL of ", *parent,
                                 " does not let you list its children, so their size is unknown");
  }
  return forecast;
}

}  // namespace pando::cli
