// A server that has neither --cluster-id nor a cluster id in its data cannot know to which ensemble
// it belongs. This file has all the heuristics by which such a server guesses. With --cluster-id,
// each function simply follows that id.
//
// A leader's call alone proves nothing: the server may have been given the address of a dead member
// of another ensemble. So one of these must vouch for an ensemble:
//
//   - the server's own list (--initial-cluster or --join), which names the caller;
//   - a server that answers at an address of that list, and belongs to the ensemble;
//   - the data that the server has set aside;
//   - `pando restore`.
//
// A call from an ensemble for which nobody vouches is a "claim". The caller may still belong to the
// server's own ensemble, so a claimed server does not found a new one. A server that was restored
// from a backup needs none of this, because it accepts only servers that were restored from the
// same backup.
//
// Invariant: an ensemble for which someone has vouched stays accepted until the process ends.
//
// Pure. Only replica::PeerDirectory changes the Guesses.
#ifndef PANDO_LIFECYCLE_LEGACY_GUESSES_H_
#define PANDO_LIFECYCLE_LEGACY_GUESSES_H_

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/container/btree_set.h"
#include "base/time.h"
#include "io/event.h"
#include "io/peers.h"
#include "lifecycle/server_view.h"
#include "model/formation.h"
#include "model/ids.h"

namespace pando::lifecycle {

// A server whose flags name only itself may have founded an ensemble that has grown since, and then
// have lost its data. So it listens this long for former peers before it founds one. Servers retry
// a member that is down more often than this (peer::Options::backoff_max).
inline constexpr base::Duration kLoneFounderWait = std::chrono::milliseconds(400);
// Returns true if a lone founder may skip kLoneFounderWait, because it could not act on the call of
// a former peer anyway.
bool FoundsWithoutListening(const Flags& flags, bool has_peers);

// Returns true if the ensemble began with one server. `changed` is the revision of its last change
// of members.
bool WasFoundedAlone(const ServerView& self, const std::optional<model::Formation>& formation,
                     model::Revision changed);

class Guesses {
 public:
  // `lost_cluster` is the ensemble of the data that was set aside. `claimed_by` is the ensemble
  // that claimed this server before this start. Each may be none.
  Guesses(model::ClusterId lost_cluster, model::ClusterId claimed_by)
      : lost_cluster_(lost_cluster), claimed_by_(claimed_by) {}

  void OnAnswered(const ServerView& self, const io::PeerReady& answer);
  void Vouch(model::ClusterId cluster) { vouched_.insert(cluster); }
  // Called for each caller that was accepted.
  void OnAccepted(const ServerView& self, const io::PeerHello& caller);
  // Returns true if this server may become part of the ensemble `cluster`.
  bool Accepts(const Flags& flags, model::ClusterId cluster) const;
  // Returns true if this server may follow the caller or vote for it. A caller that names no
  // ensemble may have opened its channel before its ensemble had an id.
  bool Accepts(const ServerView& self, const io::PeerHello& caller) const;
  // Returns true, once, if a listed server has answered without belonging to an ensemble. It may
  // belong to one by now, which only a new call shows.
  bool TakeOutdatedAnswers();

  // kStore means that the claim must be saved on disk, so that the next start knows of it.
  enum class Claim : uint8_t { kIgnored, kNoted, kStore };
  // Called when a caller was refused because it belongs to another ensemble, `cluster`.
  Claim OnClaim(const ServerView& self, model::ClusterId cluster);
  model::ClusterId claimed_by() const { return claimed_by_; }
  // Returns true if an ensemble has called that may be this server's own.
  bool IsClaimed(const Flags& flags) const { return claimed_by_ && !flags.cluster; }
  // Returns a sentence that names the claim, and says what the operator can do.
  std::string DescribeClaim(const Flags& flags) const;
  // Returns why the server must stop because of the claim, or "" if it may go on.
  std::string ReasonToStop(const ServerView& self) const;

 private:
  model::ClusterId lost_cluster_;
  model::ClusterId claimed_by_;
  absl::btree_set<model::ClusterId> vouched_;
  bool has_answers_without_cluster_ = false;
};

}  // namespace pando::lifecycle

#endif  // PANDO_LIFECYCLE_LEGACY_GUESSES_H_
