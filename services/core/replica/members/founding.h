// Founding owns the server's Lifecycle, and gives it its events. It exchanges the messages of
// lifecycle/formation.h, and tells the operator if the flags disagree with other servers or with
// the data directory.
//
// A server without data cannot tell by itself whether it is new or has lost its data. If other
// servers show that it has lost its data, it founds no ensemble, and waits for their leader to take
// it back (membership_changes.h). Without Options::self_repair it stops instead. With
// Options::needs_bootstrap it does not depend on what other servers show: it founds an ensemble
// only on a command (replica/members/bootstrap.h).
//
// Servers that were restored from one backup have the same state, but each begins at a revision
// that follows from the time of its restore (model/lineage.h). The one with the highest becomes the
// first leader, and the others get its state as a snapshot.
//
// Invariant: during the formation, a reply that confirms a founder's storage id is sent only after
// that id is on this server's disk.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_MEMBERS_FOUNDING_H_
#define PANDO_REPLICA_MEMBERS_FOUNDING_H_

#include <deque>
#include <string>

#include "io/peers.h"
#include "model/ids.h"
#include "model/membership.h"
#include "raft/raft.h"
#include "replica/context.h"
#include "replica/members/peer_directory.h"

namespace pando::replica {

class Founding {
 public:
  Founding(Context& ctx, PeerDirectory& peers) : ctx_(ctx), peers_(peers) {}

  void On(const io::PeerHello& from, const io::Announce& announce);
  void On(const io::PeerHello& from, const io::AnnounceReply& reply);
  // Returns false if Raft must not get the message, because the ensemble is still forming, or its
  // restored servers have yet to agree on their first revision.
  bool Admits(const raft::Message& message);
  void OnRefused(const io::PeerRefused& refused);
  void OnPersisted(raft::AppendId id);
  // Sends this server's announcement to one founder, if it may form an ensemble now.
  void Announce(model::ServerId to);
  // Called once a second. Sends the announcement to all founders that have not replied, and warns
  // if this server waits long for an ensemble.
  void Remind();

  // Ends the formation if it is complete, or if a connected server shows that the ensemble exists
  // already. Does nothing unless the ensemble is forming.
  void FormIfComplete();
  // Lets this server take part in the formation up to the time `until`.
  void Permit(base::Instant until);
  // Makes this server a member if the applied membership has it in its final role.
  void CheckAdmitted();
  // Called after a snapshot was installed.
  void OnInstalled();

  // Checks whether the membership has another storage id for this server, which means that its data
  // was lost. Must be called when the membership has changed.
  void CheckOwnStorageId();
  // Stops the server if its flags contradict the data that it has started with, and warns of flags
  // that have no effect.
  void CheckFlags(const Recovered& recovered);
  // Stops the server and returns false if its data belongs to another ensemble than the one that
  // its flags name.
  bool CheckCluster();

 private:
  struct DeferredReply {
    raft::AppendId after;
    model::ServerId to;
    io::AnnounceReply reply;
  };

  // Returns null unless the ensemble is forming.
  lifecycle::Forming* forming() const { return ctx_.life.Mutable().forming(); }
  void Advance(lifecycle::Event event);
  bool AdmitsAfterRestore(const raft::Message& message);
  // Returns true if no founder can have been restored with a higher revision than `last`. Warns of
  // a founder that is not connected, since its revision is unknown.
  bool IsAboveAllFounders(model::Revision last);
  // `witness` names, for the operator, who knows this server with another data directory.
  void OnDataLost(const std::string& witness);
  void WarnOfIgnoredFlags();
  void WarnOfOtherList(model::ServerId other, const model::Membership& list);

  Context& ctx_;
  PeerDirectory& peers_;
  // The replies that wait until the append `after`, which has the formation record, is on disk.
  std::deque<DeferredReply> deferred_replies_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_FOUNDING_H_
