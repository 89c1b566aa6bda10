// What `pando session`, `watchers` and `stat` learn from InspectionService, and how they show it.
#ifndef PANDO_CLIENTS_CLI_ENSEMBLE_INSPECTION_H_
#define PANDO_CLIENTS_CLI_ENSEMBLE_INSPECTION_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/output/output.h"
#include "pando/v1/inspection.pb.h"

namespace pando::cli {

// Parses a session id in decimal, signed or not, or in hexadecimal: after 0x, or if it has one of
// the digits a to f.
std::optional<int64_t> ParseSessionId(std::string_view text);
// "0x1f", as ZooKeeper's clients log it.
std::string HexSessionId(int64_t id);

// "grpc", "zookeeper", or "" if it is unknown.
std::string ProtocolText(v1::ClientProtocol protocol);
// "digest:ann" for each.
std::vector<std::string> IdentityTexts(
    const google::protobuf::RepeatedPtrField<v1::Identity>& identities);
// Returns the identities as one text for people. It leaves out "super:", which names no client and
// only marks that one of the other identities is the superuser's.
std::string ShownIdentities(const google::protobuf::RepeatedPtrField<v1::Identity>& identities);
// Adds the fields of the session's client to `object`.
void PutClient(Json* object, const v1::SessionDetails& session);
// "billing-7 (digest:ann from 10.0.0.7 on server 2)", as far as these are known.
std::string ClientText(const v1::SessionDetails& session);

// Returns all sessions by id.
absl::StatusOr<std::map<int64_t, v1::SessionDetails>> FetchSessionDetails(Connection* connection);
absl::StatusOr<v1::GetSessionResponse> FetchSession(Connection* connection, int64_t id);

// The following functions ask every member, because a watch is known only to its own server. They
// name on stderr the members that do not answer, and go on without them. They add the ids of those
// members to `silent`, unless it is null.

// These two return each server's answer, by its id.
absl::StatusOr<std::map<int64_t, v1::ListWatchesResponse>> FetchWatches(
    Connection* connection, const v1::ListWatchesRequest& request,
    std::set<int64_t>* silent = nullptr);
absl::StatusOr<std::map<int64_t, v1::GetActivityResponse>> FetchActivityOfServers(
    Connection* connection, std::set<int64_t>* silent = nullptr);
// Returns the sums over all servers, by session.
absl::StatusOr<std::map<int64_t, v1::SessionActivity>> FetchActivity(
    Connection* connection, std::set<int64_t>* silent = nullptr);

// "node", "children" or "subtree".
std::string WatchKindText(const v1::WatchTarget& target);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_ENSEMBLE_INSPECTION_H_
