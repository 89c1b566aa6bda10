#include "lifecycle/known_ensembles.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/host_name.h"
#include "model/lineage.h"

namespace pando::lifecycle {
namespace {

bool IsListed(const Flags& flags, const io::PeerHello& caller) {
  const auto is_callers = [&](const std::string& address) {
    return base::SameAddress(address, caller.self.peer_address);
  };
  const model::Member* founder = flags.initial_membership.Find(caller.id);
  return (founder != nullptr && is_callers(founder->peer_address)) ||
         std::ranges::any_of(flags.join_addresses, is_callers);
}

}  // namespace

// This server also calls back the servers that have called it. Their answers do not count. An
// answer without a server id comes from an address of --join.
void KnownEnsembles::OnAnswered(const ServerView& self, const io::PeerReady& answer) {
  const bool listed = !answer.peer || self.members.Find(answer.peer) != nullptr ||
                      self.flags.initial_membership.Find(answer.peer) != nullptr;
  if (self.cluster || !listed) return;
  if (answer.cluster) {
    vouched_.insert(answer.cluster);
  } else {
    has_answers_without_cluster_ = true;
  }
}

void KnownEnsembles::OnAccepted(const ServerView& self, const io::PeerHello& caller) {
  if (!self.cluster && caller.cluster) vouched_.insert(caller.cluster);
  if (refused_ == caller.cluster) refused_ = {};
}

bool KnownEnsembles::Accepts(const Flags& flags, model::ClusterId cluster) const {
  if (flags.cluster) return model::IsOrReplaces(cluster, flags.cluster);
  return vouched_.contains(cluster) ||
         (lost_cluster_ && model::IsOrReplaces(cluster, lost_cluster_));
}

bool KnownEnsembles::Accepts(const ServerView& self, const io::PeerHello& caller) const {
  if (self.origin.is_restored) return true;
  if (caller.cluster && Accepts(self.flags, caller.cluster)) return true;
  if (!self.flags.cluster) {
    return IsListed(self.flags, caller) || self.IsMember(caller);
  }
  // A bootstrap begins only if the configurations of all listed servers have the same id.
  return !caller.cluster &&
         (self.IsMember(caller) || (self.was_bootstrapped && IsListed(self.flags, caller)));
}

bool KnownEnsembles::TakeOutdatedAnswers() {
  return std::exchange(has_answers_without_cluster_, false);
}

std::string KnownEnsembles::DescribeRefused(const Flags& flags) const {
  const std::string id = model::ClusterIdText(refused_);
  const std::string call =
      absl::StrCat("a server of the ensemble ", id, " has called this server, but ");
  if (flags.cluster) {
    return absl::StrCat(call, "--cluster-id names ", model::ClusterIdText(flags.cluster),
                        ". Check which of the two this server belongs to");
  }
  // This must fit into the detail of an error, after the words of a refused bootstrap.
  return absl::StrCat(call,
                      "no server of --initial-cluster or --join vouches for it. If it is the right "
                      "one, start it with --cluster-id ",
                      id, ", else with another id");
}

}  // namespace pando::lifecycle
