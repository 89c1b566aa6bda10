// Bootstrap carries out an operator's command to found an ensemble. A server with
// Options::needs_bootstrap takes part in a formation (lifecycle/formation.h) only while such a
// command is under way. So empty directories alone never make an ensemble.
//
//   the server with the command                     each other server of its list
//   BootstrapRequest, once a second       ───────►
//                                         ◄───────  BootstrapReply: it agrees, or says why not
//   once all have agreed, it takes part,
//   and its requests say so               ───────►  takes part for a few seconds
//
// So nothing is founded unless all servers agree, and a command leaves no permission behind that
// could found something much later.
//
// Invariant: a command is in `commands_` until it is answered, and is answered once.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_MEMBERS_BOOTSTRAP_H_
#define PANDO_REPLICA_MEMBERS_BOOTSTRAP_H_

#include <string>
#include <vector>

#include "absl/container/btree_set.h"
#include "base/time.h"
#include "io/peers.h"
#include "model/ids.h"
#include "model/reply.h"
#include "replica/context.h"
#include "replica/members/channels.h"
#include "replica/members/founding.h"
#include "replica/requests/lanes.h"

namespace pando::replica {

class Bootstrap {
 public:
  Bootstrap(Context& ctx, const Channels& channels, Founding& founding)
      : ctx_(ctx), channels_(channels), founding_(founding) {}

  void Add(base::Instant deadline, Responder responder);
  void On(const io::PeerHello& from, const io::BootstrapRequest& request);
  void On(const io::PeerHello& from, const io::BootstrapReply& reply);
  // Asks the other servers when that is due, and answers the commands that have ended.
  void Tick();
  base::Instant next_deadline() const;

 private:
  struct Command {
    Responder responder;
    base::Instant until;
  };

  // Returns why this server cannot take part in a bootstrap; empty if it can.
  std::string FindObstacle() const;
  // Returns the servers of the list that have not agreed yet, as text; empty if there are none.
  std::string DescribeSilent() const;
  void AskOthers(const io::BootstrapRequest& request);
  void RefuseAll(const model::Error& error);

  Context& ctx_;
  const Channels& channels_;
  Founding& founding_;
  std::vector<Command> commands_;
  // The servers that have agreed since the oldest of `commands_` arrived.
  absl::btree_set<model::ServerId> agreed_;
  base::Instant next_request_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_BOOTSTRAP_H_
