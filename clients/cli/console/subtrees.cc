// The routes that change and dump subtrees, with the plans of the command line.
#include <algorithm>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/quantity.h"
#include "base/status.h"
#include "cli/connection/unread_nodes.h"
#include "cli/connection/walk.h"
#include "cli/console/exchange.h"
#include "cli/console/http_connection.h"
#include "cli/copy/consent.h"
#include "cli/copy/copy.h"
#include "cli/copy/recursive_plan.h"
#include "cli/copy/report.h"
#include "cli/copy/take_back.h"
#include "cli/copy/undo.h"
#include "cli/output/acl_text.h"
#include "cli/subtree/command_session.h"
#include "cli/subtree/dump.h"

namespace pando::cli::console {
namespace {

constexpr size_t kStepsListedMax = 200;

using MakePlan = std::function<absl::Status(Connection*, const CopyOptions&, CopyPlan*)>;

absl::Status ListSteps(CopyPlan* plan, Json* report) {
  Json steps = Json::array();
  int64_t count = 0;
  PANDO_RETURN_IF_ERROR(ForEachStep(plan, [&](const CopyStep& step) {
    ++count;
    if (steps.size() < kStepsListedMax) steps.push_back(StepJson(step));
  }));
  report->update(Json{{"steps", std::move(steps)}, {"steps_count", count}});
  return absl::OkStatus();
}

ServerError PartlyApplied(const CopyPlan& plan, uint64_t kept) {
  const std::string left_out =
      plan.counts.failed > 0
          ? absl::StrCat(subtree::NodesText(plan.counts.failed), " failed",
                         plan.failures.empty() ? "" : ", such as " + plan.failures.front())
          : subtree::NodesText(kept) +
                " could not be put back, because a client has written there since";
  return {.reason = "CONFLICT",
          .message = "only a part was written: " + left_out,
          .metadata = {{"partly_applied", "true"}}};
}

CopyOptions CopyOptionsOf(const Exchange& exchange) {
  CopyOptions options{.scope = exchange.Flag("delete") ? CopyScope::kExact : CopyScope::kMerge,
                      .on_loss = exchange.OnLoss(),
                      .only_top = exchange.Flag("only_node"),
                      .list_steps = exchange.Flag("dry_run")};
  options.keeps_acls = exchange.Flag("keep_acls");
  if (exchange.Flag("force")) options.accepted.insert(Risk::kSurprise);
  if (exchange.Flag("no_namespaces")) options.accepted.insert(Risk::kLeavesNamespace);
  if (exchange.Flag("partial")) options.accepted.insert(Risk::kPartial);
  return options;
}

// Sets `take_back` if the plan has written, and the history can take that back.
absl::Status ApplyInSession(const Exchange& exchange, Connection* connection, CopyPlan* plan,
                            std::string* take_back) {
  PANDO_RETURN_IF_ERROR(CheckConsent(*plan));
  const auto changes = subtree::OpenPlanSession(connection, plan->top);
  if (!changes.ok()) return changes.status();
  absl::Status applied = ApplyPlan(connection, plan);
  if (plan->has_written) {
    *take_back = TakeBackPlan(
        *plan, applied.ok() ? subtree::FinalChanges(*connection, *changes) : *changes,
        /*is_complete=*/applied.ok(), OptionsToReach(exchange.shared.backend.options()));
  }
  return applied;
}

// Fails if the subtree of a recursive `plan` has a node that was created after the revision
// `since`.
absl::Status CheckNoneCreated(Connection* connection, int64_t since, CopyPlan* plan) {
  v1::WalkRequest request;
  request.set_path(plan->top);
  request.set_without_data(true);
  UnreadNodes unread(plan->top);
  int64_t created = 0;
  int64_t children_changed = 0;
  PANDO_RETURN_IF_ERROR(Walk(connection, request, [&](const v1::WalkEntry& node) {
    unread.OnRead(node);
    created = std::max(created, node.stat().create_revision());
    children_changed = std::max(children_changed, node.stat().children_revision());
    return absl::OkStatus();
  }));
  // The creation of a node that the caller may not read shows only in the Stat of its parent.
  if (unread.count() > 0) created = std::max(created, children_changed);
  if (created <= since) return absl::OkStatus();
  plan->recursive->refusal = {.reason = "CONFLICT",
                              .metadata = {{"created_revision", absl::StrCat(created)}}};
  return absl::FailedPreconditionError(absl::StrCat("nothing was deleted, because the subtree at ",
                                                    plan->top, " has got new nodes meanwhile"));
}

// A preview and its confirmation are two requests, and each makes the plan anew.
Response RunPlan(const Exchange& exchange, const MakePlan& make) {
  const bool dry_run = exchange.Flag("dry_run");
  const CopyOptions options = CopyOptionsOf(exchange);
  std::string take_back;
  CopyPlan plan;
  Json report = Json::object();
  bool has_begun = false;
  uint64_t kept = 0;  // These nodes were not put back.
  Failure failure =
      exchange.shared.backend.Run(exchange.caller, [&](Connection* connection) -> absl::Status {
        PANDO_RETURN_IF_ERROR(make(connection, options, &plan));
        if (exchange.Has("unchanged_since")) {
          PANDO_RETURN_IF_ERROR(
              CheckUnchanged(connection, plan, exchange.Number("unchanged_since")));
        }
        if (dry_run) return ListSteps(&plan, &report);
        if (!plan.failures.empty() && !options.Accepts(Risk::kPartial)) {
          return absl::FailedPreconditionError("nothing was written, because of " +
                                               plan.failures.front());
        }
        has_begun = true;
        PANDO_RETURN_IF_ERROR(ApplyInSession(exchange, connection, &plan, &take_back));
        const absl::StatusOr<uint64_t> counted = CountKeptNodes(connection, plan);
        kept = counted.value_or(0);
        return counted.status();
      });
  if (!failure && !dry_run && !options.Accepts(Risk::kPartial) && plan.counts.failed + kept > 0)
    failure = PartlyApplied(plan, kept);
  if (failure) {
    if (!has_begun) failure->metadata.erase("maybe_applied");
    if (!plan.warnings.empty()) failure->metadata["warnings"] = absl::StrJoin(plan.warnings, "\n");
    // The copier expects to find nodes missing, so that is rarely why it has failed.
    if (failure->reason == "NO_NODE") failure = {.reason = "CONFLICT", .message = failure->message};
    if (!take_back.empty()) failure->metadata["take_back"] = take_back;
    return ErrorResponse(*failure);
  }
  report.update(SummaryJson(plan, dry_run));
  report.update(Json{{"deleted", plan.counts.deleted},
                     {"atomic", plan.atomic()},
                     {"revision", plan.revision},
                     {"needs_force", !plan.concerns.empty()},
                     {"widens_access", plan.counts.opened > 0},
                     {"notes", plan.notes},
                     {"take_back", take_back},
                     {"warnings", plan.warnings},
                     {"failures", plan.failures}});
  return JsonResponse(report);
}

}  // namespace

Failure ChangeRecursively(const Exchange& exchange, RecursiveChange* change,
                          std::string* take_back) {
  const CopyOptions options{.on_loss = exchange.OnLoss(), .atomic_only = !exchange.Flag("batches")};
  CopyPlan plan;
  Failure failure =
      exchange.shared.backend.Run(exchange.caller, [&](Connection* connection) -> absl::Status {
        PANDO_RETURN_IF_ERROR(PlanRecursiveChange(connection, *change, options, &plan));
        if (absl::Status refused = CheckConsent(plan); !refused.ok()) {
          plan.recursive->refusal = {.reason = plan.recursive->atomic_loss.empty() ? "CONFLICT"
                                                                                   : "TOO_LARGE"};
          return refused;
        }
        if (exchange.Has("none_created_since")) {
          PANDO_RETURN_IF_ERROR(
              CheckNoneCreated(connection, exchange.Number("none_created_since"), &plan));
        }
        absl::Status applied = ApplyInSession(exchange, connection, &plan, take_back);
        // A caller tries again after such an error as OVERLOADED, so it must keep its reason.
        if (!applied.ok() && Classify(connection->last_error()) == ErrorClass::kTryAgain)
          plan.recursive->refusal = connection->last_error();
        return applied;
      });
  if (plan.recursive) *change = *std::move(plan.recursive);
  if (!failure) return failure;
  if (!change->refusal.reason.empty() && !plan.has_written) {
    failure->code = change->refusal.code;
    failure->reason = change->refusal.reason;
    failure->metadata = change->refusal.metadata;
  }
  if (!plan.has_written) failure->metadata.erase("maybe_applied");
  if (!take_back->empty()) failure->metadata["take_back"] = *take_back;
  return failure;
}

Response GetPastAcl(const Exchange& exchange) {
  const int64_t revision = exchange.Number("revision");
  if (revision == 0) return ErrorResponse("INVALID_ARGUMENT", "revision must be 1 or more");
  subtree::ReadOptions options;
  options.with_acl = options.with_system = options.with_unreadable = options.may_be_missing = true;
  options.depth_max = 1;
  options.show_progress = false;
  std::optional<subtree::Node> top;
  Failure failure =
      exchange.shared.backend.Run(exchange.caller, [&](Connection* connection) -> absl::Status {
        subtree::SortedTree tree;
        PANDO_RETURN_IF_ERROR(
            subtree::ReadTreeAt(connection, exchange.path, {.revision = revision}, options, &tree));
        return subtree::ForEachNode(&tree, [&](subtree::Node node) {
          if (node.path.empty()) top = std::move(node);
          return absl::OkStatus();
        });
      });
  const auto refuse = [&](grpc::StatusCode code, const char* reason, const char* what) {
    return ErrorResponse({.code = code,
                          .reason = reason,
                          .message = absl::StrCat(what, exchange.path, " at revision ", revision)});
  };
  if (failure) {
    failure->metadata.erase("maybe_applied");
    return ErrorResponse(*failure);
  }
  if (!top) return refuse(grpc::StatusCode::NOT_FOUND, "NO_NODE", "there was no node ");
  if (top->acl.empty()) {
    return refuse(grpc::StatusCode::OUT_OF_RANGE, "COMPACTED", "the history lacks the ACL of ");
  }
  v1::GetAclResponse acl;
  acl.mutable_header()->set_revision(revision);
  ToProto(top->acl, acl.mutable_acl());
  return JsonResponse(ToJson(acl));
}

Response PostUndo(const Exchange& exchange) {
  if (exchange.Has("to") == exchange.Has("deletion")) {
    return ErrorResponse("INVALID_ARGUMENT",
                         "give either to=REVISION or TIME, or deletion=0 for the last deletion");
  }
  if (exchange.Has("deletion")) {
    const DeletionChoice choice{.revision = exchange.Number("deletion"),
                                .is_preview = exchange.Flag("dry_run"),
                                .reach = OptionsToReach(exchange.shared.backend.options())};
    return RunPlan(exchange,
                   [&](Connection* connection, const CopyOptions& options, CopyPlan* plan) {
                     return PlanUndoOfDeletion(connection, exchange.path, choice, options, plan);
                   });
  }
  // The caller need not be in the console's zone.
  const absl::StatusOr<subtree::Moment> moment = subtree::ParseMoment(
      exchange.Text("to"),
      exchange.Has("zone") ? subtree::NamedZone(exchange.Text("zone")) : std::nullopt);
  if (!moment.ok()) {
    return ErrorResponse("INVALID_ARGUMENT", absl::StrCat("to: ", moment.status().message()));
  }
  return RunPlan(exchange, [&](Connection* connection, const CopyOptions& options, CopyPlan* plan) {
    return PlanUndo(connection, exchange.path, *moment, options, plan);
  });
}

Response PostMove(const Exchange& exchange) {
  if (!exchange.Has("to")) return ErrorResponse("INVALID_ARGUMENT", "name the new path: to=PATH");
  return RunPlan(exchange, [&](Connection* connection, const CopyOptions& options, CopyPlan* plan) {
    return PlanMove(connection, exchange.path, exchange.Text("to"), options, plan);
  });
}

Response PostDump(const Exchange& exchange) {
  return RunPlan(
      exchange,
      [&](Connection* connection, const CopyOptions& options, CopyPlan* plan) -> absl::Status {
        subtree::SortedTree dump;
        PANDO_RETURN_IF_ERROR(subtree::ReadDumpText(exchange.request.body, &dump));
        if (dump.unreadable > 0) {
          plan->warnings.push_back(absl::StrCat("the dump lacks ",
                                                subtree::NodesText(dump.unreadable),
                                                " that its writer could not read"));
        }
        PANDO_RETURN_IF_ERROR(PlanCopy(connection, std::move(dump), exchange.path, options, plan));
        JudgeRoot(connection->options().root, /*has_path=*/true, plan);
        return absl::OkStatus();
      });
}

// The dump is not streamed, because only its end shows whether it is complete. It has the limit of
// a request's body, so that the console can load whatever it has dumped.
Response GetDump(const Exchange& exchange) {
  std::string text;
  subtree::DumpOptions options{.path = exchange.path,
                               .no_acls = exchange.Flag("no_acls"),
                               .partial = exchange.Flag("partial")};
  options.sink = [&text](std::string_view part) {
    text += part;
    return text.size() > kBodyBytesMax ? absl::CancelledError() : absl::OkStatus();
  };
  Failure failure = exchange.shared.backend.Run(exchange.caller, [&](Connection* connection) {
    return subtree::Dump(connection, options).status();
  });
  if (text.size() > kBodyBytesMax) {
    return ErrorResponse(
        "TOO_LARGE", absl::StrCat("the console makes dumps of at most ",
                                  base::FormatBytes(kBodyBytesMax), "; `pando dump` has no limit"));
  }
  if (failure) {
    failure->metadata.erase("maybe_applied");
    return ErrorResponse(*failure);
  }
  return {200,
          {{"Content-Type", "application/jsonl"}, {"Content-Disposition", "attachment"}},
          std::move(text)};
}

}  // namespace pando::cli::console
