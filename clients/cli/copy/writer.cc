#include "cli/copy/writer.h"

#include <deque>
#include <utility>

#include "absl/strings/numbers.h"
#include "base/status.h"
#include "cli/connection/pipeline.h"
#include "cli/output/acl_text.h"
#include "cli/output/output.h"
#include "cli/subtree/node.h"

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

bool IsResultOf(const Write& write, const FoundNode& found) {
  if (write.kind == Write::Kind::kRemove) return !found.exists;
  return found.exists && (!write.sets_data || found.data == write.data) &&
         (!write.sets_acl || !subtree::AclsDiffer(found.acl, write.acl));
}

class NodeWriter {
 public:
  explicit NodeWriter(const WriteTraffic& traffic) : traffic_(traffic) {}

  absl::Status Run(Connection* connection) {
    PipelineTraffic pipeline;
    pipeline.next = [this]() -> std::optional<v1::PipelineOperation> {
      std::optional<Job> job = NextJob();
      if (!job) return std::nullopt;
      return OperationOf(sent_.emplace_back(*std::move(job)));
    };
    pipeline.on_result = [this](const v1::PipelineOperation& operation,
                                const v1::PipelineResult& result) {
      Job job = std::move(sent_.front());
      sent_.pop_front();
      if (job.step == Step::kWrite) {
        TakeWriteResult(std::move(job), operation, result);
      } else {
        TakeReadResult(std::move(job), result);
      }
      return stopped_;
    };
    PANDO_RETURN_IF_ERROR(RunPipeline(connection, pipeline));
    return stopped_;
  }

 private:
  enum class Step { kWrite, kReadData, kReadAcl };
  // A write has one operation at a time.
  struct Job {
    Write write;
    std::optional<Write> revised;  // once the node has been read
    Step step = Step::kWrite;
    FoundNode found;
    std::string obstacle;  // why the Stat was refused; the next attempt leaves it out

    const Write& current() const { return revised ? *revised : write; }
    bool with_stat() const { return write.sets_stat && obstacle.empty(); }
  };

  std::optional<Job> NextJob() {
    if (!follow_ups_.empty()) {
      Job job = std::move(follow_ups_.front());
      follow_ups_.pop_front();
      return job;
    }
    while (std::optional<Write> write = traffic_.next()) {
      const std::string objection = ObjectionTo(*write);
      if (objection.empty()) return Job{.write = *std::move(write)};
      Report(*write, {.refusal = objection});
    }
    return std::nullopt;
  }

  v1::PipelineOperation OperationOf(const Job& job) const {
    const Write& write = job.current();
    v1::PipelineOperation operation;
    if (job.step == Step::kReadData) {
      operation.mutable_get()->set_path(write.path);
      return operation;
    }
    if (job.step == Step::kReadAcl) {
      operation.mutable_get_acl()->set_path(write.path);
      return operation;
    }
    v1::TransactRequest transact;
    if (traffic_.prepend) traffic_.prepend(write, &transact);
    AppendOperations(write, job.with_stat(), &transact);
    if (traffic_.dry_run) {
      // At least one of these fails.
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
    if (result.has_transact() && !result.transact().compared_true())
      return FollowUp(std::move(job), Step::kReadData);
    if (!result.has_error()) return Succeed(job);
    const v1::Reason reason = result.error().reason();
    const v1::TransactOperation* failed = FailedOperation(operation.transact(), result.error());
    const Write::Kind kind = job.write.kind;
    if (kind == Write::Kind::kRemove && reason == v1::REASON_NO_NODE) return Succeed(job);
    // A dry run finds the target without its earlier writes.
    if (traffic_.dry_run && ((failed != nullptr && failed->has_check()) || IsUnexpected(reason) ||
                             reason == v1::REASON_NOT_EMPTY)) {
      return Succeed(job);
    }
    if (kind != Write::Kind::kCount && IsUnexpected(reason) && !job.revised)
      return FollowUp(std::move(job), Step::kReadData);
    const bool is_unsupported = reason == v1::REASON_INVALID_ARGUMENT;
    const bool is_of_stat = is_unsupported || (failed != nullptr && failed->has_import_stat());
    if (kind == Write::Kind::kRemove || !job.with_stat() || !is_of_stat)
      return Fail(job, result.error());
    job.obstacle = is_unsupported ? "Pando cannot raise counters until all its servers are upgraded"
                                  : DescribeOperationError(ErrorOf(result.error()));
    WriteRest(std::move(job));
  }

  void TakeReadResult(Job job, const v1::PipelineResult& result) {
    if (result.has_get()) {
      job.found.data = DataOf(result.get());
      job.found.counters = CountersOf(result.get().stat());
      return FollowUp(std::move(job), Step::kReadAcl);
    }
    const v1::Reason reason = result.error().reason();
    // The ACL that a write has given its new node may keep this client from reading it.
    if (job.write.hides_node && reason == v1::REASON_PERMISSION_DENIED) return Succeed(job);
    if (result.has_error() && reason != v1::REASON_NO_NODE) return Fail(job, result.error());
    job.found.exists = result.has_get_acl();
    job.found.acl = ToModel(result.get_acl().acl());
    if (traffic_.revise) {
      job.revised = traffic_.revise(job.write, std::move(job.found));
      return WriteRest(std::move(job));
    }
    if (IsResultOf(job.write, job.found)) return Succeed(job);
    Report(job.write, {.refusal = "another client has changed it meanwhile"});
  }

  // Sends the job's current write, unless nothing is left of it.
  void WriteRest(Job job) {
    const Write& write = job.current();
    if (!write.is_new && ReachedBy(write, job.with_stat()) == write.before) return Succeed(job);
    FollowUp(std::move(job), Step::kWrite);
  }

  void FollowUp(Job job, Step step) {
    job.step = step;
    follow_ups_.push_back(std::move(job));
  }

  void Succeed(const Job& job) {
    Report(job.write,
           {.reached = ReachedBy(job.current(), job.with_stat()), .obstacle = job.obstacle});
  }
  void Fail(const Job& job, const v1::OperationError& error) {
    Report(job.write, {.refusal = DescribeOperationError(ErrorOf(error)), .error = ErrorOf(error)});
  }
  void Report(const Write& write, const WriteReport& outcome) {
    stopped_.Update(traffic_.on_outcome(write, outcome));
  }

  const WriteTraffic& traffic_;
  std::deque<Job> follow_ups_;  // sent before new writes
  std::deque<Job> sent_;
  absl::Status stopped_;
};

}  // namespace

absl::Status RunWrites(Connection* connection, const WriteTraffic& traffic) {
  return NodeWriter(traffic).Run(connection);
}

std::string DescribeOperationError(ServerError error) {
  error.metadata.erase("branch");
  error.metadata.erase("failed_operation");
  return Describe(error);
}

}  // namespace pando::cli
