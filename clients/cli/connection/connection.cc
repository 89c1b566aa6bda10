#include "cli/connection/connection.h"

#include <algorithm>
#include <optional>
#include <set>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/quantity.h"
#include "base/status.h"
#include "cli/connection/diagnosis.h"
#include "cli/connection/health.h"
#include "cli/output/output.h"
#include "pando/client/internal/channel.h"
#include "pando/client/internal/root.h"
#include "pando/v1/namespace.grpc.pb.h"

namespace pando::cli {
namespace {

using std::chrono::milliseconds;

// Time limit for connecting to a server if there are others.
constexpr milliseconds kConnectMax{1'000};
// Time beyond the timeout, for each endpoint, to find out why it did not answer.
constexpr milliseconds kDiagnosisMax{300};
constexpr milliseconds kHealthCheckEvery{1'000};
constexpr milliseconds kPauseMin{20};
constexpr milliseconds kPauseMax{500};

// gRPC's deadlines use the wall clock.
std::chrono::system_clock::time_point WallDeadline(Connection::Clock::time_point deadline) {
  return std::chrono::system_clock::now() +
         std::chrono::duration_cast<std::chrono::system_clock::duration>(deadline -
                                                                         Connection::Clock::now());
}

// From worst to best.
enum class Fitness {
  kUnreachable,
  kOtherService,  // speaks gRPC, but not Pando's API, like the peer port
  kNotServing,
  kServing,
};

Fitness FitnessOf(grpc::Channel* connected, Connection::Clock::time_point until) {
  grpc::ClientContext context;
  context.set_deadline(WallDeadline(until));
  bool serving = false;
  const grpc::Status status = AskHealth(connected, &context, &serving);
  if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED) return Fitness::kOtherService;
  return serving ? Fitness::kServing : Fitness::kNotServing;
}

}  // namespace

Server::Server(std::string at, std::shared_ptr<grpc::Channel> to)
    : endpoint(std::move(at)),
      channel(std::move(to)),
      tree(v1::TreeService::NewStub(channel)),
      cluster(v1::ClusterService::NewStub(channel)) {}

Connection::Connection(ConnectionOptions options)
    : options_(std::move(options)), alive_(Clock::now()) {
  CHECK(!options_.endpoints.empty());
  auto split = client::internal::SplitRoot(options_.endpoints);
  if (!split.ok()) {
    invalid_ = absl::InvalidArgumentError(split.status().message());
    return;
  }
  options_.endpoints = std::move(split->addresses);
  if (!split->root.empty()) options_.root = std::move(split->root);
}

void Connection::PrepareRead(v1::RequestHeader* header) const {
  Prepare(header);
  header->set_min_revision(options_.min_revision);
  if (options_.linearizable) header->set_consistency(v1::CONSISTENCY_LINEARIZABLE);
}

void Connection::OnResponseHeader(const v1::ResponseHeader& header) {
  // A server whose ensemble is not formed yet has no cluster id.
  if (header.cluster_id() != 0) options_.cluster = header.cluster_id();
  options_.min_revision = std::max(options_.min_revision, header.revision());
}

void Connection::ResetTimeout() { alive_ = Clock::now(); }

absl::Status Connection::Call(CallKind kind, const Body& body) {
  PANDO_RETURN_IF_ERROR(invalid_);
  ResetTimeout();
  pause_ = milliseconds(0);
  refusal_ = {};
  // The last error from a server, which is more helpful than a later failure to connect.
  std::optional<absl::Status> said;
  std::set<size_t> too_old;  // indexes of the endpoints that know no roots
  for (;;) {
    if (const absl::Status connected = Connect(); !connected.ok()) return said.value_or(connected);
    const Clock::time_point started = Clock::now();
    grpc::Status status = CheckRoot();
    const bool was_sent = status.ok();
    if (was_sent) {
      grpc::ClientContext context;
      PrepareCall(kind, &context);
      status = body(*server_, &context);
    }
    if (status.ok() || status.error_code() == grpc::StatusCode::NOT_FOUND) WarnIfReadIsStale(kind);
    if (status.ok()) return absl::OkStatus();

    if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED &&
        FitnessOf(server_->channel.get(), Clock::now() + kConnectMax) == Fitness::kOtherService) {
      return absl::FailedPreconditionError(
          WrongPort(server_->endpoint, "a server's peer port, or another gRPC service").text);
    }
    if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED && !was_sent) {
      said = absl::FailedPreconditionError(
          absl::StrCat("the server at ", server_->endpoint,
                       " is too old for a root: upgrade the servers first"));
      // An endpoint that comes again is the best of those that answer.
      if (!too_old.insert(current_).second) return *said;
      AbandonServer();
      continue;
    }
    const ServerError error = ErrorOf(status);
    const ErrorClass error_class = Classify(error);
    if (error_class == ErrorClass::kRefused) refusal_ = error;
    const bool is_write =
        was_sent && (kind == CallKind::kWrite || kind == CallKind::kRepeatableWrite);
    // A stream's call has no deadline, so the server's TIMEOUT refers to a limit that holds for the
    // next try, too: the time to wait for a lock, or the longest duration of a backup.
    const bool timed_out = kind == CallKind::kStream && error_class == ErrorClass::kTryAgain &&
                           error.reason == "TIMEOUT";
    const bool ends = error_class == ErrorClass::kRefused || timed_out ||
                      (error_class == ErrorClass::kLost && kind == CallKind::kWrite && was_sent) ||
                      (error_class == ErrorClass::kElsewhere && options_.endpoints.size() == 1);
    if (!ends) AbandonServer();
    if (alive_.load() > started) {
      // A stream that has answered was alive until it broke, even if it was idle.
      ResetTimeout();
      pause_ = milliseconds(0);
    }
    if (ends || !Pause()) return FinalStatus(error, is_write);
    if (!error.reason.empty()) said = FinalStatus(error, is_write);
  }
}

bool Connection::IsServerStale() {
  if (server_ == nullptr) return false;
  if (Clock::now() >= server_->next_health_check) {
    grpc::ClientContext context;
    context.set_deadline(WallDeadline(Clock::now() + kConnectMax));
    bool serving = false;
    server_->is_stale = AskHealth(server_->channel.get(), &context, &serving).ok() && !serving;
    server_->next_health_check = Clock::now() + kHealthCheckEvery;
  }
  return server_->is_stale;
}

void Connection::LeaveStaleServer() {
  // If no server serves, the search is repeated only as often as the health check.
  const bool is_due = server_ != nullptr && Clock::now() >= server_->next_health_check;
  if (is_due && options_.endpoints.size() > 1 && IsServerStale()) server_ = nullptr;
}

void Connection::WarnIfReadIsStale(CallKind kind) {
  if (kind != CallKind::kRead && kind != CallKind::kStream) return;
  if (!options_.warn_of_stale_reads || !options_.prefer_serving || options_.linearizable) return;
  if (!IsServerStale()) return;
  Note(absl::StrCat("warning: this may be out of date, because the server at ", server_->endpoint,
                    " is cut off, behind or without a leader; see `pando status`"));
  AcceptStaleReads();
}

void Connection::PrepareCall(CallKind kind, grpc::ClientContext* context) const {
  client::internal::AddIdentities(options_.credentials, context);
  if (!options_.root.empty()) context->AddMetadata(client::internal::kRootKey, options_.root);
  if (kind == CallKind::kStream) return;
  // Leaves time for the other endpoints if this server does not respond.
  const auto share = options_.timeout / static_cast<milliseconds::rep>(options_.endpoints.size());
  context->set_deadline(WallDeadline(std::min(deadline(), Clock::now() + share)));
}

grpc::Status Connection::CheckRoot() {
  if (options_.root.empty() || server_->knows_roots) return grpc::Status::OK;
  grpc::ClientContext context;
  PrepareCall(CallKind::kRead, &context);
  v1::GetRootResponse response;
  grpc::Status status = v1::NamespaceService::Stub(server_->channel)
                            .GetRoot(&context, v1::GetRootRequest(), &response);
  server_->knows_roots = status.ok();
  return status;
}

absl::StatusOr<std::unique_ptr<client::Session>> Connection::OpenSession(milliseconds timeout) {
  absl::StatusOr<client::Options> options = ClientOptions();
  if (!options.ok()) return options.status();
  options->session_timeout = std::clamp(timeout, milliseconds(1), client::kTimeoutMax);
  options->name = options_.name;
  absl::StatusOr<std::unique_ptr<client::Session>> session =
      client::Session::Connect(*std::move(options));
  if (!session.ok()) return Failure(session.status());
  return session;
}

absl::Status Connection::CloseSession(client::Session* session) const {
  const absl::Status closed =
      session->Call(&v1::SessionService::Stub::PrepareAsyncClose, v1::CloseRequest()).status();
  const client::Reason reason = client::ReasonOf(closed);
  if (reason == client::Reason::kTimeout) return NoServerError();
  // The Pipeline may report the end of the session before the response comes.
  const bool is_over = reason == client::Reason::kSessionExpired &&
                       client::MetadataOf(closed, "unconfirmed").empty();
  return is_over ? absl::OkStatus() : Failure(closed);
}

absl::StatusOr<client::internal::Sessionless*> Connection::Client() {
  if (client_ == nullptr) {
    absl::StatusOr<client::Options> options = ClientOptions();
    if (!options.ok()) return options.status();
    client_ = std::make_unique<client::internal::Sessionless>(*std::move(options));
  }
  return client_.get();
}

absl::Status Connection::Follow(
    const std::function<void(client::internal::Sessionless*, client::internal::Sessionless::OnEnd)>&
        start) {
  PANDO_RETURN_IF_ERROR(Client().status());
  const auto ended = std::make_shared<client::Feed<bool>>();
  start(client_.get(), [ended](absl::Status why) { ended->End(std::move(why)); });
  return Failure(ended->Next().status());
}

absl::Status Connection::Failure(const absl::Status& status) const {
  const client::Reason reason = client::ReasonOf(status);
  if (reason == client::Reason::kNone) return status;
  const bool unanswered =
      reason == client::Reason::kNoServer || !client::MetadataOf(status, "unconfirmed").empty();
  if (!unanswered || client::MaybeApplied(status)) {
    return FinalStatus(ErrorOf(status), client::MaybeApplied(status));
  }
  return NoServerError(std::string(status.message()));
}

absl::StatusOr<client::Options> Connection::ClientOptions() {
  // A call, so that a wrong port, cluster or credential is explained as for every other command.
  v1::WhoAmIResponse identities;
  PANDO_RETURN_IF_ERROR(
      Call(CallKind::kRead, [&](const Server& server, grpc::ClientContext* context) {
        v1::WhoAmIRequest request;
        Prepare(request.mutable_header());
        return server.tree->WhoAmI(context, request, &identities);
      }));
  OnResponseHeader(identities.header());
  server_ = nullptr;
  const milliseconds timeout = std::clamp(options_.timeout, milliseconds(1), client::kTimeoutMax);
  client::Options options{.endpoints = options_.endpoints,
                          .connect_timeout = timeout,
                          .operation_timeout = timeout,
                          .attempt_timeout = options_.endpoints.size() == 1 ? timeout : kConnectMax,
                          .cluster_id = options_.cluster,
                          .tls = ToClientTls(options_.tls, *material_),
                          .identities = options_.credentials};
  std::rotate(options.endpoints.begin(),
              options.endpoints.begin() + static_cast<ptrdiff_t>(current_),
              options.endpoints.end());
  options.endpoints.back() += options_.root;
  options.reload_tls = [files = options_.tls]() -> std::optional<client::Tls> {
    const absl::StatusOr<tls::Material> material = LoadTlsFiles(files);
    return material.ok() ? ToClientTls(files, *material) : std::nullopt;
  };
  return options;
}

absl::Status Connection::Connect() {
  for (bool first = true; server_ == nullptr; first = false) {
    // While a certificate is being renewed, the old one is still good.
    absl::StatusOr<tls::Material> material = LoadTlsFiles(options_.tls);
    if (material.ok()) material_ = *std::move(material);
    if (!material_) return material.status();

    TryEndpoints();
    if (server_ != nullptr) break;
    if (first) PANDO_RETURN_IF_ERROR(CheckWaitingMayHelp());
    // Pauses only after a whole round, so that a single dead endpoint causes no delay.
    if (!Pause()) return NoServerError();
  }
  was_connected_ = true;
  return absl::OkStatus();
}

void Connection::TryEndpoints() {
  const size_t count = options_.endpoints.size();
  const size_t start = current_;
  Fitness best = Fitness::kUnreachable;
  for (size_t i = 0; i < count && best != Fitness::kServing; ++i) {
    const size_t index = (start + i) % count;
    const Clock::time_point now = Clock::now();
    // The search for a better server leaves time for the call to the one at hand.
    const Clock::duration left = (deadline() - now) / (server_ == nullptr ? 1 : 2);
    const Clock::time_point until =
        now + (count == 1 ? left : std::min<Clock::duration>(left, kConnectMax));
    const std::shared_ptr<grpc::Channel> channel = client::internal::OpenChannel(
        options_.endpoints[index], ToClientTls(options_.tls, *material_),
        std::max(options_.timeout, kConnectMax), /*has_session=*/false);
    if (!WaitForConnected(channel.get(), until)) continue;
    const Fitness fitness =
        count > 1 && options_.prefer_serving ? FitnessOf(channel.get(), until) : Fitness::kServing;
    if (fitness <= best) continue;
    best = fitness;
    server_ = std::make_unique<Server>(options_.endpoints[index], channel);
    current_ = index;
  }
}

absl::Status Connection::CheckWaitingMayHelp() const {
  std::vector<std::string> problems;
  bool of_tls = false;
  for (const std::string& endpoint : options_.endpoints) {
    if (Clock::now() >= deadline()) return absl::OkStatus();
    const Obstacle obstacle = Diagnose(endpoint, options_.tls, *material_,
                                       std::min(deadline(), Clock::now() + 2 * kConnectMax));
    if (obstacle.kind == Obstacle::Kind::kNone) return absl::OkStatus();
    if (obstacle.kind == Obstacle::Kind::kTemporary) {
      if (options_.announce_wait && !was_connected_) {
        Note(absl::StrCat("trying for ", base::FormatDuration(options_.timeout),
                          " (--timeout): ", obstacle.text));
      }
      return absl::OkStatus();
    }
    of_tls = of_tls || obstacle.kind == Obstacle::Kind::kTls;
    problems.push_back(obstacle.text);
  }
  const std::string text = absl::StrJoin(problems, "; ");
  return of_tls ? absl::FailedPreconditionError(text) : absl::UnavailableError(text);
}

absl::Status Connection::NoServerError(const std::string& cause) const {
  std::string text = absl::StrCat("no server answered at ", absl::StrJoin(options_.endpoints, ", "),
                                  " for ", options_.timeout.count(), " ms");
  if (!cause.empty()) absl::StrAppend(&text, "; ", cause);
  if (!was_connected_) {
    for (const std::string& endpoint : options_.endpoints) {
      const Obstacle obstacle =
          Diagnose(endpoint, options_.tls, *material_, Clock::now() + kDiagnosisMax);
      if (obstacle.kind != Obstacle::Kind::kNone) absl::StrAppend(&text, "; ", obstacle.text);
    }
  }
  return absl::UnavailableError(absl::StrCat(text, "; see --endpoints and --timeout"));
}

bool Connection::WaitForConnected(grpc::Channel* channel, Clock::time_point until) {
  for (;;) {
    const grpc_connectivity_state state = channel->GetState(/*try_to_connect=*/true);
    if (state == GRPC_CHANNEL_READY) return true;
    if (state == GRPC_CHANNEL_TRANSIENT_FAILURE || state == GRPC_CHANNEL_SHUTDOWN) return false;
    if (!channel->WaitForStateChange(state, WallDeadline(until))) return false;
  }
}

void Connection::AbandonServer() {
  server_ = nullptr;
  current_ = (current_ + 1) % options_.endpoints.size();
}

bool Connection::Pause() {
  const Clock::time_point now = Clock::now();
  if (now >= deadline()) return false;
  pause_ = std::clamp(pause_ * 2, kPauseMin, kPauseMax);
  std::this_thread::sleep_until(std::min(now + pause_, deadline()));
  return true;
}

}  // namespace pando::cli
