#include "bench/clients.h"

#include <functional>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/host_port.h"
#include "bench/etcd_wire.h"
#include "bench/native_wire.h"
#include "bench/silence_alarm.h"
#include "bench/zookeeper_wire.h"

namespace pando::load {
namespace {

// A server refuses connections while too many others wait for their TLS handshake.
constexpr size_t kConnectingMax = 128;

std::unique_ptr<Wire> MakeWire(const ClientsOptions& options, Wire::Listener* listener,
                               const SessionKey& resumed) {
  switch (options.protocol) {
    case Protocol::kPipeline:
    case Protocol::kUnary:
      return std::make_unique<NativeWire>(
          listener, NativeWire::Options{options.protocol == Protocol::kPipeline,
                                        options.linearizable, options.needs_session,
                                        options.stream_per_watch, options.security.tls.has_value(),
                                        options.security.credentials, resumed});
    case Protocol::kZooKeeper:
      return std::make_unique<ZooKeeperWire>(
          listener,
          ZooKeeperWire::Options{options.long_sessions, options.security.credentials, resumed});
    case Protocol::kEtcd:
      return std::make_unique<EtcdWire>(
          listener, EtcdWire::Options{options.linearizable, options.needs_session,
                                      options.security.tls.has_value()});
  }
  CHECK(false);
}

absl::StatusOr<asio::ip::tcp::endpoint> Resolve(Loop* loop, const std::string& endpoint) {
  const base::HostPort at = base::SplitHostPort(endpoint);
  asio::ip::tcp::resolver resolver(loop->context());
  asio::error_code error;
  const auto found = resolver.resolve(at.host, at.port, error);
  if (error || found.empty()) {
    return absl::InvalidArgumentError(absl::StrCat(endpoint, ": ", error.message()));
  }
  return found.begin()->endpoint();
}

// Waits for one response on each connection, then finishes the loop.
class ResponseBarrier : public ConnectionListener {
 public:
  ResponseBarrier(Loop* loop, const std::vector<Connection*>& connections,
                  std::function<void()> on_response)
      : ConnectionListener(connections),
        loop_(*loop),
        on_response_(std::move(on_response)),
        left_(connections.size()) {}

  void OnReady() override { CountOne(); }
  void OnAnswer(Tag, Outcome, std::string_view) override { CountOne(); }

 private:
  void CountOne() {
    on_response_();
    if (--left_ == 0) loop_.Finish();
  }

  Loop& loop_;
  const std::function<void()> on_response_;
  size_t left_;
};

}  // namespace

absl::Status Clients::Connect(const ClientsOptions& options) {
  CHECK(options.connections > 0);
  timeout_ = options.timeout;
  const Security& security = options.security;
  if (security.tls) tls_.emplace(*security.tls, /*http2=*/options.protocol != Protocol::kZooKeeper);
  for (const std::string& endpoint : options.endpoints) {
    const auto resolved = Resolve(loop_, endpoint);
    if (!resolved.ok()) return resolved.status();
    const std::string host = base::SplitHostPort(endpoint).host;
    endpoints_.push_back({endpoint, *resolved, tls_ ? &*tls_ : nullptr,
                          security.server_name.empty() ? host : security.server_name});
  }
  make_wire_ = [options](Wire::Listener* listener, const SessionKey& resumed) {
    return MakeWire(options, listener, resumed);
  };
  for (size_t i = 0; i < options.connections; ++i) {
    all_.push_back(
        &connections_.emplace_back(loop_, &endpoints_[i % endpoints_.size()], &make_wire_));
  }
  SilenceAlarm silence(loop_, timeout_, "not all connections were established within --timeout");
  size_t dialed = 0;
  const auto dial_next = [&] {
    if (dialed < all_.size()) all_[dialed++]->Connect();
  };
  const ResponseBarrier barrier(loop_, all_, [&] {
    silence.OnAnswer();
    dial_next();
  });
  for (size_t i = 0; i < kConnectingMax; ++i) dial_next();
  ScheduleHeartbeat();
  silence.Start([] { return true; });
  return loop_->Run();
}

absl::Status Clients::CloseSessions() {
  const ResponseBarrier barrier(loop_, all_, [] {});
  Operation close_session;
  close_session.kind = Operation::Kind::kCloseSession;
  for (Connection* connection : all_) {
    connection->Ask(close_session, Tag{});
    connection->Flush();
  }
  return loop_->RunFor(timeout_, "not all sessions could be closed within --timeout");
}

void Clients::ScheduleHeartbeat() {
  beat_.Set(loop_->now() + Wire::kBeat, [this] {
    for (Connection* connection : all_) connection->Beat();
    ScheduleHeartbeat();
  });
}

}  // namespace pando::load
