// Reads the pages of the history.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_CHANGES_H_
#define PANDO_CLIENTS_CLI_SUBTREE_CHANGES_H_

#include <cstdint>
#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "pando/v1/history.pb.h"

namespace pando::cli::subtree {

// Returns the ensemble's newest revision, which all later reads of the connection see.
absl::StatusOr<int64_t> SyncedRevision(Connection* connection);

// Returns a transaction about `path` that changes nothing. Unlike SyncedRevision, it also waits for
// the writes that are in the log but not committed yet.
v1::TransactRequest NoChangeAt(const std::string& path);

// How far back the change log reaches, as in a ListChangesResponse.
struct HistoryStart {
  int64_t revision = 0;
  int64_t time_ms = 0;
};

// Returns a request for the changes at `path`. Each change comes with the node's previous state,
// but without its new data.
v1::ListChangesRequest RequestForChanges(const std::string& path, bool recursive);

// Calls `take` for each change until it returns false or an error.
absl::StatusOr<HistoryStart> ForEachChange(
    Connection* connection, v1::ListChangesRequest request,
    const std::function<absl::StatusOr<bool>(const v1::HistoryEntry&)>& take);

// Returns `read`, the outcome of a read of the history. But if the last call of `connection` has
// failed with COMPACTED, returns an error that says how far back the history reaches.
absl::Status ExplainCompacted(const Connection& connection, absl::Status read);

// Returns true if the ensemble has deleted a container or a TTL node. REQUIRES: the entry was read
// with with_previous.
bool IsExpiry(const v1::HistoryEntry& entry);

std::string AuthorText(const v1::Author& author);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_CHANGES_H_
