// The facts about a server on which the lifecycle module bases its decisions.
#ifndef PANDO_LIFECYCLE_SERVER_VIEW_H_
#define PANDO_LIFECYCLE_SERVER_VIEW_H_

#include <algorithm>
#include <string>
#include <vector>

#include "io/peers.h"
#include "lifecycle/origin.h"
#include "model/ids.h"
#include "model/membership.h"
#include "model/mutant.h"

namespace pando::lifecycle {

// These settings say who a server is, and to which ensemble it is meant to belong.
struct Flags {
  model::ServerId id;
  model::StorageId storage;
  // The first membership of a new ensemble, including this server. Of the other members, only ids
  // and peer addresses matter. Ignored if the log or the store has a membership. Empty: this server
  // joins an existing ensemble.
  model::Membership initial_membership;
  // If set, this server takes part in forming a new ensemble only on an operator's command
  // (replica/members/bootstrap.h), or with the data of a restore. It is set for all servers but two
  // kinds: a lone one that no other machine can call, and the founders that a takeover has chosen.
  bool needs_bootstrap = false;
  // If set, this server belongs only to this ensemble, or to one that has replaced it
  // (model::IsOrReplaces). REQUIRES: `needs_bootstrap`.
  model::ClusterId cluster;
  // The servers that are asked to add this one while it belongs to no ensemble.
  std::vector<std::string> join_addresses;
  // The servers of the zoo.cfg that this server has taken over. An administrator has written their
  // lines, so each may join at the address in its line.
  model::Membership configured_members;
  // If this server joins an ensemble, it becomes a voter once it has caught up.
  bool joins_as_voter = false;
  // If this server has lost its data, it replaces the member with its id. As a leader, it lets
  // other servers do the same.
  bool self_repair = true;
};

// Returns true if `members` has the sender of `hello`, with the same storage id.
inline bool IsMemberOf(const model::Membership& members, const io::PeerHello& hello) {
  const model::Member* member = members.Find(hello.id);
  return member != nullptr &&
         (member->storage == hello.storage || Is(model::Mutant::kWipedMemberVotes));
}

// A ServerView describes a server at one moment. It holds references, and must not be stored.
struct ServerView {
  bool IsMember(const io::PeerHello& hello) const { return IsMemberOf(members, hello); }
  bool IsOnlyVoter() const {
    return members.Find(flags.id) != nullptr &&
           std::ranges::all_of(members.members, [this](const model::Member& one) {
             return (one.role == model::Member::Role::kVoter) == (one.id == flags.id);
           });
  }

  const Flags& flags;
  // This is Raft's membership. It is empty until the server has formed or joined an ensemble.
  const model::Membership& members;
  model::ClusterId cluster = {};
  Origin origin = {};
  uint32_t version = 0;  // This is the version of its state machine.
  bool leads = false;
  bool was_bootstrapped = false;  // See Lifecycle::was_bootstrapped.
};

}  // namespace pando::lifecycle

#endif  // PANDO_LIFECYCLE_SERVER_VIEW_H_
