// PortState: what the connections of a server share.
//
// Used by the port's thread only.
#ifndef PANDO_ZOOKEEPER_PORT_STATE_H_
#define PANDO_ZOOKEEPER_PORT_STATE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/time.h"
#include "frontend/limit_listener.h"
#include "io/memory_account.h"
#include "io/memory_queue.h"
#include "io/shared_namespaces.h"
#include "model/ids.h"
#include "model/move.h"
#include "model/server_status.h"
#include "zookeeper/namespace_watches.h"
#include "zookeeper/traffic.h"
#include "zookeeper/watch_table.h"

namespace pando::zookeeper {

struct PortState {
  // Returns an id for a connection, lane or stream, higher than all before.
  uint64_t NextId() { return ++last_id; }

  std::function<base::Instant()> now;
  // Returns this many random bytes, for passwords and session ids.
  std::function<std::string(size_t)> random_bytes;
  // Whether this server has no majority and serves only clients that accept read-only mode.
  std::function<bool()> read_only;
  // What the core has last reported.
  std::function<model::ServerStatus()> status = [] { return model::ServerStatus(); };
  // Called for each handshake of a client that has seen `zxid`, which the move lacks.
  std::function<void(const model::Move& move, model::Revision zxid)> on_lost_writes = nullptr;
  frontend::LimitListener on_limit = frontend::IgnoreLimit;
  // The newest revision whose changes were delivered to all connections.
  model::Revision delivered_revision;
  // Whether ZooKeeper's predefined nodes are known to exist. If not, a connection looks for them,
  // and creates them if necessary.
  bool prepared = false;
  const std::shared_ptr<io::MemoryAccount> memory = std::make_shared<io::MemoryAccount>();
  WatchTable watches{{.memory = memory}};
  io::SharedNamespaces* const shared_namespaces = nullptr;
  NamespaceWatches namespaces{shared_namespaces, &watches};  // adds all watches
  PortTraffic traffic;                                       // of all connections
  // The connections that wait for memory for their next request, each with the tenant to be
  // charged.
  io::MemoryQueue<std::pair<WatcherId, io::Tenant>> waiting_for_room{
      memory, io::MemoryUse::kRequests, /*leaves_reserve=*/true};
  // The connections whose next request waits for the memory of its parts, the oldest first.
  std::vector<WatcherId> waiting_for_parts = {};
  bool has_waiting() const { return !waiting_for_room.empty() || !waiting_for_parts.empty(); }
  // The high byte marks the ids of this port. Other adapters use another one (api/server_state.h).
  uint64_t last_id = uint64_t{2} << 56;
};

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_PORT_STATE_H_
