#include "cli/connection/probe_socket.h"

#include <sys/socket.h>
#include <sys/time.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>

#include "absl/strings/str_cat.h"
#include "net/dialer.h"

namespace pando::cli {
namespace {

void LimitEachCall(int fd, ProbeSocket::Clock::duration limit) {
  // 0 would mean no limit.
  const int64_t us =
      std::max<int64_t>(std::chrono::duration_cast<std::chrono::microseconds>(limit).count(), 1);
  const timeval value{.tv_sec = us / 1'000'000, .tv_usec = us % 1'000'000};
  ::setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &value, sizeof value);
  ::setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &value, sizeof value);
}

std::string ConnectErrorText(const net::DialError& error) {
  if (error.in_lookup) {
    return absl::StrCat("unknown host, its name does not resolve: ", error.code.message());
  }
  if (error.code == asio::error::connection_refused) {
    return "connection refused, is the server running?";
  }
  if (error.code == asio::error::timed_out) {
    return "connecting timed out, is the host down or behind a firewall?";
  }
  return absl::StrCat("cannot connect (", error.text, ")");
}

}  // namespace

absl::StatusOr<ProbeSocket> ProbeSocket::Connect(const std::string& endpoint,
                                                 Clock::time_point deadline) {
  asio::io_context context;
  net::Dialer dialer(&context);
  net::DialError error{.code = asio::error::timed_out};
  asio::ip::tcp::socket socket(context);
  dialer.Dial({.address = endpoint}, [&](const net::DialError& failed, auto connected) {
    error = failed;
    socket = std::move(connected);
  });
  context.run_until(deadline);
  context.poll();  // a refusal is known at once, even if no time was left
  if (dialer.resolving()) {
    return absl::UnavailableError("the host name does not resolve, because DNS does not answer");
  }
  if (error) return absl::UnavailableError(ConnectErrorText(error));
  asio::error_code ignored;
  socket.non_blocking(false, ignored);
  ProbeSocket probe(socket.release(ignored));
  LimitEachCall(probe.fd_, (deadline - Clock::now()) / 2);
  return probe;
}

ProbeSocket::~ProbeSocket() {
  if (fd_ >= 0) ::close(fd_);
}

std::optional<std::string> ProbeSocket::Exchange(std::string_view request) const {
  // If this fails, the server may still have said why before it closed the connection.
  ::send(fd_, request.data(), request.size(), MSG_NOSIGNAL);
  std::array<char, 256> answer{};
  const ssize_t count = ::recv(fd_, answer.data(), answer.size(), 0);
  if (count < 0 && (errno == EAGAIN || errno == EINTR)) return std::nullopt;
  return std::string(answer.data(), static_cast<size_t>(std::max<ssize_t>(count, 0)));
}

}  // namespace pando::cli
