#include "cli/ensemble/restore_plan.h"

#include <algorithm>
#include <functional>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/host_name.h"
#include "base/host_port.h"
#include "base/status.h"
#include "model/lineage.h"

namespace pando::cli {
namespace {

const v1::Member& KnownServer(const Survey::Answer& view, int64_t id) {
  for (const v1::Member& server : view.status.server().known_servers()) {
    if (server.id() == id) return server;
  }
  return v1::Member::default_instance();
}

const std::string& KnownPeerAddress(const Survey::Answer& view, int64_t id) {
  const std::string& address = KnownServer(view, id).addresses().peer();
  return address.empty() ? RowOf(view.status, id).addresses().peer() : address;
}

bool VotesIn(const model::Member& member) {
  return member.role == model::Member::Role::kVoter || member.becomes_voter;
}

// The roles of the known servers come from flags, which say nothing of later promotions. This
// replaces them by those in `saved`.
Survey WithSavedRoles(Survey survey, const model::Membership& saved) {
  for (Survey::Answer& answer : survey.answers) {
    for (v1::Member& server : *answer.status.mutable_server()->mutable_known_servers()) {
      if (const model::Member* was =
              saved.Find(model::ServerId(static_cast<uint64_t>(server.id()))))
        server.set_role(VotesIn(*was) ? v1::MEMBER_ROLE_VOTER : v1::MEMBER_ROLE_LEARNER);
    }
  }
  return survey;
}

std::set<int64_t> FindMissingVoters(const RestorePlan& plan, const model::Membership& saved) {
  std::set<int64_t> missing;
  for (const model::Member& member : saved.members) {
    const auto id = static_cast<int64_t>(member.id.value());
    const bool is_planned =
        plan.servers.contains(id) || plan.silent.contains(id) || plan.left_out.contains(id);
    if (VotesIn(member) && !is_planned) missing.insert(id);
  }
  return missing;
}

// Returns true if `view` has the server of `other` at that server's own peer address.
bool KnowsServerOf(const Survey::Answer& view, const Survey::Answer& other) {
  const std::string& own = KnownPeerAddress(other, other.id());
  return !own.empty() && base::SameAddress(KnownPeerAddress(view, other.id()), own);
}

// Returns true if the answer is from a server that the operator means: one at an endpoint, or one
// whose peer address an endpoint knows. Any unrelated server may answer at an address that only
// comes from a list of members. So one of another ensemble must know that endpoint too.
bool IsMeant(const Survey& survey, const Survey::Answer& answer) {
  return answer.is_endpoint || std::ranges::any_of(survey.answers, [&](const Survey::Answer& view) {
           const bool is_of_other =
               view.cluster() != 0 && answer.cluster() != 0 && view.cluster() != answer.cluster();
           return view.is_endpoint && KnowsServerOf(view, answer) &&
                  (!is_of_other || KnowsServerOf(answer, view));
         });
}

uint64_t EnsembleOf(const Survey::Answer& answer) {
  return answer.cluster() != 0 ? answer.cluster() : answer.status.server().configured_cluster_id();
}

absl::Status AddToRestore(const Survey::Answer& answer, RestorePlan* plan) {
  for (const auto& [id, other] : plan->servers) {
    const bool is_double = id == answer.id() && other.status.server().storage_id() !=
                                                    answer.status.server().storage_id();
    if (!is_double && AreRelated(EnsembleOf(other), EnsembleOf(answer))) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("the servers at ", other.address, " and ", answer.address,
                     " belong to different ensembles: name only those of one in --endpoints"));
  }
  // An endpoint may be a load balancer, so a server's own address is preferred.
  const bool is_own = answer.address == KnownServer(answer, answer.id()).addresses().client();
  if (is_own || !plan->servers.contains(answer.id())) plan->servers[answer.id()] = answer;
  plan->last_revision = std::max(plan->last_revision, answer.status.server().last_log_revision());
  return absl::OkStatus();
}

bool IsVoterRow(const v1::MemberStatus& row) {
  return row.id() != 0 && row.role() != v1::SERVER_ROLE_LEARNER;
}

// Returns true if restores have led from `b` to `a`. Any ensemble is newer than 0, which means
// none.
bool IsNewerEnsemble(uint64_t a, uint64_t b) {
  return a != b && a != 0 &&
         (b == 0 || model::IsOrReplaces(model::ClusterId(a), model::ClusterId(b)));
}

// Returns true if `one` is a better first server because `other` has stopped for a rival. Such a
// server may be a copy, whose members and addresses are outdated.
bool GoesBeforeStopped(const Survey::Answer& one, const Survey::Answer& other) {
  const v1::ServerState& stopped = other.status.server();
  return one.cluster() != 0 && one.status.server().rival_cluster_id() == 0 &&
         stopped.rival_cluster_id() != 0 &&
         !IsNewerEnsemble(stopped.configured_cluster_id(), one.cluster());
}

// Prefers the server of the newest ensemble: the restored ensemble's id is derived from the first
// server's data or --cluster-id, and the other servers accept only an id that is newer than their
// own --cluster-id. Within one ensemble, the newest log wins, because it has the current members.
bool IsBetterFirstServer(const Survey::Answer& a, const Survey::Answer& b) {
  if (GoesBeforeStopped(a, b)) return true;
  if (GoesBeforeStopped(b, a)) return false;
  if (IsNewerEnsemble(EnsembleOf(a), EnsembleOf(b))) return true;
  if (IsNewerEnsemble(EnsembleOf(b), EnsembleOf(a))) return false;
  if (a.cluster() != b.cluster()) return b.cluster() == 0;
  const auto rank = [](const Survey::Answer& one) {
    const bool votes = one.cluster() != 0
                           ? IsVoterRow(RowOf(one.status, one.id()))
                           : KnownServer(one, one.id()).role() == v1::MEMBER_ROLE_VOTER;
    return std::tuple(votes, one.status.server().last_log_term(),
                      one.status.server().last_log_revision());
  };
  return rank(a) > rank(b);
}

// `server` is no member in the data of `first`. Returns true if it was removed from that ensemble
// or from a predecessor. One that still serves a predecessor runs an ensemble of its own, which the
// restore has to end. An empty one may instead have missed an earlier restore, if the backup has
// it.
bool WasRemoved(const Survey::Answer& server, const Survey::Answer& first,
                const model::Membership& saved) {
  if (const model::ClusterId own(server.cluster()); own) {
    if (server.cluster() == first.cluster()) return true;
    return !server.status.server().not_serving().empty() &&
           model::IsOrReplaces(model::ClusterId(first.cluster()), own);
  }
  const auto in_backup = [&](const Survey::Answer& one) {
    return saved.Find(model::ServerId(static_cast<uint64_t>(one.id())));
  };
  if (first.cluster() == 0 || in_backup(first) == nullptr) return false;
  return in_backup(server) == nullptr ||
         in_backup(first)->storage.value() == first.status.server().storage_id();
}

// If no server has data, the other servers are known only from the flags, which may name hosts that
// are long gone. So a silent server is kept only if a peer has heard of it or an endpoint names its
// host.
void AddListedServers(const std::vector<std::string>& endpoints, RestorePlan* plan,
                      std::set<int64_t>* voters) {
  for (const auto& [id, answer] : plan->servers) {
    for (const v1::Member& other : answer.status.server().known_servers()) {
      if (other.role() == v1::MEMBER_ROLE_VOTER) voters->insert(other.id());
      if (plan->servers.contains(other.id()) || plan->silent.contains(other.id())) continue;
      const std::string host = base::SplitHostPort(other.addresses().peer()).host;
      const bool is_connected = other.storage_id() != 0;
      if (is_connected || std::ranges::any_of(endpoints, [&](const std::string& endpoint) {
            return base::SameHost(base::SplitHostPort(endpoint).host, host);
          })) {
        plan->silent.insert(other.id());
        plan->left_out.erase(other.id());
        plan->additional_members.push_back(other);
      } else {
        plan->left_out.insert(other.id());
      }
    }
  }
}

absl::Status CheckSilentVoters(const RestorePlan& plan, const std::set<int64_t>& voters,
                               const std::set<int64_t>& declared_lost) {
  for (const int64_t id : declared_lost) {
    if (!plan.servers.contains(id)) continue;
    return absl::FailedPreconditionError(
        absl::StrCat("--lost names server ", id, ", but it is running"));
  }
  std::set<int64_t> unknown = voters;
  std::erase_if(
      unknown, [&](int64_t id) { return plan.servers.contains(id) || declared_lost.contains(id); });
  if (2 * unknown.size() > voters.size()) {
    return absl::FailedPreconditionError(
        absl::StrCat("there is no answer from ", ServersText(unknown),
                     ", which may still serve the old data: start every server, also on an empty "
                     "disk, and check "
                     "the network. If you are sure that they are down, add --lost ",
                     absl::StrJoin(unknown, ",")));
  }
  const std::string& phase = plan.servers.at(plan.first).status.server().phase();
  if (plan.cluster() != 0 || voters.size() > 1 || !declared_lost.empty() || phase == "empty" ||
      phase == "restored") {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      "server ", plan.first,
      " waits for an ensemble whose other servers do not answer: start them, and "
      "name them in --endpoints. If you are sure that they are down, name them in --lost"));
}

// Fills `replaced_last`, preferring the servers with the newest logs.
void ChooseReplacedLast(const std::set<int64_t>& voters, const std::set<int64_t>& declared_lost,
                        RestorePlan* plan) {
  std::vector<const Survey::Answer*> holders;
  for (const auto& [id, answer] : plan->servers) {
    if (id != plan->first && answer.cluster() != 0 && answer.cluster() == plan->cluster())
      holders.push_back(&answer);
  }
  std::ranges::stable_sort(holders, std::greater<>(), [](const Survey::Answer* one) {
    return std::pair(one->status.server().last_log_term(),
                     one->status.server().last_log_revision());
  });
  auto remaining = static_cast<size_t>(std::ranges::count_if(plan->silent, [&](int64_t id) {
    return voters.contains(id) && !declared_lost.contains(id);
  }));
  for (const Survey::Answer* holder : holders) {
    const bool votes = voters.contains(holder->id());
    if (votes && 2 * (remaining + 1) > voters.size()) continue;
    remaining += votes;
    plan->replaced_last.insert(holder->id());
  }
}

}  // namespace

bool RestorePlan::HasSameServers(const RestorePlan& other) const {
  const auto storage = [](const auto& server) {
    return server.second.status.server().storage_id();
  };
  return cluster() == other.cluster() && silent == other.silent &&
         std::ranges::equal(servers, other.servers, {}, storage, storage);
}

absl::StatusOr<RestorePlan> PlanRestore(const Survey& as_answered,
                                        const std::vector<std::string>& endpoints,
                                        const std::set<int64_t>& declared_lost,
                                        const model::Membership& saved) {
  const Survey survey = WithSavedRoles(as_answered, saved);
  PANDO_RETURN_IF_ERROR(CheckNoUnfinishedSuccessor(survey));
  PANDO_RETURN_IF_ERROR(CheckOneFounding(survey));
  RestorePlan plan;
  for (const Survey::Answer& answer : survey.answers) {
    if (answer.address.empty() || !IsMeant(survey, answer)) continue;
    PANDO_RETURN_IF_ERROR(AddToRestore(answer, &plan));
  }
  if (plan.servers.empty()) return absl::UnavailableError("the servers have stopped answering");
  Survey::Answer first = plan.servers.begin()->second;
  for (const auto& [id, answer] : plan.servers) {
    if (IsBetterFirstServer(answer, first)) first = answer;
  }
  plan.first = first.id();
  const auto is_member = [&](int64_t id) {
    return id == plan.first || RowOf(first.status, id).id() != 0;
  };
  for (const auto& [id, answer] : plan.servers) {
    if (!is_member(id) && WasRemoved(answer, first, saved)) plan.removed.insert(id);
  }
  for (const int64_t id : plan.removed) plan.servers.erase(id);
  for (const auto& [id, answer] : plan.servers) {
    if (!is_member(id)) plan.additional_members.push_back(KnownServer(answer, id));
  }
  std::set<int64_t> voters;
  for (const v1::MemberStatus& row : first.status.members()) {
    if (IsVoterRow(row)) voters.insert(row.id());
    if (!plan.servers.contains(row.id())) plan.silent.insert(row.id());
  }
  if (voters.empty()) AddListedServers(endpoints, &plan, &voters);
  if (plan.cluster() == 0) plan.missing_voters = FindMissingVoters(plan, saved);
  for (const auto& [id, answer] : plan.servers) {
    if (answer.cluster() == 0 && RowOf(first.status, id).id() == 0 && !saved.members.empty() &&
        saved.Find(model::ServerId(static_cast<uint64_t>(id))) == nullptr) {
      plan.new_members.insert(id);
    }
  }
  PANDO_RETURN_IF_ERROR(CheckSilentVoters(plan, voters, declared_lost));
  ChooseReplacedLast(voters, declared_lost, &plan);
  return plan;
}

}  // namespace pando::cli
