// Sends the writes of a plan or a mirror to Pando, in order, and continues on another server if one
// fails.
//
// A write may be sent twice. If it finds its node in another state than it expects, the node is
// read, which shows whether the write itself or another client has changed it.
#ifndef PANDO_CLIENTS_CLI_COPY_WRITER_H_
#define PANDO_CLIENTS_CLI_COPY_WRITER_H_

#include <functional>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "cli/connection/connection.h"
#include "cli/connection/server_error.h"
#include "cli/copy/write.h"

namespace pando::cli {

struct WriteReport {
  std::string refusal = {};   // why the write has failed, or ""
  ServerError error = {};     // has a reason if a server has refused it
  Counters reached = {};      // after a success
  std::string obstacle = {};  // why the counters and times were left out of a success, or ""
  bool is_conflict = false;   // it has failed because another client has changed the node
  // The following are for a success.
  int64_t revision = 0;     // that of its last attempt, also if that has changed nothing
  bool was_done = false;    // that attempt has found the node as the write would leave it
  bool was_resent = false;  // the connection has sent it more than once
};

struct WriteTraffic {
  // Returns nullopt if there is no write at present. It is called again after each outcome.
  std::function<std::optional<Write>()> next;
  // An error stops the writes.
  std::function<absl::Status(const Write&, const WriteReport&)> on_outcome;
  // A node that another client has changed is written all the same. Otherwise its write fails.
  bool overwrites = false;
  // If set, it adds operations to a write's transaction, before those of the write.
  std::function<void(const Write&, v1::TransactRequest*)> prepend;
  // Each transaction fails at its end, so the server tells what it would refuse and keeps nothing.
  bool dry_run = false;
};

absl::Status RunWrites(Connection* connection, const WriteTraffic& traffic);

// Describes the error of an operation, without mentioning the transaction around it.
std::string DescribeOperationError(ServerError error);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COPY_WRITER_H_
