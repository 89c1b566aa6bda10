// The fixed limits that several modules share. Each has a test at the limit and one beyond it.
#ifndef PANDO_MODEL_LIMITS_H_
#define PANDO_MODEL_LIMITS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>

namespace pando::model {

inline constexpr size_t kKiB = 1024;
inline constexpr size_t kMiB = 1024 * kKiB;

// Paths. ZooKeeper limits only the packet. These limits make every path fit a page and a message.
inline constexpr size_t kPathBytesMax = 64 * kKiB;
inline constexpr size_t kPathDepthMax = 256;
// The path of a namespace, and a client's root, which travels in the headers of its calls.
inline constexpr size_t kRootBytesMax = 4 * kKiB;
// An error repeats this much of a path, because gRPC's clients accept only 8 KiB of trailers. Kept
// replies have such errors, so a change of this limit needs a new version of the state machine.
inline constexpr size_t kErrorPathBytesMax = 4 * kKiB;

// Data of one node. The flag --max-value-bytes takes 1 to the hard limit.
inline constexpr size_t kValueBytesDefault = 1 * kMiB;
inline constexpr size_t kValueBytesHardMax = 16 * kMiB;
// As long as no value is larger than this, every response fits the 4 MiB that gRPC's clients accept
// by default.
inline constexpr size_t kSmallValueBytesMax = 2 * kMiB;

// One command as encoded in the log, with all its operations. The limit rises above
// kCommandBytesMax only on a server that is configured for larger values.
inline constexpr size_t kCommandBytesMax = 4 * kMiB;
constexpr size_t CommandBytesMax(size_t value_bytes_max) {
  return kCommandBytesMax - kSmallValueBytesMax + std::max(value_bytes_max, kSmallValueBytesMax);
}
inline constexpr size_t kCommandBytesHardMax = CommandBytesMax(kValueBytesHardMax);
// More than fit the largest request of a ZooKeeper client. Limited, because an operation of a few
// bytes takes hundreds in memory.
inline constexpr size_t kTransactOperationsMax = 131'072;
inline constexpr size_t kTransactComparesMax = 4096;
// Data that the reads of one transaction may return, unless it is all of one node. Beyond this it
// fails with TOO_LARGE.
inline constexpr size_t kTransactReadBytesMax = 2 * kMiB;
// Nodes that all recursive Deletes and SetAcls of one command may change together.
inline constexpr size_t kRecursiveNodesMax = 10'000;
// The paths of these nodes together, and those of the missing parents that one command creates. A
// server needs about ten times as much memory until it has stored such a command.
inline constexpr size_t kRecursivePathBytesMax = 8 * kMiB;
// Data of all nodes whose ACLs or Stats one command sets.
inline constexpr int64_t kRewrittenBytesMax = 64 * kMiB;
inline constexpr size_t kAclEntriesMax = 128;
inline constexpr size_t kAclBytesMax = 16 * kKiB;
inline constexpr size_t kIdentitiesMax = 64;
inline constexpr size_t kIdentityBytesMax = 1 * kKiB;
inline constexpr int64_t kCreatesMinMax = int64_t{1} << 40;
inline constexpr int64_t kTtlMsMax = (int64_t{1} << 40) - 1;
inline constexpr int64_t kImportedTimeMsMax = int64_t{1} << 48;

// Sessions. The bounds of ZooKeeper clients' timeouts are flags, within the hard limits.
inline constexpr int64_t kSessionTimeoutMsMin = 1'000;
inline constexpr int64_t kSessionTimeoutMsMax = 600'000;
inline constexpr int64_t kSessionTimeoutMsHardMin = 100;
inline constexpr int64_t kSessionTimeoutMsHardMax = (int64_t{1} << 31) - 1;
inline constexpr size_t kSessionsMax = 1'000'000;
inline constexpr size_t kEphemeralsPerSessionMax = 100'000;
inline constexpr size_t kKeptRepliesMax = 1'024;
inline constexpr size_t kKeptReplyBytesMax = 256 * kKiB;
// The data that a transaction has read is kept with its reply up to the first of these sizes. The
// other two limit that data for one session and for all; beyond them, the oldest data is dropped.
// A change of these limits needs a new version of the state machine.
inline constexpr size_t kKeptDataBytesMax = 256 * kKiB;
inline constexpr size_t kKeptDataOfSessionBytesMax = 4 * kMiB;
inline constexpr size_t kKeptDataOfAllBytesMax = 16 * kMiB;
inline constexpr size_t kTokenBytes = 16;
inline constexpr size_t kClientNameBytesMax = 256;
// One page of an inspection: sessions, a session's ephemeral nodes, or watches.
inline constexpr size_t kInspectedMax = 1'000;
// A page of sessions or namespaces ends with the row that passes this size in memory.
inline constexpr size_t kInspectedBytesMax = 3 * kMiB;

// Namespaces. The members of one are limited like an ACL.
inline constexpr size_t kNamespacesMax = 1'000;

// Locks and elections: the data of one place in a queue, and how much of a queue Describe returns.
inline constexpr size_t kPlaceDataBytesMax = 64 * kKiB;
inline constexpr size_t kPlacesShownMax = 1'000;
inline constexpr size_t kPlacesShownBytesMax = 1 * kMiB;
// The contenders of one command (model/contender.h) wait behind at most this many places, and their
// new stand-ins have at most this many bytes of paths and data.
inline constexpr size_t kPlacesAheadMax = 10'000;
inline constexpr size_t kStandInBytesMax = 4 * kMiB;

// Reads.
inline constexpr size_t kListPageMax = 10'000;
inline constexpr size_t kListPageDefault = 1'000;
inline constexpr size_t kListPageBytesMax = 1 * kMiB;
inline constexpr size_t kWalkInTurnBytesMax = 256 * kKiB;
inline constexpr size_t kWalkInTurnNodesMax = 1'000;
inline constexpr size_t kScanChunkBytesMax = 256 * kKiB;
inline constexpr size_t kScansMax = 8;
inline constexpr size_t kScansQueuedMax = 1'024;
inline constexpr int64_t kScanMsMax = 600'000;  // without progress
inline constexpr int64_t kMinRevisionWaitMsMax = 5'000;
// ReadIndex rounds in flight. Further reads share the next round.
inline constexpr size_t kReadRoundsMax = 64;

// Watches.
inline constexpr size_t kTargetsPerStreamMax = 10'000;
inline constexpr size_t kOutboxBytesMax = 1 * kMiB;
// A message exceeds this only if it has a single node whose data is above kSmallValueBytesMax.
inline constexpr size_t kWatchMessageBytesMax = 3 * kMiB;
inline constexpr size_t kChangeWindowBytesMax = 16 * kMiB;
inline constexpr size_t kChangesReadBytesMax = 1 * kMiB;
// Data that one command has overwritten, and that its changes keep for the history. The data of the
// first node is kept whatever its size. Deletions keep more (machine/delete.cc).
inline constexpr size_t kPreviousBytesMax = 4 * kMiB;

// Queues of one server.
// A smaller response needs less memory than its gRPC call, and is not counted by itself.
inline constexpr size_t kLargeResponseBytes = 4 * kKiB;
inline constexpr size_t kInboxRequestsMax = 65'536;
inline constexpr size_t kInboxRequestBytesMax = 64 * kMiB;
inline constexpr size_t kLaneOutstandingMax = 16'384;
// Replies of one lane that its client has not read. Beyond this, the lane's reads wait. A read with
// later writes already in flight cannot wait; at most kLaneReadsAheadMax requests are before it.
inline constexpr size_t kLaneUnreadBytesMax = 4 * kMiB;
inline constexpr size_t kLaneReadsAheadMax = 128;
inline constexpr size_t kPipelineOperationsPerMessageMax = 4'096;
// Deltas not yet in LevelDB. Beyond this, a server stops applying entries.
inline constexpr size_t kUnstoredBytesMax = 256 * kMiB;
// Entries at or below the stored revision that the Raft log keeps in memory for slow followers.
inline constexpr size_t kLogTailBytesMax = 16 * kMiB;
inline constexpr size_t kUncommittedBytesMax = 64 * kMiB;

// Between servers.
inline constexpr size_t kMembersMax = 64;
inline constexpr size_t kVotersMax = 9;
// HOST:PORT of a member, as given by an operator. A host name has at most 253 bytes.
inline constexpr size_t kAddressBytesMax = 260;
// Entries of one AppendRequest, and the appends in flight to one follower.
inline constexpr size_t kAppendBytesMax = 1 * kMiB;
inline constexpr size_t kAppendEntriesMax = 4'096;
inline constexpr size_t kInFlightBytesMax = 16 * kMiB;
inline constexpr size_t kInFlightMessagesMax = 256;
// Bytes queued in the channel to one peer, and the size of one message between peers.
inline constexpr size_t kPeerQueueBytesMax = 64 * kMiB;
inline constexpr size_t kPeerMessageBytesMax = 20 * kMiB;
// Several messages share a frame up to this size, which every released server accepts.
inline constexpr size_t kPeerSharedFrameBytesMax = 8 * kMiB;
inline constexpr size_t kForwardBytesMax = 1 * kMiB;
// Commands that a follower has forwarded and not applied yet. Further ones wait, so that they
// do not fill the channel to the leader when they have to be sent again.
inline constexpr size_t kForwardWindowBytesMax = 16 * kMiB;
// Every encoded command is longer than 16 bytes.
inline constexpr size_t kForwardCommandsMax = kForwardBytesMax / 16;
// Bytes read from one peer's channel and not yet handled. Beyond this, the channel is not read.
inline constexpr size_t kPeerHeldBytesMax = 16 * kMiB;
// Concurrent channels from one peer. It may know this server by several addresses, and broken
// channels may not have been noticed yet.
inline constexpr size_t kPeerChannelsMax = 4;
// Connections to the peer port without a Hello so far.
inline constexpr size_t kPeerSilentMax = 32;
// Parts of one frame to a peer, which has at most kPeerMessageBytesMax: its messages, and the
// entries and commands in them. Limited, because a part of a few bytes takes much more memory when
// decoded.
inline constexpr size_t kPeerFramePartsMax = 131'072;
// The WAL after a snapshot that is being sent is kept up to this size.
inline constexpr size_t kPinnedLogBytesMax = 1024 * kMiB;

// The store. A window is the set of deltas written to LevelDB as one batch; this is its size before
// they are coalesced.
inline constexpr size_t kStoreWindowBytesMax = 32 * kMiB;
inline constexpr size_t kSnapshotsKept = 2;
// An ensemble starts this far above the last known revision or zxid if no clock says where to start
// (machine/first_revision.h). At 100,000 changes a second, that is four months' worth.
inline constexpr uint64_t kRestoreRevisionGap = 1'000'000'000'000;
// The highest revision of a backup that can be restored. Leaves enough of a revision's 63 bits.
inline constexpr uint64_t kRestoreRevisionMax = uint64_t{1} << 62;
// Concurrent snapshots from peers: one from the leader and one from a former leader.
inline constexpr size_t kInstallsMax = 2;

// WAL. An entry that is larger than a batch gets a batch of its own.
inline constexpr size_t kWalBlockBytes = 4 * kKiB;
inline constexpr size_t kWalBatchBytesMax = 16 * kMiB;

static_assert(kValueBytesHardMax + 4 * kPathBytesMax < kCommandBytesHardMax,
              "a largest Create fits a command");
static_assert(kCommandBytesHardMax + kAppendBytesMax < kPeerMessageBytesMax);
static_assert(kCommandBytesMax + kAppendBytesMax < kPeerSharedFrameBytesMax);
static_assert(kInFlightBytesMax + 2 * kPeerMessageBytesMax <= kPeerQueueBytesMax);
static_assert(kForwardCommandsMax < kPeerFramePartsMax && kAppendEntriesMax < kPeerFramePartsMax);
static_assert(kListPageBytesMax + kSmallValueBytesMax <= kWatchMessageBytesMax);

}  // namespace pando::model

#endif  // PANDO_MODEL_LIMITS_H_
