// Probation holds the incoming channels whose callers have a member's id and storage id, but may be
// running on a copy of its data directory. Their messages are ignored until that is decided. There
// are two grounds for doubt:
//
// First, another process is connected as that member. Either the member has restarted and its old
// channel is dead without anybody knowing, or the caller is a clone. Waiting tells the two apart,
// because a running member sends reports several times a second.
//
// Second, the caller has started with a shorter log than the member is known to have had
// (replica/members/peer_positions.h). Its first report decides. If it has caught up meanwhile, no
// harm was done, and it is accepted. If it leads, the harm is done, and it is accepted too: this
// server must hear from it to find out how much was lost. Otherwise it is refused as an old copy.
//
// Invariant: a channel that is on probation is not in Channels.
//
// Pure. Owned by PeerDirectory; core thread only.
#ifndef PANDO_REPLICA_MEMBERS_PROBATION_H_
#define PANDO_REPLICA_MEMBERS_PROBATION_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <vector>

#include "base/time.h"
#include "io/event.h"
#include "io/peers.h"
#include "replica/members/channels.h"
#include "replica/members/peer_positions.h"

namespace pando::replica {

class Probation {
 public:
  static constexpr base::Duration kSilenceMax = std::chrono::seconds(1);

  enum class Verdict : uint8_t { kMember, kClone, kOldCopy };
  struct Decided {
    io::PeerOpened caller;
    Verdict verdict = Verdict::kMember;
  };

  // `channels` and `positions` must outlive this object.
  Probation(const Channels* channels, const PeerPositions* positions)
      : channels_(channels), positions_(positions) {}

  // Puts the caller on probation and returns true, or returns false if there is no doubt about it.
  bool Add(const io::PeerOpened& caller, base::Instant now);
  // Notes the reports of a caller that is on probation. Ignores the messages of other channels.
  void OnMessages(const io::PeerMessages& messages);
  void Remove(io::ChannelId channel);
  // Removes and returns a caller whose case is decided, or nullopt if there is none. The verdict
  // must be carried out on the Channels before the next call, because later verdicts depend on
  // them.
  std::optional<Decided> TakeDecided(base::Instant now);

 private:
  struct Suspect {
    io::PeerOpened caller;
    base::Instant since;
    std::optional<io::Report> report;
  };

  // Returns nullopt if the case cannot be decided yet.
  std::optional<Verdict> Judge(const Suspect& suspect, base::Instant now) const;

  const Channels* const channels_;
  const PeerPositions* const positions_;
  std::vector<Suspect> suspects_;  // bounded by the adapter's limit on channels
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_PROBATION_H_
