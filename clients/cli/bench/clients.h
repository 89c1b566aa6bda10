// Clients: the connections of a load, which use one protocol with one or more servers.
#ifndef PANDO_CLIENTS_BENCH_CLIENTS_H_
#define PANDO_CLIENTS_BENCH_CLIENTS_H_

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "bench/bench.h"
#include "bench/connection.h"
#include "bench/loop.h"
#include "tls/client_connection.h"

namespace pando::load {

struct ClientsOptions {
  Protocol protocol = Protocol::kPipeline;
  std::vector<std::string> endpoints;  // HOST:PORT each
  size_t connections = 1;              // spread evenly over the endpoints
  bool linearizable = false;           // for reads
  bool needs_session = false;          // open a session on each connection
  bool stream_per_watch = false;
  bool long_sessions = false;  // ask for the longest session timeout
  Security security = {};
  base::Duration timeout{0};
};

class Clients {
 public:
  // `loop` must outlive the clients.
  explicit Clients(Loop* loop) : loop_(loop), beat_(loop) {}

  // Returns when all connections are ready. INVALID_ARGUMENT: an endpoint cannot be resolved.
  // UNAVAILABLE: not all servers answer in time. UNAUTHENTICATED: TLS or the credentials fail.
  absl::Status Connect(const ClientsOptions& options);
  // Closes the sessions of all connections.
  absl::Status CloseSessions();

  const std::vector<Connection*>& all() const { return all_; }
  std::vector<Connection*> First(size_t count) const {
    return {all_.begin(), all_.begin() + static_cast<ptrdiff_t>(count)};
  }

 private:
  void ScheduleHeartbeat();

  Loop* const loop_;
  base::Duration timeout_{0};
  std::optional<tls::ClientContext> tls_;
  std::vector<Endpoint> endpoints_;
  Connection::MakeWire make_wire_;
  std::deque<Connection> connections_;
  std::vector<Connection*> all_;
  Alarm beat_;
};

}  // namespace pando::load

#endif  // PANDO_CLIENTS_BENCH_CLIENTS_H_
