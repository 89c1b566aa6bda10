#include "cli/copy/plan_writer.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/copy/writer.h"
#include "cli/output/progress.h"

namespace pando::cli {
namespace {

Write WriteOf(const CopyPlan& plan, std::string_view encoded) {
  Write write = DecodeWrite(encoded);
  write.checks_acl_version = plan.checks_acl_versions;
  return write;
}

// Sets `*is_conflict` if nothing was written because another client has changed a node.
absl::Status WriteAtomically(Connection* connection, CopyPlan* plan, bool* is_conflict) {
  v1::TransactRequest request;
  // A move deletes first, so that it needs no room in a quota for both subtrees.
  for (subtree::Spool* phase : {&plan->source_removals, &plan->writes, &plan->last_acls}) {
    PANDO_RETURN_IF_ERROR(phase->ForEach([&](const std::string&, const std::string& value) {
      const Write write = WriteOf(*plan, value);
      AppendOperations(write, write.sets_stat, &request);
      return absl::OkStatus();
    }));
  }
  v1::TransactResponse response;
  absl::Status sent = connection->Call(CallKind::kWrite, &v1::TreeService::Stub::Transact,
                                       std::move(request), &response);
  const ServerError& error = connection->refusal();
  const std::string& reason = error.reason;
  plan->is_settled = !absl::IsAborted(sent);
  if (sent.ok() && response.compared_true()) {
    plan->written.last = response.header().revision();
    if (!plan->has_quotas()) plan->written.first = plan->written.last;
  }
  if (sent.ok() ? response.compared_true() : reason.empty()) return sent;
  *is_conflict = sent.ok() || reason == "BAD_VERSION" || reason == "NODE_EXISTS" ||
                 reason == "NOT_EMPTY" || reason == "NO_PARENT";
  if (!*is_conflict)
    return absl::FailedPreconditionError("nothing was written: " + DescribeOperationError(error));
  return absl::FailedPreconditionError(
      absl::StrCat("nothing was written, because another client has changed ",
                   sent.ok() ? "the subtree" : error.Metadata("path"), " meanwhile"));
}

// The server's advice for these two refusals is not meant for a step of a plan.
std::string FailureText(const WriteReport& outcome) {
  if (outcome.error.reason == "NO_PARENT") return "its parent is missing";
  if (outcome.error.reason == "NOT_EMPTY") return "a node below it is new or was not deleted";
  return outcome.refusal + outcome.obstacle;
}

class PhaseWriter {
 public:
  PhaseWriter(Connection* connection, CopyPlan* plan, OnWritten on_written)
      : connection_(connection), plan_(*plan), on_written_(std::move(on_written)) {}

  absl::Status Run(subtree::Spool* phase) {
    if (phase->size() == 0) return absl::OkStatus();
    const bool of_last_acls = phase == &plan_.last_acls;
    std::optional<Progress> progress;
    if (plan_.options.show_progress) progress.emplace(phase->size());
    subtree::Spool::Reader writes(phase);
    const bool moves = plan_.purpose == CopyPurpose::kMove;
    WriteTraffic traffic;
    traffic.next = [&]() -> std::optional<Write> {
      while ((!moves || plan_.failures.empty()) && writes.Next()) {
        if (!of_last_acls || !refused_.contains(writes.path()))
          return WriteOf(plan_, writes.value());
      }
      return std::nullopt;
    };
    traffic.on_outcome = [&](const Write& write, const WriteReport& outcome) {
      if (progress) progress->Step(write.bytes());
      const ServerError& error = outcome.error;
      if (error.reason == "NO_SPACE" && !moves)
        return absl::FailedPreconditionError(outcome.refusal);
      // This client had ADMIN, so a denial by the ACL means that an earlier attempt has set it.
      const bool was_set =
          of_last_acls && error.reason == "PERMISSION_DENIED" && !IsAboutNamespace(error);
      if (!was_set) Count(write, outcome);
      if (!outcome.refusal.empty()) return absl::OkStatus();
      plan_.written.last = std::max(plan_.written.last, outcome.revision);
      return on_written_ ? on_written_(write, outcome) : absl::OkStatus();
    };
    plan_.is_settled = false;
    PANDO_RETURN_IF_ERROR(RunWrites(connection_, traffic));
    plan_.is_settled = true;
    return writes.status();
  }

 private:
  void Count(const Write& write, const WriteReport& outcome) {
    if (outcome.refusal.empty() && outcome.obstacle.empty()) return;
    if (!outcome.refusal.empty() && plan_.last_acls.size() > 0) refused_.insert(write.path);
    CopyCounts& counts = plan_.counts;
    uint64_t& planned = write.kind == Write::Kind::kRemove ? counts.deleted
                        : write.is_new                     ? counts.created
                                                           : counts.updated;
    if (planned > 0) --planned;
    if (plan_.options.only_missing && write.is_new && outcome.is_conflict) {
      ++counts.unchanged;
      ++counts.kept;
      return;
    }
    plan_.AddFailure(write.path, FailureText(outcome));
  }

  Connection* const connection_;
  CopyPlan& plan_;
  const OnWritten on_written_;
  // These nodes have other data than planned, so they must not get the ACL that was meant for it.
  std::set<std::string> refused_;
};

}  // namespace

absl::Status WritePlan(Connection* connection, CopyPlan* plan, const OnWritten& on_written) {
  if (plan->writes.size() + plan->last_acls.size() == 0) return absl::OkStatus();
  if (plan->atomic()) {
    bool is_conflict = false;
    absl::Status written = WriteAtomically(connection, plan, &is_conflict);
    // Node by node, those that another client has just created can be left alone.
    if (!is_conflict || !plan->options.only_missing || plan->options.atomic_only) return written;
    plan->is_split = true;
  }
  PhaseWriter writer(connection, plan, on_written);
  absl::Status copied = writer.Run(&plan->writes);
  if (copied.ok()) copied = writer.Run(&plan->last_acls);
  if (plan->purpose == CopyPurpose::kMove) return copied;
  return base::Annotate(copied, "the copy is incomplete, run the command again");
}

absl::Status WriteSourceRemovals(Connection* connection, CopyPlan* plan,
                                 const OnWritten& on_written) {
  return PhaseWriter(connection, plan, on_written).Run(&plan->source_removals);
}

}  // namespace pando::cli
