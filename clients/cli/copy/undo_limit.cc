#include "cli/copy/undo_limit.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "base/status.h"
#include "cli/connection/pipeline.h"
#include "cli/copy/consent.h"
#include "cli/copy/recursive_plan.h"
#include "cli/subtree/history_reach.h"
#include "model/limits.h"

namespace pando::cli {
namespace {

using Branch = google::protobuf::RepeatedPtrField<v1::TransactOperation>;
using SizesByPath = std::map<std::string, uint64_t>;

bool IsRecursiveChange(const v1::TransactOperation& operation) {
  return operation.delete_().recursive() || operation.set_acl().recursive();
}

// Returns the node whose data or ACL the operation replaces or deletes, or null.
const std::string* ChangedPathOf(const v1::TransactOperation& operation) {
  if (operation.has_set()) return &operation.set().path();
  if (operation.has_delete_()) return &operation.delete_().path();
  return operation.has_set_acl() ? &operation.set_acl().path() : nullptr;
}

// The history keeps the earlier state of a single node, whatever its size.
bool BranchMayExceedHistory(const Branch& branch) {
  return std::ranges::any_of(branch, IsRecursiveChange) ||
         std::ranges::count_if(branch, ChangedPathOf) > 1;
}

// Returns the sizes of the nodes that `branch` changes one by one. A missing node has the size 0,
// and an unreadable one is assumed to be as large as the default limit allows.
absl::StatusOr<SizesByPath> FetchChangedSizes(Connection* connection, const Branch& branch) {
  SizesByPath sizes;
  for (const v1::TransactOperation& operation : branch) {
    const std::string* const path = ChangedPathOf(operation);
    if (path != nullptr && !IsRecursiveChange(operation)) sizes[*path] = 0;
  }
  auto next = sizes.begin();
  Pipeline pipeline(connection, /*reads=*/true);
  PANDO_RETURN_IF_ERROR(pipeline.Run([&] {
    if (next == sizes.end()) return false;
    v1::PipelineOperation operation;
    operation.mutable_get()->set_path(next->first);
    operation.mutable_get()->set_without_data(true);
    pipeline.Send(std::move(operation), [node = next++](const Pipeline::Answer& answer) {
      const v1::Reason reason = answer.result.error().reason();
      const bool is_unknown = answer.result.has_error() && reason != v1::REASON_NO_NODE &&
                              reason != v1::REASON_INVALID_PATH;
      node->second = is_unknown ? model::kValueBytesDefault
                                : static_cast<uint64_t>(answer.result.get().stat().data_length());
      return absl::OkStatus();
    });
    return true;
  }));
  return sizes;
}

// Returns what a recursive change takes of the change log, or an error if that change alone could
// not be undone. A change that the servers would refuse takes nothing.
absl::StatusOr<uint64_t> MeasureRecursiveChange(Connection* connection,
                                                const v1::TransactOperation& operation,
                                                bool is_atomic = true) {
  CopyPlan plan;
  absl::Status planned =
      PlanRecursiveChange(connection, {.operation = operation},
                          {.show_progress = true, .atomic_only = is_atomic}, &plan);
  if (!planned.ok()) {
    if (connection->refusal().reason.empty()) return planned;
    return 0;
  }
  PANDO_RETURN_IF_ERROR(CheckConsent(plan));
  return plan.recursive->logged_bytes;
}

// Adds up the earlier data in the order of the operations, as the servers do. They stop keeping
// data that is overwritten much sooner than data that is deleted.
absl::Status CheckBranchCanBeUndone(Connection* connection, const Branch& branch) {
  if (!BranchMayExceedHistory(branch)) return absl::OkStatus();
  absl::StatusOr<SizesByPath> sizes = FetchChangedSizes(connection, branch);
  if (!sizes.ok()) return sizes.status();
  uint64_t kept_bytes = 0;
  uint64_t logged_bytes = 0;
  const std::string* last_path = nullptr;
  for (const v1::TransactOperation& operation : branch) {
    const std::string* const path = ChangedPathOf(operation);
    if (path == nullptr) continue;
    last_path = path;
    const absl::StatusOr<uint64_t> bytes = IsRecursiveChange(operation)
                                               ? MeasureRecursiveChange(connection, operation)
                                               : absl::StatusOr<uint64_t>(sizes->at(*path));
    if (!bytes.ok()) return bytes.status();
    logged_bytes += *bytes + operation.ByteSizeLong() + subtree::kLoggedChangeBytes;
    if (operation.has_set_acl()) continue;
    const uint64_t bytes_max = operation.has_set() ? subtree::kUndoableRequestBytesMax
                                                   : subtree::kUndoableDeletionBytesMax;
    if (kept_bytes > 0 && *bytes > 0 && kept_bytes + *bytes > bytes_max) {
      return CheckNoLoss("it replaces or deletes more data than the history keeps of one request");
    }
    kept_bytes += *bytes;
    (*sizes)[*path] = operation.set().data().size();
  }
  return CheckCanBeUndone(connection, *last_path, logged_bytes);
}

}  // namespace

absl::Status CheckCanBeUndone(Connection* connection, const std::string& path,
                              uint64_t logged_bytes) {
  const absl::StatusOr<std::string> loss =
      subtree::WhyHistoryCannotKeep(connection, path, logged_bytes);
  return loss.ok() ? CheckNoLoss(*loss) : loss.status();
}

absl::Status CheckCanBeUndone(Connection* connection, const v1::TransactRequest& request) {
  PANDO_RETURN_IF_ERROR(CheckBranchCanBeUndone(connection, request.then_operations()));
  return CheckBranchCanBeUndone(connection, request.else_operations());
}

absl::Status CheckDeletionsCanBeUndone(Connection* connection,
                                       const std::vector<std::string>& paths, bool recursive) {
  Branch deletions;
  for (const std::string& path : std::set(paths.begin(), paths.end())) {
    v1::DeleteRequest& deletion = *deletions.Add()->mutable_delete_();
    deletion.set_path(path);
    deletion.set_recursive(recursive);
  }
  const absl::StatusOr<SizesByPath> sizes = FetchChangedSizes(connection, deletions);
  if (!sizes.ok()) return sizes.status();
  uint64_t logged_bytes = 0;
  for (const v1::TransactOperation& deletion : deletions) {
    const std::string& path = deletion.delete_().path();
    const absl::StatusOr<uint64_t> bytes =
        recursive ? MeasureRecursiveChange(connection, deletion, /*is_atomic=*/false)
                  : sizes->at(path) + path.size() + subtree::kLoggedChangeBytes;
    if (!bytes.ok()) return bytes.status();
    logged_bytes += *bytes;
  }
  return CheckCanBeUndone(connection, paths.back(), logged_bytes);
}

bool MayExceedHistory(const v1::TransactRequest& request) {
  return BranchMayExceedHistory(request.then_operations()) ||
         BranchMayExceedHistory(request.else_operations());
}

}  // namespace pando::cli
