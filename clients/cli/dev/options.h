// DevOptions: the options of `pando dev`, and the addresses, folders and flags of its servers.
#ifndef PANDO_CLIENTS_CLI_DEV_OPTIONS_H_
#define PANDO_CLIENTS_CLI_DEV_OPTIONS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/tls_options.h"

namespace pando::cli {

struct DevOptions {
  int servers = 3;
  std::string dir = "./var";
  int base_port = 7400;
  bool tls = false;                      // uses the certificates in DIR/certs
  std::optional<int> console_port = {};  // 0: no console
};

// The ports of server `id`, which starts from 1. Its client port is base_port + 10 (id - 1).
struct DevPorts {
  int client = 0;
  int peer = 0;  // the address that other servers use
  int http = 0;
  int zookeeper = 0;
  int own_peer = 0;  // where it listens for them if PeerNetwork is in between
};
DevPorts DevPortsOf(const DevOptions& options, int id);

// "127.0.0.1:7400".
std::string DevAddress(int port);
// Returns the client addresses of all servers.
std::vector<std::string> DevEndpoints(const DevOptions& options);

// The folder of the certificates, and the TLS options of clients on this machine.
std::string DevCertsDir(const DevOptions& options);
TlsOptions DevClientTls(const DevOptions& options);

// The data directory of server `id`, and its log file if there are several servers.
std::string DevDataDir(const DevOptions& options, int id);
std::string DevLogPath(const DevOptions& options, int id);

// Returns the flags of server `id`. The first `founders` servers form the ensemble, and the others
// join it. `with_data` has the other servers that have a data directory. A lone founder joins
// these, because it would otherwise found a second ensemble after a wipe.
std::vector<std::string> DevArguments(const DevOptions& options, int founders, int id,
                                      const std::vector<int>& with_data = {});

// INVALID_ARGUMENT: the number of servers or a port is out of range.
absl::Status CheckDevOptions(const DevOptions& options);

// Creates the folder, or checks an existing one, and returns the number of founders. This number
// and the ports are stored in DIR/dev.json, which a folder with one server may lack.
// INVALID_ARGUMENT: the folder has more servers than `options`, or they use other ports.
absl::StatusOr<int> PrepareDevDir(const DevOptions& options);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_DEV_OPTIONS_H_
