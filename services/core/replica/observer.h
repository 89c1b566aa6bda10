// What a replica tells its driver: gauges, events for the log, and that it must stop.
#ifndef PANDO_REPLICA_OBSERVER_H_
#define PANDO_REPLICA_OBSERVER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/exit.h"
#include "base/time.h"
#include "io/peer_position.h"
#include "model/change.h"
#include "model/ids.h"
#include "model/reply.h"
#include "model/server_status.h"
#include "raft/raft.h"

namespace pando::replica {

// Values for metrics and readiness, as of the last Flush.
using Gauges = model::ServerStatus;

// Values for another member.
struct PeerGauges {
  model::ServerId id;
  std::optional<uint64_t> lag_entries;  // entries that it does not have on disk; set on a leader
  model::Health health = model::Health::kUnknown;
};

// Callbacks for reports of the replica. Called on the core thread; must not block. Any may be null.
struct Observer {
  std::function<void(const Gauges&)> on_flush;
  // Called several times a second with all other members.
  std::function<void(const std::vector<PeerGauges>&)> on_peers;
  // The round trip to a member, without the time that the member held the message.
  std::function<void(model::ServerId, base::Duration)> on_round_trip;
  // The time from a command's arrival at this server to its commit.
  std::function<void(base::Duration)> on_commit;
  // Called when the cluster id becomes known.
  std::function<void(model::ClusterId)> on_cluster;
  // The changes of each revision that has any, also when it is applied again after a restart.
  std::function<void(const std::shared_ptr<const model::ChangeBatch>&)> on_changes;
  // These sessions have expired or were killed. Some may have ended before.
  std::function<void(const std::vector<model::SessionId>&)> on_sessions_ended;
  // An event for the log: "became leader", "session expired", …
  std::function<void(const std::string& event)> on_event;
  // An event that needs an operator's attention.
  std::function<void(const std::string& warning)> on_warning;
  // To be kept on disk, without a sync. Called at most once a second, and only after a change.
  std::function<void(const std::vector<io::PeerPosition>&)> on_peer_positions;
  // This server's state is wrong, so its data must never be used again. Called before on_exit.
  std::function<void(const std::string& why)> on_wrong_state;
  // This server's log lacks entries that it has acknowledged. Its data must be set aside, and it
  // must start again without. The replica does nothing after this call.
  std::function<void(const std::string& why)> on_log_lost;
  // This server must not go on with its data or its binary. The replica does nothing after this
  // call.
  std::function<void(base::ExitStatus, const std::string& why)> on_exit;
  // Reads the clock within a turn. Null: durations are not measured, and turns are not cut short.
  std::function<base::Instant()> clock;
  std::function<void(base::Duration, size_t entries)> on_apply;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_OBSERVER_H_
