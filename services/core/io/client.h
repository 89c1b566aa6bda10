// The interface between the core and the adapters for clients (api, zookeeper): requests in,
// replies out. That for watches is in io/multiplexed_stream.h.
#ifndef PANDO_IO_CLIENT_H_
#define PANDO_IO_CLIENT_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "base/time.h"
#include "io/memory_account.h"
#include "io/peers.h"
#include "model/command.h"
#include "model/ids.h"
#include "model/query.h"
#include "model/reply.h"
#include "model/succession.h"
#include "model/watch.h"

namespace pando::io {

enum class Consistency : uint8_t {
  kLocal,         // reads the state that this server has applied
  kLinearizable,  // reads a state that includes everything committed before the request
  kWhileServing,  // is like kLocal while the server serves, and like kLinearizable otherwise
};

// Renews a session's lease. Answered with a SessionResult: the granted timeout and the time left.
struct KeepAlive {
  model::SessionId session;
};

// A walk that may be too large for one turn. A small one is answered like a Walk query. For a large
// one, the completion is OK and has no result, and then a scan sends the nodes to `sink`.
struct LargeWalk {
  std::vector<model::Identity> identities;
  model::Walk walk;
  std::shared_ptr<class ScanSink> sink;  // io/store.h
};

// Reads the whole state. The completion is OK and has no result; then a scan writes it to `sink`.
struct TakeBackup {
  std::shared_ptr<class ScanSink> sink;  // io/store.h
};

// Returns the state of the ensemble as seen by this server, an EnsembleStatus.
struct GetStatus {};
// Returns the Membership.
struct GetMembers {};
// Returns the digest of this server's state, a DigestResult.
struct GetDigest {};
// Changes the membership or the leader. Any server accepts this and passes it on to the leader. The
// reply has the revision of the change and the new Membership, or, for a transfer, the
// EnsembleStatus.
struct Administer {
  AdminOperation operation;
  // If set, the change is made only if /zookeeper/config has this revision, and otherwise fails
  // with BAD_VERSION.
  model::Revision config;
};

// Founds the ensemble, unless it exists (replica/members/bootstrap.h). Returns the Membership.
struct Bootstrap {};
// These four are for replica/members/successions.h, and have no result. Their fields are those of
// the requests in cluster.proto.
struct RecoverQuorum {
  model::StorageId storage = {};
  model::Revision above = {};
  uint64_t finish_within_ms = 0;
};
struct Restore {
  model::StorageId storage;
  uint64_t upload = 0;
  std::vector<model::Member> additional_members = {};
  model::Revision above = {};
  uint64_t finish_within_ms = 0;
};
struct FinishSuccessor {
  model::ClusterId successor = {};
  model::LogPosition last_log = {};
  std::vector<model::StorageId> replaced = {};
  bool postpones = false;
};
struct FollowSuccessor {
  model::StorageId storage;
  model::ClusterId successor;
  model::StorageId source = {};
};

// Returns this server's watches, except those of the ZooKeeper port, as InspectedWatches.
struct InspectWatches {
  model::WatchFilter filter;
};
// Returns a SessionActivity, without the watches of the ZooKeeper port.
struct InspectActivity {};

// Reads the change log at the revision that the request waits for. The completion is OK and has no
// result; the result goes to the reader.
struct ReadHistory {
  std::shared_ptr<class HistoryReader> reader;  // io/history.h
  // The reader has its result, and this second request is for HistoryReader::Redact.
  bool redacts = false;
};

// A command without its source, number and stamp, or a request that is not logged.
struct Request {
  uint64_t tag = 0;  // chosen by the adapter; returned in the completion
  // SHA-256 of the secret token of the session that the body names. Checked before anything else.
  std::string token_hash;
  // Queries only: waits until this revision is applied. Fails with BEHIND at `deadline`.
  model::Revision min_revision;
  Consistency consistency = Consistency::kLocal;
  base::Instant deadline = base::kNever;
  // The versions that the command expects have 32 bits, as in ZooKeeper, and may be negative.
  bool short_versions = false;
  // For OpenSession and IdentifySession: the limits on a client's sessions do not apply.
  bool by_administrator = false;
  std::variant<model::Command, model::Query, KeepAlive, LargeWalk, TakeBackup, GetStatus,
               GetMembers, GetDigest, Administer, InspectWatches, InspectActivity, ReadHistory,
               Bootstrap, RecoverQuorum, Restore, FinishSuccessor, FollowSuccessor>
      body;
};

struct Completion {
  uint64_t tag = 0;
  // The newest event due on the session's streams on this server, up to the reply's revision.
  model::Revision stream_revision;
  model::Reply reply;
  // The lane is full: the adapter posts LaneDrained once the client has read most of its replies.
  bool lane_full = false;
  // The port keeps this until the reply has left the server. It also covers the small replies
  // before this one, for which it is null.
  std::shared_ptr<const Charge> memory = nullptr;
};

// Receives replies. Shared by the adapter's call and the core's pending requests.
class ReplySink {
 public:
  virtual ~ReplySink() = default;
  // Completions come in the order in which they were decided; those of a lane, in the order of its
  // requests. Called on the thread of the sink's port. Never called concurrently for the same sink.
  // Must not block.
  virtual void Deliver(std::vector<Completion> completions) = 0;
};

// Requests of one connection, posted together.
struct RequestBatch {
  std::shared_ptr<ReplySink> sink;
  // A lane's requests are answered in order, and its reads see all its earlier writes. None:
  // unordered.
  model::LaneId lane;
  std::vector<Request> requests;
  size_t bytes = 0;  // size of the batch as counted by the Inbox
  // While the ensemble is overloaded, the lane's commands wait in their order instead of being
  // refused. The adapter must limit how many it has in flight.
  bool waits_when_overloaded = false;
  // If this is not zero, a command without a deadline times out so long after it has got its
  // number. The time for which it waits before that does not count.
  base::Duration commit_timeout = {};
  // The requests do not show that their client is still alive, so they do not renew its session.
  // They may have waited in a buffer for long, or a port has made them for a call that waits.
  bool may_be_old = false;
  // The first requests of a connection. Their namespace is charged for what it cost to accept it.
  bool from_new_connection = false;
};

// Passes the core's replies to the threads that write them. Thread-safe. The core calls Send once
// at the end of every turn in which it produced replies or wrote to an internal watch stream, after
// all such writes.
class Egress {
 public:
  struct Batch {
    std::shared_ptr<ReplySink> sink;
    std::vector<Completion> completions;
  };
  virtual ~Egress() = default;
  virtual void Send(std::vector<Batch> batches) = 0;
};

}  // namespace pando::io

#endif  // PANDO_IO_CLIENT_H_
