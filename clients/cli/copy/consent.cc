#include "cli/copy/consent.h"

#include <algorithm>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "model/path.h"

namespace pando::cli {
namespace {

std::string AdviceOnLoss(const std::string& loss) {
  return "this cannot be undone: " + loss + "; save a backup, and add --no-undo";
}

absl::Status NothingWasWritten(const std::string& why) {
  return absl::FailedPreconditionError("nothing was written, because " + why);
}

}  // namespace

void JudgeAccess(CopyPlan* plan) {
  if (plan->counts.opened > 0) {
    std::string warning = absl::StrCat("the ACL of ", subtree::NodesText(plan->counts.opened),
                                       " will allow more than it did, as at ", plan->first_opened);
    if (plan->options.scope == CopyScope::kMissing) {
      warning += "; a client has created it again, so first give it its ACL with `pando acl set`";
    } else if (plan->counts.created == 0 && !plan->options.keeps_acls) {
      // --no-acls is not suggested for a plan with new nodes, because they would lose their
      // own ACLs.
      warning += "; --no-acls keeps the present ACLs";
    }
    plan->warnings.push_back(warning);
    // Taking back a command is no risk: it removes only restrictions that this command has added.
    if (!plan->taken_back) plan->concerns.emplace_back(Risk::kSurprise, "it widens access");
  }
  // The backup may have members that were revoked later. Once the namespace is removed, there is no
  // record of that.
  const auto has_members = [](const model::Namespace& space) { return !space.members.empty(); };
  if (plan->purpose == CopyPurpose::kUndo &&
      std::any_of(plan->namespaces.begin(), plan->namespaces.end(), has_members)) {
    plan->warnings.emplace_back(
        "a removed namespace gets the members of the backup, also those that were revoked since, "
        "unless you first create it with those that it should have");
    plan->concerns.emplace_back(Risk::kOldMembers, "it admits old members again");
  }
}

void JudgeRoot(const std::string& root, bool has_path, CopyPlan* plan) {
  const subtree::Origin& origin = plan->source.origin;
  const CopyCounts& counts = plan->counts;
  // An explicit path normally shows that the user knows where the dump lands. That does not hold if
  // it just repeats the dump's own path, so such a plan is still checked if it deletes nodes.
  if (has_path && (plan->top != plan->source.top || counts.deleted == 0)) return;
  const std::string lands = subtree::Origin{.root = root}.WholePath(plan->top);
  if (origin.is_root_known) {
    if (origin.root == root) return;
    plan->warnings.push_back(
        absl::StrCat("the dump was made of ", origin.WholePath(plan->top), " under the root ",
                     origin.WholePath("/"), ", and would land at ", lands,
                     "; load it with the same root, or give the PATH that it has under yours"));
  } else {
    const bool replaces_all = plan->top == "/" && counts.deleted > 0 &&
                              counts.deleted >= counts.updated + counts.unchanged &&
                              counts.created > 0;
    const bool repeats_root =
        !root.empty() && model::IsWithin(plan->top, root) && counts.updated + counts.unchanged == 0;
    if (!replaces_all && !repeats_root) return;
    plan->warnings.push_back(
        absl::StrCat("the dump is too old to tell its root, and has little in common with ", lands,
                     ", where it would land"));
  }
  plan->concerns.emplace_back(Risk::kSurprise, origin.is_root_known
                                                   ? "the dump was made under another root"
                                                   : "the dump may be from another root");
}

std::string OptionsToAccept(const CopyPlan& plan) {
  std::set<std::string> options;
  for (const auto& [risk, cause] : plan.concerns) {
    if (!plan.options.Accepts(risk))
      options.insert(risk == Risk::kOldMembers ? " --old-members" : " --force");
  }
  return absl::StrJoin(options, "");
}

void AcceptConcerns(CopyPlan* plan) {
  for (const auto& [risk, cause] : plan->concerns) plan->options.accepted.insert(risk);
}

std::string WhyPlanStops(const CopyPlan& plan) {
  const CopyOptions& options = plan.options;
  if (plan.needs_no_undo()) return AdviceOnLoss(plan.loss);
  if (plan.counts.failed > 0) {
    const std::string nodes = subtree::NodesText(plan.counts.failed);
    if (plan.purpose == CopyPurpose::kMove) return nodes + " cannot be moved";
    if (plan.purpose == CopyPurpose::kUndo && !options.Accepts(Risk::kPartial))
      return nodes + " cannot be put back; --partial writes the others";
  }
  std::vector<std::string> causes;
  for (const auto& [risk, cause] : plan.concerns) {
    if (!options.Accepts(risk)) causes.push_back(cause);
  }
  if (causes.empty() || plan.empty()) return "";
  return absl::StrCat(absl::StrJoin(causes, ", and "), "; if you do mean this plan, add",
                      OptionsToAccept(plan));
}

absl::Status CheckConsent(const CopyPlan& plan) {
  const std::string why = WhyPlanStops(plan);
  return why.empty() ? absl::OkStatus() : NothingWasWritten(why);
}

absl::Status CheckNoLoss(const std::string& loss) {
  return loss.empty() ? absl::OkStatus() : NothingWasWritten(AdviceOnLoss(loss));
}

}  // namespace pando::cli
