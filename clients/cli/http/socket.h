// Socket: blocking reads and writes on a TCP connection, plain or under TLS, with one deadline for
// all of them. A timeout for each call would let a peer stay for ever by sending single bytes.
//
// A Socket is used by the thread that creates it. It blocks SIGPIPE in that thread for good,
// because OpenSSL writes without MSG_NOSIGNAL.
#ifndef PANDO_CLIENTS_CLI_HTTP_SOCKET_H_
#define PANDO_CLIENTS_CLI_HTTP_SOCKET_H_

#include <chrono>
#include <functional>
#include <span>
#include <string_view>

#include "absl/status/statusor.h"
#include "tls/openssl.h"

namespace pando::cli::http {

// All calls return DEADLINE_EXCEEDED after the deadline.
class Socket {
 public:
  using Clock = std::chrono::steady_clock;

  // The caller closes `descriptor` afterwards. `tls` is null for a plain connection.
  Socket(int descriptor, tls::Connection tls);

  void set_deadline(Clock::time_point deadline) { deadline_ = deadline; }
  const SSL* tls() const { return tls_.get(); }

  // These two return UNAVAILABLE if the connection has ended or TLS has failed.
  absl::Status Handshake();
  absl::Status Write(std::string_view bytes);
  // Returns 0 in those cases.
  absl::StatusOr<size_t> ReadSome(std::span<char> buffer);
  // Ends the output, and discards the input until the peer closes. Closing with unread input would
  // reset the connection, and the peer might lose the last response.
  void Shutdown();

 private:
  // Repeats `step`, an operation on bio_, until it does not have to wait. Returns 0 if it fails.
  absl::StatusOr<size_t> Complete(const std::function<long()>& step);

  const int descriptor_;
  const tls::Connection tls_;
  tls::Bio bio_;
  Clock::time_point deadline_;
};

}  // namespace pando::cli::http

#endif  // PANDO_CLIENTS_CLI_HTTP_SOCKET_H_
