#include "cli/copy/plan_writer.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "base/status.h"
#include "cli/output/progress.h"
#include "cli/subtree/path_order.h"
#include "cli/subtree/reads.h"
#include "model/limits.h"

namespace pando::cli {
namespace {

constexpr size_t kFirstBatchNodes = 4;
// The oldest servers take 4,096 operations in a transaction.
constexpr size_t kBatchNodesMax = 1'024;
// A batch is smaller than what the history keeps of one request, and short enough not to hold up
// other clients.
constexpr size_t kBatchBytesMax = model::kMiB;
// A transaction whose compare is false is treated as a refusal with this reason.
constexpr char kCompareFailed[] = "COMPARE_FAILED";
// The writer gives up after this many refusals in a row. Each costs a request, and so many must
// have a common cause, such as a quota.
constexpr int kRefusalsInARowMax = 1'000;
// Each node that another client has deleted costs a request. After this many, a new plan is
// quicker.
constexpr int kGoneNodesPerPlanMax = 1'000;

// Returns true if the tree is not as the plan has found it.
bool IsConflict(const std::string& reason) {
  return reason == kCompareFailed || reason == "BAD_VERSION" || reason == "NODE_EXISTS" ||
         reason == "NO_NODE" || reason == "NOT_EMPTY" || reason == "NO_PARENT";
}

bool NeedsNewPlan(const CopyPlan& plan, const std::string& reason) {
  if (plan.purpose == CopyPurpose::kCopy) return reason == "NODE_EXISTS";
  return plan.options.scope == CopyScope::kMissing && !plan.options.atomic_only &&
         IsConflict(reason);
}

// If the servers refuse the transaction, this returns OK and gives `*refusal` a reason.
absl::Status SendTransaction(Connection* connection, v1::TransactRequest request,
                             v1::TransactResponse* response, ServerError* refusal) {
  absl::Status sent = connection->Call(CallKind::kWrite, &v1::TreeService::Stub::Transact,
                                       std::move(request), response);
  if (sent.ok() && !response->compared_true()) refusal->reason = kCompareFailed;
  const ServerError& error = connection->refusal();
  if (error.reason.empty() || error.reason == "SESSION_EXPIRED") return sent;
  // After a lost attempt, the outcome stays unknown unless the error names a failed operation. In a
  // session, such an error is the outcome of the earlier attempts too.
  if (absl::IsAborted(sent) && error.Metadata("failed_operation").empty()) return sent;
  *refusal = error;
  return absl::OkStatus();
}

absl::Status WriteAtomically(Connection* connection, CopyPlan* plan) {
  v1::TransactRequest request;
  // A move deletes first, so that it needs no room in a quota for both subtrees.
  for (subtree::Spool* phase : {&plan->source_removals, &plan->writes, &plan->last_acls}) {
    PANDO_RETURN_IF_ERROR(phase->ForEach([&](const std::string&, const std::string& value) {
      const Write write = plan->WriteOf(value).write;
      AppendOperations(write, write.sets_stat, &request);
      return absl::OkStatus();
    }));
  }
  v1::TransactResponse response;
  ServerError refusal;
  absl::Status sent = SendTransaction(connection, std::move(request), &response, &refusal);
  if (refusal.reason.empty()) {
    if (sent.ok() || absl::IsAborted(sent)) plan->has_written = true;
    return sent;
  }
  const std::string what =
      refusal.reason == kCompareFailed ? "the subtree" : refusal.Metadata("path");
  if (NeedsNewPlan(*plan, refusal.reason)) return absl::AlreadyExistsError(what);
  return absl::FailedPreconditionError(
      IsConflict(refusal.reason)
          ? "nothing was written, because another client has changed " + what + " meanwhile"
          : "nothing was written: " + DescribeOperationError(refusal));
}

// Conflicts get their own texts, because the server's advice is written for single commands.
std::string FailureText(const ServerError& error) {
  if (error.reason == "NO_PARENT") return "its parent is missing";
  if (error.reason == "NOT_EMPTY") return "a node below it is new or was not deleted";
  return IsConflict(error.reason) ? "another client has changed it meanwhile"
                                  : DescribeOperationError(error);
}

// PhaseWriter writes the nodes of one phase in order, with one transaction for each batch of them.
//
// Only one batch is under way at a time, so a refusal cannot reorder the writes, and a killed
// command leaves at most one batch in flight. A refused batch is shortened and resent until the
// refused node is its first, which tells what node has failed. Batches grow while they are answered
// quickly, which also fits them to slow links and to the rate of a namespace.
class PhaseWriter {
 public:
  PhaseWriter(Connection* connection, CopyPlan* plan, const OnWritten& on_written)
      : connection_(connection), plan_(*plan), on_written_(on_written) {}

  absl::Status Run(subtree::Spool* phase) {
    if (phase->size() == 0) return absl::OkStatus();
    if (plan_.options.show_progress) progress_.emplace(phase->size());
    subtree::Spool::Reader writes(phase);
    batch_nodes_ = kFirstBatchNodes;
    absl::Status sent;
    while (sent.ok()) {
      v1::TransactRequest request;
      const size_t count = FillBatch(&writes, /*of_last_acls=*/phase == &plan_.last_acls, &request);
      if (count == 0) break;
      sent = SendBatch(std::move(request), count);
    }
    progress_.reset();
    if (absl::IsAborted(sent)) plan_.has_written = true;
    return sent.ok() ? writes.status() : sent;
  }

 private:
  bool moves() const { return plan_.purpose == CopyPurpose::kMove; }

  // Returns the number of nodes in the batch, which are the first of `pending_`.
  size_t FillBatch(subtree::Spool::Reader* writes, bool of_last_acls,
                   v1::TransactRequest* request) {
    size_t count = 0;
    for (size_t bytes = 0; count < batch_nodes_; ++count) {
      while (count == pending_.size() && writes->Next()) {
        if (!of_last_acls || !refused_.contains(writes->path()))
          Enqueue(plan_.WriteOf(writes->value()));
      }
      if (count == pending_.size() || (moves() && plan_.counts.failed > 0)) break;
      bytes += pending_[count].weight;
      if (count > 0 && bytes > kBatchBytesMax) break;
      AppendOperations(pending_[count].write, pending_[count].write.sets_stat, request);
    }
    return count;
  }

  // The nodes that stay in `pending_` are sent again.
  absl::Status SendBatch(v1::TransactRequest request, size_t count) {
    const bool has_one_operation_each = std::cmp_equal(request.then_operations_size(), count);
    v1::TransactResponse response;
    ServerError refusal;
    const Connection::Clock::time_point sent = Connection::Clock::now();
    absl::Status outcome = SendTransaction(connection_, std::move(request), &response, &refusal);
    if (!outcome.ok()) {
      refusal = connection_->refusal();
      // Writing a file twice does no harm, so TOO_LARGE counts even if an earlier attempt was lost.
      if (!plan_.options.from_folder || refusal.reason != "TOO_LARGE") return outcome;
    }
    const bool was_quick = Connection::Clock::now() - sent < connection_->options().timeout / 10;
    const bool was_written = refusal.reason.empty();
    batch_nodes_ =
        std::clamp<size_t>(was_written && was_quick ? 2 * count : count / 2, 1, kBatchNodesMax);
    if (was_written) return OnBatchWritten(count, response);
    size_t failed = 0;
    const bool knows_node =
        count == 1 ||
        (has_one_operation_each && absl::SimpleAtoi(refusal.Metadata("failed_operation"), &failed));
    if (failed > 0) batch_nodes_ = std::min(failed, count - 1);
    return knows_node && failed == 0 ? OnRefused(refusal) : absl::OkStatus();
  }

  void Enqueue(PlannedWrite next) {
    const bool lacks_parent = !uncreated_.empty() && subtree::IsBelow(next.write.path, uncreated_);
    const std::string objection = lacks_parent ? "its parent is missing" : ObjectionTo(next.write);
    if (objection.empty()) return pending_.push_back(std::move(next));
    Refuse(next.write, objection);
  }

  absl::Status OnBatchWritten(size_t count, const v1::TransactResponse& response) {
    plan_.has_written = true;
    if (plan_.recursive) {
      for (const v1::TransactResult& one : response.results())
        plan_.recursive->batched += one.delete_().removed_count() + one.set_acl().changed_count();
    }
    refusals_in_a_row_ = 0;
    for (; count > 0; --count, pending_.pop_front()) {
      const PlannedWrite& done = pending_.front();
      if (progress_) progress_->Step(done.write.bytes());
      PANDO_RETURN_IF_ERROR(on_written_(done.write, response.header().revision()));
    }
    return absl::OkStatus();
  }

  // Handles a refused node of a recursive change. The change goes on if the node is gone already,
  // or if it has too many descendants for one request, which is noted in `blocked`. Any other
  // refusal ends the change.
  absl::Status OnRefusedPart(const ServerError& error, RecursiveChange* change) {
    const std::string path = std::move(pending_.front().write.path);
    pending_.pop_front();
    if (progress_) progress_->Step(0);
    if (error.reason == "NO_NODE") {
      const bool is_outdated = ++change->gone == kGoneNodesPerPlanMax && change->deletes();
      return is_outdated ? absl::AlreadyExistsError(path) : absl::OkStatus();
    }
    if (error.reason != "TOO_LARGE")
      return absl::FailedPreconditionError(DescribeOperationError(error));
    if (change->blocked.empty()) change->blocked = path;
    return absl::OkStatus();
  }

  absl::Status OnRefused(const ServerError& error) {
    if (plan_.recursive) return OnRefusedPart(error, &*plan_.recursive);
    PlannedWrite& first = pending_.front();
    if (plan_.options.from_folder && error.reason == "NODE_EXISTS" && first.write.data) {
      first.write.is_new = first.write.sets_acl = false;
      return absl::OkStatus();
    }
    if (plan_.options.from_folder && error.reason == "TOO_LARGE" && first.write.data) {
      plan_.too_large.emplace_back(first.write.path, first.write.bytes());
      pending_.pop_front();
      return absl::OkStatus();
    }
    if (NeedsNewPlan(plan_, error.reason)) {
      plan_.resumes_at = std::max(plan_.resumes_at, first.write.path, PathBefore);
      return absl::AlreadyExistsError(first.write.path);
    }
    const Write write = std::move(first.write);
    pending_.pop_front();
    // A node that is already gone counts as deleted. The exception is a persistent node of a move:
    // another client has deleted that, while the ensemble itself deletes containers and TTL nodes.
    if (write.kind == Write::Kind::kRemove && error.reason == kCompareFailed &&
        (!moves() || write.node_kind != model::NodeKind::kPersistent)) {
      const absl::StatusOr<bool> exists = NodeExists(connection_, write.path);
      if (!exists.value_or(false)) return exists.status();
    }
    if (!moves() && (error.reason == "NO_SPACE" || ++refusals_in_a_row_ > kRefusalsInARowMax))
      return absl::FailedPreconditionError(FailureText(error));
    Refuse(write, FailureText(error));
    if (!write.is_new || error.reason == "NODE_EXISTS") return absl::OkStatus();
    uncreated_ = write.path;
    for (PlannedWrite& later : std::exchange(pending_, {})) Enqueue(std::move(later));
    return absl::OkStatus();
  }

  void Refuse(const Write& write, const std::string& reason) {
    if (progress_) progress_->Step(0);
    if (plan_.last_acls.size() > 0) refused_.insert(write.path);
    uint64_t& planned = CountOf(write, &plan_.counts);
    if (planned > 0) --planned;
    plan_.AddFailure(write.path, reason);
  }

  Connection* const connection_;
  CopyPlan& plan_;
  const OnWritten& on_written_;
  std::optional<Progress> progress_;
  std::deque<PlannedWrite> pending_;
  size_t batch_nodes_ = 0;  // the most nodes that the next batch may have
  int refusals_in_a_row_ = 0;
  std::string uncreated_;  // This is the last node that could not be created, or "".
  // The writes of these nodes were refused, so they still have their old data, and must not get the
  // ACL that was meant for the new data.
  std::set<std::string> refused_;
};

}  // namespace

uint64_t& CountOf(const Write& write, CopyCounts* counts) {
  if (write.kind == Write::Kind::kRemove) return counts->deleted;
  return write.is_new ? counts->created : counts->updated;
}

absl::Status WritePlan(Connection* connection, CopyPlan* plan, const OnWritten& on_written) {
  if (plan->writes.size() + plan->last_acls.size() == 0) return absl::OkStatus();
  if (plan->atomic()) return WriteAtomically(connection, plan);
  PhaseWriter writer(connection, plan, on_written);
  absl::Status copied = writer.Run(&plan->writes);
  if (copied.ok()) copied = writer.Run(&plan->last_acls);
  if (plan->purpose == CopyPurpose::kMove || plan->recursive || absl::IsAlreadyExists(copied))
    return copied;
  return base::Annotate(copied, "the copy is incomplete, run the command again");
}

absl::Status WriteSourceRemovals(Connection* connection, CopyPlan* plan,
                                 const OnWritten& on_written) {
  return PhaseWriter(connection, plan, on_written).Run(&plan->source_removals);
}

}  // namespace pando::cli
