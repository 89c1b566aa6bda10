#include "cli/ensemble/comparison.h"

#include <algorithm>
#include <map>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/output/output.h"
#include "model/lineage.h"

namespace pando::cli {
namespace {

std::string ServerAt(const Survey::Answer& answer) {
  return absl::StrCat("server ", answer.id(), answer.address.empty() ? "" : " at ", answer.address);
}

const std::string& PeerAddressIn(const Survey::Answer& view, int64_t id) {
  return RowOf(view.status, id).addresses().peer();
}

// Returns true if the membership of `view` has the id and the peer address of `server`.
bool HasPlaceIn(const Survey::Answer& view, const Survey::Answer& server) {
  const std::string& address = PeerAddressIn(view, server.id());
  return !address.empty() && address == PeerAddressIn(server, server.id());
}

// A server of another ensemble that is no endpoint matters only if it has taken a member's place.
bool IsRelevant(const Survey& survey, const Survey::Answer& answer) {
  if (answer.is_endpoint || answer.cluster() == survey.cluster) return true;
  const std::vector<const Survey::Answer*> own = survey.OfEnsemble();
  return std::any_of(own.begin(), own.end(),
                     [&](const auto* one) { return HasPlaceIn(*one, answer); }) &&
         std::none_of(own.begin(), own.end(),
                      [&](const auto* one) { return one->id() == answer.id(); });
}

// Returns true if `a` and `b` lead separate ensembles with the same cluster id. That happens if one
// runs on a copy of a data directory, or if both were founded with the same --cluster-id. Two
// leaders alone are no proof, because a deposed leader takes a moment to notice. But a deposed
// leader and the new one list each other as members.
bool AreRivals(const Survey::Answer& a, const Survey::Answer& b) {
  if (a.status.leader_id() != a.id() || b.status.leader_id() != b.id()) return false;
  const bool has_two_directories =
      a.id() == b.id() && a.status.server().storage_id() != b.status.server().storage_id();
  return has_two_directories || !HasPlaceIn(a, b);
}

// Among equal logs, the answer from a member's own address is preferred. An endpoint may be a load
// balancer, at which another server answers the next time.
auto LogRank(const Survey::Answer& answer) {
  const v1::ServerState& server = answer.status.server();
  return std::tuple(server.last_log_term(), server.last_log_revision(),
                    answer.status.header().revision(), -answer.id(),
                    answer.address == RowOf(answer.status, answer.id()).addresses().client(),
                    !answer.address.empty());
}

// Returns true if a server without data runs in the place of `member`. A missing cluster id is not
// enough: a server whose tree is not stored yet has none either, but its log has the members. Nor
// is member.lost_data() enough, which any server with the member's id causes, wherever it runs.
bool RunsEmptyInPlaceOf(const Survey::Answer& answer, const v1::MemberStatus& member) {
  return answer.id() == member.id() && answer.address == member.addresses().client() &&
         answer.cluster() == 0 &&
         (answer.status.members().empty() || answer.status.server().lost_data() ||
          member.lost_data());
}

}  // namespace

std::string ServersText(const std::set<int64_t>& ids) {
  return absl::StrCat(ids.size() == 1 ? "server " : "servers ", absl::StrJoin(ids, ", "));
}

absl::Status CheckOneEnsemble(const Survey& survey) {
  std::map<uint64_t, std::map<int64_t, std::string>> servers_by_cluster;
  for (const Survey::Answer& answer : survey.answers) {
    if (answer.cluster() == 0 || !IsRelevant(survey, answer)) continue;
    servers_by_cluster[answer.cluster()].emplace(answer.id(), ServerAt(answer));
  }
  if (servers_by_cluster.size() > 1) {
    std::vector<std::string> parts;
    for (const auto& [cluster, servers] : servers_by_cluster) {
      std::vector<std::string> names;
      for (const auto& [id, name] : servers) names.push_back(name);
      parts.push_back(
          absl::StrCat("cluster ", ClusterIdText(cluster), " has ", absl::StrJoin(names, ", ")));
    }
    return absl::FailedPreconditionError(
        absl::StrCat("the servers belong to ", parts.size(),
                     " separate ensembles: ", absl::StrJoin(parts, "; ")));
  }
  for (const Survey::Answer* a : survey.OfEnsemble()) {
    for (const Survey::Answer* b : survey.OfEnsemble()) {
      if (a == b || !AreRivals(*a, *b)) continue;
      return absl::FailedPreconditionError(absl::StrCat(
          "the servers belong to separate ensembles with the same cluster id: ", ServerAt(*a),
          " leads one, and ", ServerAt(*b), " leads another"));
    }
  }
  return absl::OkStatus();
}

absl::Status CheckOneFounding(const Survey& survey) {
  for (const Survey::Answer& one : survey.answers) {
    const auto& foreign = one.status.server().other_founding_ids();
    for (const Survey::Answer& other : survey.answers) {
      if (one.cluster() == 0 || other.cluster() != one.cluster() || !IsRelevant(survey, one) ||
          std::ranges::find(foreign, other.id()) == foreign.end()) {
        continue;
      }
      return absl::FailedPreconditionError(absl::StrCat(
          ServerAt(one), " and ", ServerAt(other),
          " have the data of two ensembles that were founded with the same --cluster-id, and "
          "nothing was changed. Choose the one that counts, start the servers of the other on the "
          "right volumes or on empty ones, and run this command again"));
    }
  }
  return absl::OkStatus();
}

bool AreRelated(uint64_t a, uint64_t b) {
  return a == 0 || b == 0 || model::AreRelated(model::ClusterId(a), model::ClusterId(b));
}

std::map<uint64_t, std::set<int64_t>> ServersByCluster(const Survey& survey) {
  std::map<uint64_t, std::set<int64_t>> servers;
  for (const Survey::Answer& answer : survey.answers) {
    if (answer.cluster() != 0 && IsRelevant(survey, answer))
      servers[answer.cluster()].insert(answer.id());
  }
  return servers;
}

absl::Status CheckNoUnfinishedSuccessor(const Survey& survey) {
  for (const Survey::Answer& answer : survey.answers) {
    if (!answer.status.server().has_unfinished_successor()) continue;
    return absl::AbortedError(
        absl::StrCat("server ", answer.id(),
                     " waits for an earlier `pando restore` or `pando recover-quorum` to finish, "
                     "and goes back to its old data if that command has ended"));
  }
  return absl::OkStatus();
}

std::set<int64_t> ServersInRestore(const Survey& survey) {
  std::set<int64_t> ids;
  for (const Survey::Answer& answer : survey.answers) {
    if (answer.status.server().phase() == "restored") ids.insert(answer.id());
  }
  return ids;
}

bool Census::HasLostMajority() const {
  const auto remaining =
      std::count_if(voters.begin(), voters.end(), [&](int64_t id) { return !lost.contains(id); });
  return !voters.empty() && static_cast<size_t>(remaining) < majority();
}

Census TakeCensus(const Survey& survey) {
  Census census;
  if (survey.cluster == 0) return census;
  std::set<int64_t> answered;
  for (const Survey::Answer* answer : survey.OfEnsemble()) {
    answered.insert(answer->id());
    if (census.newest == nullptr || LogRank(*answer) > LogRank(*census.newest)) {
      census.newest = answer;
    }
  }
  if (census.newest == nullptr) return census;
  for (const v1::MemberStatus& member : census.newest->status.members()) {
    if (member.role() != v1::SERVER_ROLE_LEARNER) census.voters.insert(member.id());
    const bool runs_empty =
        !answered.contains(member.id()) &&
        std::any_of(survey.answers.begin(), survey.answers.end(),
                    [&](const Survey::Answer& one) { return RunsEmptyInPlaceOf(one, member); });
    const bool runs_on_old_copy = answered.contains(member.id()) && member.lost_data();
    if (runs_empty || runs_on_old_copy) {
      census.lost.insert(member.id());
    } else {
      (answered.contains(member.id()) ? census.intact : census.silent).insert(member.id());
    }
  }
  return census;
}

}  // namespace pando::cli
