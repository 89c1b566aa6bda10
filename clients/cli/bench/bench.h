// RunBench: runs one measurement: connects, creates the nodes that the workload needs, warms up,
// measures, and disconnects. Everything runs on the caller's thread.
#ifndef PANDO_CLIENTS_BENCH_BENCH_H_
#define PANDO_CLIENTS_BENCH_BENCH_H_

#include <sys/types.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "bench/tally.h"
#include "bench/workload.h"
#include "tls/material.h"

namespace pando::load {

enum class Protocol : uint8_t { kPipeline, kUnary, kZooKeeper, kEtcd };

// A measurement may use any kind except kAncestors, kDirectories and kTables, which prepare one.
using Load = Workload::Kind;

// How the clients protect their connections, and who they are.
struct Security {
  std::optional<tls::Material> tls;  // nullopt: plaintext. With TLS, SIGPIPE must be ignored.
  std::string server_name;  // expected in the servers' certificates; empty: each endpoint's host
  std::vector<std::string> credentials;  // SCHEME:CREDENTIAL each
};

struct BenchOptions {
  Load load = Load::kGet;
  Protocol protocol = Protocol::kPipeline;
  std::vector<std::string> endpoints;  // HOST:PORT each; connections are spread evenly
  size_t connections = 30;             // for kWatch: of the watches; one more writes
  size_t outstanding = 1;              // maximum number of unanswered operations per connection
  // For kWatch: on all connections together; at least one on each.
  size_t watches = 0;
  bool one_shot = false;  // for kWatch: ZooKeeper's one-shot watches, renewed after each event
  size_t idle_watches =
      0;  // for kWatch: further ones, each of a node of its own that never changes
  bool stream_per_watch = false;  // for kWatch with Pando's API: Watch instead of WatchMany
  // For kWatch: writes nothing, and watches the node that kSet writes if `nodes` is 1.
  bool listen_only = false;
  double rate = 0;  // operations per second of an open loop; 0: closed loop
  base::Duration warmup = std::chrono::seconds(1);
  // Ends at the first of the two limits.
  base::Duration duration = std::chrono::seconds(10);
  uint64_t operations = std::numeric_limits<uint64_t>::max();
  uint64_t nodes = 10'000;  // number of nodes to read and write, or maximum to create
  size_t data_bytes = 100;
  size_t multi_writes = 10;
  std::string root = "/bench";  // parent of all nodes
  std::string run = "1";        // must differ from other runs on the same servers
  bool prepared = false;        // the nodes exist already
  bool linearizable = false;    // for reads
  Security security;
  bool creator_acl = false;  // only the clients' identities get access to the new nodes
  base::Duration timeout = std::chrono::seconds(10);  // for servers that do not respond
  std::vector<pid_t> servers;                         // process ids, if they run on this machine
};

struct BenchReport {
  Tally operations;  // for kLock: hand-overs; with listen_only: events, without latencies
  std::optional<Tally> events;   // for kWatch only
  uint64_t failed_attempts = 0;  // for kReconnect only
  // Of the measurement without the warm-up.
  double client_cpu_seconds = 0;
  double servers_cpu_seconds = 0;           // if `servers` is set
  uint64_t servers_resident_bytes = 0;      // at the end
  uint64_t servers_resident_bytes_max = 0;  // maximum since the servers started
};

// INVALID_ARGUMENT: the options contradict each other. UNAVAILABLE: a server cannot be reached,
// closes the connection, or does not respond within the timeout. NOT_FOUND: a server's process does
// not exist. UNAUTHENTICATED: a TLS handshake fails, or the credentials are refused.
// PERMISSION_DENIED: a server denies an operation.
absl::StatusOr<BenchReport> RunBench(const BenchOptions& options);

}  // namespace pando::load

#endif  // PANDO_CLIENTS_BENCH_BENCH_H_
