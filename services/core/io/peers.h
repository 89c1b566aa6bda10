// Peers: the interface to the other servers.
//
// A channel carries the messages of one server to another, in order, except that no heartbeat or
// other small message waits behind data (IsBulk). If it breaks, messages in flight are lost. Every
// server opens a channel to every other. A channel starts with a Hello and is used at once. The
// called server may refuse it later, with a reason that reaches the caller.
//
//   caller: SetPeers ──► connects, Hello ──────────► PeerOpened :called
//           PeerReady ◄─ open                        PeerMessages …
//           Send ──────► messages ─────────────────► PeerClosed
//           PeerRefused ◄─ no retry for a while ◄───────── Refuse
//
// Calls never block. Called by the core thread only; results arrive as events in the Inbox.
#ifndef PANDO_IO_PEERS_H_
#define PANDO_IO_PEERS_H_

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/strong.h"
#include "io/store.h"
#include "model/health.h"
#include "model/ids.h"
#include "model/membership.h"
#include "model/reply.h"
#include "model/succession.h"
#include "raft/message.h"

namespace pando::io {

// Identifies one incoming channel of this server. Never reused.
using ChannelId = base::Strong<struct ChannelIdTag>;

// --- Messages -----------------------------------------------------------------------------------

// Encoded numbered commands of the sender, numbered from `first` without gaps.
struct Forward {
  model::SourceNumber first;
  // `first` is the sender's oldest command that is not applied there. A new leader begins with such
  // a message: it cannot know whether commands before any other were lost on their way.
  bool from_oldest = false;
  std::vector<std::string> commands;
};
// Sessions with recently active clients at the sender. The leader renews their leases.
struct RenewRequest {
  uint64_t id = 0;  // chosen by the sender
  std::vector<model::SessionId> sessions;
};
struct RenewReply {
  uint64_t id = 0;
  // Of each session; 0: it cannot be renewed. Empty: not from a leader.
  std::vector<int64_t> time_left_ms;
};

// The sender's state. Sent to all peers periodically.
struct Report {
  model::EnsembleStatus::Role role = model::EnsembleStatus::Role::kFollower;
  model::Term term;
  model::Revision applied;
  uint64_t disk_bytes = 0;
  std::string version;  // of the binary
  // By the sender's clock, which has no meaning for others. The receiver returns it in a later
  // report of its own, with the time it was held there, so that the sender can compute the round
  // trip.
  uint64_t sent_ns = 0;
  uint64_t heard_ns = 0;  // the newest `sent_ns` that came from the receiver; 0: none
  uint64_t held_ns = 0;
};
// Sent with each Report.
struct HealthReport {
  struct Verdict {
    model::ServerId id;
    model::Health health = model::Health::kUnknown;
  };
  uint64_t disk_wait_ms = 0;      // as in model::ServerStatus
  bool behind = false;            // the sender does not apply entries in time
  std::vector<Verdict> verdicts;  // from a leader: on every member
};
// The digest of the sender's state at a revision at which all members compare theirs.
struct DigestReport {
  model::Revision revision;
  uint64_t digest = 0;
};
// The digest of a majority of the voters. A server with a different one stops.
struct DigestVerdict {
  model::Revision revision;
  uint64_t digest = 0;
};

// A change of the membership or of the leader, which only the leader can make.
struct AddMember {
  // Added as a learner, which may have `becomes_voter`. Storage none: recorded at its first Hello.
  model::Member member;
};
struct PromoteMember {
  model::ServerId id;
};
struct RemoveMember {
  model::ServerId id;
};
struct TransferLeadership {
  model::ServerId to;  // none: the voter with the most complete log
};
// If it asks for nothing, it still makes a new version of the membership.
struct ChangeMember {
  // kVoter fails for a learner that has not caught up; kBecomesVoter leaves it to be promoted
  // later.
  enum class Role : uint8_t { kUnchanged, kVoter, kLearner, kBecomesVoter };
  model::ServerId id;
  Role role = Role::kUnchanged;
  model::Listing listing;  // empty: unchanged
};
using AdminOperation =
    std::variant<AddMember, PromoteMember, RemoveMember, TransferLeadership, ChangeMember>;
struct AdminRequest {
  uint64_t id = 0;  // chosen by the sender
  AdminOperation operation;
  model::Revision config;  // as in Administer
};
struct AdminReply {
  uint64_t id = 0;
  model::Error error;
  model::Revision revision;  // of the change
  model::ServerId leader;    // TransferLeadership: the leader afterwards
};

// Formation: a server without data announces itself, and votes once all others have recorded it.
struct Announce {
  model::StorageId storage;
  // As listed by its operator: ids and peer addresses, and its own other addresses.
  model::Membership initial;
};
struct AnnounceReply {
  model::StorageId storage;  // the announced one
  bool recorded = false;     // false: a different storage or list is recorded, permanently
};

// An operator has asked the sender to found the ensemble (replica/members/bootstrap.h).
struct BootstrapRequest {
  model::ClusterId cluster;  // as in the sender's configuration; may be none
  bool all_agreed = false;   // every server of the sender's list has replied that it can take part
};
struct BootstrapReply {
  std::string refusal;  // why the sender cannot take part; empty if it does
};

using PeerMessage = std::variant<raft::Message, Forward, RenewRequest, RenewReply, Report,
                                 DigestReport, DigestVerdict, AdminRequest, AdminReply, Announce,
                                 AnnounceReply, HealthReport, BootstrapRequest, BootstrapReply>;

// Returns true for messages that carry clients' data, and so may be large. They keep their order
// among themselves, but all other messages may overtake them.
bool IsBulk(const PeerMessage& message);

// --- The channel ------------------------------------------------------------------------------

// Identifies the caller. The called server's core decides whether to accept the channel.
struct PeerHello {
  model::ServerId id;
  model::StorageId storage;
  model::StartCount start;
  model::ClusterId cluster;  // none: not known yet
  uint64_t origin = 0;       // tells how its ensemble began (lifecycle/origin.h); 0: unknown
  // As recovered at the start. They reveal a log that has lost entries.
  model::Term term;
  model::Revision last;
  bool repairs = false;     // the caller may replace the member with its id, whose data is gone
  bool wants_vote = false;  // if it joins, it is to become a voter once it has caught up
  bool joins = false;       // the caller asks to become a member, as described by `self`
  model::Member self;
  // This is null if the caller belongs to no ensemble.
  std::shared_ptr<const model::EnsembleSummary> ensemble = nullptr;
  // The called server's port sets this if it has verified a peer's certificate. It is not sent.
  bool has_certificate = false;
  friend bool operator==(const PeerHello&, const PeerHello&) = default;
};

enum class Refusal : uint8_t {
  kWrongCluster = 1,  // the caller belongs to another ensemble
  kWrongStorage = 2,  // the caller has lost its data: it must be removed and added again
  kLogLost = 3,       // the caller's log is shorter than what it acknowledged: it must stop
  kNotAMember = 4,    // the caller was removed, or never added
  kWrongVersion = 5,  // the caller's binary does not support this protocol
  kWrongServer = 6,   // the caller expected another server at this address
  kTooOld = 7,  // the caller's binary does not support the current machine version: it must stop
  // Like kLogLost, for a caller that repairs itself and is the only process of its member.
  kLogLostRepair = 8,
};
const char* RefusalName(Refusal refusal);

struct PeerAddress {
  model::ServerId id;
  std::string address;  // HOST:PORT, resolved at each connect
  friend bool operator==(const PeerAddress&, const PeerAddress&) = default;
};

class Peers {
 public:
  virtual ~Peers() = default;
  // Keeps a channel to each of `peers` and to no other server. Every later connect sends `hello`.
  // Reconnects to a peer if its address has changed.
  virtual void SetPeers(PeerHello hello, std::vector<PeerAddress> peers) = 0;
  // The messages are lost if there is no open channel to `to`. If more than kPeerQueueBytesMax wait
  // in a channel, it is broken.
  virtual void Send(model::ServerId to, std::vector<PeerMessage> messages) = 0;
  // Returns true while bulk messages for `to` wait for the network.
  virtual bool IsCongested(model::ServerId to) = 0;
  // Closes an incoming channel and sends the reason to the caller.
  virtual void Refuse(ChannelId channel, Refusal refusal, std::string detail) = 0;
  // Does the same with kWrongCluster, and tells the caller of `ensemble`, which may be null.
  virtual void RefuseEnsemble(ChannelId channel, std::string detail,
                              std::shared_ptr<const model::EnsembleSummary> ensemble) = 0;
  // Returns the sink for a scan of the whole state, which is installed on `to`. It has a connection
  // of its own. SnapshotSent reports the end, successful or not.
  virtual std::shared_ptr<ScanSink> SendSnapshot(model::ServerId to) = 0;
};

}  // namespace pando::io

#endif  // PANDO_IO_PEERS_H_
