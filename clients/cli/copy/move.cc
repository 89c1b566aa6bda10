#include "cli/copy/move.h"

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status.h"
#include "base/wire.h"
#include "cli/copy/copy.h"
#include "cli/copy/plan_writer.h"
#include "cli/copy/quota_plan.h"
#include "cli/copy/take_back.h"
#include "cli/subtree/changes.h"
#include "cli/subtree/command_changes.h"

namespace pando::cli {
namespace {

constexpr char kDeletedMeanwhile[] = "another client has deleted it meanwhile";

struct TakenBack {
  CopyCounts counts;
  std::vector<std::string> kept;  // the paths of the first nodes that were left as they are
  // The parents that have had a temporary ACL while their children came back.
  std::set<std::string> with_temporary_acl;
};

// Makes the nodes in `written` what they are in `earlier`, unless another client has changed them
// since. `written` has their absolute paths, and values from Mover::Record.
absl::StatusOr<TakenBack> TakeBackWrites(Connection* connection, subtree::Spool* written,
                                         subtree::SortedTree* earlier) {
  if (written->size() == 0) return TakenBack();
  subtree::CommandChanges changes;
  PANDO_RETURN_IF_ERROR(written->ForEach([&](const std::string& path, const std::string& value) {
    base::Reader reader(value);
    changes.Add(subtree::RelativePath(earlier->top, path),
                {reader.Signed(), reader.Signed(), reader.Bool()});
    return absl::OkStatus();
  }));
  CopyPlan back;
  back.source = std::move(*earlier);
  absl::Status applied = PlanRollback(connection, std::move(changes), &back);
  if (applied.ok()) applied = ApplyPlan(connection, &back);
  *earlier = std::move(back.source);
  if (!applied.ok()) return applied;
  if (!back.failures.empty()) return absl::FailedPreconditionError(back.failures.front());
  TakenBack taken{.counts = back.counts};
  PANDO_RETURN_IF_ERROR(ForEachStep(&back, [&taken](const CopyStep& step) {
    if (step.action == "keep" && taken.kept.size() < CopyPlan::kFailuresMax)
      taken.kept.push_back(step.path);
    if (step.action == "update" && absl::c_linear_search(step.changes, "acl"))
      taken.with_temporary_acl.insert(step.path);
  }));
  return taken;
}

// Mover moves the nodes of a plan that is not atomic.
//
// Invariant: each write that is answered and has changed a node is in `copied_` or in `deleted_`,
// or may have done so and is in `gone_`.
class Mover {
 public:
  Mover(Connection* connection, CopyPlan* plan) : connection_(connection), plan_(*plan) {}

  // Returns OK if the source is gone. Sets the plan's last revision to 0 if all is as before.
  absl::Status Run() {
    absl::Status moved = Copy();
    if (!plan_.is_settled) {
      return base::Annotate(moved, "the source was not deleted, and its copy is incomplete");
    }
    if (moved.ok() && plan_.failures.empty()) moved = CompareSource();
    if (moved.ok() && plan_.failures.empty()) moved = DeleteSource();
    if (!plan_.is_settled)
      return base::Annotate(moved, "the copy is complete, and the source is partly deleted");
    if (moved.ok() && !plan_.failures.empty())
      moved = absl::FailedPreconditionError(plan_.failures.front());
    return moved.ok() ? moved : RollBack(moved);
  }

  // After a success: why it is not certain that no other client has deleted a node, or OK.
  const absl::Status& doubt() const { return doubt_; }

 private:
  static absl::Status Record(const std::string& path, int64_t revision, int64_t acl_version,
                             bool deletes, subtree::Spool* written) {
    std::string value;
    base::Writer writer(&value);
    writer.Signed(revision);
    writer.Signed(acl_version);
    writer.Bool(deletes);
    return written->Add(path, value);
  }
  absl::Status RecordDeletion(const std::string& path) {
    return Record(path, /*revision=*/0, /*acl_version=*/0, /*deletes=*/true, &deleted_);
  }

  absl::Status Copy() {
    absl::Status copied =
        WritePlan(connection_, &plan_, [this](const Write& write, const WriteReport& outcome) {
          if (outcome.was_done && !outcome.was_resent) {
            plan_.AddFailure(write.path, "another client has created it meanwhile");
            return absl::OkStatus();
          }
          if (write.is_new) ++copies_count_;
          return Record(write.path, outcome.revision, outcome.reached.acl_version,
                        /*deletes=*/false, &copied_);
        });
    copy_revision_ = plan_.written.last;
    return copied;
  }

  absl::Status ReadSource(subtree::SortedTree* now) {
    return subtree::ReadTree(
        connection_, plan_.source.top,
        {.with_unreadable = true, .may_be_missing = true, .show_progress = false}, now);
  }

  absl::Status CompareSource() {
    subtree::SortedTree now;
    PANDO_RETURN_IF_ERROR(ReadSource(&now));
    const auto compare = [this](const subtree::Node* read, const subtree::Node* present) {
      const std::string path =
          subtree::AbsolutePath(plan_.source.top, (read != nullptr ? read : present)->path);
      if (present == nullptr) {
        plan_.AddFailure(path, kDeletedMeanwhile);
      } else if (read == nullptr) {
        plan_.AddFailure(path, "another client has created it meanwhile");
      } else if (present->modify_revision != read->modify_revision ||
                 present->acl_version != read->acl_version) {
        plan_.AddFailure(path, "another client has changed it meanwhile");
      } else if (present->next_sequence != read->next_sequence) {
        // The child may be gone again, but the copy would repeat its sequence number.
        plan_.AddFailure(path, "another client has created a child of it meanwhile");
      }
      return absl::OkStatus();
    };
    return subtree::ForEachPair(&plan_.source, &now, compare);
  }

  absl::Status DeleteSource() {
    PANDO_RETURN_IF_ERROR(WriteSourceRemovals(
        connection_, &plan_, [this](const Write& write, const WriteReport& outcome) {
          if (!outcome.was_done) return RecordDeletion(write.path);
          if (outcome.was_resent || write.node_kind != model::NodeKind::kPersistent) {
            gone_.emplace(write.path, outcome.was_resent);
          } else {
            plan_.AddFailure(write.path, kDeletedMeanwhile);
          }
          return absl::OkStatus();
        }));
    if (gone_.empty()) return absl::OkStatus();
    const absl::Status read = FindWhoHasDeleted();
    if (gone_.empty()) return absl::OkStatus();
    doubt_ = absl::FailedPreconditionError(absl::StrCat(
        "the nodes were moved, but the history cannot tell whether another client has deleted ",
        subtree::NodesText(gone_.size()), " of the source meanwhile, such as ",
        gone_.begin()->first, read.ok() ? "" : ": ", read.message()));
    // It is better to bring back too much than to lose a node.
    for (const auto& [path, was_resent] : gone_) PANDO_RETURN_IF_ERROR(RecordDeletion(path));
    return absl::OkStatus();
  }

  // Removes the nodes from `gone_` whose deletions the history has.
  absl::Status FindWhoHasDeleted() {
    const auto author = subtree::AuthorAt(connection_, copy_revision_);
    if (!author.ok()) return author.status();
    v1::ListChangesRequest request;
    request.set_path(plan_.source.top);
    request.set_recursive(true);
    request.set_newest_first(true);
    request.set_without_data(true);
    request.set_with_previous(true);
    const auto take = [&](const v1::HistoryEntry& entry) -> absl::StatusOr<bool> {
      const v1::WatchEvent& event = entry.event();
      if (event.revision() <= copy_revision_) return false;
      const auto found = gone_.find(event.path());
      if (found == gone_.end() || event.kind() != v1::EVENT_KIND_DELETED || entry.unreadable() ||
          event.stat().create_revision() > plan_.source.revision) {
        return true;
      }
      if (found->second && subtree::MayBeOfCommand(entry, *author)) {
        PANDO_RETURN_IF_ERROR(RecordDeletion(event.path()));
      } else if (!subtree::IsExpiry(entry)) {
        plan_.AddFailure(event.path(), kDeletedMeanwhile);
      }
      gone_.erase(found);
      return !gone_.empty();
    };
    return subtree::ForEachChange(connection_, request, take).status();
  }

  // `rm -r` and `acl set -R` cannot reach the nodes that the move has deleted. So these must not
  // come back as they were if another client has deleted a node above them or has set its ACL.
  // Fails with the first such node, and with what the user can do about it. The move itself has set
  // the ACL of each node in `with_temporary_acl` twice.
  absl::Status CheckAncestorsOfDeleted(const std::set<std::string>& with_temporary_acl = {}) {
    if (deleted_.size() == 0) return absl::OkStatus();
    const std::string& top = plan_.source.top;
    std::set<std::string> ancestors;
    PANDO_RETURN_IF_ERROR(deleted_.ForEach([&](std::string path, const std::string&) {
      do {
        path.resize(path.rfind('/'));
      } while (path.size() >= top.size() && ancestors.insert(path).second);
      return absl::OkStatus();
    }));
    PANDO_RETURN_IF_ERROR(deleted_.ForEach([&](const std::string& path, const std::string&) {
      if (!gone_.contains(path)) ancestors.erase(path);
      return absl::OkStatus();
    }));
    subtree::SortedTree now;
    PANDO_RETURN_IF_ERROR(ReadSource(&now));
    const auto compare = [&](const subtree::Node* read, const subtree::Node* present) {
      if (read == nullptr) return absl::OkStatus();
      const std::string path = subtree::AbsolutePath(top, read->path);
      if (!ancestors.contains(path)) return absl::OkStatus();
      const std::string copy = ShellWord(subtree::AbsolutePath(plan_.top, read->path));
      if (present == nullptr ||
          (!present->unreadable && present->create_revision != read->create_revision)) {
        return absl::FailedPreconditionError(absl::StrCat("another client has deleted ", path,
                                                          ", and `pando rm -r ", copy,
                                                          "` deletes the copy of it"));
      }
      const int64_t own_changes = with_temporary_acl.contains(path) ? 2 : 0;
      if (!present->unreadable && present->acl_version == read->acl_version + own_changes)
        return absl::OkStatus();
      return absl::FailedPreconditionError(absl::StrCat("another client has set the ACL of ", path,
                                                        ", and `pando acl set -R ", copy,
                                                        " ACL` sets those of the copy"));
    };
    return subtree::ForEachPair(&plan_.source, &now, compare);
  }

  // Returns OK if the source has all that the move has deleted, and otherwise what it lacks.
  absl::Status PutSourceBack() {
    const std::string& top = plan_.source.top;
    PANDO_RETURN_IF_ERROR(
        base::Annotate(CheckAncestorsOfDeleted(),
                       absl::StrCat(top, " still lacks the ", subtree::NodesText(deleted_.size()),
                                    " that the move has deleted")));
    const absl::StatusOr<TakenBack> back = TakeBackWrites(connection_, &deleted_, &plan_.source);
    if (!back.ok()) return base::Annotate(back.status(), top + " cannot be put back in full");
    if (back->counts.kept > 0) {
      return absl::FailedPreconditionError(
          absl::StrCat(top, " is put back, except for ", subtree::NodesText(back->counts.kept),
                       " that another client has created again with other contents: ",
                       absl::StrJoin(back->kept, ", "),
                       back->counts.kept > back->kept.size() ? " and more" : ""));
    }
    return base::Annotate(
        CheckAncestorsOfDeleted(back->with_temporary_acl),
        top + " is put back, but its nodes may lack a change that was made meanwhile");
  }

  // The copy is deleted only once the source is whole again.
  absl::Status RollBack(const absl::Status& cause) {
    if (absl::IsUnavailable(cause))
      return base::Annotate(cause, "the source was not deleted, and its copy stays");
    const std::string failed = absl::StrCat("the move has failed (", cause.message(), ")");
    plan_.is_settled = false;
    if (const absl::Status back = PutSourceBack(); !back.ok()) {
      // No command to take the move back is printed, because that would delete the copy.
      plan_.loss = "the source cannot be put back";
      return {back.code(),
              absl::StrCat(failed, "; its copy stays at ", plan_.top,
                           ", with all nodes as they were before the move; ", back.message(),
                           "; do not take the move back, but compare the two with `pando diff ",
                           ShellWord(plan_.source.top), " ", ShellWord(plan_.top),
                           "`, and remove the one that you do not need with `pando rm -r`")};
    }
    subtree::SortedTree nothing;
    nothing.top = plan_.top;
    nothing.origin.root = plan_.source.origin.root;
    const absl::StatusOr<TakenBack> removed = TakeBackWrites(connection_, &copied_, &nothing);
    PANDO_RETURN_IF_ERROR(base::Annotate(
        removed.status(), failed + "; the source is whole, but its copy cannot be deleted"));
    plan_.is_settled = true;
    plan_.written.last = 0;
    return absl::FailedPreconditionError(absl::StrCat(
        "nothing was moved: ", cause.message(),
        removed->counts.deleted == copies_count_
            ? ""
            : "; a part of the copy may be left, because another client has written to it"));
  }

  Connection* const connection_;
  CopyPlan& plan_;
  subtree::Spool copied_;
  uint64_t copies_count_ = 0;
  int64_t copy_revision_ = 0;  // that of the last write of the copy
  subtree::Spool deleted_;
  // The nodes that were gone already, each with whether its deletion was sent more than once.
  std::map<std::string, bool> gone_;
  absl::Status doubt_;
};

}  // namespace

absl::Status ApplyMove(Connection* connection, CopyPlan* plan) {
  absl::Status moved = CreateNewQuotas(connection, plan);
  // From here on, it tells whether any node is written.
  plan->written.last = 0;
  Mover mover(connection, plan);
  if (moved.ok()) moved = plan->atomic() ? WritePlan(connection, plan) : mover.Run();
  if (!moved.ok()) {
    if (plan->is_settled && plan->written.last == 0) RemoveNewQuotas(connection, *plan);
    return moved;
  }
  PANDO_RETURN_IF_ERROR(RemoveOldQuotas(connection, plan));
  return mover.doubt();
}

}  // namespace pando::cli
