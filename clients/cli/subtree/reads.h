// Single reads that several commands on subtrees need.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_READS_H_
#define PANDO_CLIENTS_CLI_SUBTREE_READS_H_

#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "model/acl.h"
#include "pando/v1/namespace.grpc.pb.h"

namespace pando::cli {

struct Caller {
  std::vector<model::Identity> identities;
  bool administrator = false;
};

// Returns this client's identities, and whether it is an administrator, as the servers see it.
absl::StatusOr<Caller> FetchCaller(Connection* connection);

absl::StatusOr<model::Acl> FetchAcl(Connection* connection, std::string_view path);

// Returns the namespaces that this client may see, or only the one at `path`.
absl::StatusOr<std::vector<v1::Namespace>> FetchNamespaces(Connection* connection,
                                                           const std::string& path);
// Returns all namespaces that this client may see.
absl::StatusOr<std::vector<v1::Namespace>> FetchAllNamespaces(Connection* connection);

// Adds to a transaction the condition that `subject` of the node at `path` equals `number`.
void AddEquals(const std::string& path, v1::CompareSubject subject, int64_t number,
               v1::TransactRequest* request);

// With a `revision`, returns the node as it was then, and its Stat has nothing about children.
absl::StatusOr<v1::GetResponse> FetchNode(Connection* connection, const std::string& path,
                                          bool without_data = false,
                                          std::optional<int64_t> revision = {});

// Returns nullopt if there is no such node.
absl::StatusOr<std::optional<v1::GetResponse>> GetIfThere(Connection* connection,
                                                          const std::string& path,
                                                          bool without_data = false);

// A node that this client may not read counts as existing.
absl::StatusOr<bool> NodeExists(Connection* connection, const std::string& path);

// Calls `take` with the name of each child that a walk leaves out because this client may not read
// it, until `take` returns false.
absl::Status ForEachUnreadableChild(Connection* connection, const std::string& parent,
                                    const std::function<bool(const std::string& name)>& take);

// Returns the options for a connection to the same servers whose paths are those of the whole tree.
ConnectionOptions OptionsWithoutRoot(const Connection& connection);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_SUBTREE_READS_H_
