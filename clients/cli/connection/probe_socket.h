// ProbeSocket: a blocking TCP connection with a deadline, to find out what listens at an address.
#ifndef PANDO_CLIENTS_CLI_CONNECTION_PROBE_SOCKET_H_
#define PANDO_CLIENTS_CLI_CONNECTION_PROBE_SOCKET_H_

#include <chrono>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/statusor.h"

namespace pando::cli {

class ProbeSocket {
 public:
  using Clock = std::chrono::steady_clock;

  // Resolves HOST:PORT and connects, until `deadline` at most. Reads and writes get half of the
  // time that is then left, so that another probe can follow. An error says in plain words why
  // there is no connection, without the address.
  static absl::StatusOr<ProbeSocket> Connect(const std::string& endpoint,
                                             Clock::time_point deadline);
  ProbeSocket(ProbeSocket&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  ProbeSocket& operator=(ProbeSocket&&) = delete;
  ~ProbeSocket();

  int fd() const { return fd_; }
  // Sends `request` and returns the first bytes of the answer: "" if the server closes the
  // connection instead, nullopt if it stays silent.
  std::optional<std::string> Exchange(std::string_view request) const;

 private:
  explicit ProbeSocket(int fd) : fd_(fd) {}

  int fd_;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_CONNECTION_PROBE_SOCKET_H_
