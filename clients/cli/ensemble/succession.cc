#include "cli/ensemble/succession.h"

#include <thread>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/quantity.h"
#include "base/text.h"
#include "cli/ensemble/ensemble_status.h"

namespace pando::cli {
namespace {

constexpr std::chrono::milliseconds kSuccessionPollInterval{100};

// Returns an empty status while the server restarts.
v1::StatusResponse PollStatus(const ConnectionOptions& options) {
  std::this_thread::sleep_for(kSuccessionPollInterval);
  Connection connection(options);
  v1::StatusResponse status;
  return AskStatus(&connection, &status).ok() ? status : v1::StatusResponse();
}

}  // namespace

absl::StatusOr<std::set<int64_t>> ParseLostServers(const std::vector<std::string>& words) {
  std::set<int64_t> ids;
  for (const std::string& word : words) {
    int64_t id = 0;
    if (!absl::SimpleAtoi(word, &id) || id < 1) {
      return absl::InvalidArgumentError(
          absl::StrCat("--lost: ", base::Quoted(word), " is not the id of a server"));
    }
    ids.insert(id);
  }
  return ids;
}

absl::StatusOr<uint64_t> WaitForSuccessor(const ConnectionOptions& options,
                                          const v1::ServerState& before,
                                          std::chrono::milliseconds time_max) {
  const auto deadline = Connection::Clock::now() + time_max;
  v1::ServerState now;
  bool has_failed = false;
  do {
    const v1::StatusResponse status = PollStatus(options);
    now = status.server();
    if (now.id() != before.id()) continue;
    const bool has_old_data = now.storage_id() == before.storage_id();
    // A server with a failing disk may get a new data directory from the old ensemble instead.
    has_failed = now.start_id() != before.start_id() &&
                 (has_old_data || now.lost_data() || !now.restore_error().empty());
    if (!has_failed && !has_old_data && status.header().cluster_id() != 0)
      return status.header().cluster_id();
  } while (!has_failed && Connection::Clock::now() < deadline);
  if (has_failed || now.storage_id() == before.storage_id()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "server ", before.id(), " still runs with its old data, and nothing was changed: ",
        now.restore_error().empty() ? "its log says why" : base::Printable(now.restore_error())));
  }
  return absl::AbortedError(absl::StrCat(
      "after ", base::FormatDuration(time_max), ", server ", before.id(),
      " has not finished; a large tree takes longer. See its log, and `pando status`"));
}

// Most servers are restarting for the successor already, so an error means nothing yet.
void AskToFollow(const ConnectionOptions& options, uint64_t storage, uint64_t successor) {
  v1::FollowSuccessorRequest request;
  request.set_storage_id(storage);
  request.set_successor_id(successor);
  v1::FollowSuccessorResponse response;
  Connection(options)
      .Call(CallKind::kRepeatableWrite, &v1::ClusterService::Stub::FollowSuccessor, request,
            &response)
      .IgnoreError();
}

absl::Status WaitForFollower(const ConnectionOptions& options, const v1::ServerState& before,
                             uint64_t successor, Connection::Clock::time_point deadline) {
  const int64_t id = before.id();
  std::string why;
  do {
    const v1::StatusResponse status = PollStatus(options);
    why = status.server().id() == id ? status.server().not_serving() : "it does not answer";
    const uint64_t cluster = status.header().cluster_id();
    if (why.empty() && cluster == successor) return absl::OkStatus();
    if (cluster != 0 && cluster != successor) AskToFollow(options, before.storage_id(), successor);
    if (cluster == 0 && status.has_server() && status.server().configured_cluster_id() == 0) {
      AskToFollow(options, /*storage=*/0, successor);
    }
  } while (Connection::Clock::now() < deadline);
  return absl::FailedPreconditionError(
      absl::StrCat("the backup is restored, but server ", id, " does not serve it yet: ",
                   why.empty() ? "it still serves its old data, so stop it" : base::Printable(why),
                   ". See `pando doctor`"));
}

}  // namespace pando::cli
