// Responder: a port that answers one request on each connection, and then closes it. It has a
// thread of its own, so it answers whatever the rest of the process does.
//
// Every connection has a deadline that its client can extend only by reading a response of several
// pieces. When there are `connections_max` of them, the one that has been idle longest is closed.
#ifndef PANDO_NET_RESPONDER_H_
#define PANDO_NET_RESPONDER_H_

#include <asio.hpp>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <thread>

#include "base/status.h"
#include "base/time.h"
#include "net/listener.h"
#include "net/refusals.h"
#include "net/tls_socket.h"
#include "tls/openssl.h"

namespace pando::net {

class Responder {
 public:
  struct Response {
    std::string head;  // empty: the connection is closed without an answer
    // Returns the next piece, or an empty one at the end. May be null.
    std::function<std::string()> rest = nullptr;
  };
  // May be called at most once, from any thread, while the responder exists.
  using Reply = std::function<void(Response)>;
  struct Options {
    std::string address;  // HOST:PORT; port 0 picks a free one
    std::string name;     // of the port in log lines, and of its thread after "pando-"
    std::function<base::Instant()> now;
    TlsSockets::Source tls;        // null: plaintext
    bool tls_is_optional = false;  // with `tls`, the port also takes plaintext
    Refusals* refusals = nullptr;  // may be null; must outlive the responder
    size_t connections_max = 16;
    // From the connection until the whole request has arrived, and for each piece of the response.
    std::chrono::seconds request_time{5};
    std::chrono::seconds piece_time{5};
    // Called on the port's thread with all input so far, until it returns true because that is a
    // whole request. It must limit the size of a request. `certificate` is the caller's, or null.
    std::function<bool(std::string_view input, X509* certificate, const Reply& reply)> answer;
  };

  // UNAVAILABLE names the address and the reason.
  static absl::StatusOr<std::unique_ptr<Responder>> Start(Options options);
  // Closes the port and all connections.
  ~Responder();

  int port() const { return listener_->port(); }

 private:
  struct Caller {
    explicit Caller(asio::io_context& context) : deadline(context) {}
    asio::steady_timer deadline;
    std::unique_ptr<Socket> socket;  // sends no event once it is destroyed
    std::string address;
    tls::X509Certificate certificate;
    uint64_t last_progress = 0;  // a value of `sequence_`
    bool asked = false;          // the request is complete; further input is discarded
    std::function<std::string()> rest;
  };

  explicit Responder(Options options);
  void Accept(asio::ip::tcp::socket accepted);
  void Refuse(const Caller& caller, Refusals::Reason reason, const std::string& why) const;
  void EndAfter(base::Duration time, uint64_t id);
  void OnInput(uint64_t id);
  void OnWritten(uint64_t id);

  const Options options_;
  asio::io_context context_{1};
  TlsSockets tls_sockets_;
  std::unique_ptr<Listener> listener_;
  std::map<uint64_t, Caller> callers_;
  uint64_t sequence_ = 0;  // numbers the connections and the pieces that are sent
  std::thread thread_;
};

}  // namespace pando::net

#endif  // PANDO_NET_RESPONDER_H_
