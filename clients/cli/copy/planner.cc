#include "cli/copy/planner.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "base/status.h"
#include "cli/output/acl_text.h"
#include "cli/output/output.h"
#include "cli/output/progress.h"
#include "cli/subtree/path_order.h"
#include "model/path.h"

namespace pando::cli {
namespace {

std::string ValuesText(const subtree::Node& wanted, const subtree::Node* target) {
  constexpr size_t kColumnsMax = 30;
  if (target == nullptr) return wanted.data ? Preview(wanted.data, kColumnsMax) : "";
  std::vector<std::string> parts;
  if (subtree::KindsDiffer(wanted, *target))
    parts.push_back(
        absl::StrCat("kind ", subtree::KindText(*target), " -> ", subtree::KindText(wanted)));
  if (wanted.data != target->data)
    parts.push_back(absl::StrCat("data ", Preview(target->data, kColumnsMax), " -> ",
                                 Preview(wanted.data, kColumnsMax)));
  if (subtree::AclsDiffer(wanted.acl, target->acl))
    parts.push_back(absl::StrCat("acl ", AclText(target->acl), " -> ", AclText(wanted.acl)));
  return absl::StrJoin(parts, ", ");
}

bool AllowsMore(const model::Acl& acl, const model::Acl& than) {
  return std::any_of(acl.begin(), acl.end(), [&](const model::AclEntry& entry) {
    return (entry.permissions & ~acl::Granted(than, {entry.identity})) != 0;
  });
}

// Planner visits the paths of both trees in order. A node is planned after its descendants, because
// its sequence number, its ACL and its deletion depend on what happens to them.
class Planner {
 public:
  struct Task {
    subtree::SortedTree* source;
    subtree::SortedTree* target;
    uint32_t permissions_above;
    subtree::Spool* removals;  // the phase for deletions; null: nothing is deleted
    // The nodes that have another kind than in the source, but whose subtrees cannot be deleted and
    // created anew. If the planner adds a node here, the plan must be made again.
    std::set<std::string>* irreplaceable;
  };

  Planner(const Task& task, const TargetCaller& caller, CopyPlan* plan)
      : task_(task), caller_(caller), plan_(*plan) {
    above_.permissions = task.permissions_above;
    above_.no_children = nullptr;
  }

  absl::Status Run() {
    std::optional<Progress> progress;
    if (plan_.options.show_progress) progress.emplace(task_.source->nodes.size());
    PANDO_RETURN_IF_ERROR(
        subtree::ForEachPair(task_.source, task_.target, [&](Node* source, Node* target) {
          if (progress && source != nullptr)
            progress->Step(source->data ? source->data->size() : 0);
          return Open(source, target);
        }));
    while (!open_.empty()) PANDO_RETURN_IF_ERROR(Close());
    return absl::OkStatus();
  }

 private:
  using Node = subtree::Node;
  static constexpr char kNoParent[] = "its parent is missing";

  struct Visit {
    std::string path;            // relative
    std::optional<Node> wanted;  // if it can be written
    std::optional<Node> target;
    std::string obstacle;
    bool removes = false;
    bool is_kept = false;        // the node is left as another client has written it
    bool has_same_data = false;  // a file is written although its node has that data
    bool replaces = false;       // it is in a subtree that is deleted and created anew
    // The following fields are read when the node's children are planned.
    const char* no_children = kNoParent;  // why it can have no new ones, or null
    uint32_t permissions = 0;
    bool source_unknown = false;  // the source may have nodes here that were not read
    // The deletions in a subtree share the key of its top, so they are sent children first.
    std::string removal_key;
    // The following are set by its descendants.
    ChildWrites children;
    bool must_stay = false;
  };

  Visit& parent() { return open_.empty() ? above_ : open_.back(); }
  std::string Absolute(const std::string& path) const {
    return subtree::AbsolutePath(task_.target->top, path);
  }

  absl::Status Open(Node* source, Node* target) {
    Visit visit;
    visit.path = source != nullptr ? source->path : target->path;
    while (!open_.empty() && !subtree::IsBelow(visit.path, open_.back().path))
      PANDO_RETURN_IF_ERROR(Close());
    if ((plan_.options.only_top && !visit.path.empty()) ||
        IsWorkOfOthers(visit.path, source, target)) {
      if (target != nullptr) parent().must_stay = true;
      return absl::OkStatus();
    }
    if (plan_.options.from_folder && source != nullptr && target != nullptr) {
      if (Absolute(visit.path) == "/") source->data = target->data;
      visit.has_same_data = source->data == target->data;
      // A file is written even if its node has the same data, because watchers may wait for that.
      if (source->data && Absolute(visit.path) != "/") target->data.reset();
      if (source->data && target->unreadable && plan_.warnings.empty()) {
        plan_.warnings.push_back("only a client that may read " + Absolute(visit.path) +
                                 " can take this back");
      }
      // An unreadable or ephemeral node is planned as missing. The writer then finds that it
      // exists, and overwrites it with the file. A folder has no data, so it leaves such a node
      // alone.
      if (source->data && (target->unreadable || target->is_ephemeral())) {
        if (target->unreadable) ++plan_.counts.overwritten;
        target = nullptr;
      }
    }
    const bool takes_back_acl = plan_.taken_back && source != nullptr && !source->unreadable &&
                                target != nullptr && plan_.taken_back->IsAclToBeTakenBack(*target);
    if (takes_back_acl) {
      source->data = target->data;
    } else if (plan_.taken_back && !plan_.taken_back->IsToBeTakenBack(visit.path, target)) {
      if (target != nullptr) LeaveAlone(source, std::move(*target), &visit);
      open_.push_back(std::move(visit));
      return absl::OkStatus();
    }
    const bool skips_source = source != nullptr && source->is_ephemeral() && !takes_back_acl;
    const bool skips_target =
        source == nullptr && target->is_ephemeral() && task_.removals != nullptr;
    if (skips_source || skips_target) ++plan_.counts.ephemeral;
    if (skips_source) source = nullptr;
    const bool is_blank = IsBlankParent(visit.path, source, target);
    if (is_blank) FillBlankParent(*target, source, &visit);
    visit.source_unknown = parent().source_unknown || (source != nullptr && source->unreadable);
    visit.removal_key = parent().removal_key;
    visit.replaces = parent().replaces || MustReplace(source, target);
    if (target != nullptr) OpenTarget(std::move(*target), /*is_extra=*/source == nullptr, &visit);
    if (plan_.options.keeps_acls && source != nullptr && visit.target)
      KeepAcl(*visit.target, source);
    if (plan_.options.scope == CopyScope::kMissing && target != nullptr && !is_blank) {
      if (source != nullptr) {
        source = KeepTarget(source, &visit);
      } else if (NeedsTemporaryAcl(*visit.target)) {
        KeepAsItIs(&visit);
      }
    }
    if (source != nullptr && visit.obstacle.empty())
      visit.obstacle = OpenSource(std::move(*source), &visit);
    open_.push_back(std::move(visit));
    return absl::OkStatus();
  }

  // Returns true for a node that a repeated plan must leave alone. A node that the first plan has
  // created and a client has since deleted, such as a job in a queue, is not created again. A node
  // that a client has created after the first plan is not deleted.
  bool IsWorkOfOthers(const std::string& path, const Node* source, const Node* target) const {
    if (plan_.resumes_at.empty()) return false;
    if (target != nullptr)
      return source == nullptr && plan_.options.scope == CopyScope::kExact &&
             target->create_revision > plan_.revision;
    return PathBefore(Absolute(path), plan_.resumes_at) &&
           !model::IsWithin(plan_.resumes_at, Absolute(path));
  }

  // Returns true if `target` is an empty parent that a client has re-created after the deletion.
  // Running registrations and locks do that, without data and often with an open ACL.
  bool IsBlankParent(const std::string& path, const Node* source, const Node* target) const {
    const bool was_deleted = plan_.options.scope == CopyScope::kMissing ||
                             (plan_.taken_back && plan_.taken_back->HasDeleted(path));
    return was_deleted && source != nullptr && !source->unreadable && target != nullptr &&
           target->is_blank() && source->next_sequence + target->next_sequence > 0;
  }

  // A blank parent gets its old data back, and also its old ACL unless the present one is stricter.
  // It keeps its present kind, because it is in use and cannot be replaced.
  void FillBlankParent(const Node& target, Node* source, Visit* visit) {
    const bool is_stricter =
        AllowsMore(source->acl, target.acl) && !AllowsMore(target.acl, source->acl);
    if (is_stricter) source->acl = target.acl;
    visit->is_kept = is_stricter || subtree::KindsDiffer(*source, target);
    if (visit->is_kept && plan_.counts.kept++ < CopyPlan::kFailuresMax &&
        target.kind == model::NodeKind::kContainer && source->kind != target.kind) {
      plan_.warnings.push_back(Absolute(visit->path) +
                               " was created again as a container; if `pando dump` still shows "
                               "that afterwards, it goes with its last child");
    }
    if (!is_stricter && target.kind == model::NodeKind::kContainer &&
        source->kind == model::NodeKind::kPersistent)
      plan_.kept_containers.push_back(Absolute(visit->path));
    source->kind = target.kind;
    source->ttl_ms = target.ttl_ms;
  }

  void CountIfOpened(const std::string& path, const model::Acl& before, const model::Acl& after) {
    if (!subtree::AclsDiffer(before, after) || !AllowsMore(after, before)) return;
    if (plan_.counts.opened++ > 0) return;
    plan_.first_opened = absl::StrCat(path, ": ", AclText(acl::RedactAcl({}, before)), " -> ",
                                      AclText(acl::RedactAcl({}, after)));
  }

  void KeepAcl(const Node& target, Node* source) {
    if (source->unreadable || target.unreadable) return;
    // The source's data may have had a stricter ACL than the one that it gets here.
    if (source->data != target.data) CountIfOpened(Absolute(source->path), source->acl, target.acl);
    source->acl = target.acl;
  }

  void LeaveAlone(const Node* source, Node target, Visit* visit) {
    const bool was_written = plan_.taken_back->last_changes.contains(visit->path);
    if (target.unreadable && plan_.selector && (was_written || source != nullptr)) {
      visit->obstacle = "you may not read it, so a write to it can be neither seen nor taken back";
    } else {
      visit->is_kept =
          was_written &&
          (source == nullptr || target.unreadable || source->data != target.data ||
           subtree::AclsDiffer(source->acl, target.acl) || subtree::KindsDiffer(*source, target));
      if (visit->is_kept) ++plan_.counts.kept;
    }
    OpenTarget(std::move(target), /*is_extra=*/false, visit);
    if (visit->obstacle.empty()) KeepAsItIs(visit);
  }

  // Returns true if an undo can create children of `target` only by giving it a temporary ACL,
  // because this client has ADMIN but no CREATE permission on it. Such a parent is left over if a
  // deletion was interrupted.
  bool NeedsTemporaryAcl(const Node& target) const {
    return plan_.purpose == CopyPurpose::kUndo && !target.unreadable &&
           (caller_.Granted(target.acl) & model::kCreate) == 0 &&
           acl::Allows(target.acl, model::kAdmin, caller_.identities());
  }

  // Plans a node of the target that is to stay as it is. One that may need a temporary ACL is
  // planned as an update to itself, which writes nothing unless children come back.
  void KeepAsItIs(Visit* visit) {
    const Node& target = *visit->target;
    if (!NeedsTemporaryAcl(target) || !OpenSource(target, visit).empty()) ++plan_.counts.unchanged;
  }

  // Handles a deleted node that exists again. It keeps its contents, but its sequence number is
  // raised, so that new children do not reuse the names of those that come back. Returns the wanted
  // node, or null if nothing has to be written.
  Node* KeepTarget(Node* source, Visit* visit) {
    const Node& target = *visit->target;
    if (!source->unreadable && !target.unreadable && source->data == target.data) {
      // An undo that was interrupted may have left its temporary ACL.
      if (!source->acl.empty() && target.acl == caller_.WithOwnEntry(source->acl)) return source;
      visit->is_kept = subtree::AclsDiffer(source->acl, target.acl) || target.is_ephemeral();
    } else {
      visit->is_kept = true;
    }
    if (visit->is_kept) ++plan_.counts.kept;
    const int64_t next_sequence = source->next_sequence;
    // If the re-created node has a wider ACL, the children that come back are less protected than
    // they were.
    if (next_sequence > 0 && target.acl_version == 0)
      CountIfOpened(Absolute(visit->path), source->acl, target.acl);
    if (target.unreadable || target.is_ephemeral() || next_sequence <= target.next_sequence) {
      KeepAsItIs(visit);
      return nullptr;
    }
    *source = target;
    source->next_sequence = next_sequence;
    return source;
  }

  bool MustReplace(const Node* source, const Node* target) const {
    return task_.removals != nullptr && source != nullptr && target != nullptr &&
           subtree::KindsDiffer(*source, *target) && !task_.irreplaceable->contains(target->path);
  }

  void OpenTarget(Node node, bool is_extra, Visit* visit) {
    const Node& target = visit->target.emplace(std::move(node));
    if (!target.unreadable) visit->permissions = caller_.Granted(target.acl);
    if (!visit->replaces) {
      visit->no_children = target.unreadable       ? "you may not read its parent in the target"
                           : target.is_ephemeral() ? "its parent is ephemeral in the target"
                                                   : nullptr;
      if (!is_extra || task_.removals == nullptr || visit->source_unknown) return;
    }
    visit->obstacle = WhyNotDeleted(target);
    visit->removes = visit->obstacle.empty() && !target.is_ephemeral();
    if (visit->removal_key.empty()) visit->removal_key = Absolute(visit->path);
  }

  // Returns the target's namespace whose top node is at `path`, or null.
  const model::Namespace* NamespaceAt(const std::string& path) const {
    const subtree::Origin& origin = task_.target->origin;
    const std::string whole = origin.WholePath(path);
    for (const subtree::SourceNamespace& one : origin.namespaces) {
      if (one.space.path == whole) return &one.space;
    }
    return nullptr;
  }

  // WhyNotDeleted, OpenSource and Prepare return the obstacle, or "" if there is none.
  std::string WhyNotDeleted(const Node& target) {
    if (target.is_ephemeral())
      return plan_.purpose == CopyPurpose::kMove ? "it is ephemeral, and belongs to its session"
                                                 : "";
    if (target.unreadable) return "you may not read it, so it is not deleted";
    const model::Namespace* space = NamespaceAt(Absolute(target.path));
    if (space != nullptr && !space->members_own_top_node)
      return "it is the top of a namespace, which only `pando namespace rm` deletes";
    if (Absolute(target.path) == "/") return "the root cannot be deleted";
    return space != nullptr || (parent().permissions & model::kDelete) != 0
               ? ""
               : "you lack DELETE permission on its parent";
  }

  std::string OpenSource(Node node, Visit* visit) {
    const Node* target = visit->target && !visit->replaces ? &*visit->target : nullptr;
    node.path = Absolute(visit->path);
    if (std::string obstacle = Prepare(/*is_new=*/target == nullptr, &node); !obstacle.empty())
      return obstacle;
    if (target != nullptr) {
      if (target->unreadable) return "it exists in the target, and you may not read it";
      if (target->is_ephemeral() && !node.is_ephemeral())
        return "it exists in the target as an ephemeral node";
      visit->permissions = PermissionsDuringUpdate(node, *target, caller_);
      if (node.acl == target->acl && NeedsTemporaryAcl(*target))
        visit->permissions |= model::kCreate;
    } else {
      if (!visit->path.empty() && (open_.empty() || !subtree::IsChild(visit->path, parent().path)))
        return kNoParent;
      if (parent().no_children != nullptr) return parent().no_children;
      if ((parent().permissions & model::kCreate) == 0 && NamespaceAt(node.path) == nullptr)
        return "you lack CREATE permission on its parent";
      if (subtree::HidesHashes(node.acl)) return kHiddenHashes;
      ++parent().children.created;
      visit->no_children = nullptr;
      visit->permissions |= model::kCreate;
    }
    visit->wanted = std::move(node);
    return "";
  }

  std::string Prepare(bool is_new, Node* node) {
    if (node->lost) return "the history lacks its data or ACL; use --backup";
    if (node->unreadable) return "you may not read it in the source";
    if (!plan_.options.from_folder && task_.target->origin.root.empty() &&
        subtree::IsSystemPath(node->path))
      return "/zookeeper belongs to the servers";
    const absl::Status valid = model::ValidatePath(node->path);
    if (!valid.ok()) return absl::StrCat(valid.message());
    if (plan_.options.no_acls) node->acl.clear();
    // A node that comes back gets a version above all that it has had since, so that a client's
    // cached version never matches other data.
    const int64_t continued =
        node->later_version_max > node->version ? node->later_version_max + 1 : node->version;
    if (!plan_.options.preserve)
      node->version = node->acl_version = node->ctime_ms = node->mtime_ms = 0;
    if (plan_.purpose == CopyPurpose::kUndo && is_new) node->version = continued;
    // With its old mtime, a TTL node could expire before its children are created.
    if (node->kind == model::NodeKind::kTtl) node->mtime_ms = 0;
    if (node->acl.empty() || node->acl == last_valid_acl_ || subtree::HidesHashes(node->acl))
      return "";
    model::Acl resolved;
    const model::Error invalid = acl::Resolve(node->acl, caller_.identities(), &resolved);
    if (!invalid.ok()) return "its ACL is invalid: " + invalid.detail;
    node->acl = last_valid_acl_ = resolved;
    return "";
  }

  absl::Status Close() {
    Visit visit = std::move(open_.back());
    open_.pop_back();
    const bool stays = visit.must_stay || !visit.obstacle.empty() ||
                       (visit.target && !visit.removes) || (visit.wanted && !visit.replaces);
    if (stays) parent().must_stay = true;
    if (stays && visit.replaces && !parent().replaces) task_.irreplaceable->insert(visit.path);

    CopyStep step{.path = Absolute(visit.path)};
    if (visit.removes && stays) {
      step.action = "keep";
      step.reason = "nodes below it stay";
    } else if (visit.removes && visit.target) {
      step.action = "delete";
      PANDO_RETURN_IF_ERROR(AddRemoval(*visit.target, visit.removal_key));
    }
    if (visit.wanted) PANDO_RETURN_IF_ERROR(AddPut(*std::move(visit.wanted), &visit, &step));
    // The history stores an ACL only once for consecutive changes that share it.
    if (visit.target && !step.action.empty() && visit.target->acl != last_logged_acl_) {
      last_logged_acl_ = visit.target->acl;
      plan_.size.logged_bytes += acl::BytesOf(last_logged_acl_);
    }
    if (visit.is_kept && step.action == "update" && !step.detail.empty()) {
      step.detail += ", but it keeps its present kind or stricter ACL";
    } else if (visit.is_kept) {
      step.action = "keep";
      step.reason =
          plan_.taken_back ? "it has been written again since" : "it has been created again since";
    }
    if (!visit.obstacle.empty()) {
      step.action = "fail";
      step.reason = visit.obstacle;
      plan_.AddFailure(step.path, step.reason);
    }
    return step.action.empty() ? absl::OkStatus() : plan_.AddStep(step);
  }

  absl::Status AddRemoval(const Node& target, const std::string& key) {
    ++plan_.counts.deleted;
    parent().children.any_deleted = true;
    const Write removal{.kind = Write::Kind::kRemove,
                        .path = Absolute(target.path),
                        .before = {target.version, target.acl_version},
                        .node_kind = target.kind.value_or(model::NodeKind::kPersistent),
                        .sets_stat = false,
                        .expected_create_revision = target.create_revision};
    return plan_.AddWrite(task_.removals, key, removal, static_cast<uint64_t>(target.data_length),
                          0);
  }

  absl::Status AddPut(Node wanted, Visit* visit, CopyStep* step) {
    const Node* target = visit->target ? &*visit->target : nullptr;
    const bool is_new = target == nullptr || visit->replaces;
    if (plan_.purpose == CopyPurpose::kUndo) step->detail = ValuesText(wanted, target);
    if (target != nullptr &&
        (is_new || acl::Allows(target->acl, model::kAdmin, caller_.identities()))) {
      CountIfOpened(step->path, target->acl,
                    is_new && wanted.acl.empty() ? model::OpenAcl() : wanted.acl);
    }
    const auto old_bytes = static_cast<uint64_t>(is_new ? 0 : target->data_length);
    const uint64_t new_bytes = wanted.data ? wanted.data->size() : 0;
    NodePlan node = is_new ? PlanCreation(std::move(wanted), visit->children, caller_)
                           : PlanUpdate(std::move(wanted), *target, visit->children, caller_);
    visit->obstacle = node.obstacle;
    uint64_t* count = &plan_.counts.unchanged;
    if (is_new) {
      count = &plan_.counts.created;
      step->action = target == nullptr ? "create" : "replace";
    } else if (node.write || node.last_acl) {
      count = &plan_.counts.updated;
      step->action = "update";
      if (node.write && node.write->sets_data) step->changes.emplace_back("data");
      if (node.last_acl || node.write->sets_acl) step->changes.emplace_back("acl");
      if (node.write && node.write->sets_stat) step->changes.emplace_back("stat");
      const bool loses_data =
          node.write && node.write->sets_data && old_bytes > 0 && !visit->has_same_data;
      if (loses_data || node.last_acl || node.write->sets_acl) ++plan_.counts.overwritten;
    }
    if (node.obstacle.empty()) ++*count;

    const auto add = [&](subtree::Spool* phase, std::optional<Write> write) {
      if (!write) return absl::OkStatus();
      write->expects_versions = plan_.purpose != CopyPurpose::kCopy;
      if (write->expects_versions && !is_new)
        write->expected_create_revision = target->create_revision;
      return plan_.AddWrite(phase, step->path, *write, old_bytes, new_bytes);
    };
    PANDO_RETURN_IF_ERROR(add(&plan_.writes, std::move(node.write)));
    return add(&plan_.last_acls, std::move(node.last_acl));
  }

  const Task task_;
  const TargetCaller& caller_;
  CopyPlan& plan_;
  model::Acl last_valid_acl_;  // saves checking the same ACL for node after node
  model::Acl last_logged_acl_;
  Visit above_;              // stands for the parent of the topmost node
  std::vector<Visit> open_;  // the current node, after its ancestors that either tree has
};

}  // namespace

absl::Status PlanWrites(subtree::SortedTree* target, const TargetCaller& caller,
                        uint32_t permissions_above, CopyPlan* plan) {
  std::set<std::string> irreplaceable;
  subtree::Spool* const removals =
      plan->options.scope == CopyScope::kExact ? &plan->writes : nullptr;
  // The plan is repeated while it finds new irreplaceable nodes. Each round finds them one level
  // deeper, so the depth of the tree limits the number of rounds.
  for (;;) {
    plan->counts = {};
    plan->size = {};
    plan->failures.clear();
    plan->kept_containers.clear();
    for (subtree::Spool* spool : {&plan->steps, &plan->writes, &plan->last_acls})
      *spool = subtree::Spool();
    const size_t known = irreplaceable.size();
    Planner planner({&plan->source, target, permissions_above, removals, &irreplaceable}, caller,
                    plan);
    PANDO_RETURN_IF_ERROR(planner.Run());
    if (irreplaceable.size() == known) return absl::OkStatus();
  }
}

absl::Status PlanSourceRemoval(const TargetCaller& caller, uint32_t permissions_above,
                               CopyPlan* plan) {
  subtree::SortedTree nothing;
  std::set<std::string> irreplaceable;
  Planner planner(
      {&nothing, &plan->source, permissions_above, &plan->source_removals, &irreplaceable}, caller,
      plan);
  PANDO_RETURN_IF_ERROR(planner.Run());
  plan->counts.ephemeral = 0;  // in a move, ephemeral nodes count as failures
  return absl::OkStatus();
}

}  // namespace pando::cli
