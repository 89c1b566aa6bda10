#include "cli/console/backend.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "pando/client/internal/channel.h"
#include "pando/client/internal/root.h"
#include "pando/v1/namespace.grpc.pb.h"

namespace pando::cli::console {
namespace {

constexpr size_t kIdleConnectionsMax = 16;
constexpr std::chrono::milliseconds kMemberAnswerMax{1'000};
// As a credential, it gives up the identities of the connection (docs/acls.md).
constexpr char kProxyMark[] = "proxy";

// Returns true for version 0.1.0, which knows neither roots nor kProxyMark.
bool IsFirstRelease(const Server& server) {
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + kMemberAnswerMax);
  v1::GetRootResponse response;
  const grpc::Status status =
      v1::NamespaceService::Stub(server.channel).GetRoot(&context, {}, &response);
  return status.error_code() == grpc::StatusCode::UNIMPLEMENTED;
}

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

// `last`: the status of the last attempt; OK if there was none.
ServerError FailureOf(const absl::Status& outcome, const grpc::Status& last) {
  ServerError error = last.ok() ? ServerError() : ErrorOf(last);
  if (!error.reason.empty()) return error;
  if (error.code == grpc::StatusCode::UNIMPLEMENTED) {
    return {.reason = "UNIMPLEMENTED",
            .message = "this version of the server does not support that; upgrade it"};
  }
  // gRPC's own refusal of a message or of metadata.
  if (error.code == grpc::StatusCode::RESOURCE_EXHAUSTED) {
    return {.reason = "TOO_LARGE", .message = error.message};
  }
  error = {.reason = "NO_SERVER", .message = absl::StrCat(outcome.message())};
  if (absl::IsAborted(outcome)) error.metadata["maybe_applied"] = "true";
  return error;
}

}  // namespace

Backend::Backend(ConnectionOptions options, bool share_identity)
    : options_(std::move(options)),
      share_identity_(share_identity),
      cluster_(options_.cluster),
      revision_(options_.min_revision) {
  // A Connection with a root makes a call of its own, which would lack the caller's credentials. It
  // is not needed: a server that ignores roots refuses kProxyMark.
  options_ = ConnectionOptions(Connection(options_).options());
  root_ = std::exchange(options_.root, "");
  options_.credentials.clear();
  options_.announce_wait = false;
  options_.warn_of_stale_reads = false;
}

void Backend::Identify(const Caller& caller, grpc::ClientContext* context) const {
  if (!share_identity_) client::internal::AddIdentities({kProxyMark}, context);
  client::internal::AddIdentities(caller.credentials, context);
  if (!root_.empty()) context->AddMetadata(client::internal::kRootKey, root_);
}

void Backend::PrepareRead(const Caller& caller, v1::RequestHeader* header) const {
  header->set_cluster_id(cluster_);
  header->set_min_revision(std::max(revision_.load(), caller.min_revision));
  if (options_.linearizable || caller.linearizable) {
    header->set_consistency(v1::CONSISTENCY_LINEARIZABLE);
  }
}

void Backend::OnResponseHeader(const v1::ResponseHeader& header) {
  // A server whose ensemble is not formed yet has no cluster id.
  if (header.cluster_id() != 0) cluster_ = header.cluster_id();
  int64_t known = revision_;
  while (known < header.revision() && !revision_.compare_exchange_weak(known, header.revision())) {
  }
}

Failure Backend::Call(CallKind kind, const Caller& caller, const Connection::Body& body) {
  std::unique_ptr<Connection> connection = Borrow();
  connection->LeaveStaleServer();
  Failure failure;
  if (kind == CallKind::kWrite) {
    // The server may have gone while the connection was idle. A read finds that out and moves on,
    // whereas the write would have to report that it may have been applied.
    failure = CallOn(connection.get(), CallKind::kRead, caller,
                     [](const Server& server, grpc::ClientContext* context) {
                       v1::WhoAmIResponse response;
                       return server.tree->WhoAmI(context, v1::WhoAmIRequest(), &response);
                     });
  }
  if (!failure) failure = CallOn(connection.get(), kind, caller, body);
  if (kind != CallKind::kWrite && connection->IsServerStale()) caller.has_stale_read = true;
  GiveBack(std::move(connection));
  if (failure) FollowRestore(*failure);
  return failure;
}

void Backend::FollowRestore(const ServerError& error) {
  uint64_t restored = 0;
  if (options_.cluster == 0 && absl::SimpleAtoi(error.Metadata("restored_cluster_id"), &restored)) {
    revision_ = 0;
    cluster_ = restored;
  }
}

Failure Backend::Run(const Caller& caller, const std::function<absl::Status(Connection*)>& work) {
  // This finds wrong credentials and an outage while it is certain that nothing has been written.
  v1::SyncResponse synced;
  if (Failure failure = Read(caller, &v1::TreeService::Stub::Sync, {}, &synced)) return failure;
  ConnectionOptions options = options_;
  options.cluster = cluster_;
  options.min_revision = revision_;
  options.root = root_;
  options.credentials = caller.credentials;
  if (!share_identity_) options.credentials.insert(options.credentials.begin(), kProxyMark);
  Connection connection(std::move(options));
  runs_.acquire();
  const absl::Status outcome = work(&connection);
  runs_.release();
  // Later reads through this console must see what the work has written.
  if (!absl::IsUnavailable(outcome)) Read(caller, &v1::TreeService::Stub::Sync, {}, &synced);
  return outcome.ok() ? Failure() : FailureOfWork(outcome, connection.refusal());
}

Failure Backend::CallOn(Connection* connection, CallKind kind, const Caller& caller,
                        const Connection::Body& body) const {
  grpc::Status last;
  bool refuses_mark = false;
  const absl::Status outcome =
      connection->Call(kind, [&](const Server& server, grpc::ClientContext* context) {
        Identify(caller, context);
        last = body(server, context);
        refuses_mark = !share_identity_ && last.error_code() == grpc::StatusCode::UNAUTHENTICATED &&
                       IsFirstRelease(server);
        return last;
      });
  if (refuses_mark) {
    return ServerError{
        .reason = "UNIMPLEMENTED",
        .message =
            "this version of the server would give every caller the console's address and "
            "certificate as identities; upgrade it, or start the console with "
            "--share-identity"};
  }
  return outcome.ok() ? Failure() : FailureOf(outcome, last);
}

bool Backend::CallMember(const std::string& endpoint, const Caller& caller,
                         const Connection::Body& body) {
  std::shared_ptr<const Server> member;
  {
    const base::MutexLock lock(&mutex_);
    if (const auto found = members_.find(endpoint); found != members_.end()) member = found->second;
  }
  if (member == nullptr) {
    const absl::StatusOr<tls::Material> material = LoadTlsFiles(options_.tls);
    if (!material.ok()) return false;
    member = std::make_shared<Server>(
        endpoint, client::internal::OpenChannel(endpoint, ToClientTls(options_.tls, *material),
                                                kMemberAnswerMax, /*has_session=*/false));
  }
  grpc::ClientContext context;
  context.set_deadline(std::chrono::system_clock::now() + kMemberAnswerMax);
  Identify(caller, &context);
  const bool answered = body(*member, &context).ok();
  const base::MutexLock lock(&mutex_);
  if (answered) {
    members_[endpoint] = member;
  } else {
    members_.erase(endpoint);  // the channel would wait ever longer before it connects again
  }
  return answered;
}

std::unique_ptr<Connection> Backend::Borrow() {
  const base::MutexLock lock(&mutex_);
  if (idle_.empty()) return std::make_unique<Connection>(options_);
  std::unique_ptr<Connection> connection = std::move(idle_.back());
  idle_.pop_back();
  return connection;
}

void Backend::GiveBack(std::unique_ptr<Connection> connection) {
  const base::MutexLock lock(&mutex_);
  if (idle_.size() < kIdleConnectionsMax) idle_.push_back(std::move(connection));
}

}  // namespace pando::cli::console
