// Joins tracks the sessions that have read or watched in a namespace through this server, and that
// the machine does not count for that namespace yet. Each needs one JoinNamespace command, however
// many reads it makes until that is applied.
//
// Invariant: no join is wanted for a session and a namespace while one is pending for them.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_SESSIONS_JOINS_H_
#define PANDO_REPLICA_SESSIONS_JOINS_H_

#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "machine/machine.h"
#include "model/acl.h"
#include "model/command.h"
#include "model/ids.h"
#include "model/namespace.h"

namespace pando::replica {

class Joins {
 public:
  // Called when a read or a watch has passed Machine::CheckEntry. `session` may be none.
  void OnEntered(const machine::Machine& machine, const model::Namespace& space,
                 model::SessionId session, const std::vector<model::Identity>& identities);

  bool any_wanted() const { return !wanted_.empty(); }
  // Returns the commands that are wanted, and forgets them.
  std::vector<model::Command> Take();
  // OnNumbered marks a command from Take as pending, and OnEnded ends that. OnEnded ignores
  // commands that are not joins.
  void OnNumbered(const model::Command& join);
  void OnEnded(const model::Command& command);

 private:
  using Key = std::pair<model::SessionId, model::NamespaceId>;

  absl::btree_map<Key, std::vector<model::Identity>> wanted_;
  absl::btree_set<Key> pending_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_SESSIONS_JOINS_H_
