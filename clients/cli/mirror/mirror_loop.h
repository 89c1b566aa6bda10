// RunMirrorLoop: the main loop of a copy.
//
// It calls the source and the target in turn. Each exchanges with the mirror what it can without
// blocking, and returns true if there was anything.
#ifndef PANDO_CLIENTS_CLI_MIRROR_MIRROR_LOOP_H_
#define PANDO_CLIENTS_CLI_MIRROR_MIRROR_LOOP_H_

#include <chrono>
#include <functional>

#include "absl/status/statusor.h"
#include "cli/mirror/mirror.h"
#include "cli/process/doorbell.h"

namespace pando::cli {

using ExchangeFunction = std::function<absl::StatusOr<bool>(Mirror*)>;

struct MirrorLoop {
  ExchangeFunction source;
  ExchangeFunction target;
  Doorbell* bell = nullptr;  // rings when the source or the target has something to do
  // End after the first round, instead of following changes.
  bool once = false;
  // Check every node again within this time, because there are no events for ACL changes. 0: never.
  std::chrono::milliseconds recheck{0};
  // Called often. Returns true once the copy should end.
  std::function<bool()> stopped;
  // Called after the first round.
  std::function<void()> on_following;
  // Called when the final check of all nodes starts.
  std::function<void()> on_finishing;
};

// Returns when the target has everything that the source had when the end was requested. NOT_FOUND:
// the topmost node does not exist in the source.
absl::Status RunMirrorLoop(Mirror* mirror, const MirrorLoop& loop);

// A target that discards all writes, to read the source only.
absl::StatusOr<bool> DiscardWrites(Mirror* mirror);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_MIRROR_MIRROR_LOOP_H_
