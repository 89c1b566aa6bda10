#include "transport/acceptor.h"

#include <fcntl.h>
#include <netinet/tcp.h>
#include <pthread.h>
#include <sys/socket.h>

#include <algorithm>
#include <asio.hpp>
#include <atomic>
#include <chrono>
#include <list>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "net/listener.h"
#include "tls/openssl.h"
#include "transport/full_port.h"
#include "transport/read_quantum.h"

namespace pando::transport {
namespace {

using asio::ip::tcp;
using Error = asio::error_code;
using AcceptorSlot = grpc::experimental::ExternalConnectionAcceptor;

// How often the open connections are counted: at least every kCountInterval, and with a pause that
// is many times as long as the count.
constexpr base::Duration kCountPausePerConnection = std::chrono::microseconds(10);
constexpr base::Duration kCountPauseMax = std::chrono::milliseconds(100);
constexpr std::chrono::seconds kCountInterval(1);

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
    CHECK(slots_.empty());
    const auto add = [&](const std::shared_ptr<grpc::ServerCredentials>& credentials) {
      slots_.push_back(builder->experimental().AddExternalConnectionAcceptor(
          grpc::ServerBuilder::experimental_type::ExternalConnectionType::FROM_FD, credentials));
    };
    if (options_.tls == nullptr) {
      add(grpc::InsecureServerCredentials());
    } else {
      for (const auto& credentials : options_.tls->credentials()) add(credentials);
    }
  }

  void Start() {
    CHECK(!thread_.joinable());
    CHECK(!slots_.empty());
    EnableReadQuantum();
    listener_->Start([this](tcp::socket socket) { Take(std::move(socket)); });
    CountLater();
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
  size_t connections() const { return connections_.load(std::memory_order_relaxed); }
  OpenConnections* open_connections() { return &open_; }

 private:
  // A connection that has not sent anything. Shared by the handlers for its first byte and for its
  // timeout; `over` is set by the first of them, so that the other does nothing.
  struct Waiting {
    Waiting(tcp::socket s, asio::io_context& context) : socket(std::move(s)), timer(context) {}
    tcp::socket socket;
    asio::steady_timer timer;
    net::ConnectionLimit::Slot slot;
    bool over = false;
    std::list<std::shared_ptr<Waiting>>::iterator place;
  };

  // Returns null if the port is full of clients that have sent something, or `host` is at its
  // limit.
  net::ConnectionLimit::Slot FindRoom(const std::string& host) {
    const net::ConnectionLimit& limit = options_.connections;
    if (auto slot = limit.TryAcquire(host)) return slot;
    CountNow();
    if (auto slot = limit.TryAcquire(host)) return slot;
    if (waiting_.empty() || limit.IsAtLimit(host)) return {};
    // Drop the oldest silent connection: clients that send nothing must not keep others out.
    Refuse(waiting_.front().get(), net::Refusals::Reason::kCrowded, limit.WhyFull());
    return limit.TryAcquire(host);
  }

  void Take(tcp::socket socket) {
    const std::string caller = net::RemoteAddress(socket);
    const std::string host = HostOf(caller);
    net::ConnectionLimit::Slot slot = FindRoom(host);
    if (slot == nullptr && open_.TakesTrials()) {
      return HandOver(std::move(socket), nullptr);
    }
    if (slot == nullptr) {
      options_.refusals->Record(net::Refusals::Reason::kCrowded, caller,
                                options_.connections.WhyFull(host));
      return full_port_.TurnAway(std::move(socket));
    }
    const auto waiting = std::make_shared<Waiting>(std::move(socket), context_);
    waiting->slot = std::move(slot);
    waiting->place = waiting_.insert(waiting_.end(), waiting);
    waiting->timer.expires_after(options_.first_byte_timeout);
    waiting->timer.async_wait([this, waiting](const Error& error) {
      if (error || waiting->over) return;
      Refuse(
          waiting.get(), net::Refusals::Reason::kSilent,
          absl::StrCat("the client sent nothing for ",
                       std::chrono::ceil<std::chrono::seconds>(options_.first_byte_timeout).count(),
                       " s after it connected"));
    });
    waiting->socket.async_wait(tcp::socket::wait_read, [this, waiting](const Error& error) {
      if (error == asio::error::operation_aborted || waiting->over) return;
      CheckFirstByte(waiting.get());
    });
  }

  void Refuse(Waiting* waiting, net::Refusals::Reason reason, std::string_view why) {
    options_.refusals->Record(reason, net::RemoteAddress(waiting->socket), why);
    End(waiting);
  }

  void End(Waiting* waiting) {
    CHECK(!waiting->over);
    waiting->over = true;
    Error ignored;
    waiting->socket.close(ignored);
    waiting->timer.cancel();
    waiting->slot.reset();
    const std::shared_ptr<Waiting> last = *waiting->place;
    waiting_.erase(last->place);
  }

  // Peeks at the first byte and leaves it for gRPC to read.
  void CheckFirstByte(Waiting* waiting) {
    unsigned char first = 0;
    const ssize_t got = recv(waiting->socket.native_handle(), &first, 1, MSG_PEEK | MSG_DONTWAIT);
    if (got <= 0) {
      End(waiting);  // closed before it sent anything
    } else if (options_.tls && first != SSL3_RT_HANDSHAKE) {
      Refuse(waiting, net::Refusals::Reason::kPlaintext,
             "the caller does not speak TLS, but this port requires it");
    } else if (options_.tls == nullptr && first == SSL3_RT_HANDSHAKE) {
      Refuse(waiting, net::Refusals::Reason::kTls,
             "the caller speaks TLS, but this port has no certificate configured");
    } else {
      HandOver(std::move(waiting->socket), std::move(waiting->slot));
      End(waiting);
    }
  }

  // Without `room`, the connection is on trial.
  void HandOver(tcp::socket socket, net::ConnectionLimit::Slot room) {
    const std::string caller = net::RemoteAddress(socket);
    Error error;
    socket.set_option(tcp::no_delay(true), error);
    socket.native_non_blocking(true, error);
    const int fd = socket.release(error);
    if (error) return;
    fcntl(fd, F_SETFD, FD_CLOEXEC);
    if (room != nullptr) {
      open_.Add(fd, caller, std::move(room));
    } else {
      listener_->Hold(open_.AddOnTrial(fd, caller, options_.now()));
    }
    const size_t slot = options_.tls == nullptr ? 0 : options_.tls->handshakes()->Begin(fd, caller);
    AcceptorSlot::NewConnectionParameters parameters;
    parameters.listener_fd = listener_->descriptor();  // newer versions of gRPC insist on it
    parameters.fd = fd;
    slots_.at(slot)->HandleNewConnection(&parameters);
  }

  // Counting checks every descriptor. The pause bounds that cost when connections arrive at a full
  // port.
  void CountNow() {
    const base::Instant now = options_.now();
    const base::Duration pause = static_cast<int64_t>(open_.size()) * kCountPausePerConnection;
    if (now - counted_ < std::min(pause, kCountPauseMax)) return;
    counted_ = now;
    open_.Count();
    connections_ = open_.size() + waiting_.size();
  }

  void CountLater() {
    count_.expires_after(kCountInterval);
    count_.async_wait([this](const Error& error) {
      if (error) return;
      open_.Sweep(options_.now());
      CountNow();
      CountLater();
    });
  }

  const Options options_;
  asio::io_context context_{1};
  asio::steady_timer count_{context_};
  std::unique_ptr<net::Listener> listener_;
  std::list<std::shared_ptr<Waiting>> waiting_;  // oldest first
  FullPort full_port_;
  OpenConnections open_{options_.connections, options_.refusals};
  base::Instant counted_;
  std::vector<std::unique_ptr<AcceptorSlot>> slots_;  // one for each of ServerTls::credentials()
  int port_ = 0;
  std::atomic<size_t> connections_{0};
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

OpenConnections* Acceptor::open_connections() { return core_->open_connections(); }

}  // namespace pando::transport
