// RaftInvariants: checks Raft's rules from the outside. Servers keep the promises that they sent
// over the network, also across restarts; a leader is elected by a majority; and only entries of a
// leader's own term are committed by counting. A violation ends the process. Single-threaded.
#ifndef PANDO_SIM_RAFT_INVARIANTS_H_
#define PANDO_SIM_RAFT_INVARIANTS_H_

#include <map>
#include <set>
#include <utility>

#include "model/ids.h"
#include "raft/message.h"
#include "raft/raft.h"

namespace pando::sim {

class RaftInvariants {
 public:
  // Call for each message sent. Checks that a server votes only once per term.
  void OnMessageSent(model::ServerId from, model::StorageId storage, model::ServerId to,
                     const raft::Message& message);
  // The server has lost its data, or runs on an old copy of it, and has forgotten its promises.
  void OnForgotten(model::ServerId server) { promises_.erase(server); }

  // Call after every event for each running server. `committed` is the newest revision that any
  // server had applied before the event.
  void Check(model::ServerId server, const raft::Raft& raft, model::Revision committed);

 private:
  struct Promises {
    model::Term voted_in;
    model::ServerId candidate;
    model::Term acknowledged_in;
    model::Revision acknowledged;
  };
  void RecordVote(model::ServerId voter, model::StorageId storage, model::ServerId candidate,
                  model::Term term);
  void RecordAcknowledgement(model::ServerId from, const raft::AppendReply& reply);
  void CheckPromises(model::ServerId server, const raft::Raft& raft) const;
  void CheckElected(model::ServerId server, const raft::Raft& raft) const;

  std::map<model::ServerId, Promises> promises_;  // the newest promise of each kind
  std::map<std::pair<model::Term, model::ServerId>, std::set<model::StorageId>> votes_;
  // The commit index of each term's leader when it was elected.
  std::map<model::Term, model::Revision> committed_before_;
};

}  // namespace pando::sim

#endif  // PANDO_SIM_RAFT_INVARIANTS_H_
