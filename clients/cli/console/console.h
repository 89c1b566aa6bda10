// Console: the web server of `pando console` and `pando dev`, with the page at / and the API below
// /v1 (docs/console.md). It serves on threads of its own until it is destroyed.
#ifndef PANDO_CLIENTS_CLI_CONSOLE_CONSOLE_H_
#define PANDO_CLIENTS_CLI_CONSOLE_CONSOLE_H_

#include <chrono>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "tls/material.h"

namespace pando::cli {

inline constexpr int kConsolePort = 7409;

struct ConsoleOptions {
  std::string listen;  // HOST:PORT; port 0: any free one
  ConnectionOptions connection;
  tls::Files https = {};
  std::vector<std::string> hosts = {};  // its names, besides localhost and the host of `listen`
  std::chrono::milliseconds client_timeout{30'000};
  bool read_only = false;
  bool share_identity = false;  // callers get the console's own address and certificate, too
  // It serves only processes of its own user on this machine. Those that send no credentials act as
  // the console itself, with its certificate and the credentials of `connection`.
  bool personal = false;
};

class Console {
 public:
  // UNAVAILABLE: it cannot listen. INVALID_ARGUMENT: its certificates cannot be used.
  static absl::StatusOr<std::unique_ptr<Console>> Start(ConsoleOptions options);
  virtual ~Console() = default;

  // "http://127.0.0.1:7409/"
  virtual std::string url() const = 0;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_CONSOLE_CONSOLE_H_
