#include "transport/acceptor.h"

#include <fcntl.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <asio.hpp>
#include <atomic>
#include <chrono>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/log.h"
#include "net/detect_tls.h"
#include "net/listener.h"
#include "tls/openssl.h"
#include "transport/close_hook.h"
#include "transport/read_quantum.h"
#include "transport/split_hooks.h"

namespace pando::transport {
namespace {

using asio::ip::tcp;
using Error = asio::error_code;
using AcceptorSlot = grpc::experimental::ExternalConnectionAcceptor;

constexpr std::chrono::seconds kSweepInterval(1);

// These two tell a client, with TLS or without, that the port is full.
//
// RFC 8446, 5.1 and 6: type, version 3.3, length 2, level, description.
std::string TlsAlert() {
  return {SSL3_RT_ALERT, 3, 3, 0, 2, SSL3_AL_FATAL, TLS1_AD_INTERNAL_ERROR};
}

// RFC 9113, 4.1 and 6.8: length (3 bytes), type, flags, stream (4), last stream (4), error (4).
// No SETTINGS frame comes first. With one, a gRPC client would count the connection as established
// and keep calling this server instead of trying its next address.
std::string GoAwayFrame() {
  constexpr std::string_view kText = "the server has no room for more connections";
  constexpr char kLength = 8 + kText.size();
  constexpr char kGoAway = 0x7;
  constexpr char kEnhanceYourCalm = 0xb;
  std::string frame = {0, 0, kLength, kGoAway,         0, 0, 0, 0, 0, 0, 0, 0, 0,
                       0, 0, 0,       kEnhanceYourCalm};
  return frame.append(kText);
}

}  // namespace

class Acceptor::Core {
 public:
  explicit Core(Options options) : options_(std::move(options)) {}

  absl::Status Listen() {
    absl::StatusOr<std::unique_ptr<net::Listener>> listener = net::Listener::Listen(
        &context_,
        {.address = options_.address, .port = options_.refusals->port(), .now = options_.now});
    if (!listener.ok()) return listener.status();
    listener_ = *std::move(listener);
    port_ = listener_->port();
    return absl::OkStatus();
  }

  void AddTo(grpc::ServerBuilder* builder) {
    CHECK(plaintext_slot_ == nullptr && tls_slots_.empty());
    const auto add = [&](const std::shared_ptr<grpc::ServerCredentials>& credentials) {
      return builder->experimental().AddExternalConnectionAcceptor(
          grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD, credentials);
    };
    if (options_.tls == nullptr || options_.tls_is_optional) {
      plaintext_slot_ = add(grpc::InsecureServerCredentials());
    }
    if (options_.tls == nullptr) return;
    for (const auto& credentials : options_.tls->credentials()) {
      tls_slots_.push_back(add(credentials));
    }
  }

  void Start() {
    CHECK(!thread_.joinable());
    CHECK(plaintext_slot_ != nullptr || !tls_slots_.empty());
    if (!EnableReadQuantum()) {
      base::Log(
          base::Severity::kWarning,
          "a client that floods its gRPC connection can delay all others: use Linux 4.18 or newer",
          {});
    }
    listener_->Start([this](tcp::socket socket) { Take(std::move(socket)); });
    SweepLater();
    thread_ = std::thread([this] {
      pthread_setname_np(pthread_self(), "pando-accept");
      context_.run();
    });
  }

  void Stop() {
    context_.stop();
    if (thread_.joinable()) thread_.join();
    listener_.reset();
  }

  int port() const { return port_; }
  size_t connections() const { return open_->size(); }
  size_t plaintext_connections() const { return *plaintext_open_; }
  OpenConnections* open_connections() { return open_.get(); }

 private:
  // A connection that gRPC does not have. Its pending handler owns it.
  struct Pending {
    ~Pending() {
      if (socket.is_open()) open->Remove(id);
    }
    OpenConnections* open;
    OpenConnections::Id id;
    std::string caller;
    tcp::socket socket;
  };

  void Take(tcp::socket socket) {
    std::string caller = net::RemoteAddress(socket);
    if (caller.empty()) return;
    const auto [id, pause] = open_->Add(socket.native_handle(), caller, options_.now());
    listener_->Hold(pause);
    const std::shared_ptr<Pending> pending(
        new Pending{open_.get(), id, std::move(caller), std::move(socket)});
    net::DetectTls(&pending->socket, [this, pending](std::optional<bool> speaks_tls) {
      if (speaks_tls) OnFirstByte(pending, *speaks_tls);
    });
  }

  void OnFirstByte(const std::shared_ptr<Pending>& pending, bool speaks_tls) {
    if (!open_->OnFirstByte(pending->id)) {
      // The send buffer is empty, so this does not block.
      Error ignored;
      pending->socket.send(asio::buffer(speaks_tls ? TlsAlert() : GoAwayFrame()), 0, ignored);
      pending->socket.shutdown(tcp::socket::shutdown_send, ignored);
      Drain(pending);
    } else if (plaintext_slot_ == nullptr && !speaks_tls) {
      options_.refusals->Record(net::Refusals::Reason::kPlaintext, pending->caller,
                                "the caller does not speak TLS, but this port requires it");
    } else if (options_.tls == nullptr && speaks_tls) {
      options_.refusals->Record(
          net::Refusals::Reason::kTls, pending->caller,
          "the caller speaks TLS, but this port has no certificate configured");
    } else {
      HandOver(pending.get(), speaks_tls);
    }
  }

  // Reads until the connection ends. Closing it with unread input would reset it, and the client
  // might lose the answer.
  void Drain(const std::shared_ptr<Pending>& pending) {
    pending->socket.async_read_some(asio::buffer(discarded_),
                                    [this, pending](const Error& error, size_t) {
                                      if (!error) Drain(pending);
                                    });
  }

  void HandOver(Pending* pending, bool speaks_tls) {
    Error error;
    pending->socket.set_option(tcp::no_delay(true), error);
    pending->socket.native_non_blocking(true, error);
    const int fd = pending->socket.release(error);
    if (error) return;
    fcntl(fd, F_SETFD, FD_CLOEXEC);
    const std::shared_ptr<Handshakes> handshakes =
        speaks_tls ? options_.tls->handshakes() : nullptr;
    if (!speaks_tls) {
      ++*plaintext_open_;
      BeginSplitting(fd);
    }
    NotifyOnClose(fd,
                  [open = open_, plaintext = plaintext_open_, id = pending->id, handshakes, fd] {
                    if (handshakes != nullptr) {
                      handshakes->Forget(fd);
                    } else {
                      --*plaintext;
                      EndSplitting(fd);
                    }
                    open->Remove(id);
                  });
    AcceptorSlot::NewConnectionParameters parameters;
    parameters.listener_fd = listener_->descriptor();  // newer versions of gRPC insist on it
    parameters.fd = fd;
    AcceptorSlot& slot =
        speaks_tls ? *tls_slots_.at(handshakes->Begin(fd, pending->caller)) : *plaintext_slot_;
    slot.HandleNewConnection(&parameters);
  }

  void SweepLater() {
    sweep_.expires_after(kSweepInterval);
    sweep_.async_wait([this](const Error& error) {
      if (error) return;
      open_->Sweep(options_.now());
      SweepLater();
    });
  }

  const Options options_;
  // These two are shared, because gRPC may close a socket after the acceptor is gone.
  const std::shared_ptr<OpenConnections> open_ =
      std::make_shared<OpenConnections>(options_.connections, options_.refusals);
  const std::shared_ptr<std::atomic<size_t>> plaintext_open_ =
      std::make_shared<std::atomic<size_t>>(0);
  std::array<char, 2048> discarded_{};
  asio::io_context context_{1};
  asio::steady_timer sweep_{context_};
  std::unique_ptr<net::Listener> listener_;
  std::unique_ptr<AcceptorSlot> plaintext_slot_;  // null if the port requires TLS
  std::vector<std::unique_ptr<AcceptorSlot>>
      tls_slots_;  // one for each of ServerTls::credentials()
  int port_ = 0;
  std::thread thread_;
};

Acceptor::Acceptor(std::unique_ptr<Core> core) : core_(std::move(core)) {}

Acceptor::~Acceptor() { Stop(); }

absl::StatusOr<std::unique_ptr<Acceptor>> Acceptor::Listen(Options options) {
  CHECK(options.now && options.refusals != nullptr);
  auto core = std::make_unique<Core>(std::move(options));
  PANDO_RETURN_IF_ERROR(core->Listen());
  return std::unique_ptr<Acceptor>(new Acceptor(std::move(core)));
}

void Acceptor::AddTo(grpc::ServerBuilder* builder) { core_->AddTo(builder); }

void Acceptor::Start() { core_->Start(); }

void Acceptor::Stop() { core_->Stop(); }

int Acceptor::port() const { return core_->port(); }

size_t Acceptor::connections() const { return core_->connections(); }

size_t Acceptor::plaintext_connections() const { return core_->plaintext_connections(); }

OpenConnections* Acceptor::open_connections() { return core_->open_connections(); }

}  // namespace pando::transport
