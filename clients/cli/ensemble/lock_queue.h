// The queue of a lock, whether Pando's clients or those of Curator or kazoo use it.
#ifndef PANDO_CLIENTS_CLI_ENSEMBLE_LOCK_QUEUE_H_
#define PANDO_CLIENTS_CLI_ENSEMBLE_LOCK_QUEUE_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "pando/v1/lock.pb.h"

namespace pando::cli {

struct LockQueue {
  v1::DescribeResponse places;
  bool is_foreign = false;  // a recipe of Curator or kazoo uses it
};

// Fails, naming the recipe, if the nodes that this client may read do not tell who holds the lock.
absl::StatusOr<LockQueue> FetchLockQueue(Connection* connection, const std::string& name);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_ENSEMBLE_LOCK_QUEUE_H_
