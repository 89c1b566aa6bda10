#include "cli/copy/recursive_plan.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "base/check.h"
#include "base/status.h"
#include "cli/connection/pipeline.h"
#include "cli/copy/consent.h"
#include "cli/copy/node_plan.h"
#include "cli/copy/plan_writer.h"
#include "cli/copy/send_operation.h"
#include "cli/output/acl_text.h"
#include "cli/output/output.h"
#include "cli/subtree/changes.h"
#include "cli/subtree/reads.h"
#include "model/zookeeper.h"

namespace pando::cli {
namespace {

// An unreadable node, whose size is unknown, is assumed to have this size when a batch is filled.
constexpr uint64_t kUnreadableBytes = 256 * model::kKiB;
// Each plan deletes all that it finds, so further ones are needed only while others create nodes.
constexpr int kDeletionPlansMax = 10;

absl::Status DeniedByAcl(const std::string& path, const std::string& what) {
  return absl::FailedPreconditionError(
      absl::StrCat("the ACL of ", path, " does not let you ", what, " (PERMISSION_DENIED)"));
}

absl::Status TooManyHiddenChildren(const std::string& path) {
  return DeniedByAcl(path, "list its children, which are too many for one request");
}

ServerError OtherNodeError(const std::string& top) {
  return {.reason = "BAD_VERSION", .message = top + " has just been deleted"};
}

// RecursivePlanner gets the nodes of the subtree in order, and adds the writes for the descendants.
class RecursivePlanner {
 public:
  RecursivePlanner(const Caller& caller, CopyPlan* plan)
      : caller_(caller.identities), plan_(*plan), change_(*plan->recursive) {}

  absl::Status Run(subtree::SortedTree* tree) {
    if (!change_.deletes()) {
      asked_ = ToModel(change_.operation.set_acl().acl());
      const model::Error invalid = acl::Resolve(asked_, caller_.identities(), &wanted_);
      if (!invalid.ok()) Refuse({.reason = "INVALID_ACL", .message = invalid.detail});
      wanted_as_seen_ = acl::RedactAcl(caller_.identities(), wanted_);
    }
    PANDO_RETURN_IF_ERROR(
        subtree::ForEachNode(tree, [this](subtree::Node node) { return Take(std::move(node)); }));
    // A tree has no node at all if none of them is readable.
    if (tree->nodes.size() == 0) PANDO_RETURN_IF_ERROR(Take({.path = "", .unreadable = true}));
    return AddRemovalsBefore("");
  }

  uint64_t data_bytes() const { return data_bytes_; }
  uint64_t logged_bytes() const { return logged_bytes_; }
  const std::vector<std::string>& unreadable() const { return unreadable_; }
  // Returns a node whose ACL hides its password hashes from this client, or "".
  const std::string& hidden_hashes() const { return hidden_hashes_; }
  // Returns the number of nodes that seem to have the new ACL already, but hide their hashes.
  int64_t alike() const { return alike_; }
  // Returns true if the new ACL is valid, and would not let this client change it again.
  bool drops_own_admin() const {
    return !wanted_.empty() && !acl::Allows(wanted_, model::kAdmin, caller_.identities());
  }

 private:
  // Only the first obstacle is kept.
  void Stop(absl::Status obstacle, ServerError refusal = {.reason = "CONFLICT"}) {
    if (!change_.obstacle.ok()) return;
    change_.obstacle = std::move(obstacle);
    change_.refusal = std::move(refusal);
  }
  void Refuse(const ServerError& refusal) {
    Stop(FinalStatus(refusal, /*is_write=*/true), refusal);
  }

  absl::Status Take(subtree::Node node) {
    const std::string path = subtree::AbsolutePath(plan_.top, node.path);
    if (node.unreadable) {
      unreadable_.push_back(path);
    } else {
      data_bytes_ += static_cast<uint64_t>(node.data_length);
      logged_bytes_ +=
          static_cast<uint64_t>(node.data_length) + path.size() + subtree::kLoggedChangeBytes;
      // The change log stores an ACL only once for consecutive nodes that share it.
      if (std::exchange(last_acl_, node.acl) != node.acl) logged_bytes_ += acl::BytesOf(node.acl);
      if (hidden_hashes_.empty() && subtree::HidesHashes(node.acl)) hidden_hashes_ = path;
      if (node.path.empty()) CheckConditions(node);
    }
    if (!change_.deletes()) return AddAcl(node, path);
    if (node.children_count > 0 && (caller_.Granted(node.acl) & model::kDelete) == 0)
      Stop(DeniedByAcl(path, "delete its children"));
    if (node.path.empty()) return absl::OkStatus();
    PANDO_RETURN_IF_ERROR(AddRemovalsBefore(node.path));
    open_.push_back(std::move(node));
    return absl::OkStatus();
  }

  // Checks the user's conditions on the topmost node in advance, because the batches that come
  // before that node cannot check them.
  void CheckConditions(const subtree::Node& top) {
    if (change_.create_revision.value_or(top.create_revision) != top.create_revision)
      return Refuse(OtherNodeError(plan_.top));
    const v1::DeleteRequest& removal = change_.operation.delete_();
    const v1::SetAclRequest& set = change_.operation.set_acl();
    if (!removal.has_expected_version() && !set.has_expected_acl_version()) return;
    const int64_t actual = change_.deletes() ? top.version : top.acl_version;
    const int64_t expected =
        change_.deletes() ? removal.expected_version() : set.expected_acl_version();
    if (actual == expected) return;
    Refuse({.reason = "BAD_VERSION",
            .metadata = {{"path", plan_.top},
                         {"actual_version", absl::StrCat(actual)},
                         {"expected_version", absl::StrCat(expected)}}});
  }

  // The writes share one key, so they are sent in the order in which they are added.
  absl::Status Add(const Write& write, const subtree::Node& node) {
    CHECK((write.kind == Write::Kind::kRemove) == change_.deletes());
    return plan_.AddWrite(
        &plan_.writes, plan_.top, write,
        node.unreadable ? kUnreadableBytes : static_cast<uint64_t>(node.data_length), 0);
  }

  // Deletes the open nodes that are not above the relative `path`, children first.
  absl::Status AddRemovalsBefore(const std::string& path) {
    for (; !open_.empty() && !subtree::IsBelow(path, open_.back().path); open_.pop_back()) {
      // The deletion is recursive, so that it includes children that are new or unreadable.
      PANDO_RETURN_IF_ERROR(Add({.kind = Write::Kind::kRemove,
                                 .path = subtree::AbsolutePath(plan_.top, open_.back().path),
                                 .sets_stat = false,
                                 .recursive = true},
                                open_.back()));
    }
    return absl::OkStatus();
  }

  absl::Status AddAcl(const subtree::Node& node, const std::string& path) {
    // The ACL of an unreadable node is set together with those of all its descendants.
    if (last_unreadable_ && subtree::IsBelow(node.path, *last_unreadable_)) return absl::OkStatus();
    if (node.unreadable) {
      last_unreadable_ = node.path;
      if (node.path.empty()) Stop(TooManyHiddenChildren(path));
    } else if (!node.path.empty() && node.acl == wanted_as_seen_) {
      alike_ += node.acl == wanted_ ? 0 : 1;
      return absl::OkStatus();
    } else if (!acl::Allows(node.acl, model::kAdmin, caller_.identities())) {
      Stop(DeniedByAcl(path, "change it"));
    }
    if (node.path.empty()) return absl::OkStatus();
    return Add({.path = path,
                .acl = asked_,
                .sets_acl = true,
                .sets_stat = false,
                .expects_versions = false,
                .recursive = node.unreadable},
               node);
  }

  const TargetCaller caller_;
  CopyPlan& plan_;
  RecursiveChange& change_;
  model::Acl asked_;                            // the new ACL
  model::Acl wanted_;                           // as the servers store it
  model::Acl wanted_as_seen_;                   // as they then show it to this client
  std::optional<std::string> last_unreadable_;  // the last one that gets the new ACL
  std::vector<subtree::Node> open_;  // the last node that is to be deleted, and its ancestors
  model::Acl last_acl_;
  uint64_t data_bytes_ = 0;
  uint64_t logged_bytes_ = 0;
  std::vector<std::string> unreadable_;
  std::string hidden_hashes_;
  int64_t alike_ = 0;
};

// Returns a transaction that always fails: with the error of `request`, or else with NO_NODE when
// it deletes the node again.
v1::TransactRequest RehearsalOf(const v1::DeleteRequest& request) {
  v1::TransactRequest rehearsal;
  for (int i = 0; i < 2; ++i) *rehearsal.add_then_operations()->mutable_delete_() = request;
  return rehearsal;
}

absl::Status CheckDeletionIsAllowed(Connection* connection, const v1::DeleteRequest& request) {
  absl::Status sent = connection->Rehearse(RehearsalOf(request));
  const ServerError& refusal = connection->refusal();
  if (refusal.reason.empty()) return sent;
  if (refusal.reason == "NO_NODE" || refusal.reason == "TOO_LARGE") return absl::OkStatus();
  return absl::FailedPreconditionError(DescribeOperationError(refusal));
}

// Returns one of the unreadable `paths` that has children, or "".
absl::StatusOr<std::string> FindUnreadableParent(Connection* connection,
                                                 const std::vector<std::string>& paths) {
  std::string parent;
  auto next = paths.begin();
  Pipeline pipeline(connection);
  PANDO_RETURN_IF_ERROR(pipeline.Run([&] {
    if (next == paths.end() || !parent.empty()) return false;
    v1::DeleteRequest request;
    request.set_path(*next);
    v1::PipelineOperation operation;
    *operation.mutable_transact() = RehearsalOf(request);
    pipeline.Send(std::move(operation), [&parent, path = next++](const Pipeline::Answer& answer) {
      if (parent.empty() && answer.result.error().reason() == v1::REASON_NOT_EMPTY) parent = *path;
      return absl::OkStatus();
    });
    return true;
  }));
  return parent;
}

// Finds out whether the history could fail to restore a deletion for another reason than its total
// size: unreadable nodes, or too much data in one request.
absl::Status ForecastDeletion(Connection* connection, const RecursivePlanner& planner,
                              CopyPlan* plan) {
  RecursiveChange& change = *plan->recursive;
  const std::vector<std::string>& unreadable = planner.unreadable();
  std::string atomic_loss;
  // Batches are preferred above the lower limit, because the servers need less memory to log them.
  const uint64_t request_bytes_max = plan->options.atomic_only ? subtree::kUndoableDeletionBytesMax
                                                               : subtree::kUndoableRequestBytesMax;
  if (plan->writes.size() > 0 && planner.data_bytes() > request_bytes_max) {
    atomic_loss =
        absl::StrCat("it has ", BytesText(planner.data_bytes()), " of data, and the history keeps ",
                     BytesText(request_bytes_max), " of one request");
  }
  if (unreadable.empty() && atomic_loss.empty() && plan->loss.empty()) return absl::OkStatus();
  // If the server would refuse the whole deletion, the batches must not delete a part of it.
  if (!change.keeps_top)
    PANDO_RETURN_IF_ERROR(CheckDeletionIsAllowed(connection, change.operation.delete_()));
  if (!unreadable.empty()) {
    if (unreadable.front() != plan->top)
      atomic_loss = "you may not read " + unreadable.front() + ", so its size is unknown";
    const absl::StatusOr<std::string> parent = FindUnreadableParent(connection, unreadable);
    if (!parent.ok()) return parent.status();
    if (!parent->empty()) {
      plan->loss = absl::StrCat("the ACL of ", *parent,
                                " does not let you list its children, so their size is unknown");
    } else if (plan->loss.empty()) {
      const absl::StatusOr<std::string> at_worst = subtree::WhyHistoryCannotKeep(
          connection, plan->top,
          planner.logged_bytes() + unreadable.size() * model::kValueBytesDefault);
      if (!at_worst.ok()) return at_worst.status();
      if (!at_worst->empty()) {
        plan->loss =
            absl::StrCat("you may not read ", subtree::NodesText(unreadable.size()), ", such as ",
                         unreadable.front(), ", whose data may be more than the history keeps");
      }
    }
  }
  if (plan->loss.empty()) change.atomic_loss = atomic_loss;
  if (!change.atomic_loss.empty() && plan->options.atomic_only)
    plan->loss = atomic_loss + ", unless it goes in batches (TOO_LARGE)";
  return absl::OkStatus();
}

absl::Status ForecastTakeBack(Connection* connection, const RecursivePlanner& planner,
                              CopyPlan* plan) {
  absl::StatusOr<std::string> loss =
      subtree::WhyHistoryCannotKeep(connection, plan->top, planner.logged_bytes());
  if (!loss.ok()) return loss.status();
  plan->loss = *std::move(loss);
  const bool deletes = plan->recursive->deletes();
  if (deletes) PANDO_RETURN_IF_ERROR(ForecastDeletion(connection, planner, plan));
  plan->recursive->logged_bytes = planner.logged_bytes();
  if (!plan->loss.empty()) return absl::OkStatus();
  if (deletes && !planner.unreadable().empty()) {
    plan->warnings.push_back("only a client that may read " + planner.unreadable().front() +
                             " can bring it back");
  } else if (deletes && !planner.hidden_hashes().empty()) {
    plan->warnings.push_back("only a client with ADMIN permission can bring back " +
                             planner.hidden_hashes());
  } else if (planner.drops_own_admin()) {
    plan->warnings.emplace_back(
        "only a client with ADMIN permission in the new ACL, or the superuser, can take this back");
  }
  return absl::OkStatus();
}

absl::Status PlanDescendants(Connection* connection, bool with_forecast, CopyPlan* plan) {
  // The server must have caught up, or it may lack a part of the subtree.
  PANDO_RETURN_IF_ERROR(subtree::SyncedRevision(connection).status());
  const absl::StatusOr<Caller> caller = FetchCaller(connection);
  if (!caller.ok()) return caller.status();
  subtree::SortedTree tree;
  const absl::Status read = subtree::ReadTree(connection, plan->top,
                                              {.with_acl = true,
                                               .with_system = true,
                                               .with_unreadable = true,
                                               .show_progress = plan->options.show_progress},
                                              &tree);
  // The change itself needs no READ permission, so the servers decide whether it is allowed.
  if (connection->refusal().reason != "PERMISSION_DENIED") PANDO_RETURN_IF_ERROR(read);
  plan->writes = subtree::Spool();
  plan->recursive->is_planned = true;
  RecursivePlanner planner(*caller, plan);
  PANDO_RETURN_IF_ERROR(planner.Run(&tree));
  plan->counts.unchanged = static_cast<uint64_t>(planner.alike());
  return with_forecast ? ForecastTakeBack(connection, planner, plan) : absl::OkStatus();
}

absl::Status WriteTop(Connection* connection, const v1::TransactOperation& operation,
                      CopyPlan* plan) {
  RecursiveChange& change = *plan->recursive;
  absl::Status sent = SendOperation(connection, operation, change.create_revision, &change.result);
  if (sent.ok() && change.result.result_case() == v1::TransactResult::RESULT_NOT_SET)
    return FinalStatus(change.refusal = OtherNodeError(plan->top), /*is_write=*/true);
  if (sent.ok() || absl::IsAborted(sent)) plan->has_written = true;
  return sent;
}

void AnnounceBatches(const CopyPlan& plan) {
  const std::string& loss = plan.recursive->atomic_loss;
  Note(absl::StrCat(
      loss.empty() ? plan.top + " is too large for one transaction: "
                   : "one transaction might not be undone, because " + loss + ": ",
      plan.recursive->deletes() ? "deleting " : "setting the ACLs of ", plan.writes.size() + 1,
      " nodes in batches, which is not atomic; if this is interrupted, run it again"));
  if (plan.counts.unchanged > 0) {
    Note(absl::StrCat("skipping ", plan.counts.unchanged,
                      " nodes that you may not change, and whose ACL is the same except perhaps "
                      "for its hidden password hashes"));
  }
  if (plan.before_batches) plan.before_batches();
}

absl::Status WriteDescendants(Connection* connection, CopyPlan* plan) {
  RecursiveChange& change = *plan->recursive;
  if (!change.is_planned)
    PANDO_RETURN_IF_ERROR(PlanDescendants(connection, /*with_forecast=*/false, plan));
  change.is_planned = false;
  PANDO_RETURN_IF_ERROR(change.obstacle);
  if (plan->writes.size() > 0 && !plan->has_written && !change.keeps_top) AnnounceBatches(*plan);
  change.gone = 0;
  change.blocked.clear();
  return WritePlan(connection, plan, [](const Write&, int64_t) { return absl::OkStatus(); });
}

absl::Status SetAclsInBatches(Connection* connection, CopyPlan* plan) {
  PANDO_RETURN_IF_ERROR(WriteDescendants(connection, plan));
  if (!plan->recursive->blocked.empty()) return TooManyHiddenChildren(plan->recursive->blocked);
  v1::TransactOperation only_top = plan->recursive->operation;
  only_top.mutable_set_acl()->set_recursive(false);
  return WriteTop(connection, only_top, plan);
}

absl::Status DeleteInBatches(Connection* connection, CopyPlan* plan) {
  RecursiveChange& change = *plan->recursive;
  for (int plans = 0; plans < kDeletionPlansMax;) {
    const int64_t before = change.batched;
    absl::Status written = WriteDescendants(connection, plan);
    if (absl::IsAlreadyExists(written)) continue;
    if (!change.obstacle.ok()) return written;
    if (written.ok() && !change.keeps_top) written = WriteTop(connection, change.operation, plan);
    // The top node may be gone already: a container is deleted with its last child, and another
    // client may delete the same subtree.
    const std::string& reason = connection->refusal().reason;
    if (!written.ok() && reason == "NO_NODE") return absl::OkStatus();
    if (written.ok() ? !change.keeps_top || change.blocked.empty() : reason != "TOO_LARGE")
      return written;
    if (change.batched == before && change.gone == 0)
      return TooManyHiddenChildren(change.blocked.empty() ? plan->top : change.blocked);
    ++plans;
  }
  return absl::FailedPreconditionError(
      absl::StrCat("other clients keep creating nodes below ", plan->top, "; stop them first"));
}

RecursiveChange DeletionOfSubtree(const std::string& top, bool keeps_top) {
  RecursiveChange change{.operation = {}, .keeps_top = keeps_top};
  change.operation.mutable_delete_()->set_path(top);
  change.operation.mutable_delete_()->set_recursive(true);
  return change;
}

// Fails unless the history can keep the deletion of the descendants of `top` in batches. A deletion
// that the servers would refuse passes, because it deletes nothing.
absl::Status CheckDescendantsCanComeBack(Connection* connection, const std::string& top) {
  CopyPlan plan;
  absl::Status planned = PlanRecursiveChange(connection, DeletionOfSubtree(top, /*keeps_top=*/true),
                                             {.show_progress = true}, &plan);
  if (planned.ok()) return CheckConsent(plan);
  return connection->refusal().reason.empty() ? planned : absl::OkStatus();
}

// Succeeds if the subtree does not exist.
absl::Status DeleteIfThere(Connection* connection, const std::string& top, bool keeps_top) {
  // The node is read first, because the parent's ACL may refuse a deletion even of a missing node.
  if (const auto node = GetIfThere(connection, top); !node.ok() || !*node) return node.status();
  RecursiveChange change = DeletionOfSubtree(top, keeps_top);
  CopyPlan plan;
  PANDO_RETURN_IF_ERROR(
      PlanRecursiveChange(connection, std::move(change),
                          {.on_loss = subtree::OnLoss::kIgnore, .show_progress = true}, &plan));
  return ApplyRecursiveChange(connection, &plan);
}

}  // namespace

absl::Status PlanRecursiveChange(Connection* connection, RecursiveChange change,
                                 const CopyOptions& options, CopyPlan* plan) {
  const bool deletes = change.deletes();
  plan->top = deletes ? change.operation.delete_().path() : change.operation.set_acl().path();
  plan->options = options;
  plan->options.scope = deletes ? CopyScope::kExact : CopyScope::kMerge;
  plan->recursive = std::move(change);
  // The subtree is not read here if no forecast is wanted; it is read later if it needs batches.
  // Nor is it read for a deletion of the root, which the servers refuse anyway.
  if (options.on_loss == subtree::OnLoss::kIgnore || (deletes && plan->top == "/"))
    return absl::OkStatus();
  return PlanDescendants(connection, /*with_forecast=*/true, plan);
}

absl::Status ApplyRecursiveChange(Connection* connection, CopyPlan* plan) {
  const RecursiveChange& change = *plan->recursive;
  if (!change.keeps_top && (change.atomic_loss.empty() || plan->options.atomic_only)) {
    absl::Status sent = WriteTop(connection, change.operation, plan);
    if (connection->refusal().reason != "TOO_LARGE" || plan->options.atomic_only) return sent;
  }
  const absl::Status written =
      (change.deletes() ? DeleteInBatches : SetAclsInBatches)(connection, plan);
  if (!plan->has_written)
    return base::Annotate(written, change.deletes() ? "nothing was deleted" : "no ACL was changed");
  return base::Annotate(
      written, absl::StrCat(plan->top, " is partly ", change.deletes() ? "deleted" : "changed",
                            " (at least ", change.batched, " nodes)"));
}

absl::Status EmptyNamespace(Connection* connection, const std::string& top,
                            subtree::OnLoss on_loss) {
  if (on_loss != subtree::OnLoss::kIgnore)
    PANDO_RETURN_IF_ERROR(CheckDescendantsCanComeBack(connection, top));
  // The quotas are deleted first, because that needs a higher role than deleting the nodes. A
  // caller without that role then fails before any data is lost.
  PANDO_RETURN_IF_ERROR(DeleteIfThere(connection, model::kQuotaPath + top, /*keeps_top=*/false));
  return DeleteIfThere(connection, top, /*keeps_top=*/true);
}

}  // namespace pando::cli
