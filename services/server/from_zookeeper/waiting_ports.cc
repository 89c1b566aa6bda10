#include "from_zookeeper/waiting_ports.h"

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/text.h"
#include "posix/clock.h"
#include "process/version.h"

namespace pando::server {
namespace {

absl::StatusOr<net::TlsSockets::Source> LoadOnce(const tls::Files& files) {
  if (files.certificate.empty()) return net::TlsSockets::Source();
  const absl::StatusOr<tls::Material> loaded = tls::Load(files);
  if (!loaded.ok()) return loaded.status();
  const net::TlsSockets::Source source =
      [material = std::make_shared<const tls::Material>(*loaded)] { return material; };
  return source;
}

// Returns an HTTP/2 frame GOAWAY without an error code and with `text` (RFC 9113, 6.8). No SETTINGS
// frame comes first, so a gRPC client counts the connection as failed, and tries its next address.
std::string GoAwayWith(std::string_view text) {
  constexpr size_t kTextBytesMax = 2'000;
  constexpr size_t kHeaderBytes = 9;
  constexpr size_t kFieldBytes = 8;
  constexpr char kGoAway = 7;
  text = text.substr(0, kTextBytesMax);
  const size_t length = kFieldBytes + text.size();
  std::string frame = {0, static_cast<char>(length >> 8), static_cast<char>(length), kGoAway};
  frame.resize(kHeaderBytes + kFieldBytes);
  return frame.append(text);
}

}  // namespace

WaitingPorts::WaitingPorts(const Config* config)
    : config_(*config), metrics_(kVersion, {}), refusals_("http", posix::Now) {
  metrics_.status().Publish({.not_serving = "the server is starting", .role = {}},
                            "this server is converting its data");
}

absl::Status WaitingPorts::Open() {
  const migration::ReplacedServer& replaced = *config_.replaced;
  const Answer words = std::bind_front(&WaitingPorts::AnswerWord, this);
  std::optional<Address> peer;
  if (config_.ports.listens_to_peers) peer = config_.ports.peer.listen;
  // These ports are opened and closed again, only to check that they are free. Flags may have moved
  // Pando's ports away from ZooKeeper's, but ZooKeeper's ports must be free all the same.
  for (const std::optional<Address>& address : {replaced.client, replaced.secure_client, peer}) {
    if (address) PANDO_RETURN_IF_ERROR(Listen(*address, {}, words));
    ports_.clear();
  }
  if (config_.ports.listens_to_zookeeper) {
    const PortTls both = {.files = config_.client_tls, .is_optional = true};
    PANDO_RETURN_IF_ERROR(Listen(config_.ports.zookeeper.listen,
                                 config_.tls_optional.zookeeper ? both : PortTls(), words));
  }
  if (config_.ports.zookeeper_tls)
    PANDO_RETURN_IF_ERROR(Listen(*config_.ports.zookeeper_tls, {config_.client_tls}, words));
  // This port shows no more than /readyz does, so it asks for the same certificates.
  const PortTls client_tls = {config_.http_tls(), config_.tls_optional.client};
  PANDO_RETURN_IF_ERROR(Listen(config_.ports.client.listen, client_tls, [this](auto) {
    return GoAwayWith("the server waits for the takeover from ZooKeeper: " + State());
  }));
  const auto tls = LoadOnce(config_.http_uses_tls ? config_.http_tls() : tls::Files());
  if (!tls.ok()) return tls.status();
  absl::StatusOr<HttpPorts> http = StartHttpPorts(
      config_, {.metrics = &metrics_, .refusals = &refusals_, .now = posix::Now, .tls = *tls},
      [this](zookeeper::CommandScope scope, const std::string& name, const CommandReply& reply) {
        if (readiness_ == takeover::Readiness::kUnsafe)
          return reply({503, "text/plain", State() + "\n"});
        zookeeper::AdminCommands(config_.zookeeper.words, this).AnswerCommand(name, reply, scope);
      });
  if (!http.ok()) return http.status();
  http_ = *std::move(http);
  return absl::OkStatus();
}

absl::Status WaitingPorts::Listen(const Address& address, const PortTls& port_tls, Answer answer) {
  const absl::StatusOr<net::TlsSockets::Source> tls = LoadOnce(port_tls.files);
  if (!tls.ok()) return tls.status();
  const auto respond = [answer = std::move(answer)](std::string_view input, X509*,
                                                    const auto& reply) {
    if (input.size() < zookeeper::kWordBytes) return false;
    reply({answer(input)});
    return true;
  };
  auto port = net::Responder::Start({.address = address.ToString(),
                                     .name = "takeover",
                                     .now = posix::Now,
                                     .tls = *tls,
                                     .tls_is_optional = port_tls.is_optional,
                                     .answer = respond});
  if (!port.ok()) {
    return absl::UnavailableError(
        absl::StrCat(port.status().message(), "; if ZooKeeper still runs, stop it first"));
  }
  ports_.push_back(*std::move(port));
  return absl::OkStatus();
}

void WaitingPorts::Publish(takeover::Readiness readiness, const std::string& state, uint64_t zxid) {
  using Role = model::EnsembleStatus::Role;
  const bool is_ready = readiness == takeover::Readiness::kReady;
  metrics_.RecordTurn(posix::Now());
  metrics_.status().Publish({.not_serving = is_ready ? "" : state,
                             .role = config_.join.empty() ? Role::kFollower : Role::kLearner,
                             .applied = model::Revision(zxid),
                             .members = config_.replaced->servers.size()},
                            state);
  readiness_ = readiness;
}

std::string WaitingPorts::State() const {
  return base::Printable(metrics_.status().Read(posix::Now()).takeover);
}

zookeeper::Overview WaitingPorts::GetOverview() {
  const model::ServerStatus status = metrics_.status().Read(posix::Now()).server;
  return {.facts = {.version = kVersion,
                    .server = config_.id,
                    .data_dir = config_.data_dir,
                    .status = status,
                    .serving = status.not_serving.empty()},
          .zxid = status.applied,
          .now = posix::WallNow(),
          .port = config_.ports.zookeeper.listen.port,
          .watches = &no_watches_};
}

std::string WaitingPorts::AnswerWord(std::string_view request) {
  using zookeeper::Word;
  const std::optional<Word> word = zookeeper::WordOf(request);
  if (!word || (word == Word::kRuok && readiness_ == takeover::Readiness::kUnsafe)) return "";
  // `isro` is not answered with "rw", because a read-only client would then leave its server for
  // this one, which cannot serve it.
  if (word == Word::kIsro) return "null";
  std::string answer;
  zookeeper::AdminCommands(config_.zookeeper.words, this).AnswerWord(*word, [&](std::string text) {
    answer = std::move(text);
  });
  if ((word == Word::kSrvr || word == Word::kStat) &&
      zookeeper::IsEnabled(*word, config_.zookeeper.words)) {
    absl::StrAppend(&answer, "Takeover: ", State(), "\n");
  }
  return answer;
}

}  // namespace pando::server
