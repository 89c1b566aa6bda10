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

// How long a full port without trials waits for a four-letter word.
constexpr base::Duration kWithoutSlotTimeout = std::chrono::seconds(1);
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
  std::string host = base::SplitHostPort(caller).host;
  net::ConnectionLimit::Slot slot = MakeRoom(host);
  if (clients_.empty()) events_.on_first();
  EnableKeepalive(accepted.native_handle());
  const WatcherId id(state_->NextId());
  const base::Instant now = options_.now();
  if (slot != nullptr) {
    awaiting_handshake_.insert(id);
  } else if (!trials_.enabled()) {
    without_slot_.insert(id);
    alarms_.RingBy(id, now + kWithoutSlotTimeout);
  }
  Client* const client = clients_.emplace(id, std::make_unique<Client>()).first->second.get();
  client->connection = MakeConnection(
      id, {&options_.connections, &options_.administrators, std::move(host), std::move(slot)});
  client->port = port;
  client->socket = port->make_socket(std::move(accepted));
  client->caller = std::move(caller);
  client->established = options_.wall_now();
  ++port->open;
  ++accepted_;
  UpdateTrial(client, now);
  port->listener->Hold(trials_.Pause(options_.connections, now));
  client->socket->Start(EventsOf(id));
}

// Drops the oldest connection that has sent nothing: such connections must not keep others out.
net::ConnectionLimit::Slot Clients::MakeRoom(const std::string& host) {
  const net::ConnectionLimit& limit = options_.connections;
  if (net::ConnectionLimit::Slot slot = limit.TryAcquire(host)) return slot;
  // With trials, it could be an administrator's that has only just come.
  const base::Duration grace = trials_.enabled() ? net::Trials::kGrace : base::Duration(0);
  if (!awaiting_handshake_.empty() && !limit.IsAtLimit(host)) {
    const WatcherId oldest = *awaiting_handshake_.begin();
    if (options_.now() - Find(oldest)->connection->began() >= grace) {
      Disconnect(oldest, Refusal::kCrowded, limit.WhyFull());
      if (net::ConnectionLimit::Slot slot = limit.TryAcquire(host)) return slot;
    }
  }
  if (without_slot_.size() >= net::kOverflowConnectionsMax) EndWithoutSlot(*without_slot_.begin());
  return {};
}

void Clients::EndWithoutSlot(WatcherId id) {
  const std::string& host = Find(id)->connection->admission()->host();
  Disconnect(id, Refusal::kCrowded, options_.connections.WhyFull(host));
}

void Clients::OnAlarm(WatcherId id) {
  if (without_slot_.contains(id)) return EndWithoutSlot(id);
  Pump(id);
}

void Clients::UpdateTrial(Client* client, base::Instant now) {
  Connection& connection = *client->connection;
  if (!trials_.enabled() || client->on_trial == connection.on_trial()) return;
  client->on_trial = connection.on_trial();
  const uint64_t id = connection.id().value();
  if (!client->on_trial) {
    trials_.End(id);
  } else if (const auto displaced = trials_.Begin(id, connection.admission()->host(), now)) {
    EndTrial(WatcherId(*displaced));
  }
}

void Clients::EndTrial(WatcherId id) {
  Client* const client = Find(id);
  client->on_trial = false;
  std::string why = client->connection->WhyOnTrial();
  if (why.empty()) {
    if (client->connection->awaiting_handshake()) awaiting_handshake_.insert(id);
    return;
  }
  client->connection->EndAtLimit(std::move(why));
  Remove(id);
}

std::unique_ptr<Connection> Clients::MakeConnection(WatcherId id, Admission admission) {
  Connection::Options options;
  options.identities = {acl::kAnyone, {acl::kIpScheme, admission.host()}};
  options.super_digest = options_.super_digest;
  options.digest_algorithm = options_.digest_algorithm;
  options.frame_bytes_max = frame_bytes_max_;
  options.reply_bytes_max = std::min(options_.reply_bytes_max, replies_.bytes_max());
  options.reconfig = options_.reconfig;
  options.keeper = options_.keeper;
  options.new_errors = options_.new_errors;
  options.server = options_.server;
  options.timeout_ms_min = options_.session_timeout_min / std::chrono::milliseconds(1);
  options.timeout_ms_max = options_.session_timeout_max / std::chrono::milliseconds(1);
  options.sasl = sasl_ != nullptr;
  options.required_schemes = options_.required_schemes;
  Host* const host = this;
  return std::make_unique<Connection>(id, std::move(options), state_, host, std::move(admission));
}

}  // namespace pando::zookeeper
