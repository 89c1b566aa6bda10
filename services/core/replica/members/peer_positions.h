// PeerPositions remembers the highest revision that each member has reported as applied. A member
// applies only what is on its disk, so one that starts again with a shorter log runs on an old copy
// of its data directory. Every server keeps the positions of all others, because the leader may
// have changed by the time a member starts again.
//
// Invariant: the revision that is remembered for a storage id never decreases.
//
// Pure. Owned by PeerDirectory; core thread only.
#ifndef PANDO_REPLICA_MEMBERS_PEER_POSITIONS_H_
#define PANDO_REPLICA_MEMBERS_PEER_POSITIONS_H_

#include <algorithm>
#include <chrono>
#include <utility>
#include <vector>

#include "base/time.h"
#include "io/peer_position.h"
#include "io/peers.h"
#include "model/membership.h"

namespace pando::replica {

class PeerPositions {
 public:
  static constexpr base::Duration kSaveInterval = std::chrono::seconds(1);

  explicit PeerPositions(std::vector<io::PeerPosition> saved) : positions_(std::move(saved)) {}

  void Observe(const io::PeerHello& member, model::Revision applied) {
    auto known = std::find_if(positions_.begin(), positions_.end(),
                              [&](const auto& one) { return one.storage == member.storage; });
    if (known == positions_.end()) known = positions_.insert(known, {.storage = member.storage});
    if (member.start == known->start && applied <= known->revision) return;
    known->start = member.start;
    known->revision = std::max(known->revision, applied);
    changed_ = true;
  }

  // Returns the known position of the server that has sent `hello`, if that server may lack entries
  // up to it. That is so if its log ends before the position, or if a later start of it is known,
  // which may have acknowledged more. Returns null if nothing speaks against the server.
  const io::PeerPosition* FindContradiction(const io::PeerHello& hello) const {
    for (const io::PeerPosition& known : positions_) {
      if (known.storage != hello.storage || known.start == hello.start) continue;
      if (hello.start < known.start || hello.last < known.revision) return &known;
    }
    return nullptr;
  }

  const std::vector<io::PeerPosition>& all() const { return positions_; }

  // Forgets servers that are not members any more.
  void Retain(const model::Membership& membership) {
    const size_t erased = std::erase_if(positions_, [&](const io::PeerPosition& known) {
      return std::none_of(membership.members.begin(), membership.members.end(),
                          [&](const auto& member) { return member.storage == known.storage; });
    });
    changed_ = changed_ || erased > 0;
  }

  // Returns the positions if it is time to save them, else null.
  const std::vector<io::PeerPosition>* TakeToSave(base::Instant now) {
    if (!changed_ || now < next_save_) return nullptr;
    changed_ = false;
    next_save_ = now + kSaveInterval;
    return &positions_;
  }

 private:
  std::vector<io::PeerPosition> positions_;
  bool changed_ = false;
  base::Instant next_save_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_PEER_POSITIONS_H_
