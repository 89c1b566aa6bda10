#include "cli/http/socket.h"

#include <openssl/err.h>
#include <poll.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <climits>
#include <csignal>
#include <utility>

#include "base/check.h"

namespace pando::cli::http {

Socket::Socket(int descriptor, tls::Connection tls)
    : descriptor_(descriptor), tls_(std::move(tls)), bio_(BIO_new_socket(descriptor, BIO_NOCLOSE)) {
  CHECK(bio_ != nullptr);
  BIO_socket_nbio(descriptor, 1);
  sigset_t pipe;
  sigemptyset(&pipe);
  sigaddset(&pipe, SIGPIPE);
  pthread_sigmask(SIG_BLOCK, &pipe, nullptr);
  if (tls_ == nullptr) return;
  BIO* const secure = BIO_new(BIO_f_ssl());
  CHECK(secure != nullptr);
  BIO_set_ssl(secure, tls_.get(), BIO_NOCLOSE);
  bio_.reset(BIO_push(secure, bio_.release()));
}

absl::Status Socket::Handshake() {
  if (tls_ == nullptr) return absl::OkStatus();
  const absl::StatusOr<size_t> done = Complete([this] { return BIO_do_handshake(bio_.get()); });
  return done.ok() && *done == 0 ? absl::UnavailableError("the TLS handshake failed")
                                 : done.status();
}

absl::Status Socket::Write(std::string_view bytes) {
  while (!bytes.empty()) {
    const int size = static_cast<int>(std::min<size_t>(bytes.size(), INT_MAX));
    const absl::StatusOr<size_t> count =
        Complete([&] { return BIO_write(bio_.get(), bytes.data(), size); });
    if (!count.ok()) return count.status();
    if (*count == 0) return absl::UnavailableError("the connection has ended");
    bytes.remove_prefix(*count);
  }
  return absl::OkStatus();
}

absl::StatusOr<size_t> Socket::ReadSome(std::span<char> buffer) {
  return Complete(
      [&] { return BIO_read(bio_.get(), buffer.data(), static_cast<int>(buffer.size())); });
}

void Socket::Shutdown() {
  if (tls_ != nullptr && SSL_is_init_finished(tls_.get()) == 1) SSL_shutdown(tls_.get());
  ::shutdown(descriptor_, SHUT_WR);
  // What follows is not decrypted, because TLS may have failed.
  bio_.reset(BIO_new_socket(descriptor_, BIO_NOCLOSE));
  CHECK(bio_ != nullptr);
  std::array<char, 4096> discarded{};
  while (ReadSome(discarded).value_or(0) > 0) {
  }
}

absl::StatusOr<size_t> Socket::Complete(const std::function<long()>& step) {
  for (;;) {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(deadline_ - Clock::now());
    if (left.count() <= 0) return absl::DeadlineExceededError("it does not answer in time");
    ERR_clear_error();
    const long result = step();
    if (result > 0 || !BIO_should_retry(bio_.get()))
      return static_cast<size_t>(std::max(result, 0L));
    pollfd wanted{.fd = descriptor_, .events = POLLIN, .revents = 0};
    if (BIO_should_write(bio_.get())) wanted.events = POLLOUT;
    ::poll(&wanted, 1, static_cast<int>(std::min<int64_t>(left.count(), INT_MAX)));
  }
}

}  // namespace pando::cli::http
