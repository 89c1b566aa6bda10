#include "peer/listener.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "net/keepalive.h"
#include "tls/server_context.h"

namespace pando::peer {
namespace {

using asio::ip::tcp;
using Reason = net::Refusals::Reason;

// How long a connection may be without an active call. A peer calls as soon as it is connected, and
// only once.
constexpr base::Duration kIdleTimeout = std::chrono::seconds(5);
// How long a connection may be without input. TCP keepalive does not detect a hung peer, whose
// kernel still responds.
constexpr base::Duration kInputTimeout = 3 * kPingInterval;
constexpr std::chrono::seconds kSweepInterval(1);

tls::Context MakeContext(const tls::Material& material) {
  tls::Context context = tls::MakeServerContext(material);
  tls::OfferHttp2(context.get());
  return context;
}

}  // namespace

Listener::Listener(asio::io_context* context, const Options& options, io::Inbox* inbox,
                   CountersByPeer* counters, std::function<void(model::ServerId)> on_server)
    : shared_{.context = context,
              .options = options,
              .inbox = inbox,
              .counters = counters,
              .on_server = std::move(on_server),
              .end_largest = [this] { EndLargest(); }},
      tls_sockets_(options.tls, MakeContext),
      sweep_(*context) {}

void Listener::EndLargest() {
  const auto largest = std::max_element(
      connections_.begin(), connections_.end(), [](const auto& one, const auto& other) {
        return one.second->unfinished_bytes() < other.second->unfinished_bytes();
      });
  shared_.refusals.Record(Refusals::Reason::kCrowded, largest->second->caller(),
                          "messages that are not whole yet take too much memory on the peer port, "
                          "and this connection had the most");
  largest->second->Close();
}

absl::Status Listener::Listen() {
  const Options& options = shared_.options;
  if (options.listen_address.empty()) return absl::OkStatus();
  auto listener =
      net::Listener::Listen(shared_.context, {.address = options.listen_address,
                                              .port = options.connection_refusals->port(),
                                              .now = options.now});
  if (!listener.ok()) return base::Annotate(listener.status(), "the port for other servers");
  listener_ = *std::move(listener);
  port_ = listener_->port();
  return absl::OkStatus();
}

void Listener::Start() {
  if (listener_ == nullptr) return;
  listener_->Start([this](tcp::socket socket) { Accept(std::move(socket)); });
  SweepLater();
}

void Listener::Stop() {
  if (listener_ != nullptr) listener_->Close();
  sweep_.cancel();
  connections_.clear();
  shared_.installations.clear();
}

void Listener::Accept(tcp::socket socket) {
  std::string caller = net::RemoteAddress(socket);
  if (caller.empty()) return;
  const Options& options = shared_.options;
  if (connections_.size() >= options.connections_max && !CloseOldestIdle()) {
    options.connection_refusals->Record(Reason::kCrowded, caller,
                                        absl::StrCat("the peer port has reached its limit of ",
                                                     options.connections_max, " connections"));
    return;
  }
  net::EnableKeepalive(socket.native_handle());
  auto made = options.tls == nullptr    ? net::MakePlainSocket(std::move(socket))
              : options.tls_is_optional ? tls_sockets_.MakeOptional(std::move(socket))
                                        : tls_sockets_.Make(std::move(socket));
  const uint64_t id = ++last_id_;
  const auto on_end = [this, id] {
    connections_.erase(id);
    open_ = connections_.size();
  };
  auto connection =
      std::make_unique<Connection>(&shared_, std::move(made), std::move(caller), on_end);
  Connection* const started = connection.get();
  connections_.emplace(id, std::move(connection));
  open_ = connections_.size();
  started->Start();
}

// Silent connections must not keep others out. The closed connection is removed a little later.
bool Listener::CloseOldestIdle() {
  for (const auto& [id, connection] : connections_) {
    if (connection->idle_since() == base::kNever || connection->closed()) continue;
    RefuseConnection(
        connection.get(), Reason::kCrowded,
        absl::StrCat("the peer port has reached its limit of ", shared_.options.connections_max,
                     " connections, and this was the oldest idle one"));
    return true;
  }
  return false;
}

void Listener::RefuseConnection(Connection* connection, Reason reason, std::string_view why) {
  shared_.options.connection_refusals->Record(reason, connection->caller(), why);
  connection->Close();
}

void Listener::SweepLater() {
  sweep_.expires_after(kSweepInterval);
  sweep_.async_wait([this](const asio::error_code& error) {
    if (error) return;
    Sweep();
    SweepLater();
  });
}

void Listener::Sweep() {
  const base::Instant now = shared_.options.now();
  for (const Callers::Call& late : shared_.callers.Late(now)) {
    late.connection->Refuse(
        late.id, Refusals::Reason::kSilent,
        absl::ResourceExhaustedError(
            "the caller sent no Hello in time: a server identifies itself within 5 s"));
  }
  for (const auto& [id, connection] : connections_) {
    const bool idle = connection->idle_since() <= now - kIdleTimeout;
    const bool hung = connection->last_input() <= now - kInputTimeout;
    if (connection->closed() || !(idle || hung)) continue;
    if (connection->called()) {
      connection->Close();
    } else {
      RefuseConnection(connection.get(), Reason::kSilent,
                       "the caller made no call within 5 s of connecting");
    }
  }
}

void Listener::Refuse(io::ChannelId id, io::Refusal refusal, std::string detail,
                      std::shared_ptr<const model::EnsembleSummary> ensemble) {
  asio::post(*shared_.context,
             [this, id, refusal, detail = std::move(detail), ensemble = std::move(ensemble)] {
               const auto found = shared_.callers.Find(id);
               if (found) found->connection->Refuse(found->id, refusal, detail, ensemble.get());
             });
}

}  // namespace pando::peer
