// Rivals keeps what this server knows about the line of its ensemble, and acts when the server
// meets another ensemble (lifecycle/rivalry.h).
//
// A server that must stop for a rival records the rival in its lineage, and restarts. It then
// serves no client and takes no part in Raft, until a command replaces its data. Every other server
// refuses its calls.
//
// Invariant: the lineage changes only after the observer has stored the change.
//
// Owned by PeerDirectory; core thread only.
#ifndef PANDO_REPLICA_MEMBERS_RIVALS_H_
#define PANDO_REPLICA_MEMBERS_RIVALS_H_

#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "lifecycle/rivalry.h"
#include "model/succession.h"
#include "replica/context.h"
#include "replica/members/channels.h"
#include "replica/members/peer_positions.h"

namespace pando::replica {

class Rivals {
 public:
  using Summary = std::shared_ptr<const model::EnsembleSummary>;

  Rivals(Context& ctx, const Channels& channels, const PeerPositions& positions)
      : ctx_(ctx), channels_(channels), positions_(positions) {}

  // Returns the summary of this server's ensemble. It is null if the server has no ensemble, or
  // runs an unfinished successor. The pointer changes only when the contents change.
  const Summary& Summarize();
  // Returns the summary to send when a caller of the ensemble `cluster` is refused. That is usually
  // the summary of this server's ensemble. But a server that has stopped for a rival sends the
  // rival's summary to the servers of its own ensemble, because the rival may be unable to reach
  // them.
  const Summary& SummaryFor(model::ClusterId cluster);

  // Judges `other`, the ensemble of another server, and restarts this server if it must stop or
  // yield. Returns true if `other` is of the same line as this server's ensemble, or has a related
  // id. `other` may be null.
  bool Meet(const Summary& other);
  // If this server lacks the list of predecessors, copies it from a connected server of the same
  // ensemble.
  void LearnPredecessors();
  // Returns the predecessors of a successor that this server is about to build: its present
  // ensemble, followed by that ensemble's own predecessors. The list is empty if the server belongs
  // to no ensemble. REQUIRES: the state is not on the worker.
  std::vector<model::Predecessor> PredecessorsOfSuccessor();
  // Finishes the successor that this server has built, by storing its predecessors.
  absl::Status Finish(std::vector<model::Predecessor> predecessors);

 private:
  lifecycle::OwnFacts OwnFacts() const;
  std::optional<model::LogPosition> LastWrite() const;
  // These two are as in lifecycle::OwnFacts.
  std::map<model::StorageId, model::WriteNumber> AppliedWrites() const;
  std::map<model::StorageId, model::WriteNumber> LoggedWrites() const;
  absl::Status Store(model::Lineage lineage);
  void StopFor(model::ClusterId rival);

  Context& ctx_;
  const Channels& channels_;
  const PeerPositions& positions_;
  Summary own_;
  model::ClusterId exposed_copy_;
  // The summary of the rival that last made this server stop, and the time until which SummaryFor
  // passes it on.
  Summary rival_;
  base::Instant rival_until_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_RIVALS_H_
