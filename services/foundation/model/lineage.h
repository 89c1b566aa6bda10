// How a restored ensemble relates to the earlier ones. Its id shows which one it was restored from,
// so that clients can follow.
#ifndef PANDO_MODEL_LINEAGE_H_
#define PANDO_MODEL_LINEAGE_H_

#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "model/ids.h"
#include "model/reply.h"

namespace pando::model {

// The lowest bits of a cluster id are random. Each restore adds one to the number above them.
inline constexpr int kOwnIdBits = 28;
inline constexpr uint64_t kOwnIdMask = (uint64_t{1} << kOwnIdBits) - 1;

// Returns the origin of an ensemble that begins with a backup of `source`, which is none for a
// backup from ZooKeeper. `hash` identifies the backup. The result is never 0.
constexpr uint64_t OriginOf(ClusterId source, uint64_t hash) {
  if (!source) return hash | 1;
  return ((source.value() | kOwnIdMask) + 1) | (hash & kOwnIdMask) | 1;
}

// `origin` is 0 for an ensemble that begins empty.
constexpr ClusterId NewClusterId(uint64_t origin, uint64_t random) {
  return ClusterId((origin == 0 ? random : (origin & ~kOwnIdMask) | (random & kOwnIdMask)) | 1);
}

// Returns true if `ensemble` stems from `earlier` through restores, or is another attempt at the
// restore that made `earlier`.
constexpr bool IsRestoredFrom(ClusterId ensemble, ClusterId earlier) {
  constexpr uint64_t kRestoresMax = 255;
  const uint64_t distance = (ensemble.value() & ~kOwnIdMask) - (earlier.value() & ~kOwnIdMask);
  return ensemble != earlier && distance >> kOwnIdBits <= kRestoresMax;
}

// Returns true if a server whose configuration names the ensemble `named` may belong to `ensemble`.
// That is so for the ensemble itself, and for those that have replaced it through restores. A
// restore therefore needs no change of the configuration.
constexpr bool IsOrReplaces(ClusterId ensemble, ClusterId named) {
  const bool same_generation = (ensemble.value() ^ named.value()) <= kOwnIdMask;
  return ensemble == named || (!same_generation && IsRestoredFrom(ensemble, named));
}

// Returns true if the two ids are equal, or if one ensemble stems from the other through restores.
constexpr bool AreRelated(ClusterId a, ClusterId b) {
  return a == b || IsRestoredFrom(a, b) || IsRestoredFrom(b, a);
}

// Returns the id of a new ensemble whose servers' configuration names the ensemble `named`, which
// may be none. A backup of another ensemble, or of ZooKeeper, counts as a restore of `named`. Once
// the count of restores has reached the highest value that IsRestoredFrom accepts, it stays there.
constexpr ClusterId NewClusterId(ClusterId named, uint64_t origin, uint64_t random) {
  const ClusterId drawn = NewClusterId(origin, random);
  if (!named) return drawn;
  if (origin == 0) return named;
  if (IsOrReplaces(drawn, named)) return drawn;
  const ClusterId uncounted(drawn.value() - (kOwnIdMask + 1));
  return IsOrReplaces(uncounted, named) ? uncounted : NewClusterId(OriginOf(named, origin), random);
}

// Returns the 16 hexadecimal digits by which operators know an ensemble.
inline std::string ClusterIdText(ClusterId cluster) {
  return absl::StrCat(absl::Hex(cluster.value(), absl::kZeroPad16));
}

// Returns the error for a request to `ensemble` that names the cluster `named` and the `session`.
// Each of the three may be none.
//
// A client takes WRONG_CLUSTER for a wrong address, and relies on its locks until its lease ends. A
// restored ensemble has the sessions of no earlier one, and may grant those locks at once. So it
// tells such a client that its session has ended.
inline Error CheckCluster(ClusterId ensemble, ClusterId named, SessionId session) {
  if (!named || named == ensemble) return {};
  if (!ensemble) {
    return {.reason = Reason::kNoLeader,
            .detail = "the server does not know its ensemble yet: it has just started"};
  }
  const ClusterId restored = IsRestoredFrom(ensemble, named) ? ensemble : ClusterId();
  if (restored && session) {
    return {.reason = Reason::kSessionExpired,
            .detail = "the ensemble was restored from a backup, which has ended all its sessions",
            .restored_cluster = restored};
  }
  return {.reason = Reason::kWrongCluster,
          .detail = "header.cluster_id is that of another ensemble: this server's is " +
                    std::to_string(ensemble.value()),
          .restored_cluster = restored};
}

}  // namespace pando::model

#endif  // PANDO_MODEL_LINEAGE_H_
