#include "lifecycle/rivalry.h"

#include <algorithm>
#include <tuple>

#include "base/host_name.h"
#include "model/lineage.h"
#include "model/mutant.h"

namespace pando::lifecycle {
namespace {

using model::EnsembleSummary;
using model::Predecessor;

// Returns what `successor` remembers of the ensemble with this id and founding, or null.
const Predecessor* FindPredecessor(const EnsembleSummary& successor, model::ClusterId cluster,
                                   uint64_t founded) {
  for (const Predecessor& one : successor.lineage.predecessors) {
    if (one.cluster == cluster && one.founded == founded) return &one;
  }
  return nullptr;
}

const Predecessor* FindPredecessor(const EnsembleSummary& successor, const EnsembleSummary& old) {
  return FindPredecessor(successor, old.lineage.cluster, old.founded);
}

bool HasStorage(const model::Membership& members, model::StorageId storage) {
  return std::ranges::count(members.members, storage, &model::Member::storage) != 0;
}

// Returns true if the successor must have been built on a copy of its source's data directory. That
// is so if the original directory is known to have kept running, or if the old ensemble has removed
// the source and has gone on without it. A connection of the very process that took the command
// proves nothing, because a dead connection may still seem open.
bool HasOriginalGoneOn(const Predecessor& replaced, const OwnFacts& facts) {
  const auto is_other_process = [&](const io::PeerPosition& peer) {
    return peer.storage == replaced.source && peer.start != replaced.source_start;
  };
  const auto is_further = [&](const io::PeerPosition& peer) {
    return peer.storage == replaced.source &&
           (peer.revision > replaced.source_end.revision || peer.start > replaced.source_start);
  };
  return facts.storage == replaced.source ||
         std::ranges::any_of(facts.connected, is_other_process) ||
         std::ranges::any_of(facts.positions, is_further) ||
         (!HasStorage(facts.members, replaced.source) && facts.log_end > replaced.given_up);
}

// Returns true if the command that made the successor has given up all the writes that this server
// has. A write that is only in this server's log may have been overwritten by a later leader. It
// counts as given up if the command has given up its position in the log, unless the write comes
// from a start of a member that the source did not know of.
bool IsGivenUp(const Predecessor& replaced, const OwnFacts& facts) {
  const auto newest = [](const auto& writes, model::StorageId storage) {
    const auto found = writes.find(storage);
    return found == writes.end() ? model::WriteNumber() : found->second;
  };
  // If this server's last write is not beyond the source's log, the source must have had every
  // write that this server has applied. Otherwise the source may lack some, which the command has
  // seen on other servers.
  const bool should_be_in_source = facts.last_write <= replaced.source_end;
  for (size_t i = 0; i < replaced.traces.size(); ++i) {
    const model::StorageId storage = replaced.members.members[i].storage;
    const model::MemberTrace& trace = replaced.traces[i];
    const bool is_old_volume = storage == facts.storage && facts.log_end.revision < trace.applied;
    if (is_old_volume || newest(facts.logged_writes, storage).start > trace.start ||
        (should_be_in_source && newest(facts.applied_writes, storage) > trace.written)) {
      return false;
    }
  }
  return HasStorage(replaced.members, facts.storage) && facts.last_write <= replaced.given_up;
}

// An old volume from a time when the ensemble had only one voter elects itself, and then looks like
// an original that has gone on. So an original with one voter does not prevail over a successor
// with several voters.
bool OriginalPrevails(const EnsembleSummary& original, const EnsembleSummary& copy) {
  return original.voters > 1 || copy.voters <= 1;
}

Rivalry JudgeSuccessorOf(const EnsembleSummary& own, const OwnFacts& facts,
                         const EnsembleSummary& successor, const Predecessor& replaced) {
  if (successor.lineage.stopped_for) return Rivalry::kGoOn;
  if (HasOriginalGoneOn(replaced, facts) && !Is(model::Mutant::kCopyReplacesOriginal)) {
    if (OriginalPrevails(own, successor)) return Rivalry::kExposeCopy;
    return successor.has_leader ? Rivalry::kStop : Rivalry::kGoOn;
  }
  if (IsGivenUp(replaced, facts) || Is(model::Mutant::kLaterWritesGivenUp)) return Rivalry::kYield;
  return Is(model::Mutant::kRivalGoesOn) ? Rivalry::kGoOn : Rivalry::kStop;
}

// The records that two successors have of the same predecessor.
struct SharedPredecessor {
  const Predecessor* own;
  const Predecessor* other;
};

std::optional<SharedPredecessor> FindShared(const EnsembleSummary& own,
                                            const EnsembleSummary& other) {
  for (const Predecessor& one : own.lineage.predecessors) {
    if (const Predecessor* same = FindPredecessor(other, one.cluster, one.founded))
      return SharedPredecessor{&one, same};
  }
  return std::nullopt;
}

// Returns true if `own` prevails over `other`, where both have replaced the same predecessor. The
// servers of both ensembles come to the same result. Of the two commands, the one that has seen
// more of the predecessor's log cannot have been the earlier one, so its successor ranks higher.
bool Prevails(const EnsembleSummary& own, const EnsembleSummary& other,
              const SharedPredecessor& shared) {
  const auto rank = [](const EnsembleSummary& one, const Predecessor& replaced) {
    return std::tuple(one.voters, replaced.given_up.revision, one.has_writes, one.lineage.cluster);
  };
  return rank(own, *shared.own) > rank(other, *shared.other);
}

}  // namespace

Rivalry JudgeRival(const EnsembleSummary& own, const OwnFacts& facts,
                   const EnsembleSummary& other) {
  if (const Predecessor* replaced = FindPredecessor(other, own))
    return JudgeSuccessorOf(own, facts, other, *replaced);
  if (FindPredecessor(own, other) != nullptr) {
    const bool is_exposed = other.exposed_copy == own.lineage.cluster && other.has_leader;
    return is_exposed && OriginalPrevails(other, own) ? Rivalry::kStop : Rivalry::kGoOn;
  }
  const std::optional<SharedPredecessor> shared = FindShared(own, other);
  if (!shared) {
    const bool stops = Is(model::Mutant::kStrangerPrevails) && other.has_leader &&
                       other.voters >= own.voters &&
                       model::IsOrReplaces(other.lineage.cluster, own.lineage.cluster);
    return stops ? Rivalry::kStop : Rivalry::kUnrelated;
  }
  if (!other.has_leader || !facts.is_member || Prevails(own, other, *shared)) return Rivalry::kGoOn;
  // A successor to which no client has written has only the data of its source. If the command that
  // made the other ensemble has given up that data, this server can yield without losing a write.
  // A server that has stopped for its own predecessor was exposed as a copy. It must not yield,
  // because it would join as the member whose directory it was copied from.
  const bool is_exposed_copy = own.lineage.stopped_for == shared->own->cluster;
  const bool is_given_up = !is_exposed_copy && !facts.last_write &&
                           shared->own->source != shared->other->source &&
                           HasStorage(shared->other->members, shared->own->source) &&
                           shared->own->source_end <= shared->other->given_up;
  return is_given_up ? Rivalry::kYield : Rivalry::kStop;
}

std::vector<std::string> AddressesToWarn(const model::Lineage& lineage,
                                         const model::Membership& members) {
  const auto is_removed = [&](const model::Member& former) {
    return !former.peer_address.empty() &&
           std::ranges::none_of(members.members, [&](const model::Member& member) {
             return base::SameAddress(member.peer_address, former.peer_address);
           });
  };
  std::vector<std::string> addresses;
  for (const Predecessor& replaced : lineage.predecessors) {
    size_t voters = 0;
    std::vector<std::string> removed;
    for (const model::Member& former : replaced.members.members) {
      if (former.role != model::Member::Role::kVoter && !former.becomes_voter) continue;
      ++voters;
      if (former.storage != replaced.source && is_removed(former))
        removed.push_back(former.peer_address);
    }
    if (2 * removed.size() <= voters) continue;
    for (const std::string& address : removed) {
      if (std::ranges::count(addresses, address) == 0) addresses.push_back(address);
    }
  }
  return addresses;
}

}  // namespace pando::lifecycle
