// PandoTarget: a tree in Pando as the target of a Mirror.
//
// A write states the versions that it expects, so it cannot count twice if it is sent again. If it
// finds others, the node is read, and what is left to do is written. Not thread-safe.
#ifndef PANDO_CLIENTS_CLI_MIRROR_PANDO_TARGET_H_
#define PANDO_CLIENTS_CLI_MIRROR_PANDO_TARGET_H_

#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/mirror/mirror.h"
#include "cli/mirror/quota_forecast.h"
#include "cli/mirror/rehearsal.h"
#include "cli/mirror/writer.h"
#include "pando/v1/tree.pb.h"

namespace pando::cli {

// Returns `path` and its descendants at one revision. Empty if the node does not exist.
absl::StatusOr<Inventory> PandoInventory(Connection* connection, const std::string& path);

class PandoTarget {
 public:
  struct Options {
    std::string top;       // missing ancestors are created
    bool dry_run = false;  // see Rehearsal
  };
  // `connection` must outlive this object.
  PandoTarget(Connection* connection, Options options);

  // Applies all writes of the mirror. Calls `meanwhile` in between, to continue with the source.
  // Returns true if there was a write.
  absl::StatusOr<bool> Exchange(Mirror* mirror, const std::function<absl::Status()>& meanwhile);

 private:
  absl::Status Prepare();
  void AppendPretended(const Write& write, v1::TransactRequest* transact) const;
  void Report(const Write& write, const WriteReport& outcome, Mirror* mirror);

  Connection& connection_;
  const Options options_;
  bool prepared_ = false;
  bool top_lacks_parent_ = false;
  // For a dry run.
  Rehearsal rehearsal_;
  QuotaForecast quotas_;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_MIRROR_PANDO_TARGET_H_
