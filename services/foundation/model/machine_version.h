// The versions of the state machine's behaviour (docs/formats/commands.md). The log says which one
// is in force, so that old and new servers apply it alike. Version 2 is
// SetClockOffset::kMachineVersion.
#ifndef PANDO_MODEL_MACHINE_VERSION_H_
#define PANDO_MODEL_MACHINE_VERSION_H_

#include <cstddef>
#include <cstdint>

#include "model/limits.h"

namespace pando::model {

// Adds what applications that move from ZooKeeper need: ImportStat, the scheme sasl, long
// transactions, any session timeout, and ZooKeeper's counters of its predefined nodes.
inline constexpr uint32_t kZooKeeperParityVersion = 3;

// Adds namespaces, and the record of each session's client.
inline constexpr uint32_t kNamespacesVersion = 4;

// Adds learners that become voters once they have caught up, and with them the replacement of a
// member that has lost its data.
inline constexpr uint32_t kSelfRepairVersion = 5;

// Adds the record of a move from ZooKeeper (model/move.h), and ClickHouse Keeper's TryRemove and
// CheckStat.
inline constexpr uint32_t kMoveVersion = 6;

// Makes the missing parents of a lock's node implicit containers (codec::NodeRecord::implicit).
inline constexpr uint32_t kImplicitParentsVersion = 7;

// Adds SetLeaseGrace, and lets a gRPC session remove its own ephemeral nodes without permissions.
inline constexpr uint32_t kLeaseGraceVersion = 8;

// Raises the limit of a node's data from 2 to 16 MiB, and that of its path from 4 to 64 KiB.
inline constexpr uint32_t kLargeNodesVersion = 9;

// Lets the history show the removal of a namespace whose nodes are kept.
inline constexpr uint32_t kNamespaceRemovalVersion = 10;

// Lets a transaction that sets a node, or else creates it, carry the data only once, both in the
// request and in the log.
inline constexpr uint32_t kSharedDataVersion = 11;

// Adds namespaces whose members create and delete the top node, and members in CreateNamespace.
inline constexpr uint32_t kOwnedTopNodeVersion = 12;

// Lets the machine keep the lock recipes of ZooKeeper's clients behind the places of Pando's locks
// (model/contender.h).
inline constexpr uint32_t kStandInsVersion = 13;

// Lets a session record the claims that it has released (Command::released_claim).
inline constexpr uint32_t kReleasedClaimVersion = 14;

// Keeps the data that a transaction has read with its reply, so that a retry gets it too.
inline constexpr uint32_t kKeptDataVersion = 15;

// Lets a node that is created without an ACL inherit that of its parent (acl/inheritance.h).
inline constexpr uint32_t kInheritedAclVersion = 16;

// Adds the storage ids of former members to a membership (Membership::retired), and lowers the
// limit on the paths of a recursive request.
inline constexpr uint32_t kRetiredStoragesVersion = 17;

inline constexpr uint32_t kNewestVersion = kRetiredStoragesVersion;

// The version of release 0.6.0. Earlier versions apply only to the entries of old logs: an ensemble
// raises its version to this one before it serves (replica/members/version_floor.h).
inline constexpr uint32_t kOldestServedVersion = kReleasedClaimVersion;

// The largest data and the longest path that a node can have in `version`.
constexpr size_t ValueBytesMax(uint32_t version) {
  return version >= kLargeNodesVersion ? kValueBytesHardMax : 2 * kMiB;
}
constexpr size_t PathBytesMax(uint32_t version) {
  return version >= kLargeNodesVersion ? kPathBytesMax : 4 * kKiB;
}
// The total size of the paths that the recursive operations of one command may change in `version`.
constexpr size_t RecursivePathBytesMax(uint32_t version) {
  return version >= kRetiredStoragesVersion ? kRecursivePathBytesMax : 40 * kMiB;
}

}  // namespace pando::model

#endif  // PANDO_MODEL_MACHINE_VERSION_H_
