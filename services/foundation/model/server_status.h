// ServerStatus: the state of one server after a turn of its core. Metrics, health checks and the
// four-letter words all show this one snapshot, so that they agree.
#ifndef PANDO_MODEL_SERVER_STATUS_H_
#define PANDO_MODEL_SERVER_STATUS_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "model/health.h"
#include "model/ids.h"
#include "model/inspection.h"
#include "model/last_backup.h"
#include "model/move.h"
#include "model/phase.h"
#include "model/reply.h"

namespace pando::model {

struct ServerStatus {
  std::string not_serving;  // why clients should use another server; empty: they need not
  EnsembleStatus::Role role = EnsembleStatus::Role::kFollower;
  ServerId leader;  // none: unknown
  Term term;
  Revision committed;
  Revision applied;
  Revision known_committed;  // what an up-to-date server has applied; raft/raft.h
  Revision stored;
  uint64_t unstored_bytes = 0;
  uint64_t nodes = 0;
  uint64_t data_bytes = 0;
  uint64_t tree_bytes = 0;      // estimated memory of the state
  uint64_t tree_bytes_max = 0;  // its limit, which the replica leaves to its caller
  uint64_t ephemerals = 0;
  uint64_t sessions = 0;
  uint64_t high_sequence = 0;  // the highest of model/sequence.h; 0: there is none
  LastBackup last_backup;
  uint32_t machine_version = 0;
  std::optional<Move> move;
  uint64_t streams = 0;
  uint64_t watches = 0;
  uint64_t pending_requests = 0;
  uint64_t members = 0;            // in the current membership
  uint64_t members_reachable = 0;  // includes this server
  uint64_t learners = 0;           // of the members
  uint64_t learners_reachable = 0;
  // By the leader's verdict (model/health.h), with the leader itself. 0 while there is none.
  uint64_t voters_healthy = 0;
  uint64_t learners_healthy = 0;
  Health health = Health::kUnknown;  // of this server
  // How long the oldest write to the log that is not synced yet has waited; 0: there is none.
  uint64_t disk_wait_ms = 0;
  // The state is not known to lack anything that this server had applied before its start.
  bool readable = false;
  Phase phase = Phase::kMember;
  bool has_stopped_for_rival = false;  // See model::Lineage::stopped_for.
  uint64_t disk_free_bytes = 0;
  bool no_space = false;
  bool overloaded = false;
  uint64_t pending_commands = 0;   // accepted by this server and not applied here yet
  uint64_t uncommitted_bytes = 0;  // on a leader
  // Since the start.
  uint64_t elections = 0;  // in which this server was a candidate
  uint64_t heartbeats_unanswered = 0;
  uint64_t leader_changes = 0;
  uint64_t member_rejoins = 0;  // how often another member has come back without its data
  uint64_t forwarded_commands = 0;
  uint64_t digest_mismatches = 0;
  // In the order of their paths, and up to a second old. Null: there are none.
  std::shared_ptr<const std::vector<NamespaceGauges>> namespaces;
};

}  // namespace pando::model

#endif  // PANDO_MODEL_SERVER_STATUS_H_
