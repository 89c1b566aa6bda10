// Dialer: opens an outgoing TCP connection.
//
//   HOST:PORT ──► lookup ──► each address in turn, with its own time limit ──► socket
//                   └── failed or slow ──► the fallback ──┘
//
// Used only by the thread that runs its io_context.
#ifndef PANDO_NET_DIALER_H_
#define PANDO_NET_DIALER_H_

#include <asio.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/time.h"
#include "net/lookup.h"

namespace pando::net {

struct DialError {
  asio::error_code code;  // none: connected
  bool in_lookup = false;
  std::string text;  // for people; without the address, unless its host cannot be resolved

  explicit operator bool() const { return static_cast<bool>(code); }
};

class Dialer {
 public:
  struct Options {
    std::string address;                            // HOST:PORT
    std::optional<base::Duration> connect_timeout;  // for each address; none: the kernel's
    // Tried if the host cannot be resolved, or not within lookup_timeout.
    std::optional<asio::ip::tcp::endpoint> fallback;
    base::Duration lookup_timeout = std::chrono::seconds(1);
    // Puts the addresses of the host into the order in which to try them. May be null.
    std::function<Endpoints(Endpoints)> order;
  };
  // Called once by the io_context, never from within Dial. The socket has TCP_NODELAY and does not
  // block. The error is that of the last address, unless an earlier one refused the connection.
  using Done = std::function<void(const DialError&, asio::ip::tcp::socket)>;

  explicit Dialer(asio::io_context* context) : context_(*context) {}
  ~Dialer() { Cancel(); }
  Dialer(const Dialer&) = delete;
  Dialer& operator=(const Dialer&) = delete;

  // Both cancel an attempt that is under way.
  void Dial(Options options, Done done);
  void Dial(const asio::ip::tcp::endpoint& endpoint, Done done);
  // Ends the attempt, and destroys its `done` without calling it.
  void Cancel();
  // Whether the attempt waits for a lookup.
  bool resolving() const;
  // The address that was tried last. Unlike the socket, it is known after a reset. Only for `done`.
  asio::ip::tcp::endpoint endpoint() const;

 private:
  class Attempt;
  std::shared_ptr<Attempt> NewAttempt(Options options, Done done);

  asio::io_context& context_;
  std::weak_ptr<Attempt> attempt_;  // its handlers own it
};

}  // namespace pando::net

#endif  // PANDO_NET_DIALER_H_
