#include "cli/connection/connection.h"

#include <algorithm>
#include <optional>
#include <thread>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "base/check.h"
#include "base/quantity.h"
#include "base/status.h"
#include "cli/connection/cluster_id.h"
#include "cli/connection/diagnosis.h"
#include "cli/connection/health.h"
#include "cli/output/output.h"
#include "model/lineage.h"
#include "pando/client/internal/channel.h"
#include "pando/client/internal/root.h"

namespace pando::cli {
namespace {

using client::internal::Address;
using client::internal::WallDeadline;
using std::chrono::milliseconds;

// Time limit for connecting to a server if there are others.
constexpr milliseconds kConnectMax{1'000};
// Time beyond the timeout, for each endpoint, to find out why it did not answer.
constexpr milliseconds kDiagnosisMax{300};
constexpr milliseconds kHealthCheckEvery{1'000};
constexpr milliseconds kNoRoutePause{100};
constexpr absl::string_view kNoLeaderSuffix = " (NO_LEADER)";

// From worst to best.
enum class Fitness {
  kUnreachable,
  kOtherService,  // speaks gRPC, but not Pando's API, like a proxy without a route
  kNotServing,
  kServing,
};

Fitness FitnessOf(const std::shared_ptr<grpc::Channel>& connected,
                  Connection::Clock::time_point until) {
  grpc::ClientContext context;
  context.set_deadline(WallDeadline(until));
  bool serving = false;
  const grpc::Status status = AskHealth(connected, &context, &serving);
  if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED) return Fitness::kOtherService;
  return serving ? Fitness::kServing : Fitness::kNotServing;
}

// The peer port refuses the calls of clients with a message that names its flag.
bool IsFromPeerPort(const grpc::Status& status) {
  return status.error_message().contains("--listen-peer");
}

void BeginWith(const std::string& first, std::vector<std::string>* cycle) {
  std::rotate(cycle->begin(), std::find(cycle->begin(), cycle->end(), first), cycle->end());
}

}  // namespace

Server::Server(std::string at, std::shared_ptr<grpc::Channel> to)
    : endpoint(std::move(at)),
      channel(std::move(to)),
      tree(v1::TreeService::NewStub(channel)),
      cluster(v1::ClusterService::NewStub(channel)) {}

void Sign(const ConnectionOptions& options, grpc::ClientContext* context) {
  client::internal::AddIdentities(options.credentials, context);
  if (!options.root.empty()) context->AddMetadata(client::internal::kRootKey, options.root);
}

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

ConnectionOptions Connection::OptionsForMember(const std::string& address,
                                               milliseconds timeout) const {
  ConnectionOptions options = options_;
  options.endpoints = {address};
  options.timeout = timeout;
  options.announce_wait = false;
  return options;
}

void Connection::Prepare(v1::RequestHeader* header) const {
  // The id is left out for a server without data, which would refuse any cluster id.
  const bool omits = options_.is_cluster_typed && server_ && server_->awaits_typed_cluster;
  header->set_cluster_id(omits ? 0 : options_.cluster);
}

void Connection::PrepareRead(v1::RequestHeader* header) {
  Prepare(header);
  header->set_min_revision(options_.min_revision);
  if (header->consistency() != v1::CONSISTENCY_UNSPECIFIED) return;
  header->set_consistency(options_.stale ? v1::CONSISTENCY_LOCAL : v1::CONSISTENCY_LINEARIZABLE);
  follows_stale_option_ = true;
}

void Connection::OnResponseHeader(const v1::ResponseHeader& header) {
  // A server whose ensemble is not formed yet has no cluster id.
  if (header.cluster_id() != 0) {
    options_.cluster = header.cluster_id();
    options_.is_cluster_typed = false;
  }
  newest_revision_ = std::max(newest_revision_, header.revision());
  Advance(header.revision());
}

void Connection::ResetTimeout() { alive_ = Clock::now(); }

void Connection::ResetTimeoutAndBackoff() {
  ResetTimeout();
  endpoints_.ResetBackoff();
  pause_ = milliseconds(0);
}

absl::Status Connection::Call(CallKind kind, const Body& body) {
  PANDO_RETURN_IF_ERROR(invalid_);
  follows_stale_option_ = false;
  absl::Status status = RepeatUntilDone(kind, body);
  if (!follows_stale_option_ || !options_.warn_of_stale_reads) return status;
  if (options_.stale) {
    if (status.ok() || refusal_.code == grpc::StatusCode::NOT_FOUND) WarnIfReadIsStale();
    return status;
  }
  // The reason stays at the end of the message, as in all others.
  absl::string_view text = status.message();
  if (!absl::ConsumeSuffix(&text, kNoLeaderSuffix)) return status;
  return absl::Status(
      status.code(),
      absl::StrCat(text, "; --stale reads what the server has, which may be old", kNoLeaderSuffix));
}

absl::Status Connection::RepeatUntilDone(CallKind kind, const Body& body) {
  ResetTimeoutAndBackoff();
  refusal_ = last_error_ = {};
  RetryPolicy policy(kind, options_.timeout);
  std::string no_route;  // Not empty if the last attempt has reached something that is no server.
  bool was_unimplemented = false;
  for (;;) {
    if (const absl::Status found = Connect(); !found.ok()) {
      return policy.OnNoServer(no_route.empty() ? found : NoServerError(no_route));
    }
    const Clock::time_point started = Clock::now();
    if (const auto end = policy.BeforeAttempt(deadline() - started)) return *end;

    const grpc::Status status = Send(kind, body);
    if (status.ok()) return absl::OkStatus();
    const bool is_unanswered = status.error_code() == grpc::StatusCode::DEADLINE_EXCEEDED;
    if (is_unanswered && !no_route.empty() && kind == CallKind::kRead && Clock::now() >= deadline())
      return policy.OnNoServer(NoServerError(no_route));
    no_route.clear();

    if (status.error_code() == grpc::StatusCode::UNIMPLEMENTED) {
      if (IsFromPeerPort(status)) return policy.OnWrongPort(server_->endpoint);
      // A proxy that has lost its route answers every call like this, and passes none on.
      if (FitnessOf(server_->channel, Clock::now() + kConnectMax) == Fitness::kOtherService) {
        no_route = absl::StrCat(server_->endpoint,
                                " is another service, or a proxy without a route to the servers");
        AbandonServer();
        if (!Pause()) return policy.OnNoServer(NoServerError(no_route));
        continue;
      }
      // The route may have come back between the call and the health check.
      if (!std::exchange(was_unimplemented, true)) continue;
    }
    last_error_ = ErrorOf(status);
    if (AcceptsServerOfTypedCluster()) continue;
    if (Classify(last_error_) == ErrorClass::kRefused) refusal_ = last_error_;
    // If a stream has answered, the timeout starts again when it breaks, even if it was idle
    // before.
    if (alive_.load() > started) ResetTimeoutAndBackoff();
    const FailedAttempt attempt{.error = last_error_,
                                .is_only_server = endpoints_.CountServers() == 1};
    if (const auto end = policy.OnFailure(attempt)) return *end;
    AbandonServer();
    if (!Pause()) return policy.OnTimeout();
  }
}

bool Connection::AcceptsServerOfTypedCluster() {
  if (!options_.is_cluster_typed || server_ == nullptr) return false;
  if (last_error_.reason == "NO_LEADER" && !server_->awaits_typed_cluster) {
    v1::StatusResponse status;
    const grpc::Status asked =
        Send(CallKind::kRead, [&](const Server& server, grpc::ClientContext* context) {
          return server.cluster->Status(context, v1::StatusRequest(), &status);
        });
    server_->awaits_typed_cluster =
        asked.ok() && status.header().cluster_id() == 0 &&
        NameOneEnsemble(status.server().configured_cluster_id(), options_.cluster);
    return server_->awaits_typed_cluster;
  }
  uint64_t restored = 0;
  if (last_error_.reason != "WRONG_CLUSTER" ||
      !absl::SimpleAtoi(last_error_.Metadata("restored_cluster_id"), &restored) ||
      !model::IsOrReplaces(model::ClusterId(restored), model::ClusterId(options_.cluster))) {
    return false;
  }
  // The successor may be only a rehearsal of a restore. So it is accepted only on the second visit,
  // after all other endpoints were tried with the id that the user typed.
  const bool is_first_visit = successor_addresses_.insert(endpoints_.current().Text()).second;
  if (is_first_visit && endpoints_.CountServers() > 1) return false;
  options_.cluster = restored;
  options_.is_cluster_typed = false;
  return true;
}

grpc::Status Connection::Send(CallKind kind, const Body& body) {
  grpc::ClientContext context;
  Sign(options_, &context);
  if (kind != CallKind::kStream) context.set_deadline(WallDeadline(AttemptDeadline()));
  return body(*server_, &context);
}

bool Connection::IsServerStale() {
  if (server_ == nullptr) return false;
  if (Clock::now() >= server_->next_health_check) {
    grpc::ClientContext context;
    context.set_deadline(WallDeadline(Clock::now() + kConnectMax));
    bool serving = false;
    server_->is_stale = AskHealth(server_->channel, &context, &serving).ok() && !serving;
    server_->next_health_check = Clock::now() + kHealthCheckEvery;
  }
  return server_->is_stale;
}

void Connection::LeaveStaleServer() {
  // If no server serves, the search is repeated only as often as the health check.
  const bool is_due = server_ != nullptr && Clock::now() >= server_->next_health_check;
  if (is_due && endpoints_.CountServers() > 1 && IsServerStale()) server_ = nullptr;
}

void Connection::MoveTo(const std::string& endpoint) {
  std::erase(options_.endpoints, endpoint);
  options_.endpoints.insert(options_.endpoints.begin(), endpoint);
  StopClient();
  server_ = nullptr;
  dialer_.reset();
  endpoints_.MoveTo({});
}

void Connection::WarnIfReadIsStale() {
  if (!IsServerStale()) return;
  Note(absl::StrCat("warning: this may be out of date, because the server at ", server_->endpoint,
                    " is cut off, behind or without a leader; see `pando status`"));
  options_.warn_of_stale_reads = false;
}

Connection::Clock::time_point Connection::AttemptDeadline() const {
  const auto servers = static_cast<milliseconds::rep>(endpoints_.CountServers());
  return std::min(deadline(), Clock::now() + options_.timeout / servers);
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
  // The call is repeated for as long as the session can last, even if --timeout is shorter.
  const milliseconds timeout =
      std::clamp(options_.timeout, session->timeout(), client::kTimeoutMax);
  const Clock::time_point until = Clock::now() + timeout;
  absl::Status closed;
  for (;; std::this_thread::sleep_for(kNoRoutePause)) {
    closed = session
                 ->Call(&v1::SessionService::Stub::PrepareAsyncClose, v1::CloseRequest(),
                        {.timeout = timeout})
                 .status();
    // Every server has this rpc, so a proxy without a route has answered.
    if (client::ReasonOf(closed) != client::Reason::kUnimplemented) break;
    if (Clock::now() >= until) return NoServerError("a proxy has no route to the servers");
  }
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
  // A first call is made, so that a wrong port, cluster id or credential gets the same explanation
  // as in every other command.
  v1::WhoAmIResponse identities;
  PANDO_RETURN_IF_ERROR(
      Call(CallKind::kRead, [&](const Server& server, grpc::ClientContext* context) {
        v1::WhoAmIRequest request;
        Prepare(request.mutable_header());
        request.mutable_header()->set_consistency(v1::CONSISTENCY_LOCAL);
        return server.tree->WhoAmI(context, request, &identities);
      }));
  OnResponseHeader(identities.header());
  server_ = nullptr;
  client::Options options = BaseOptions();
  if (endpoints_.CountServers() > 1) options.attempt_timeout = kConnectMax;
  const Address& found = endpoints_.current();
  BeginWith(found.endpoint + options_.root, &options.endpoints);
  if (endpoints_.all().size() > options_.endpoints.size()) {
    options.resolver = [first = found.ip](const std::string& endpoint) {
      auto ips = client::internal::LookUp(endpoint);
      if (ips.ok()) BeginWith(first, &*ips);
      return ips;
    };
  }
  options.reload_tls = [files = options_.tls]() -> std::optional<client::Tls> {
    const absl::StatusOr<tls::Material> material = LoadTlsFiles(files);
    return material.ok() ? ToClientTls(files, *material) : std::nullopt;
  };
  return options;
}

client::Options Connection::BaseOptions() const {
  const milliseconds timeout = std::clamp(options_.timeout, milliseconds(1), client::kTimeoutMax);
  client::Options options{.connect_timeout = timeout,
                          .operation_timeout = timeout,
                          .attempt_timeout = options_.endpoints.size() == 1
                                                 ? std::max(timeout, kConnectMax)
                                                 : kConnectMax,
                          .cluster_id = options_.cluster,
                          .tls = ToClientTls(options_.tls, *material_),
                          .identities = options_.credentials,
                          .ordered_endpoints = true};
  for (const std::string& one : options_.endpoints)
    options.endpoints.push_back(one + options_.root);
  return options;
}

absl::Status Connection::Connect() {
  for (bool first = true; server_ == nullptr; first = false) {
    // If the files cannot be loaded, as during a renewal, the previous certificate is kept.
    absl::StatusOr<tls::Material> material = LoadTlsFiles(options_.tls);
    if (material.ok()) material_ = *std::move(material);
    if (!material_) return material.status();
    if (!dialer_) {
      client::Options options = BaseOptions();
      PANDO_RETURN_IF_ERROR(client::internal::SplitRoot(options.endpoints).status());
      options.reload_tls = [this] { return ToClientTls(options_.tls, *material_); };
      dialer_.emplace(options, /*has_session=*/false);
    }
    endpoints_.Update(dialer_->resolver().Resolve());
    TryEndpoints();
    if (server_ != nullptr) break;
    if (!options_.waits) return absl::UnavailableError("no server has taken the connection");
    if (first) PANDO_RETURN_IF_ERROR(CheckWaitingMayHelp());
    if (!Pause()) return NoServerError();
  }
  was_connected_ = true;
  return absl::OkStatus();
}

void Connection::TryEndpoints() {
  const size_t count = endpoints_.all().size();
  const bool has_choice = endpoints_.CountServers() > 1 && options_.prefer_serving;
  Fitness best = Fitness::kUnreachable;
  Address chosen;
  std::shared_ptr<grpc::Channel> channel;
  for (size_t i = 0; i < count && best != Fitness::kServing; ++i) {
    const Clock::time_point now = Clock::now();
    // Once a usable server is found, the search for a better one takes only half of the remaining
    // time, so that the call itself can still be made.
    const Clock::duration left = (deadline() - now) / (channel == nullptr ? 1 : 2);
    const Clock::time_point until =
        now + (count == 1 ? left : std::min<Clock::duration>(left, kConnectMax));
    if (const auto connected = dialer_->Connect(endpoints_.current(), until); connected.ok()) {
      const Fitness fitness = has_choice ? FitnessOf(*connected, until) : Fitness::kServing;
      if (fitness > best) {
        best = fitness;
        chosen = endpoints_.current();
        channel = *connected;
      }
    }
    if (best != Fitness::kServing) AbandonServer();
  }
  if (channel == nullptr) return;
  endpoints_.MoveTo(chosen);
  server_ = std::make_unique<Server>(chosen.endpoint, channel);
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

void Connection::AbandonServer() {
  server_ = nullptr;
  pause_ = std::max(pause_, endpoints_.MoveToNext(absl::UnavailableError("abandoned")));
}

bool Connection::Pause() {
  const Clock::time_point now = Clock::now();
  if (now >= deadline() || !options_.waits) return false;
  std::this_thread::sleep_until(std::min(now + std::exchange(pause_, {}), deadline()));
  return true;
}

}  // namespace pando::cli
