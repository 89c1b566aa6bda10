#include "cli/console/backend.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "cli/ensemble/ensemble_status.h"
#include "model/lineage.h"

namespace pando::cli::console {
namespace {

constexpr size_t kIdleConnectionsMax = 16;
// As a credential, it gives up the identities of the connection (docs/security.md).
constexpr char kProxyMark[] = "proxy";

// `refusal`: of the last call, which need not be what has made the work fail.
ServerError FailureOfWork(const absl::Status& outcome, ServerError refusal) {
  const std::string message(outcome.message());
  if (absl::IsInvalidArgument(outcome)) return {.reason = "INVALID_ARGUMENT", .message = message};
  if (absl::IsUnavailable(outcome) || absl::IsAborted(outcome)) {
    return {.reason = "NO_SERVER", .message = message, .metadata = {{"maybe_applied", "true"}}};
  }
  if (refusal.reason.empty()) refusal.reason = "CONFLICT";
  refusal.message = message;
  return refusal;
}

}  // namespace

Backend::Backend(const ConsoleOptions& console)
    : options_(Connection(console.connection).options()),
      share_identity_(console.share_identity),
      personal_(console.personal),
      cluster_(options_.cluster) {
  options_.announce_wait = false;
  options_.warn_of_stale_reads = false;
}

ConnectionOptions Backend::OptionsFor(const Caller& caller) const {
  ConnectionOptions options = options_;
  options.cluster = cluster_;
  options.min_revision = std::max(options.min_revision, caller.min_revision);
  options.stale = caller.needs_no_leader;
  if (personal_ && caller.credentials.empty()) return options;
  options.credentials = caller.credentials;
  if (!share_identity_) options.credentials.insert(options.credentials.begin(), kProxyMark);
  return options;
}

Failure Backend::Use(CallKind kind, const Caller& caller, const Work& work) {
  const ConnectionOptions given = OptionsFor(caller);
  std::unique_ptr<Connection> connection = Borrow(given);
  connection->LeaveStaleServer();
  absl::Status outcome;
  if (kind == CallKind::kWrite) {
    // The server may have gone while the connection was idle. A read finds that out and moves on,
    // whereas the write would have to report that it may have been applied.
    outcome =
        connection->Call(CallKind::kRead, [](const Server& server, grpc::ClientContext* context) {
          v1::WhoAmIResponse response;
          return server.tree->WhoAmI(context, v1::WhoAmIRequest(), &response);
        });
  }
  if (outcome.ok()) outcome = work(connection.get());
  connection->CloseWriteSession();
  if (connection->cluster() != given.cluster) cluster_ = connection->cluster();
  Failure failure = FailureOf(outcome, *connection);
  GiveBack(std::move(connection));
  if (failure) FollowRestore(*failure);
  return failure;
}

Failure Backend::FailureOf(const absl::Status& outcome, const Connection& connection) {
  if (outcome.ok()) return std::nullopt;
  ServerError error = connection.last_error();
  if (!error.reason.empty()) return error;
  if (error.code == grpc::StatusCode::UNIMPLEMENTED) {
    return ServerError{.reason = "UNIMPLEMENTED", .message = Describe(error)};
  }
  // gRPC's own refusal of a message or of metadata.
  if (error.code == grpc::StatusCode::RESOURCE_EXHAUSTED) {
    return ServerError{.reason = "TOO_LARGE", .message = error.message};
  }
  error = {.reason = "NO_SERVER", .message = absl::StrCat(outcome.message())};
  if (absl::IsAborted(outcome)) error.metadata["maybe_applied"] = "true";
  return error;
}

void Backend::FollowRestore(const ServerError& error) {
  uint64_t restored = 0;
  if (absl::SimpleAtoi(error.Metadata("restored_cluster_id"), &restored) &&
      (options_.cluster == 0 ||
       model::IsOrReplaces(model::ClusterId(restored), model::ClusterId(options_.cluster)))) {
    cluster_ = restored;
  }
}

Failure Backend::Run(const Caller& caller, const Work& work) {
  // This finds wrong credentials and an outage while it is certain that nothing has been written.
  v1::SyncResponse synced;
  if (Failure failure = Read(caller, &v1::TreeService::Stub::Sync, {}, &synced)) return failure;
  Connection connection(OptionsFor(caller));
  runs_.acquire();
  const absl::Status outcome = work(&connection);
  runs_.release();
  return outcome.ok() ? Failure() : FailureOfWork(outcome, connection.refusal());
}

absl::Status Backend::AskMember(ConnectionOptions options, v1::StatusResponse* response) {
  options.waits = false;
  options.min_revision = 0;
  std::unique_ptr<Connection> connection = Borrow(std::move(options));
  PANDO_RETURN_IF_ERROR(AskStatus(connection.get(), response));
  GiveBack(std::move(connection));
  return absl::OkStatus();
}

std::unique_ptr<Connection> Backend::Borrow(ConnectionOptions options) {
  const base::MutexLock lock(&mutex_);
  std::vector<std::unique_ptr<Connection>>& idle = idle_[options.endpoints];
  if (idle.empty()) return std::make_unique<Connection>(std::move(options));
  std::unique_ptr<Connection> connection = std::move(idle.back());
  idle.pop_back();
  connection->Reuse(std::move(options));
  return connection;
}

void Backend::GiveBack(std::unique_ptr<Connection> connection) {
  const base::MutexLock lock(&mutex_);
  const ConnectionOptions& options = connection->options();
  std::vector<std::unique_ptr<Connection>>& idle = idle_[options.endpoints];
  if (idle.size() < kIdleConnectionsMax) idle.push_back(std::move(connection));
}

}  // namespace pando::cli::console
