#include "cli/copy/quota_plan.h"

#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/subtree/changes.h"
#include "cli/subtree/quotas.h"
#include "cli/subtree/reads.h"
#include "model/path.h"
#include "model/zookeeper.h"
#include "quota/nodes.h"

namespace pando::cli {
namespace {

// Returns none if this client may not read them.
absl::StatusOr<std::vector<subtree::Quota>> ReadAllQuotas(Connection* whole) {
  auto quotas = subtree::ReadQuotas(whole, "/");
  if (quotas.ok() || whole->refusal().reason != "PERMISSION_DENIED") return quotas;
  return std::vector<subtree::Quota>();
}

const subtree::Quota* FindQuota(const std::vector<subtree::Quota>& quotas,
                                const std::string& path) {
  const auto found = std::find_if(quotas.begin(), quotas.end(),
                                  [&](const subtree::Quota& one) { return one.path == path; });
  return found == quotas.end() ? nullptr : &*found;
}

}  // namespace

absl::Status PlanQuotaMoves(Connection* connection, CopyPlan* plan) {
  Connection whole(OptionsWithoutRoot(*connection));
  const subtree::Origin& origin = plan->source.origin;
  const std::string from = origin.WholePath(plan->source.top);
  const auto quotas = ReadAllQuotas(&whole);
  if (!quotas.ok()) return quotas.status();
  for (const subtree::Quota& quota : *quotas) {
    if (!model::IsWithin(quota.path, from)) continue;
    const std::string to =
        subtree::AbsolutePath(origin.WholePath(plan->top), subtree::RelativePath(from, quota.path));
    const subtree::Quota* there = FindQuota(*quotas, to);
    if (there != nullptr && there->text != quota.text) {
      return absl::FailedPreconditionError(
          absl::StrCat("nothing was written, because ", quota.path, " and ", to,
                       " have different quotas; `pando quota rm` removes one"));
    }
    if (there == nullptr) plan->new_quotas.push_back({to, quota.text});
    plan->old_quotas.push_back(quota.path);
    plan->notes.push_back(absl::StrCat("the quota of ", quota.path, " moves to ", to));
  }
  return absl::OkStatus();
}

absl::Status PlanQuotaTakeBack(Connection* connection, const subtree::ChangeSelector& selector,
                               CopyPlan* plan) {
  Connection whole(OptionsWithoutRoot(*connection));
  const auto quotas = ReadAllQuotas(&whole);
  if (!quotas.ok()) return quotas.status();
  // The first change of a quota tells how it was before the command.
  std::set<std::string> seen;
  const auto take = [&](const v1::HistoryEntry& entry) {
    const std::string path(quota::ParseLimitsPath(entry.event().path()));
    if (path.empty() || !selector.Selects(entry) || !seen.insert(path).second) return true;
    const bool exists = FindQuota(*quotas, path) != nullptr;
    if (entry.event().kind() == v1::EVENT_KIND_CREATED && exists) {
      plan->old_quotas.push_back(path);
      plan->notes.push_back(absl::StrCat("the quota of ", path, " is removed"));
    } else if (entry.event().kind() == v1::EVENT_KIND_DELETED && !exists) {
      plan->new_quotas.push_back({path, entry.previous().data()});
      plan->notes.push_back(absl::StrCat("the quota of ", path, " comes back"));
    }
    return true;
  };
  const std::string nodes = subtree::AbsolutePath(
      model::kQuotaPath, subtree::RelativePath("/", plan->source.origin.WholePath(plan->top)));
  v1::ListChangesRequest request = selector.Request(nodes);
  // A plan that brings back only deletions needs only those of the quotas.
  request.set_allow_gaps(plan->options.scope == CopyScope::kMissing);
  absl::Status read = subtree::ForEachChange(&whole, request, take).status();
  if (read.ok() || whole.refusal().reason.empty()) return read;
  const std::string reason = absl::StrCat("quotas stay as they are: ", read.message());
  // A client that may not read the quotas cannot have moved them.
  if (whole.refusal().reason == "PERMISSION_DENIED") {
    plan->warnings.push_back(reason);
    return absl::OkStatus();
  }
  plan->AddFailure(plan->top, reason);
  return plan->AddStep({.path = plan->top, .action = "fail", .reason = reason});
}

absl::Status CreateNewQuotas(Connection* connection, CopyPlan* plan) {
  if (plan->new_quotas.empty()) return absl::OkStatus();
  Connection whole(OptionsWithoutRoot(*connection));
  for (auto& [path, text, is_created] : plan->new_quotas) {
    PANDO_RETURN_IF_ERROR(
        base::Annotate(subtree::CreateQuota(&whole, path, text),
                       "no node was written, because " + path + " cannot get its quota"));
    is_created = true;
    plan->has_written = true;
  }
  return absl::OkStatus();
}

absl::Status RemoveOldQuotas(Connection* connection, CopyPlan* plan) {
  if (plan->old_quotas.empty()) return absl::OkStatus();
  Connection whole(OptionsWithoutRoot(*connection));
  absl::Status all;
  for (const std::string& path : plan->old_quotas) {
    const absl::Status removed = subtree::RemoveQuota(&whole, path);
    if (removed.ok()) plan->has_written = true;
    all.Update(
        base::Annotate(removed, "the nodes were written, but " + path + " still has a quota"));
  }
  return all;
}

void RemoveNewQuotas(Connection* connection, const CopyPlan& plan) {
  if (plan.new_quotas.empty()) return;
  Connection whole(OptionsWithoutRoot(*connection));
  for (const NewQuota& quota : plan.new_quotas) {
    if (quota.is_created && !NodeExists(&whole, quota.path).value_or(true))
      subtree::RemoveQuota(&whole, quota.path).IgnoreError();
  }
}

}  // namespace pando::cli
