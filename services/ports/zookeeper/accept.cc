// How the ports listen, and which connections they keep.
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "acl/scheme.h"
#include "base/check.h"
#include "base/host_port.h"
#include "zookeeper/clients.h"

namespace pando::zookeeper {
namespace {

using asio::ip::tcp;
using Refusal = net::Refusals::Reason;

// Keepalive probes begin after this long without traffic.
constexpr int kKeepaliveIdleS = 60;
constexpr int kKeepaliveIntervalS = 10;

// Makes the kernel close the connection of a client that has vanished, also while the server does
// not read it. Sets no TCP_USER_TIMEOUT, which would end clients that are slow to read. Errors are
// ignored: a kernel may lack one of the options.
void EnableKeepalive(int socket) {
  const auto set = [socket](int level, int option, int value) {
    (void)setsockopt(socket, level, option, &value, sizeof value);
  };
  set(SOL_SOCKET, SO_KEEPALIVE, 1);
  set(IPPROTO_TCP, TCP_KEEPIDLE, kKeepaliveIdleS);
  set(IPPROTO_TCP, TCP_KEEPINTVL, kKeepaliveIntervalS);
}

}  // namespace

absl::Status Clients::Listen() {
  if (!options_.plain.listen_address.empty())
    PANDO_RETURN_IF_ERROR(Listen(options_.plain, &plain_));
  return options_.secure ? Listen(*options_.secure, &secure_) : absl::OkStatus();
}

absl::Status Clients::Listen(const Options::Port& options, Port* port) {
  CHECK(options.refusals != nullptr);
  port->refusals = options.refusals;
  auto listener = net::Listener::Listen(
      context_,
      {.address = options.listen_address, .port = options.refusals->port(), .now = options_.now});
  if (!listener.ok()) return listener.status();
  port->listener = *std::move(listener);
  return absl::OkStatus();
}

void Clients::Start() {
  if (options_.begin_sasl) {
    sasl_ =
        std::make_unique<SaslWorker>(options_.begin_sasl, [this](WatcherId id, sasl::Step step) {
          asio::post(*context_, [this, id, step = std::move(step)] { OnSaslStep(id, step); });
        });
  }
  ScheduleSweep();
  for (Port* port : {&plain_, &secure_}) {
    if (port->listener == nullptr) continue;
    port->listener->Start([this, port](tcp::socket socket) { Accept(port, std::move(socket)); });
  }
}

void Clients::Close() {
  plain_.listener.reset();
  secure_.listener.reset();
  clients_.clear();
  sasl_.reset();
}

void Clients::Accept(Port* port, tcp::socket accepted) {
  std::string caller = net::RemoteAddress(accepted);
  if (caller.empty()) return;
  const WatcherId id(state_->NextId());
  const base::Instant now = options_.now();
  frontend::Permit permit = gate_.Accept(id, base::SplitHostPort(caller).host, now);
  if (clients_.empty()) events_.on_first();
  EnableKeepalive(accepted.native_handle());
  Client* const client = clients_.emplace(id, std::make_unique<Client>()).first->second.get();
  client->provisional = !permit.has_slot();
  client->connection = MakeConnection(id, std::move(permit));
  client->port = port;
  client->fd = accepted.native_handle();
  client->socket = port->make_socket(std::move(accepted));
  client->caller = std::move(caller);
  client->established = options_.wall_now();
  ++port->open;
  ++accepted_;
  port->listener->Hold(gate_.Pause(now));
  client->socket->Start(EventsOf(id));
}

void Clients::UpdateProvisional(Client* client, base::Instant now) {
  const Connection& connection = *client->connection;
  client->provisional = connection.provisional();
  if (!client->provisional) return gate_.EndProvisional(connection.id());
  gate_.BeginProvisional(connection.id(), connection.address(), now);
}

void Clients::Evict(WatcherId id, frontend::Gate::Eviction eviction) {
  Client* const client = Find(id);
  Connection& connection = *client->connection;
  client->provisional = false;
  if (eviction == frontend::Gate::Eviction::kSilent) {
    Refuse(client, Refusal::kSilent, "it did not ask for a session in time");
  } else if (eviction == frontend::Gate::Eviction::kSlotNeeded) {
    Refuse(client, Refusal::kCrowded, options_.connections.WhyFull());
  } else if (std::string why = connection.WhyProvisional(); !why.empty()) {
    connection.EndAtLimit(std::move(why));
  } else {
    // A slot has become free, so the connection stays.
    if (connection.awaiting_handshake()) gate_.BeginSilence(id, connection.began());
    return;
  }
  Remove(id);
}

std::unique_ptr<Connection> Clients::MakeConnection(WatcherId id, frontend::Permit permit) {
  Connection::Options options;
  options.identities = {acl::kAnyone, {acl::kIpScheme, permit.host()}};
  options.access = &options_.access;
  options.frame_bytes_max = frame_bytes_max_;
  options.reply_bytes_max = std::min(options_.reply_bytes_max, options_.memory->limits().buffer);
  options.reconfig = options_.reconfig;
  options.keeper = options_.keeper;
  options.new_errors = options_.new_errors;
  options.server = options_.server;
  options.timeout_ms_min = options_.session_timeout_min / std::chrono::milliseconds(1);
  options.timeout_ms_max = options_.session_timeout_max / std::chrono::milliseconds(1);
  options.sasl = sasl_ != nullptr;
  Host* const host = this;
  return std::make_unique<Connection>(id, std::move(options), state_, host, std::move(permit));
}

}  // namespace pando::zookeeper
