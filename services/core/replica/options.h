// What a replica is made from: its settings, the state found on disk, and its adapters.
#ifndef PANDO_REPLICA_OPTIONS_H_
#define PANDO_REPLICA_OPTIONS_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/time.h"
#include "io/client.h"
#include "io/event.h"
#include "io/log.h"
#include "io/memory_account.h"
#include "io/peer_position.h"
#include "io/peers.h"
#include "io/shared_namespaces.h"
#include "io/store.h"
#include "io/worker.h"
#include "lifecycle/server_view.h"
#include "machine/machine.h"
#include "model/acl.h"
#include "model/formation.h"
#include "model/ids.h"
#include "model/limits.h"
#include "model/machine_version.h"
#include "model/membership.h"
#include "model/restart_cause.h"
#include "raft/raft.h"

namespace pando::replica {

struct Options : lifecycle::Flags {
  model::StartCount start;
  std::string version;  // of the binary, for GetStatus
  // This server's entry in the membership: its addresses, and the machine versions that it
  // supports.
  model::Member self;
  // The oldest version of the machine with which this server serves (members/version_floor.h).
  uint32_t version_floor = model::kOldestServedVersion;
  // This server publishes this address for ZooKeeper clients in place of the one in `self`, if
  // another member has one in /zookeeper/config. It may be empty.
  std::string zookeeper_address_if_others_publish;
  // If this is false, no other server could reach this one, so it adds no members.
  bool has_peer_port = true;
  // If this server is the first leader of a new ensemble, only the superuser can change its root.
  bool founds_closed_root = false;
  // Raft's timing and limits. The server id and the storage id in it are replaced by those above.
  raft::Config raft;
  // Those who have the permission ADMIN in this list may record backups.
  model::Acl administrators = model::OpenAcl();
  // The limit on the size of one node's data. It is checked before a command is numbered.
  size_t value_bytes_max = 0;
  // A server that works on one request for this long, or lags by this long, does not serve.
  base::Duration stall_timeout = std::chrono::seconds(10);
  // A command or query of this cost (Machine::CostOf) is run by the worker.
  uint64_t long_job_cost = 1'000;
  // The limit on the size of the deltas that are not stored yet. Beyond it, the server applies no
  // entries and accepts none from a leader.
  size_t unstored_bytes_max = model::kUnstoredBytesMax;
  // The limit on the size of a lane's unread replies. Beyond it, the lane is full
  // (replica/requests/lanes.h).
  size_t lane_unread_bytes_max = model::kLaneUnreadBytesMax;
  // How often a leader looks for TTL nodes and empty containers that are due for deletion.
  base::Duration reap_interval = std::chrono::seconds(1);
  // How long a container stays after it has lost its last child.
  base::Duration container_lifetime = std::chrono::seconds(60);
  base::Duration watch_no_leader = std::chrono::seconds(5);
  // Limits on the sessions of the whole ensemble, for clients of this server; 0: none. They do not
  // apply to administrators (replica/sessions/session_limits.h).
  int64_t sessions_max = 0;
  int64_t sessions_per_address_max = 0;
  int64_t sessions_per_identity_max = 0;
  // A namespace that floods this server is slowed while another is active
  // (admission/rate_limiter.h).
  bool fair_namespaces = true;
};

// The state found on disk at the start. WAL entries above the stored revision are not applied: they
// go into Raft's log, and are applied when Raft commits them.
struct Recovered {
  std::unique_ptr<machine::Machine> machine;  // as loaded from the store; empty for a new data dir
  model::Revision snapshot_revision;          // newest complete snapshot; none: there is none
  model::Revision oldest_change;              // oldest revision in the change log
  std::optional<model::Formation> formation;
  raft::Recovered raft;
  std::vector<io::PeerPosition> peer_positions;  // as last reported to the Observer, or older
  std::shared_ptr<const model::KeptHistory> kept = nullptr;  // as in io::Stored
  // Set if the data directory has earlier data that was set aside. The value is the cluster id of
  // that data, or none if it is unknown.
  std::optional<model::ClusterId> set_aside = std::nullopt;
  // The ensemble that was reported to Observer::on_cluster for this directory, if any.
  model::ClusterId cluster = {};
  // If this server has restarted for a restore or a recovery, and that has failed, this is the
  // reason.
  std::string succession_error = {};
  // The lineage that was last reported to Observer::on_lineage.
  model::Lineage lineage = {};
  // If this start has built a successor, this is the order from which it was built.
  std::optional<model::Succession> unfinished = std::nullopt;
  // If this start has set the data aside for an unfinished successor, this is the storage id of
  // that successor's source.
  model::StorageId yielded_to = {};
};

// The adapters that a replica uses. All must outlive it.
struct Adapters {
  io::Log* log = nullptr;
  io::Store* store = nullptr;
  io::Peers* peers = nullptr;  // null: an ensemble that always has one server
  io::Egress* egress = nullptr;
  io::Worker* worker = nullptr;  // null: the core runs long jobs itself
  // Returns the size of the data dir, for GetStatus. Null: unknown.
  std::function<uint64_t()> disk_bytes;
  // Returns the limit on the state's memory, beyond which commands that add to the state are
  // refused. A small limit also lowers the limits of the buffers (model/memory.h). Called once a
  // turn. If it is null or returns 0, there is no limit.
  std::function<uint64_t()> tree_bytes_max;
  // Posts an event to this replica's Inbox, from any thread. Scans use it when they finish.
  std::function<void(io::Event)> post;
  io::SharedNamespaces* namespaces = nullptr;  // null: no port needs them
  std::shared_ptr<io::MemoryAccount> memory = std::make_shared<io::MemoryAccount>();
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_OPTIONS_H_
