#include "lifecycle/hello.h"

#include "absl/strings/str_cat.h"
#include "base/host_name.h"
#include "lifecycle/formation.h"
#include "model/lineage.h"
#include "model/mutant.h"

namespace pando::lifecycle {
namespace {

using Kind = Verdict::Kind;

template <class... Parts>
Verdict Refused(io::Refusal refusal, const Parts&... parts) {
  return {Kind::kRefused, refusal, absl::StrCat(parts...)};
}

bool HasMembersAddress(const ServerView& self, const io::PeerHello& hello) {
  const model::Member* member = self.members.Find(hello.id);
  return member != nullptr && base::SameAddress(member->peer_address, hello.self.peer_address);
}

// A server that was restored from a backup has another history, and no cluster id until it is part
// of an ensemble.
bool MayHaveOurLog(const ServerView& self, const io::PeerHello& hello) {
  return hello.cluster || hello.origin == 0 || hello.origin == self.origin.of_restore();
}

Verdict JudgeEnsemble(const ServerView& self, const KnownEnsembles& known, const Caller& caller) {
  const io::PeerHello& hello = caller.hello;
  if (self.cluster && hello.cluster == self.cluster) {
    if (!IsFoundedAgain(self, hello.origin, self.IsMember(hello))) return {};
    return {.kind = Kind::kFoundedAgain,
            .detail = absl::StrCat("servers ", hello.id.value(), " and ", self.flags.id.value(),
                                   " belong to two ensembles that were founded with the same id")};
  }
  if (hello.cluster && (self.cluster || !known.Accepts(self, hello))) {
    const model::ClusterId own = self.cluster ? self.cluster : self.flags.cluster;
    return {.kind = Kind::kOtherEnsemble,
            .detail = absl::StrCat(
                "server ", hello.id.value(), " belongs to cluster ",
                model::ClusterIdText(hello.cluster),
                own ? ", and this is cluster " + model::ClusterIdText(own)
                    : ", for which no server of this one's --initial-cluster or --join vouches")};
  }
  // Until a restored ensemble has a cluster id, its servers recognise each other by their backup.
  if (self.origin.is_restored && !self.cluster && hello.origin != self.origin.number) {
    return Refused(io::Refusal::kWrongCluster, "server ", hello.id.value(),
                   " was not restored from the same backup as this server: "
                   "restore the same one to all servers of a new ensemble, with one release");
  }
  return {};
}

}  // namespace

// Only a leader refuses a server because of the membership, since a follower's may be outdated. But
// no server lets another one replace a connected member, whose messages would then be ignored.
Verdict JudgeHello(const ServerView& self, const KnownEnsembles& known, const Caller& caller) {
  if (Verdict verdict = JudgeEnsemble(self, known, caller); verdict.kind != Kind::kAccepted) {
    return verdict;
  }
  const io::PeerHello& hello = caller.hello;
  const uint64_t id = hello.id.value();
  const model::Member* member = self.members.Find(hello.id);
  if (self.leads && member == nullptr && !MayJoin(self, caller)) {
    if (hello.joins) {
      return Refused(io::Refusal::kNotAMember, "server ", id,
                     " has no peer's certificate, so an administrator must run `pando member add ",
                     id, " ", hello.self.peer_address, hello.wants_vote ? " --voter`" : "`");
    }
    return Refused(io::Refusal::kNotAMember, "server ", id, " is not a member of the ensemble ",
                   ListText(self.members));
  }
  // Only a member, or a server that joins, must support the ensemble's version. Any other caller
  // was removed from the ensemble, and a leader has already refused it above.
  if ((member != nullptr || hello.joins) && hello.self.version_max < self.version) {
    return Refused(io::Refusal::kTooOld, "the ensemble runs version ", self.version,
                   " of the state machine, and server ", id, " supports up to ",
                   hello.self.version_max);
  }
  if (self.leads && member != nullptr && member->storage && member->storage != hello.storage) {
    if (const std::string obstacle = WhyNoReplacement(self, caller); !obstacle.empty()) {
      return Refused(io::Refusal::kWrongStorage, "the data of server ", id, " is gone, and ",
                     obstacle, ": remove it and add it again");
    }
  }
  const io::PeerHello* here = caller.connected;
  if (here != nullptr && here->storage != hello.storage && self.IsMember(*here)) {
    // The channel of a machine that has lost power stays open for a while. So a member whose
    // channel has gone silent does not keep out a server that repairs it from the same address.
    const bool outlived = hello.repairs && caller.connected_is_silent &&
                          base::SameAddress(here->self.peer_address, hello.self.peer_address);
    if (!outlived) {
      return Refused(io::Refusal::kWrongStorage, "a member with the id ", id, " is connected from ",
                     here->self.peer_address, ": check --id and --data-dir");
    }
  }
  if (self.IsMember(hello) && hello.start < caller.newest_start) {
    return Refused(io::Refusal::kLogLost, "a process on a copy of the data directory of server ",
                   id, " has taken its place: keep only one of them");
  }
  return {};
}

// Different origins alone are no proof, because a client can import another ctime for the root. But
// two foundings also have no data directory in common, and both need the id in the configuration.
bool IsFoundedAgain(const ServerView& self, uint64_t origin, bool shares_member) {
  return self.flags.cluster && !shares_member && origin != 0 && self.origin.number != 0 &&
         origin != self.origin.number;
}

bool MayJoin(const ServerView& self, const Caller& caller) {
  const io::PeerHello& hello = caller.hello;
  if (caller.is_invited) return hello.joins || MayHaveOurLog(self, hello);
  const bool is_configured = self.flags.configured_members.Find(hello.id) != nullptr;
  return hello.joins && (hello.has_certificate || is_configured || Is(model::Mutant::kAnyoneJoins));
}

std::string WhyNoReplacement(const ServerView& self, const Caller& caller) {
  if (!caller.hello.repairs || !self.flags.self_repair) return "--self-repair is not on";
  if (!MayHaveOurLog(self, caller.hello)) return "the caller was restored from a backup";
  if (!HasMembersAddress(self, caller.hello)) return "the caller does not have its peer address";
  return {};
}

}  // namespace pando::lifecycle
