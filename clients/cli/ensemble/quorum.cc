#include "cli/ensemble/quorum.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status.h"

namespace pando::cli {
namespace {

// Returns why the ensemble cannot rely on the member, or nothing. Only a leader has a verdict.
std::string WhyNotWorking(const EnsembleStatus& status, const v1::MemberStatus& member) {
  if (!status.answered.contains(member.id())) return "does not respond";
  const v1::MemberHealth health = member.health();
  if (health == v1::MEMBER_HEALTH_HEALTHY || health == v1::MEMBER_HEALTH_UNSPECIFIED) return "";
  return absl::StrCat("is not healthy (", HealthText(health), ")");
}

}  // namespace

absl::Status CheckHasLeader(const EnsembleStatus& status) {
  if (status.view.leader_id() != 0) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "the ensemble has no leader: a majority of its voters must be up and reach one another");
}

absl::StatusOr<std::vector<int64_t>> PlanShrink(const EnsembleStatus& status, ServerRange staying) {
  PANDO_RETURN_IF_ERROR(CheckHasLeader(status));
  std::vector<int64_t> surplus;
  std::set<int64_t> working;
  int64_t voters = 0;
  for (const v1::MemberStatus& member : status.view.members()) {
    const bool votes =
        member.role() == v1::SERVER_ROLE_LEADER || member.role() == v1::SERVER_ROLE_FOLLOWER;
    if (WhyNotWorking(status, member).empty()) working.insert(member.id());
    if (!staying.Contains(member.id())) {
      surplus.push_back(member.id());
    } else if (votes && working.contains(member.id())) {
      ++voters;
    }
  }
  const int64_t majority = staying.count / 2 + 1;
  if (!surplus.empty() && voters < majority) {
    return absl::FailedPreconditionError(
        absl::StrCat("of the ", staying.count, " servers that would remain, only ", voters,
                     " vote and are healthy, and a majority is ", majority, ": repair them first"));
  }
  // Servers that are down are removed first, because that lowers the majority without losing a
  // working voter.
  const auto rank = [&](int64_t id) { return std::pair(working.contains(id), -id); };
  std::sort(surplus.begin(), surplus.end(),
            [&](int64_t a, int64_t b) { return rank(a) < rank(b); });
  return surplus;
}

absl::Status CheckRollingRestart(const EnsembleStatus& status,
                                 const std::set<int64_t>& awaiting_vote, ServerRange restarted) {
  PANDO_RETURN_IF_ERROR(CheckHasLeader(status));
  int64_t highest_working = 0;
  std::map<int64_t, std::string> missing;  // with the reason
  for (const v1::MemberStatus& member : status.view.members()) {
    if (!restarted.Contains(member.id())) continue;
    if (member.role() == v1::SERVER_ROLE_LEARNER) {
      if (awaiting_vote.contains(member.id())) missing[member.id()] = "does not vote yet";
    } else if (std::string why = WhyNotWorking(status, member); !why.empty()) {
      missing[member.id()] = std::move(why);
    } else {
      highest_working = std::max(highest_working, member.id());
    }
  }
  std::string reasons;
  for (const auto& [id, why] : missing) {
    if (id < highest_working) absl::StrAppend(&reasons, "server ", id, " ", why, ", ");
  }
  if (reasons.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(reasons, "and a restart of server ", highest_working,
                   " could interrupt the ensemble: repair it first"));
}

}  // namespace pando::cli
