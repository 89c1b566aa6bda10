#include "takeover/responder.h"

#include <pthread.h>

#include <algorithm>
#include <asio.hpp>
#include <cstdint>
#include <map>
#include <thread>
#include <utility>

#include "net/listener.h"
#include "net/socket.h"
#include "net/tls_socket.h"
#include "tls/server_context.h"

namespace pando::takeover {

class Responder::Impl {
 public:
  explicit Impl(Options options)
      : options_(std::move(options)), tls_sockets_(options_.tls, tls::MakeServerContext) {}

  ~Impl() {
    context_.stop();
    if (thread_.joinable()) thread_.join();
  }

  absl::Status Start() {
    auto listener = net::Listener::Listen(&context_, {options_.address, "takeover", options_.now});
    if (!listener.ok()) return listener.status();
    listener_ = *std::move(listener);
    listener_->Start([this](asio::ip::tcp::socket socket) { Accept(std::move(socket)); });
    thread_ = std::thread([this] {
      pthread_setname_np(pthread_self(), "pando-takeover");
      context_.run();
    });
    return absl::OkStatus();
  }

  int port() const { return listener_->port(); }

 private:
  struct Caller {
    explicit Caller(asio::io_context& context) : deadline(context) {}
    asio::steady_timer deadline;
    std::unique_ptr<net::Socket> socket;  // sends no event once it is destroyed
    tls::X509Certificate certificate;
    bool answered = false;
    migration::Source rest;
  };

  void Accept(asio::ip::tcp::socket accepted) {
    if (callers_.size() == kResponderConnectionsMax) {
      callers_.erase(std::ranges::min_element(
          callers_, {}, [](const auto& one) { return one.second.deadline.expiry(); }));
    }
    const uint64_t id = ++last_id_;
    Caller& caller = callers_.try_emplace(id, context_).first->second;
    caller.socket = options_.tls ? tls_sockets_.Make(std::move(accepted))
                                 : net::MakePlainSocket(std::move(accepted));
    ExtendDeadline(id);
    caller.socket->Start(
        {.on_certificate = [&caller](X509* shown) { caller.certificate.reset(X509_dup(shown)); },
         .on_refused = [](net::Refusals::Reason, const std::string&) {},
         .on_input = [this, &caller] { OnInput(&caller); },
         .on_written = [this, id] { WriteMore(id); },
         .on_end = [this, id](const std::string&) { callers_.erase(id); }});
  }

  void ExtendDeadline(uint64_t id) {
    asio::steady_timer& deadline = callers_.at(id).deadline;
    deadline.expires_after(kIdleTimeMax);
    deadline.async_wait([this, id](const asio::error_code& cancelled) {
      if (!cancelled) callers_.erase(id);
    });
  }

  void OnInput(Caller* caller) const {
    std::string* const input = caller->socket->input();
    if (caller->answered) input->clear();
    if (input->size() < options_.request_bytes) return caller->socket->Read();
    caller->answered = true;
    Response response =
        options_.answer({input->data(), options_.request_bytes}, caller->certificate.get());
    caller->rest = std::move(response.rest);
    Send(std::move(response.head), caller);
  }

  void WriteMore(uint64_t id) {
    Caller& caller = callers_.at(id);
    ExtendDeadline(id);
    Send(caller.rest ? std::string(caller.rest().value_or("")) : "", &caller);
  }

  // Without bytes, ends the output and waits for the caller to close the connection.
  static void Send(std::string bytes, Caller* caller) {
    if (!bytes.empty()) return caller->socket->Write(&bytes);
    caller->socket->CloseWrite();
    caller->socket->Read();
  }

  const Options options_;
  asio::io_context context_{1};
  net::TlsSockets tls_sockets_;
  std::unique_ptr<net::Listener> listener_;
  std::map<uint64_t, Caller> callers_;
  uint64_t last_id_ = 0;
  std::thread thread_;
};

Responder::Responder(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
Responder::~Responder() = default;

absl::StatusOr<std::unique_ptr<Responder>> Responder::Start(Options options) {
  auto impl = std::make_unique<Impl>(std::move(options));
  PANDO_RETURN_IF_ERROR(impl->Start());
  return std::unique_ptr<Responder>(new Responder(std::move(impl)));
}

int Responder::port() const { return impl_->port(); }

}  // namespace pando::takeover
