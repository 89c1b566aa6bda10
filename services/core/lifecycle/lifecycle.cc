#include "lifecycle/lifecycle.h"

#include <cstddef>
#include <utility>

#include "model/mutant.h"

namespace pando::lifecycle {
namespace {

using model::Phase;

// Returns true if the server has set data aside, and has not got a replacement for it yet. The mere
// presence of set-aside data does not show that, because data that may not be deleted stays there
// long after the server has got new data.
bool MissesSetAsideData(const Flags& flags, const StoredFacts& stored) {
  if (!stored.set_aside) return false;
  const model::Member* const self = stored.members.Find(flags.id);
  if (self != nullptr && !self->becomes_voter && self->storage == flags.storage) return false;
  if (!stored.cluster) return !stored.is_restored;
  return !*stored.set_aside || stored.cluster == *stored.set_aside;
}

}  // namespace

Phase NextPhase(Phase phase, Event event) {
  using enum Phase;
  // A disowned server can still form the ensemble (kFormed). That happens if the other founders,
  // which knew its earlier data directory, have since lost their record of that formation too.
  // clang-format off
  constexpr Phase kNext[][4] = {
      //                kDataLost   kFormed     kEnsembleFound  kAdmitted
      /* kEmpty     */ {kDisowned,  kJoining,   kJoining,       kMember},
      /* kRestored  */ {kDisowned,  kJoining,   kJoining,       kMember},
      /* kDisowned  */ {kDisowned,  kJoining,   kRepairing,     kMember},
      /* kJoining   */ {kRepairing, kJoining,   kJoining,       kMember},
      /* kRepairing */ {kRepairing, kRepairing, kRepairing,     kMember},
      /* kMember    */ {kMember,    kMember,    kMember,        kMember},
  };
  // clang-format on
  return kNext[static_cast<size_t>(phase)][static_cast<size_t>(event)];
}

model::Membership FirstMembership(const Flags& flags, const StoredFacts& stored, bool has_peers) {
  if (!stored.members.members.empty()) return stored.members;
  if (stored.formation && stored.formation->complete) return stored.formation->members;
  if (flags.initial_membership.members.size() != 1 || MissesSetAsideData(flags, stored)) return {};
  const bool leads_at_once = stored.vote == flags.id || (!flags.needs_bootstrap && !has_peers);
  return leads_at_once ? flags.initial_membership : model::Membership();
}

Lifecycle::Lifecycle(const Flags& flags, const StoredFacts& stored, bool has_members)
    : state_(Joining{.was_bootstrapped = stored.formation.has_value()}) {
  const size_t founders = flags.initial_membership.members.size();
  // If the flags name only this server, and it has a term but no membership, it has followed a
  // leader. A restored server has the term of its backup instead.
  const bool has_followed = founders == 1 && !has_members && stored.term && !stored.is_restored;
  if (has_followed || (MissesSetAsideData(flags, stored) && !Is(model::Mutant::kLostDataFounds))) {
    state_ = Repairing{};
    return;
  }
  if (has_members || founders == 0) return;
  // A restore is an operator's command, so it needs no bootstrap. The exception is a server with
  // --cluster-id that lists only itself, although the backup's ensemble had more members. If each
  // of those servers went on alone, there would be several ensembles with one --cluster-id.
  const bool may_split = flags.cluster && founders == 1 && stored.knows_peers;
  Founder first{.forming = {flags.id, flags.initial_membership,
                            stored.formation.value_or(model::Formation())},
                .needs_permission = stored.is_restored ? may_split : flags.needs_bootstrap,
                .was_bootstrapped = stored.formation.has_value()};
  if (stored.is_restored) {
    state_ = Restored{std::move(first)};
  } else {
    state_ = Empty{std::move(first)};
  }
}

void Lifecycle::On(Event event) {
  const Phase next = NextPhase(phase(), event);
  if (next == phase()) return;
  if (next == Phase::kDisowned) state_ = Disowned{std::move(*founder())};
  if (next == Phase::kJoining) state_ = Joining{was_bootstrapped()};
  if (next == Phase::kRepairing) state_ = Repairing{};
  if (next == Phase::kMember) state_ = Member{};
}

const Lifecycle::Founder* Lifecycle::founder() const {
  if (const auto* empty = std::get_if<Empty>(&state_)) return empty;
  if (const auto* restored = std::get_if<Restored>(&state_)) return restored;
  return std::get_if<Disowned>(&state_);
}

Lifecycle::Founder* Lifecycle::founder() {
  return const_cast<Founder*>(std::as_const(*this).founder());
}

const Forming* Lifecycle::forming() const {
  return founder() != nullptr ? &founder()->forming : nullptr;
}

Forming* Lifecycle::forming() { return founder() != nullptr ? &founder()->forming : nullptr; }

void Lifecycle::PermitForming(base::Instant until) {
  if (Founder* const own = founder()) {
    own->was_bootstrapped = true;
    own->permitted_until = until;
  }
}

bool Lifecycle::IsPermittedAt(base::Instant now) const {
  return founder() != nullptr && now < founder()->permitted_until;
}

bool Lifecycle::MayForm(base::Instant now) const {
  return founder() != nullptr && (!founder()->needs_permission || IsPermittedAt(now));
}

bool Lifecycle::was_bootstrapped() const {
  if (const auto* joining = std::get_if<Joining>(&state_)) return joining->was_bootstrapped;
  return founder() != nullptr && founder()->was_bootstrapped;
}

std::string Lifecycle::DescribeWait(const ServerView& self, base::Instant now) const {
  if (has_lost_data()) {
    return "this server has lost its data, and waits to get it back from a leader: that takes a "
           "majority of the voters with their data intact";
  }
  if (forming() == nullptr) {
    if (self.flags.join_addresses.empty() || self.cluster) return "";
    return "this server has no data, and waits for a server of its --join to add it to their "
           "ensemble. Check that those servers run and have a leader. Unless this server has a "
           "peer's certificate, an administrator must run `pando member add` for it";
  }
  if (MayForm(now)) return forming()->DescribeMissing();
  if (phase() == Phase::kRestored) {
    return "this server was restored from a backup of several servers, but its flags name no "
           "other. "
           "To restore them as one ensemble, run `pando restore` with all in --endpoints. If this "
           "server is to go on alone, run `pando bootstrap`";
  }
  return "this server has no data, and waits to get it from the leader of its ensemble. Check that "
         "its volume is mounted. If the ensemble is new, found it with `pando bootstrap`";
}

}  // namespace pando::lifecycle
