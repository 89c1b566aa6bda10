// An OptionalTlsSocket waits for the client's first byte, and then passes all calls on to a TLS
// socket or to a plain one.
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/check.h"
#include "net/detect_tls.h"
#include "net/tls_socket.h"

namespace pando::net {
namespace {

// Invariant: the connection is in `undecided` until `chosen` is set, and in `chosen` from then on.
class OptionalTlsSocket : public Socket {
 public:
  OptionalTlsSocket(asio::ip::tcp::socket socket, TlsSockets* tls_sockets)
      : state_(std::make_shared<State>(std::move(socket))), tls_sockets_(tls_sockets) {}
  OptionalTlsSocket(const OptionalTlsSocket&) = delete;
  OptionalTlsSocket& operator=(const OptionalTlsSocket&) = delete;
  ~OptionalTlsSocket() override { state_->Close(); }

  void Start(Events events) override {
    DetectTls(&state_->undecided, [state = state_, tls_sockets = tls_sockets_,
                                   events = std::move(events)](std::optional<bool> uses_tls) {
      if (!state->undecided.is_open()) return;
      if (!uses_tls) return events.on_end({});
      state->chosen = *uses_tls ? tls_sockets->Make(std::move(state->undecided))
                                : MakePlainSocket(std::move(state->undecided));
      state->chosen->Start(events);
      state->chosen->WriteRope(&state->early_output);
      if (!*uses_tls && events.on_plaintext) events.on_plaintext();
    });
  }
  std::string* input() override { return chosen() ? chosen()->input() : &no_input_; }
  bool reading() const override { return chosen() == nullptr || chosen()->reading(); }
  bool writing() const override {
    return chosen() ? chosen()->writing() : !state_->early_output.empty();
  }
  void Read() override {
    CHECK(chosen() != nullptr);
    chosen()->Read();
  }
  void WriteRope(base::Rope* bytes) override {
    CHECK(!writing());
    if (chosen()) return chosen()->WriteRope(bytes);
    std::swap(state_->early_output, *bytes);
  }
  void CloseWrite() override {
    if (chosen()) return chosen()->CloseWrite();
    asio::error_code ignored;
    state_->undecided.shutdown(asio::ip::tcp::socket::shutdown_send, ignored);
  }
  void Close() override { state_->Close(); }

 private:
  // The handler that waits for the first byte shares this, because it may outlive the socket.
  struct State {
    explicit State(asio::ip::tcp::socket socket) : undecided(std::move(socket)) {}
    void Close() {
      if (chosen != nullptr) return chosen->Close();
      asio::error_code ignored;
      undecided.close(ignored);
    }

    asio::ip::tcp::socket undecided;
    std::unique_ptr<Socket> chosen;
    base::Rope early_output;  // what Write has got before the first byte
  };

  Socket* chosen() const { return state_->chosen.get(); }

  const std::shared_ptr<State> state_;
  TlsSockets* const tls_sockets_;
  std::string no_input_;
};

}  // namespace

std::unique_ptr<Socket> TlsSockets::MakeOptional(asio::ip::tcp::socket socket) {
  return std::make_unique<OptionalTlsSocket>(std::move(socket), this);
}

}  // namespace pando::net
