#include "cli/copy/copy.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/connection/set_or_create.h"
#include "cli/copy/consent.h"
#include "cli/copy/move.h"
#include "cli/copy/plan_writer.h"
#include "cli/copy/planner.h"
#include "cli/copy/protection.h"
#include "cli/copy/quota_plan.h"
#include "cli/copy/recursive_plan.h"
#include "cli/subtree/changes.h"
#include "cli/subtree/history_reach.h"
#include "cli/subtree/namespaces.h"
#include "cli/subtree/reads.h"
#include "model/path.h"

namespace pando::cli {
namespace {

struct TargetAncestors {
  std::string missing;  // the topmost ancestor that does not exist, or ""
  // This client's permissions on the nearest existing ancestor, as far as it can tell.
  uint32_t permissions = model::kAllPermissions;
};

absl::StatusOr<TargetAncestors> ReadAncestry(Connection* connection, std::string_view top,
                                             const TargetCaller& caller) {
  TargetAncestors ancestry;
  while (top != "/") {
    top = model::ParentPath(top);
    const absl::StatusOr<model::Acl> read = FetchAcl(connection, top);
    const std::string& reason = connection->refusal().reason;
    if (reason == "NO_NODE") {
      ancestry.missing = top;
      continue;
    }
    if (!read.ok() && reason != "PERMISSION_DENIED") return read.status();
    if (read.ok()) ancestry.permissions = caller.Granted(*read);
    break;
  }
  return ancestry;
}

absl::Status CheckWritable(const Connection& connection, const std::string& top,
                           const CopyOptions& options) {
  PANDO_RETURN_IF_ERROR(base::Annotate(model::ValidatePath(top), "PATH"));
  if (options.from_folder || !connection.options().root.empty() || !subtree::IsSystemPath(top))
    return absl::OkStatus();
  return absl::InvalidArgumentError("/zookeeper belongs to the servers: name another node");
}

absl::Status CheckPlace(const CopyPlan& plan, bool exists, const TargetAncestors& ancestry) {
  if (plan.purpose == CopyPurpose::kCopy) return absl::OkStatus();
  const bool moves = plan.purpose == CopyPurpose::kMove;
  if (moves && exists)
    return absl::FailedPreconditionError(
        absl::StrCat(plan.top,
                     " exists already; name the new node itself, or its parent with a trailing "
                     "slash (NODE_EXISTS)"));
  if (!exists && plan.source.nodes.size() == 0) {
    // Having nothing to take back is no error: the command may have been killed before it wrote.
    if (plan.taken_back) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat("there is no node ", plan.top,
                                                      ", and there was none at revision ",
                                                      plan.source.revision, " (NO_NODE)"));
  }
  if (ancestry.missing.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "there is no node ", ancestry.missing, "; ", moves ? "" : "undo that instead, or ",
      "create the parent of ", plan.top, " first (NO_PARENT)"));
}

// Finds out whether the history could take the plan back.
absl::Status ForecastUndo(Connection* connection, CopyPlan* plan) {
  if (plan->counts.updated + plan->counts.overwritten + plan->counts.deleted == 0 ||
      plan->options.on_loss == subtree::OnLoss::kIgnore)
    return absl::OkStatus();
  const CopyPlan::Size& size = plan->size;
  absl::StatusOr<std::string> loss = subtree::WhyHistoryCannotKeep(
      connection, plan->top, size.bytes + size.replaced_bytes + size.logged_bytes);
  if (!loss.ok()) return loss.status();
  plan->loss = *std::move(loss);
  if (plan->loss.empty() && plan->atomic() && !plan->is_undoable_at_once())
    plan->loss = "with --atomic, it replaces more data than the history keeps of one request";
  if (plan->loss.empty()) return absl::OkStatus();
  if (plan->needs_no_undo()) {
    // A preview does not get as far as the refusal.
    if (plan->options.list_steps)
      plan->notes.push_back("this cannot be undone, so it needs --no-undo: " + plan->loss);
  } else if (plan->purpose == CopyPurpose::kMove && !plan->atomic()) {
    // Such a move loses no data, because it deletes the source only once the copy is complete.
    plan->warnings.push_back("if this is interrupted, it cannot be undone: " + plan->loss);
  }
  return absl::OkStatus();
}

absl::Status CreateNamespacesAndPlanAgain(Connection* connection, CopyPlan* plan) {
  const std::vector<model::Namespace> namespaces = plan->namespaces;
  for (const model::Namespace& space : namespaces) {
    PANDO_RETURN_IF_ERROR(base::Annotate(
        subtree::CreateNamespace(connection, space),
        "no node was copied, because the namespace " + space.path + " cannot be set up"));
  }
  const CopyCounts planned = plan->counts;
  plan->warnings.clear();
  PANDO_RETURN_IF_ERROR(CompareWithTarget(connection, plan));
  if (plan->namespaces != namespaces)
    return absl::FailedPreconditionError(
        "no node was copied, because a namespace was removed meanwhile");
  // The first plan's counts are kept, so that the nodes which were created together with the
  // namespaces still count as created.
  if (plan->counts.failed == planned.failed) plan->counts = planned;
  return absl::OkStatus();
}

// Writes the plan, and plans again if another client has written one of its nodes meanwhile. That
// is common, because applications create the parents that they need at any time.
absl::Status WriteAndPlanAgain(Connection* connection, CopyPlan* plan) {
  constexpr int kPlansMax = 20;
  CopyCounts done;
  const OnWritten count = [&done](const Write& write, int64_t) {
    ++CountOf(write, &done);
    return absl::OkStatus();
  };
  for (int plans = 1;; ++plans) {
    absl::Status written = WritePlan(connection, plan, count);
    if (!absl::IsAlreadyExists(written)) return written;
    const std::string stopped =
        absl::StrCat("this is not finished, because another client has written ", written.message(),
                     " meanwhile");
    if (plans == kPlansMax) return absl::FailedPreconditionError(stopped + "; run it again");
    plan->warnings.clear();
    plan->concerns.clear();
    const uint64_t failed = plan->counts.failed;
    std::vector<std::string> failures = plan->failures;
    PANDO_RETURN_IF_ERROR(base::Annotate(CompareWithTarget(connection, plan), stopped));
    if (const std::string why = WhyPlanStops(*plan); !why.empty())
      return absl::FailedPreconditionError(absl::StrCat(stopped, ", and now ", why));
    // The new plan skips the nodes that could not be created, so their failures are carried over.
    if (plan->counts.failed < failed) {
      plan->counts.failed = failed;
      plan->failures = std::move(failures);
    }
    plan->counts.created += done.created;
    plan->counts.updated += done.updated;
    plan->counts.deleted += done.deleted;
    plan->counts.unchanged -= std::min(plan->counts.unchanged, done.created + done.updated);
  }
}

absl::Status CheckSubtreeUnchanged(Connection* connection, const std::string& top, bool recursive,
                                   int64_t since) {
  v1::ListChangesRequest request;
  request.set_path(top);
  request.set_recursive(recursive);
  request.set_start_revision(since + 1);
  request.set_without_data(true);
  const bool has_root = !connection->options().root.empty();
  const auto check = [&](const v1::HistoryEntry& entry) -> absl::StatusOr<bool> {
    const v1::WatchEvent& event = entry.event();
    if (event.stat().ephemeral_owner() != 0 || (!has_root && subtree::IsSystemPath(event.path())))
      return true;
    return absl::FailedPreconditionError(absl::StrCat(
        "nothing was written, because ", event.path(), " has changed meanwhile, at revision ",
        event.revision(), "; look at the plan again"));
  };
  return subtree::ForEachChange(connection, request, check).status();
}

}  // namespace

absl::Status BeginPlan(Connection* connection, CopyPurpose purpose, const std::string& top,
                       const CopyOptions& options, CopyPlan* plan) {
  PANDO_RETURN_IF_ERROR(CheckWritable(*connection, top, options));
  // The server must have caught up, because a plan that is made from an old state would miss
  // writes.
  const absl::StatusOr<int64_t> revision = subtree::SyncedRevision(connection);
  if (!revision.ok()) return revision.status();
  plan->purpose = purpose;
  plan->options = options;
  plan->top = top;
  plan->revision = *revision;
  return absl::OkStatus();
}

absl::Status CompareWithTarget(Connection* connection, CopyPlan* plan) {
  const absl::StatusOr<Caller> fetched = FetchCaller(connection);
  if (!fetched.ok()) return fetched.status();
  const TargetCaller caller(fetched->identities);
  const absl::StatusOr<TargetAncestors> ancestry = ReadAncestry(connection, plan->top, caller);
  if (!ancestry.ok()) return ancestry.status();
  subtree::ReadOptions read = SourceReadOptions(plan->options);
  read.with_acl = read.may_be_missing = true;
  read.with_system = plan->options.from_folder;
  subtree::SortedTree target;
  PANDO_RETURN_IF_ERROR(base::Annotate(subtree::ReadTree(connection, plan->top, read, &target),
                                       "nothing was written, because the target cannot be read"));
  PANDO_RETURN_IF_ERROR(CheckPlace(*plan, target.nodes.size() > 0, *ancestry));
  if (!plan->source.kinds_known) plan->warnings.emplace_back(subtree::kUnknownKinds);
  if (!plan->options.no_acls && target.hidden_hashes > 0)
    plan->warnings.emplace_back(
        "password hashes were not compared where you lack ADMIN permission");
  PANDO_RETURN_IF_ERROR(PlanNamespaces(connection, *fetched, target.origin, plan));
  PANDO_RETURN_IF_ERROR(PlanWrites(&target, caller, ancestry->permissions, plan));
  if (!ancestry->missing.empty() && plan->counts.created > 0)
    plan->new_ancestor = ancestry->missing;
  JudgeAccess(plan);
  if (plan->purpose == CopyPurpose::kMove) {
    if (plan->counts.failed > 0) return absl::OkStatus();
    PANDO_RETURN_IF_ERROR(PlanQuotaMoves(connection, plan));
    const absl::StatusOr<TargetAncestors> of_source =
        ReadAncestry(connection, plan->source.top, caller);
    if (!of_source.ok()) return of_source.status();
    PANDO_RETURN_IF_ERROR(PlanSourceRemoval(caller, of_source->permissions, plan));
  }
  return ForecastUndo(connection, plan);
}

subtree::ReadOptions SourceReadOptions(const CopyOptions& options) {
  subtree::ReadOptions read;
  read.with_data = read.with_unreadable = read.with_namespaces = true;
  read.with_acl = !options.no_acls;
  read.depth_max = options.only_top ? 1 : 0;
  read.show_progress = options.show_progress;
  return read;
}

absl::Status PlanCopy(Connection* connection, subtree::SortedTree source, const std::string& top,
                      const CopyOptions& options, CopyPlan* plan) {
  if (options.scope == CopyScope::kExact && (source.unreadable > 0 || source.nodes.size() == 0)) {
    return absl::FailedPreconditionError(
        "nothing was written, because the source is incomplete or empty, and --delete would delete "
        "what it lacks");
  }
  PANDO_RETURN_IF_ERROR(BeginPlan(connection, CopyPurpose::kCopy, top, options, plan));
  plan->source = std::move(source);
  return CompareWithTarget(connection, plan);
}

absl::Status PlanMove(Connection* connection, const std::string& from, const std::string& to,
                      const CopyOptions& options, CopyPlan* plan) {
  PANDO_RETURN_IF_ERROR(CheckWritable(*connection, from, options));
  PANDO_RETURN_IF_ERROR(BeginPlan(connection, CopyPurpose::kMove, to, options, plan));
  if (model::IsWithin(to, from))
    return absl::InvalidArgumentError(from + " cannot be moved into itself");
  plan->options.preserve = true;
  subtree::ReadOptions read = SourceReadOptions(options);
  read.with_acl = true;
  PANDO_RETURN_IF_ERROR(subtree::ReadTree(connection, from, read, &plan->source));
  if (options.no_acls && plan->source.hidden_hashes > 0) {
    plan->warnings.emplace_back(
        "only a client with ADMIN permission can take this back, because the password hashes in "
        "the ACLs are hidden from you");
  }
  return CompareWithTarget(connection, plan);
}

absl::Status CheckUnchanged(Connection* connection, const CopyPlan& plan, int64_t since) {
  const absl::StatusOr<int64_t> now = subtree::SyncedRevision(connection);
  if (!now.ok() || *now == since) return now.status();
  if (since > *now)
    return absl::FailedPreconditionError(
        absl::StrCat("revision ", since, " is in the future: the ensemble is at revision ", *now));
  const std::string& top = plan.purpose == CopyPurpose::kMove ? plan.source.top : plan.top;
  return CheckSubtreeUnchanged(connection, top, !plan.options.only_top, since);
}

absl::Status CheckAtomic(const CopyPlan& plan) {
  if (!plan.options.atomic_only || plan.atomic()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "nothing was written, because this does not fit one transaction (TOO_LARGE)");
}

absl::Status ApplyPlan(Connection* connection, CopyPlan* plan) {
  PANDO_RETURN_IF_ERROR(CheckConsent(*plan));
  if (plan->recursive) return ApplyRecursiveChange(connection, plan);
  if (plan->before_batches && (!plan->atomic() || plan->has_quotas())) plan->before_batches();
  if (!plan->new_ancestor.empty())
    PANDO_RETURN_IF_ERROR(CreateIfMissing(connection, std::string(model::ParentPath(plan->top))));
  if (!plan->namespaces.empty())
    PANDO_RETURN_IF_ERROR(CreateNamespacesAndPlanAgain(connection, plan));
  if (plan->purpose == CopyPurpose::kMove) return ApplyMove(connection, plan);
  PANDO_RETURN_IF_ERROR(CreateNewQuotas(connection, plan));
  PANDO_RETURN_IF_ERROR(WriteAndPlanAgain(connection, plan));
  return plan->counts.failed > 0 ? absl::OkStatus() : RemoveOldQuotas(connection, plan);
}

}  // namespace pando::cli
