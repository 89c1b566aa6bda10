// Rivals keeps what this server knows about the line of its ensemble, and acts when it meets
// another ensemble (lifecycle/rivalry.h).
//
// A server stops for a rival by recording that and restarting. It then serves no client and takes
// no part in Raft, until a command replaces its data. Every server refuses its calls.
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

  // Returns the summary of this server's ensemble, or null if it has none or its successor is
  // unfinished. The pointer stays the same for as long as the contents do.
  const Summary& Summarize();
  // Returns what to tell a caller of the ensemble `cluster` when it is refused. A server that has
  // stopped passes the rival's summary on to its own ensemble, of which the rival may reach no
  // other server.
  const Summary& SummaryFor(model::ClusterId cluster);

  // Judges the ensemble of another server, and restarts this one if it must stop or yield. Returns
  // true if that ensemble is of the same line. `other` may be null.
  bool Meet(const Summary& other);
  // Takes the list of predecessors from a connected server of this ensemble, if this one lacks it.
  void LearnPredecessors();
  // Returns the record of this server's ensemble for a successor that it is about to build, and the
  // records before it. There are none if it belongs to no ensemble. REQUIRES: the state is not on
  // the worker.
  std::vector<model::Predecessor> PredecessorsOfSuccessor();
  // Stores the predecessors of the successor that this server has built, which finishes it.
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
  // This is the last summary that has made this server stop, and the time until which it counts.
  Summary rival_;
  base::Instant rival_until_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_MEMBERS_RIVALS_H_
