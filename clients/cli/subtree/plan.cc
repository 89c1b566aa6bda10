#include "cli/subtree/plan.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "base/status.h"
#include "cli/output/acl_text.h"
#include "cli/output/progress.h"
#include "cli/subtree/node.h"
#include "model/path.h"

namespace pando::cli::subtree {
namespace {

constexpr bool Step::*kStepFlags[] = {&Step::create, &Step::set_data, &Step::set_stat,
                                      &Step::set_acl, &Step::set_acl_last};

constexpr char kHiddenHashes[] =
    "the password hashes of its ACL were hidden in the source; read it with ADMIN permission, or "
    "use --no-acls";

std::string EncodeStep(const Step& step) {
  std::string value;
  base::Writer writer(&value);
  EncodeNode(step.node, &writer);
  for (const auto flag : kStepFlags) writer.Bool(step.*flag);
  writer.Bytes(step.obstacle);
  return value;
}

// Gets the paths of both trees in order. A node's step is complete only after its descendants,
// because its sequence number and its ACL depend on whether children are created.
class Planner {
 public:
  Planner(std::string top, const PlanOptions& options, Plan* plan)
      : top_(std::move(top)),
        options_(options),
        as_seen_(WithRedactedDigests(options.identities)),
        plan_(*plan) {}

  absl::Status Take(Node* source, const Node* target) {
    Visit visit;
    visit.path = source != nullptr ? source->path : target->path;
    while (!open_.empty() && !IsBelow(visit.path, open_.back().path))
      PANDO_RETURN_IF_ERROR(Close());
    if (target != nullptr) visit.no_children = WhyNoChildren(*target);
    if (source != nullptr && source->is_ephemeral()) {
      ++plan_.counts.ephemeral;
    } else if (source != nullptr) {
      Step& step = visit.step.emplace();
      step.node = std::move(*source);
      step.node.path = AbsolutePath(top_, visit.path);
      step.obstacle = Prepare(&step.node);
      if (step.obstacle.empty()) {
        step.obstacle = target == nullptr ? PlanCreate(&visit) : PlanUpdate(*target, &visit);
      }
    }
    open_.push_back(std::move(visit));
    return absl::OkStatus();
  }

  absl::Status Finish() {
    while (!open_.empty()) PANDO_RETURN_IF_ERROR(Close());
    return absl::OkStatus();
  }

 private:
  static constexpr char kNoParent[] = "its parent is missing";

  struct Visit {
    std::string path;                     // relative
    std::optional<Step> step;             // if the source has the node
    const char* no_children = kNoParent;  // why none can be created; null: they can
    int64_t new_children = 0;
    // Of an existing node.
    std::optional<int64_t> next_sequence;
    bool may_admin = false;
  };

  bool May(const model::Acl& acl, uint32_t permission) const {
    return acl::Allows(acl, permission, as_seen_);
  }

  const char* WhyNoChildren(const Node& target) const {
    if (target.unreadable) return "you may not read its parent in the target";
    if (target.is_ephemeral()) return "its parent is ephemeral in the target";
    return May(target.acl, model::kCreate) ? nullptr : "you lack CREATE permission on its parent";
  }

  // These three return the obstacle, or "".
  std::string Prepare(Node* node) {
    if (node->unreadable) return "you may not read it in the source";
    if (!options_.has_root && IsSystemPath(node->path)) return "/zookeeper belongs to the servers";
    const absl::Status valid = model::ValidatePath(node->path);
    if (!valid.ok()) return absl::StrCat(valid.message());
    if (options_.no_acls) node->acl.clear();
    if (!options_.preserve) node->version = node->acl_version = node->ctime_ms = node->mtime_ms = 0;
    // With its old time, it could expire before its children are there.
    if (node->kind == model::NodeKind::kTtl) node->mtime_ms = 0;
    if (node->acl.empty() || node->acl == last_valid_acl_ || HidesHashes(node->acl)) return "";
    model::Acl resolved;
    const model::Error invalid = acl::Resolve(node->acl, options_.identities, &resolved);
    if (!invalid.ok()) return "its ACL is invalid: " + invalid.detail;
    node->acl = last_valid_acl_ = resolved;
    return "";
  }

  std::string PlanCreate(Visit* visit) {
    Step& step = *visit->step;
    if (visit->path.empty()) {
      if (!options_.may_create_top) return "you lack CREATE permission on its parent";
    } else {
      if (open_.empty() || !IsChild(visit->path, open_.back().path)) return kNoParent;
      if (open_.back().no_children != nullptr) return open_.back().no_children;
    }
    if (HidesHashes(step.node.acl)) return kHiddenHashes;
    if (!open_.empty()) ++open_.back().new_children;
    step.create = true;
    step.set_stat = options_.preserve;
    visit->no_children = nullptr;
    return "";
  }

  std::string PlanUpdate(const Node& target, Visit* visit) {
    if (target.unreadable) return "it exists in the target, and you may not read it";
    if (target.is_ephemeral()) return "it exists in the target as an ephemeral node";
    Step& step = *visit->step;
    const Node& node = step.node;
    std::string obstacle;
    visit->next_sequence = target.next_sequence;
    visit->may_admin = acl::Allows(target.acl, model::kAdmin, options_.identities);
    if (KindsDiffer(node, target)) {
      obstacle = absl::StrCat("its kind is ", KindText(target), " in the target and ",
                              KindText(node), " in the source; delete it first");
    }
    if (AclsDiffer(node.acl, target.acl)) {
      if (!visit->may_admin) {
        obstacle = "you lack ADMIN permission to change its ACL";
      } else if (HidesHashes(node.acl)) {
        obstacle = kHiddenHashes;
      } else {
        constexpr uint32_t kNeeded = model::kCreate | model::kWrite | model::kAdmin;
        step.set_acl = (acl::Granted(node.acl, options_.identities) & kNeeded) == kNeeded;
        step.set_acl_last = !step.set_acl;
        if (step.set_acl) visit->no_children = nullptr;
      }
    }
    // ZooKeeper's root has empty data, and Pando's null.
    const bool both_blank = node.path == "/" && node.data.value_or("") == target.data.value_or("");
    if (node.data != target.data && !both_blank) {
      step.set_data = step.set_acl || May(target.acl, model::kWrite);
      if (!step.set_data) obstacle = "you lack WRITE permission on it";
    }
    const bool stat_differs =
        node.version > target.version || node.acl_version > target.acl_version ||
        (node.ctime_ms != 0 && node.ctime_ms != target.ctime_ms) ||
        (node.mtime_ms != 0 && (node.mtime_ms != target.mtime_ms || step.set_data));
    step.set_stat = stat_differs && visit->may_admin;
    if (stat_differs && !step.set_stat && obstacle.empty()) {
      obstacle = "you lack ADMIN permission to set its versions and times";
    }
    return obstacle;
  }

  absl::Status Close() {
    Visit visit = std::move(open_.back());
    open_.pop_back();
    if (!visit.step) return absl::OkStatus();
    Step& step = *visit.step;
    Node& node = step.node;
    // Each child that is created raises it by one.
    node.next_sequence = std::max<int64_t>(node.next_sequence - visit.new_children, 0);
    if (visit.next_sequence && node.next_sequence > *visit.next_sequence) {
      step.set_stat = visit.may_admin;
      if (!step.set_stat && step.obstacle.empty()) {
        step.obstacle = "you lack ADMIN permission to raise its next sequence number";
      }
    }
    if (step.create && visit.new_children > 0 && !node.acl.empty()) {
      step.set_acl_last = !acl::Allows(node.acl, model::kCreate, options_.identities);
    }
    if (!step.create && !step.set_data) node.data.reset();

    CopyCounts& counts = plan_.counts;
    ++(!step.obstacle.empty() ? counts.failed
       : step.create          ? counts.created
       : step.writes()        ? counts.updated
                              : counts.unchanged);
    if (!step.writes() && step.obstacle.empty()) return absl::OkStatus();
    return plan_.steps.Add(node.path, EncodeStep(step));
  }

  const std::string top_;
  const PlanOptions& options_;
  const std::vector<model::Identity> as_seen_;
  Plan& plan_;
  model::Acl last_valid_acl_;  // most nodes have that of the one before
  std::vector<Visit> open_;    // the last path, and those of its ancestors that a tree has
};

}  // namespace

Step DecodeStep(const std::string& path, const std::string& value) {
  base::Reader reader(value);
  Step step;
  step.node = DecodeNode(path, &reader);
  for (const auto flag : kStepFlags) step.*flag = reader.Bool();
  step.obstacle = reader.Bytes();
  return step;
}

absl::Status MakePlan(SortedTree* source, SortedTree* target, const PlanOptions& options,
                      Plan* plan) {
  Planner planner(target->top, options, plan);
  Progress progress(source->nodes.size());
  PANDO_RETURN_IF_ERROR(ForEachPair(source, target, [&](Node* in_source, Node* in_target) {
    if (in_source != nullptr) progress.Step(in_source->data ? in_source->data->size() : 0);
    return planner.Take(in_source, in_target);
  }));
  return planner.Finish();
}

}  // namespace pando::cli::subtree
