// Digests: checks that all members have the same state. At every revision divisible by
// kDigestEvery, each member reports the digest of its state to the leader. Once a majority of the
// voters agrees, any server with a different digest stops. A missing report has no effect.
//
// Pure; owned by the replica.
#ifndef PANDO_REPLICA_MEMBERS_DIGESTS_H_
#define PANDO_REPLICA_MEMBERS_DIGESTS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <vector>

#include "absl/container/btree_map.h"
#include "io/peers.h"
#include "model/ids.h"

namespace pando::replica {

class Digests {
 public:
  static constexpr uint64_t kDigestEvery = 10'000;
  static bool IsDue(model::Revision revision) { return revision.value() % kDigestEvery == 0; }

  // Adds the digest of this server.
  void AddOwn(model::Revision revision, uint64_t digest);
  // Returns true if this server's digest at that revision is known and differs from the majority's.
  bool Contradicts(const io::DigestVerdict& verdict) const;

  // For the leader: adds a report. Returns a verdict once a majority of `voters` agrees.
  std::optional<io::DigestVerdict> Add(model::ServerId from, const io::DigestReport& report,
                                       const std::vector<model::ServerId>& voters);
  // For the leader, after a change of `voters`: a majority of the remaining ones may agree.
  std::optional<io::DigestVerdict> Recount(const std::vector<model::ServerId>& voters);
  // True if no majority can agree at some revision any more: the right state is then unknown.
  bool split() const { return bool{split_at_}; }
  // Called when the leader changes: a new leader starts counting anew.
  void ForgetReports();

 private:
  static constexpr size_t kKept = 4;

  std::optional<io::DigestVerdict> Count(model::Revision revision,
                                         const std::vector<model::ServerId>& voters);

  absl::btree_map<model::Revision, uint64_t> own_;
  absl::btree_map<model::Revision, absl::btree_map<model::ServerId, uint64_t>> reports_;
  model::Revision
      split_at_;  // the newest revision at which no majority can agree; none: there is none
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_DIGESTS_H_
