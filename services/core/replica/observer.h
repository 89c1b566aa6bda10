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
#include "base/status.h"
#include "base/time.h"
#include "io/peer_position.h"
#include "model/change.h"
#include "model/ids.h"
#include "model/reply.h"
#include "model/restart_cause.h"
#include "model/server_status.h"
#include "raft/raft.h"

namespace pando::replica {

// Values for metrics and readiness, as of the last Flush.
using Gauges = model::ServerStatus;

// The values that this server reports about another member.
struct PeerGauges {
  model::ServerId id;
  // The number of entries that the member does not have on disk. Only a leader sets it.
  std::optional<uint64_t> lag_entries;
  model::Health health = model::Health::kUnknown;
};

// The callbacks through which the replica reports to its driver. They are called on the core thread
// and must not block. Any of them may be null.
struct Observer {
  std::function<void(const Gauges&)> on_flush;
  // Called several times a second with all other members.
  std::function<void(const std::vector<PeerGauges>&)> on_peers;
  // Reports a measured round trip to a member, without the time that the member held the message.
  std::function<void(model::ServerId, base::Duration)> on_round_trip;
  // Reports the time from a command's arrival at this server until it was applied here.
  std::function<void(base::Duration)> on_commit;
  // Called when the cluster id becomes known.
  std::function<void(model::ClusterId)> on_cluster;
  // Called with the id of an ensemble that has a leader, and from whose backup this one descends
  // without having replaced it.
  std::function<void(model::ClusterId)> on_original_serves;
  // Called with the changes of each revision that has any, also when the revision is applied again
  // after a restart.
  std::function<void(const std::shared_ptr<const model::ChangeBatch>&)> on_changes;
  // Called with the data of model::kWithdrawalsPath whenever it changes, before any later event or
  // reply is passed on. The data is empty if the node was deleted.
  std::function<void(const std::string&)> on_withdrawals;
  // Called with sessions that have expired or were killed. Some of them may have ended before.
  std::function<void(const std::vector<model::SessionId>&)> on_sessions_ended;
  // Called when a session has been attached to a connection, of any server.
  std::function<void(model::SessionId, model::Attachment)> on_attached;
  // An event for the log: "became leader", "session expired", …
  std::function<void(const std::string& event)> on_event;
  // An event that needs an operator's attention.
  std::function<void(const std::string& warning)> on_warning;
  // Called with the members' positions (peer_positions.h), which the driver must write to disk;
  // they need no sync. Called at most once a second, and only after a change.
  std::function<void(const std::vector<io::PeerPosition>&)> on_peer_positions;
  // This server's state is wrong, so its data must never be used again. Called before on_exit.
  std::function<void(const std::string& why)> on_wrong_state;
  // The driver must store the lineage and sync it, and pass it as Recovered::lineage at the next
  // start. Storing it also finishes a successor. This callback may block, because it is called at
  // most twice in the life of a data directory.
  std::function<absl::Status(const model::Lineage&)> on_lineage;
  // The driver must start this server again, and pass it the cause. The replica does nothing after
  // this call.
  std::function<void(const model::RestartCause&)> on_restart;
  // This server must not go on with its data or its binary. The replica does nothing after this
  // call.
  std::function<void(base::ExitStatus, const std::string& why)> on_exit;
  // Reads the clock within a turn. If it is null, durations are not measured, and turns are not cut
  // short.
  std::function<base::Instant()> clock;
  // Reports how long it took to apply a number of entries.
  std::function<void(base::Duration, size_t entries)> on_apply;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_OBSERVER_H_
