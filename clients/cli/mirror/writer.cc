#include "cli/mirror/writer.h"

#include <utility>

#include "absl/strings/numbers.h"
#include "base/status.h"
#include "cli/connection/pipeline.h"
#include "cli/copy/node_plan.h"
#include "cli/output/acl_text.h"
#include "cli/output/output.h"
#include "cli/subtree/node.h"
#include "cli/subtree/walk_entry.h"

namespace pando::cli {
namespace {

// Returns the operation that made the transaction fail; null if it was refused as a whole.
const v1::TransactOperation* FailedOperation(const v1::TransactRequest& transact,
                                             const v1::OperationError& error) {
  int index = 0;
  const bool named = absl::SimpleAtoi(ErrorOf(error).Metadata("failed_operation"), &index);
  if (!named || index < 0 || index >= transact.then_operations_size()) return nullptr;
  return &transact.then_operations(index);
}

// Returns true if the node is not in the state that the write expects.
bool IsUnexpected(v1::Reason reason) {
  return reason == v1::REASON_NODE_EXISTS || reason == v1::REASON_NO_NODE ||
         reason == v1::REASON_BAD_VERSION;
}

class NodeWriter {
 public:
  NodeWriter(Connection* connection, const WriteTraffic& traffic)
      : pipeline_(connection), traffic_(traffic) {}

  absl::Status Run() {
    PANDO_RETURN_IF_ERROR(pipeline_.Run([this] {
      std::optional<Write> write = traffic_.next();
      if (!write) return false;
      if (const std::string objection = ObjectionTo(*write); !objection.empty()) {
        Report(*write, {.refusal = objection});
      } else {
        SendWrite({.write = *std::move(write)});
      }
      return true;
    }));
    return stopped_;
  }

 private:
  // A Job tracks one write. It has only one operation in flight at a time.
  struct Job {
    Write write;
    std::optional<Write> revised;  // once the node has been read
    std::optional<subtree::Node> found;
    std::string obstacle;  // why the Stat was refused; the next attempt leaves it out

    const Write& current() const { return revised ? *revised : write; }
    bool with_stat() const { return write.sets_stat && obstacle.empty(); }
  };

  void SendWrite(Job job) {
    v1::PipelineOperation operation = OperationOf(job);
    pipeline_.Send(std::move(operation),
                   [this, job = std::move(job)](const Pipeline::Answer& answer) mutable {
                     TakeWriteResult(std::move(job), answer.operation, answer.result);
                     return stopped_;
                   });
  }

  // Reads the node's data, or its ACL if the job has the data.
  void SendRead(Job job) {
    v1::PipelineOperation operation;
    *(job.found ? operation.mutable_get_acl()->mutable_path()
                : operation.mutable_get()->mutable_path()) = job.write.path;
    pipeline_.Send(std::move(operation),
                   [this, job = std::move(job)](const Pipeline::Answer& answer) mutable {
                     TakeReadResult(std::move(job), answer.result);
                     return stopped_;
                   });
  }

  v1::PipelineOperation OperationOf(const Job& job) const {
    const Write& write = job.current();
    v1::PipelineOperation operation;
    v1::TransactRequest transact;
    if (traffic_.prepend) traffic_.prepend(write, &transact);
    AppendOperations(write, job.with_stat(), &transact);
    if (traffic_.dry_run) {
      // The root cannot have both versions, so at least one of these checks fails.
      for (const int64_t version : {0, 1}) {
        v1::CheckOperation& check = *transact.add_then_operations()->mutable_check();
        check.set_path("/");
        check.set_expected_version(version);
      }
    }
    if (write.is_new && transact.then_operations_size() == 1) {
      // A plain create costs the servers less than a transaction.
      *operation.mutable_create() =
          std::move(*transact.mutable_then_operations(0)->mutable_create());
    } else {
      *operation.mutable_transact() = std::move(transact);
    }
    return operation;
  }

  void TakeWriteResult(Job job, const v1::PipelineOperation& operation,
                       const v1::PipelineResult& result) {
    if (!result.has_error()) return Succeed(job);
    const v1::Reason reason = result.error().reason();
    const v1::TransactOperation* failed = FailedOperation(operation.transact(), result.error());
    const Write::Kind kind = job.write.kind;
    if (kind == Write::Kind::kRemove && reason == v1::REASON_NO_NODE) return Succeed(job);
    // These errors are expected in a dry run: either its own checks have failed, or the target
    // lacks the run's earlier writes.
    if (traffic_.dry_run && ((failed != nullptr && failed->has_check()) || IsUnexpected(reason) ||
                             reason == v1::REASON_NOT_EMPTY)) {
      return Succeed(job);
    }
    if (kind != Write::Kind::kCount && IsUnexpected(reason) && !job.revised)
      return SendRead(std::move(job));
    const bool is_of_stat = failed != nullptr && failed->has_import_stat();
    if (kind == Write::Kind::kRemove || !job.with_stat() || !is_of_stat)
      return Fail(job, result.error());
    job.obstacle = DescribeOperationError(ErrorOf(result.error()));
    WriteRest(std::move(job));
  }

  void TakeReadResult(Job job, const v1::PipelineResult& result) {
    if (result.has_get()) {
      job.found.emplace(subtree::NodeOf(result.get().stat())).data = DataOf(result.get());
      return SendRead(std::move(job));
    }
    const v1::Reason reason = result.error().reason();
    if (result.has_error() && reason != v1::REASON_NO_NODE) return Fail(job, result.error());
    std::optional<subtree::Node> found = std::exchange(job.found, std::nullopt);
    if (result.has_error()) found.reset();
    if (found) found->acl = ToModel(result.get_acl().acl());
    job.revised = Revised(job.write, found);
    WriteRest(std::move(job));
  }

  // Sends the job's current write, unless nothing is left of it.
  void WriteRest(Job job) {
    const Write& write = job.current();
    if (!write.is_new && ReachedBy(write, job.with_stat()) == write.before) return Succeed(job);
    SendWrite(std::move(job));
  }

  void Succeed(const Job& job) {
    Report(job.write,
           {.reached = ReachedBy(job.current(), job.with_stat()), .obstacle = job.obstacle});
  }
  void Fail(const Job& job, const v1::OperationError& error) {
    Report(job.write, {.refusal = DescribeOperationError(ErrorOf(error))});
  }
  void Report(const Write& write, const WriteReport& outcome) {
    stopped_.Update(traffic_.on_outcome(write, outcome));
  }

  Pipeline pipeline_;
  const WriteTraffic& traffic_;
  absl::Status stopped_;
};

}  // namespace

absl::Status RunWrites(Connection* connection, const WriteTraffic& traffic) {
  return NodeWriter(connection, traffic).Run();
}

}  // namespace pando::cli
