#include "cli/console/http_server.h"

#include <fcntl.h>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <asio/steady_timer.hpp>
#include <atomic>
#include <list>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/time/clock.h"
#include "base/check.h"
#include "base/log.h"
#include "base/status.h"
#include "cli/console/http_connection.h"
#include "net/listener.h"
#include "tls/server_context.h"
#include "tls/watcher.h"

namespace pando::cli::console {
namespace {

using SteadyClock = std::chrono::steady_clock;

constexpr std::chrono::milliseconds kSweepEvery{250};

base::Instant SteadyNow() { return {SteadyClock::now().time_since_epoch()}; }

base::WallTime WallNow() { return {absl::ToUnixMillis(absl::Now())}; }

}  // namespace

class HttpServer::Impl {
 public:
  explicit Impl(Options options) : options_(std::move(options)) {}

  ~Impl() {
    context_.stop();
    if (thread_.joinable()) thread_.join();
    listener_ = nullptr;
    for (Client& client : clients_) client.connection.Abort();
  }

  absl::Status Start() {
    if (!options_.https.certificate.empty()) {
      auto watcher = tls::Watcher::Start({.name = "console",
                                          .files = options_.https,
                                          .now = WallNow,
                                          .on_change = [](const tls::Material&) {}});
      if (!watcher.ok()) return absl::InvalidArgumentError(watcher.status().message());
      certificates_ = *std::move(watcher);
    }
    auto listener = net::Listener::Listen(
        &context_, {.address = options_.address, .port = "console", .now = SteadyNow});
    if (!listener.ok()) return listener.status();
    listener_ = *std::move(listener);
    listener_->Start([this](asio::ip::tcp::socket socket) { Adopt(std::move(socket)); });
    Sweep();
    thread_ = std::thread([this] { context_.run(); });
    return absl::OkStatus();
  }

  int port() const { return listener_->port(); }

 private:
  struct Client {
    Client(int descriptor, tls::Connection tls, HttpConnection::Context* shared)
        : connection(descriptor, shared), thread([this, tls = std::move(tls)]() mutable {
            connection.Serve(std::move(tls));
            ended = true;
          }) {}

    HttpConnection connection;
    std::atomic<bool> ended = false;
    std::jthread thread;
  };

  void Adopt(asio::ip::tcp::socket socket) {
    asio::error_code error;
    const asio::ip::tcp::endpoint from = socket.remote_endpoint(error);
    if (error) return;
    RemoveEnded();
    if (clients_.size() >= kConnectionsMax) return LogRefusal(from);
    socket.set_option(asio::ip::tcp::no_delay(true), error);
    const int descriptor = socket.release(error);
    if (error) return;
    // The servers that `pando dev` starts must not inherit the connection.
    ::fcntl(descriptor, F_SETFD, FD_CLOEXEC);
    try {
      clients_.emplace_back(descriptor, MakeTls(), &shared_);
    } catch (const std::system_error&) {
      LogRefusal(from);  // The system has refused another thread.
    }
  }

  // Returns a connection with the current certificates, or null for plain HTTP.
  tls::Connection MakeTls() {
    if (certificates_ == nullptr) return nullptr;
    if (auto current = certificates_->current(); current != material_) {
      material_ = std::move(current);
      tls_context_ = tls::MakeServerContext(*material_);
    }
    tls::Connection connection(SSL_new(tls_context_.get()));
    CHECK(connection != nullptr);
    SSL_set_accept_state(connection.get());
    return connection;
  }

  void LogRefusal(const asio::ip::tcp::endpoint& from) {
    uint64_t suppressed = 0;
    if (!refusal_limit_.Due(SteadyNow(), &suppressed)) return;
    base::Log(base::Severity::kWarning, "the console closed a connection: too many are open",
              {{"from", from.address().to_string()},
               {"connections_max", kConnectionsMax},
               {"suppressed", suppressed}});
  }

  void RemoveEnded() {
    clients_.remove_if([](const Client& client) { return client.ended.load(); });
  }

  // A thread that waits for the next part of a stream does not notice that its client has gone.
  void Sweep() {
    sweep_.expires_after(kSweepEvery);
    sweep_.async_wait([this](const asio::error_code& error) {
      if (!error) Sweep();
    });
    RemoveEnded();
    for (Client& client : clients_) client.connection.CancelStreamIfClientIsGone();
  }

  const Options options_;
  HttpConnection::Context shared_{options_.client_timeout, options_.handle};
  base::LogLimit refusal_limit_{std::chrono::seconds(1)};
  std::unique_ptr<tls::Watcher> certificates_;     // null: plain HTTP
  std::shared_ptr<const tls::Material> material_;  // what tls_context_ was made from
  tls::Context tls_context_;
  std::list<Client> clients_;

  asio::io_context context_;
  asio::steady_timer sweep_{context_};
  std::unique_ptr<net::Listener> listener_;
  std::thread thread_;
};

HttpServer::HttpServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
HttpServer::~HttpServer() = default;

absl::StatusOr<std::unique_ptr<HttpServer>> HttpServer::Start(Options options) {
  auto impl = std::make_unique<Impl>(std::move(options));
  PANDO_RETURN_IF_ERROR(impl->Start());
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(impl)));
}

int HttpServer::port() const { return impl_->port(); }

}  // namespace pando::cli::console
