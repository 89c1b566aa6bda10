// Reconfiguration: executes one reconfig request, from parsing to the last change of the
// membership.
//
//   /zookeeper/config, its ACL, members, status ──► checks ──► each operation in turn ──► config
//
// ZooKeeper replaces the whole configuration at once. Pando changes one member at a time, so a
// reconfig may consist of several changes, additions before removals, and is answered after the
// last. If one fails, the earlier ones remain in effect. The request can safely be repeated,
// because members that are already as requested need no change. Errors found by the checks are
// reported before anything is changed.
#ifndef PANDO_ZOOKEEPER_RECONFIGURATION_H_
#define PANDO_ZOOKEEPER_RECONFIGURATION_H_

#include <optional>
#include <variant>
#include <vector>

#include "io/client.h"
#include "jute/records.h"
#include "model/acl.h"
#include "model/ids.h"
#include "model/membership.h"
#include "model/reply.h"
#include "zookeeper/server_list.h"

namespace pando::zookeeper {

// Computes the changes that lead from `now` to the wanted servers. A new participant that has not
// caught up is a learner until it has. Returns kNewConfigNoQuorum unless a majority of the
// participants is healthy. Members are removed last: the leader after the others, and `self`, the
// server that handles the request, at the very end. There is at least one change, because every
// reconfig makes a new version.
jute::ErrorCode PlanChanges(const WantedServers& wanted, const model::Membership& now,
                            const model::EnsembleStatus& status, model::ServerId self,
                            std::vector<io::AdminOperation>* operations);

class Reconfiguration {
 public:
  using RequestBody = decltype(io::Request::body);

  // The client with `identities` needs WRITE on /zookeeper/config.
  Reconfiguration(jute::Reconfig request, std::vector<model::Identity> identities,
                  model::ServerId self);

  // Returns the next request for the core, to be executed linearizably. Returns nothing when the
  // reconfig has ended; error() is then its result and, if that is kOk, the reply last given to
  // Take(), as that has left it, is the client's.
  std::optional<RequestBody> Next() const;
  void Take(model::Reply& reply);
  jute::ErrorCode error() const { return error_; }

 private:
  enum class Step : uint8_t { kConfig, kAcl, kMembers, kStatus, kOperations, kResult, kEnded };

  void End(jute::ErrorCode error);
  void EndAsRemoved(model::Reply& reply);
  void Check(const model::EnsembleStatus& status);

  const jute::Reconfig request_;
  const std::vector<model::Identity> identities_;
  const model::ServerId self_;
  Step step_ = Step::kConfig;
  jute::ErrorCode error_ = jute::ErrorCode::kOk;
  model::Stat config_;  // of /zookeeper/config when the request began
  model::Acl acl_;
  model::Membership members_;
  std::vector<io::AdminOperation> operations_;
  size_t done_ = 0;  // number of operations_ executed
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_RECONFIGURATION_H_
