// Forming: how servers with empty data dirs become an ensemble.
//
// Each server announces itself to every other, which records it permanently, on disk, and replies.
// A server votes and stands for election only after all others have recorded it and it has recorded
// them. So a server that has lost its data meets one that remembers its previous storage id, and
// never votes again under its server id. A member that is missing at the very first start delays
// the formation.
//
// Pure; owned by the replica. Changes must be on disk before the reply to them is sent.
#ifndef PANDO_LIFECYCLE_FORMATION_H_
#define PANDO_LIFECYCLE_FORMATION_H_

#include <string>
#include <vector>

#include "absl/container/btree_set.h"
#include "io/peers.h"
#include "model/formation.h"
#include "model/ids.h"
#include "model/membership.h"

namespace pando::lifecycle {

class Forming {
 public:
  // `initial` is the operator's list, with this server's own row complete. `recorded` is the state
  // that an earlier start saved, or empty at the first start.
  Forming(model::ServerId id, const model::Membership& initial, model::Formation recorded);

  // To be sent to every other member, on each new channel.
  io::Announce Announcement() const;
  // Returns true if state() has changed and must be on disk before the reply is sent.
  bool OnAnnounce(model::ServerId from, const io::Announce& announce);
  io::AnnounceReply ReplyTo(model::ServerId from, const io::Announce& announce) const;
  // Returns true if the last announcement of `from` had another list.
  bool Disagrees(model::ServerId from) const { return disagreeing_.contains(from); }
  void OnRecorded(model::ServerId from) { recorded_by_.insert(from); }

  // Returns true if all others have recorded this server and it has recorded them.
  bool Complete() const;
  // The members for which this is not yet so.
  std::vector<model::ServerId> Missing() const;
  // A sentence that names them, with their addresses.
  std::string DescribeMissing() const;
  const model::Formation& state() const { return state_; }
  void SetComplete() { state_.complete = true; }

 private:
  model::ServerId id_;
  model::Membership initial_;
  model::Formation state_;
  absl::btree_set<model::ServerId> recorded_by_;
  absl::btree_set<model::ServerId> disagreeing_;
};

// Returns true if both lists have the same servers with the same peer addresses.
bool SameList(const model::Membership& a, const model::Membership& b);
// Returns the list as --initial-cluster spells it.
std::string ListText(const model::Membership& list);

}  // namespace pando::lifecycle

#endif  // PANDO_LIFECYCLE_FORMATION_H_
