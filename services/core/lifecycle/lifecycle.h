// A Lifecycle tracks the phase of a server (model/phase.h). Each phase holds only the data that
// matters in it. The phase changes only by the table in NextPhase, of which docs/ARCHITECTURE.md
// has a diagram.
//
// Invariant: a server that has left the formation never returns to it, and a member stays a member
// until it restarts.
//
// Pure. Only replica::Founding changes a Lifecycle.
#ifndef PANDO_LIFECYCLE_LIFECYCLE_H_
#define PANDO_LIFECYCLE_LIFECYCLE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <variant>

#include "base/time.h"
#include "lifecycle/formation.h"
#include "lifecycle/server_view.h"
#include "model/formation.h"
#include "model/phase.h"

namespace pando::lifecycle {

enum class Event : uint8_t {
  kDataLost,       // Another server knows this one with another data directory.
  kFormed,         // All founders have recorded each other.
  kEnsembleFound,  // The ensemble exists already.
  kAdmitted,       // The applied membership has this data directory in its final role.
};
model::Phase NextPhase(model::Phase phase, Event event);

// This is what a start has found in the data directory.
struct StoredFacts {
  model::ClusterId cluster = {};
  bool is_restored = false;
  model::Membership members = {};  // These are the members of the stored state.
  std::optional<model::Formation> formation = std::nullopt;
  model::Term term = {};
  model::ServerId vote = {};
  // The ensemble of the stored state, or of the backup from which it was restored, has had other
  // members.
  bool knows_peers = false;
  // Set if earlier data was set aside. The value is the cluster id of that data, or none if it is
  // unknown.
  std::optional<model::ClusterId> set_aside = std::nullopt;
};

// Returns the membership with which Raft starts, before it reads its log. It is empty while the
// server has yet to form or join an ensemble.
model::Membership FirstMembership(const Flags& flags, const StoredFacts& stored, bool has_peers);

class Lifecycle {
 public:
  // `has_members` is true if Raft has a membership after it has read its log.
  Lifecycle(const Flags& flags, const StoredFacts& stored, bool has_members);

  model::Phase phase() const { return static_cast<model::Phase>(state_.index()); }
  bool has_lost_data() const { return model::HasLostData(phase()); }
  void On(Event event);

  // Returns null unless the server may still form an ensemble.
  const Forming* forming() const;
  Forming* forming();
  // Records that `pando bootstrap` permits the server to take part in the formation up to the time
  // `until`.
  void PermitForming(base::Instant until);
  bool IsPermittedAt(base::Instant now) const;
  // Returns true if the server is in the formation, and either has a bootstrap's permission or
  // needs none.
  bool MayForm(base::Instant now) const;
  // Returns true if the server has taken part in a bootstrap with its present data, and is no
  // member yet.
  bool was_bootstrapped() const;

  // Returns what a server without a leader waits for, or "" if its phase is not the reason.
  std::string DescribeWait(const ServerView& self, base::Instant now) const;

 private:
  struct Founder {
    Forming forming;
    bool needs_permission = false;
    bool was_bootstrapped = false;
    base::Instant permitted_until = {};
  };
  struct Empty : Founder {};
  struct Restored : Founder {};
  struct Disowned : Founder {};
  struct Joining {
    bool was_bootstrapped = false;
  };
  struct Repairing {};
  struct Member {};

  const Founder* founder() const;
  Founder* founder();

  // The alternatives are in the order of model::Phase.
  std::variant<Empty, Restored, Disowned, Joining, Repairing, Member> state_;
};

}  // namespace pando::lifecycle

#endif  // PANDO_LIFECYCLE_LIFECYCLE_H_
