// Founding: the first start of an ensemble: the messages of replica/formation.h, and what the
// operator is told when the flags do not agree with other servers or with the data directory.
//
// A server without data cannot tell by itself whether it is new or has lost its data. If others
// know better, it founds nothing, and waits for their leader to take it back
// (membership_changes.h); without Options::self_repair it stops.
//
// Servers that were restored from one backup have the same state, but each begins at a revision
// that follows from the time of its restore (model/lineage.h). The one with the highest becomes the
// first leader, and the others get its state as a snapshot.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_FOUNDING_H_
#define PANDO_REPLICA_FOUNDING_H_

#include <deque>
#include <string>

#include "io/peers.h"
#include "model/ids.h"
#include "model/membership.h"
#include "raft/raft.h"
#include "replica/context.h"
#include "replica/peer_directory.h"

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
  // REQUIRES for both: the ensemble is forming.
  void Announce(model::ServerId to);
  void RemindMissingFounders();

  // Does nothing unless the ensemble is forming.
  void FormIfComplete();
  base::Instant next_deadline() const;
  // As in model::ServerStatus.
  bool rejoining() const { return rejoining_; }
  void CheckRejoined();

  // Must be called when the membership has changed.
  void CheckOwnPlace();
  void WarnOfIgnoredFlags();

 private:
  struct Answering {
    raft::AppendId after;
    model::ServerId to;
    io::AnnounceReply reply;
  };

  bool AdmitsAfterRestore(const raft::Message& message);
  // Returns true if no founder can have been restored with a higher revision than `last`. Warns of
  // a founder that is not connected, since its revision is unknown.
  bool IsAboveAllFounders(model::Revision last);
  void OnDataLost(const std::string& witness);
  void WarnOfOtherList(model::ServerId other, const model::Membership& list);

  Context& ctx_;
  PeerDirectory& peers_;
  bool rejoining_ = true;
  std::deque<Answering> answering_;  // replies that must wait until a record is on disk
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_FOUNDING_H_
