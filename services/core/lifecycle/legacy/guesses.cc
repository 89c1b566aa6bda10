#include "lifecycle/legacy/guesses.h"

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

std::string DescribeClaimOnFounder(model::ClusterId own, model::ClusterId other) {
  const std::string others_id = model::ClusterIdText(other);
  return absl::StrCat(
      "this server has founded an ensemble alone, but the ensemble ", others_id,
      " has it as a member: its data directory was probably empty by mistake. To return to that "
      "ensemble, start it with --cluster-id ",
      others_id, " on its earlier directory or on an empty one",
      own ? ". To go on with the present data instead, start it with --cluster-id " +
                model::ClusterIdText(own)
          : "");
}

}  // namespace

bool FoundsWithoutListening(const Flags& flags, bool has_peers) {
  return !flags.needs_bootstrap && (!flags.self_repair || !has_peers);
}

// A server has no record of a formation if it has joined its ensemble, has begun a successor, or
// has founded the ensemble with an early release. Unless it was restored, it then counts as a lone
// founder if the membership has never changed. The first membership is revision 2, because it
// follows the first leader's first entry.
bool WasFoundedAlone(const ServerView& self, const std::optional<model::Formation>& formation,
                     model::Revision changed) {
  constexpr model::Revision kFirstMembership(2);
  return formation ? formation->members.members.size() == 1
                   : !self.origin.is_restored && changed <= kFirstMembership;
}

// This server also calls back the servers that have called it. Their answers do not count. An
// answer without a server id comes from an address of --join.
void Guesses::OnAnswered(const ServerView& self, const io::PeerReady& answer) {
  const bool listed = !answer.peer || self.members.Find(answer.peer) != nullptr ||
                      self.flags.initial_membership.Find(answer.peer) != nullptr;
  if (self.cluster || !listed) return;
  if (answer.cluster) {
    vouched_.insert(answer.cluster);
  } else {
    has_answers_without_cluster_ = true;
  }
}

void Guesses::OnAccepted(const ServerView& self, const io::PeerHello& caller) {
  if (!self.cluster && caller.cluster) vouched_.insert(caller.cluster);
  if (claimed_by_ == caller.cluster) claimed_by_ = {};
}

bool Guesses::Accepts(const Flags& flags, model::ClusterId cluster) const {
  if (flags.cluster) return model::IsOrReplaces(cluster, flags.cluster);
  return vouched_.contains(cluster) ||
         (lost_cluster_ && model::IsOrReplaces(cluster, lost_cluster_));
}

bool Guesses::Accepts(const ServerView& self, const io::PeerHello& caller) const {
  if (self.origin.is_restored) return true;
  if (caller.cluster && Accepts(self.flags, caller.cluster)) return true;
  if (!self.flags.cluster) {
    return IsListed(self.flags, caller) || self.IsMember(caller);
  }
  // A bootstrap begins only if the configurations of all listed servers have the same id.
  return !caller.cluster &&
         (self.IsMember(caller) || (self.was_bootstrapped && IsListed(self.flags, caller)));
}

bool Guesses::TakeOutdatedAnswers() { return std::exchange(has_answers_without_cluster_, false); }

// A member ignores a claim if it can be sure that the other ensemble is mistaken: if it has
// --cluster-id, if its ensemble has other voters, or if an operator has restored it. --join gives
// no such certainty, because the server may have become the only voter at an earlier start without
// that flag.
Guesses::Claim Guesses::OnClaim(const ServerView& self, model::ClusterId cluster) {
  const size_t founders = self.flags.initial_membership.members.size();
  const bool has_members = !self.members.members.empty();
  const bool is_unsure =
      !self.flags.cluster && (has_members ? founders <= 1 && self.IsOnlyVoter() : founders == 1);
  if (self.origin.is_restored || (has_members && !is_unsure)) return Claim::kIgnored;
  // An unsure server must store a new claim. After a restart, it would found an ensemble before the
  // claim is repeated, because a refused caller pauses for longer than kLoneFounderWait.
  return std::exchange(claimed_by_, cluster) != cluster && is_unsure ? Claim::kStore
                                                                     : Claim::kNoted;
}

std::string Guesses::DescribeClaim(const Flags& flags) const {
  const std::string id = model::ClusterIdText(claimed_by_);
  const std::string claim =
      absl::StrCat("a server of the ensemble ", id, " has called this server, but ");
  if (flags.cluster) {
    return absl::StrCat(claim, "--cluster-id names ", model::ClusterIdText(flags.cluster),
                        ". Check which of the two this server belongs to");
  }
  return absl::StrCat(claim,
                      "no server of --initial-cluster or --join vouches for that ensemble. If this "
                      "server belongs to it, start it with --cluster-id ",
                      id,
                      ". Otherwise remove this address from that ensemble, and start this server "
                      "again on an empty directory");
}

std::string Guesses::ReasonToStop(const ServerView& self) const {
  const bool stops = IsClaimed(self.flags) && self.IsOnlyVoter() &&
                     !model::IsOrReplaces(self.cluster, claimed_by_);
  return stops ? DescribeClaimOnFounder(self.cluster, claimed_by_) : "";
}

}  // namespace pando::lifecycle
