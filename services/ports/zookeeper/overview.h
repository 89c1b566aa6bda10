// Overview: the state of a server as shown to operators of ZooKeeper. The four-letter words and the
// AdminServer's commands format it in two ways.
#ifndef PANDO_ZOOKEEPER_OVERVIEW_H_
#define PANDO_ZOOKEEPER_OVERVIEW_H_

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "base/time.h"
#include "model/ids.h"
#include "model/limits.h"
#include "model/membership.h"
#include "model/namespace.h"
#include "model/reply.h"
#include "model/server_status.h"
#include "zookeeper/traffic.h"
#include "zookeeper/watch_table.h"

namespace pando::zookeeper {

// What the server has counted since its start.
struct Totals {
  uint64_t commits = 0;             // entries applied
  uint64_t proposals = 0;           // entries committed while it has led
  uint64_t log_catch_ups = 0;       // of members, while it has led
  uint64_t snapshot_catch_ups = 0;  // likewise
  base::Duration leading{0};        // how long it has been the leader, if it is
  Latency syncs;
  Latency snapshots;
  Latency elections;  // periods without a leader
};

// What the core last reported about the whole server.
struct Facts {
  std::string version;  // of Pando
  model::ServerId server;
  std::string data_dir;
  uint64_t disk_bytes = 0;  // disk usage of data_dir
  model::ServerStatus status;
  bool stalled = false;  // the core hangs, so that `status` is out of date
  bool serving = false;  // set by the port
  Totals totals = {};
};

struct ConnectionRow {
  WatcherId id;
  std::string caller;   // address and port
  bool secure = false;  // uses TLS
  model::SessionId session;
  int64_t timeout_ms = 0;
  size_t outstanding = 0;
  Traffic traffic;
  base::WallTime established;
  const char* last_operation = "NA";  // ZooKeeper's abbreviation
  int64_t last_xid = -1;              // -1 if there is none
  int64_t last_zxid = -1;             // -1 if there is none
  base::Instant last_response;
};

// A session of the ensemble, and its ephemeral nodes.
struct SessionRow {
  model::SessionId session;
  int64_t timeout_ms = 0;
  std::vector<std::string> ephemerals;
};

// The part of an answer that must be requested from the core.
enum class CoreQuery : uint8_t { kNothing, kSessions, kEnsemble };

// The ensemble's members.
struct Ensemble {
  model::Membership members;
  model::EnsembleStatus status;
  model::Revision version;  // revision of /zookeeper/config; 0 if it does not exist
};

// Rejected connections since the start, by reason.
struct Rejections {
  uint64_t crowded = 0;     // too many connections
  uint64_t silent = 0;      // no session requested in time
  uint64_t handshakes = 0;  // failed TLS handshakes
  uint64_t unauthenticated = 0;
};

// File descriptors of the process.
struct OpenFiles {
  uint64_t open = 0;
  uint64_t max = 0;
};

struct Overview {
  Facts facts;
  PortTraffic traffic;  // since the start or the last `srst`
  Rejections rejections;
  uint64_t connections_opened = 0;  // since the start
  model::Revision zxid;
  base::WallTime now;
  base::Duration uptime{0};
  int port = 0;
  int secure_port = -1;  // -1 if there is none
  base::Duration session_timeout_min = std::chrono::milliseconds(model::kSessionTimeoutMsMin);
  base::Duration session_timeout_max = std::chrono::milliseconds(model::kSessionTimeoutMsMax);
  size_t connections_open = 0;
  size_t watch_count = 0;
  std::vector<SessionRow> sessions;  // only if requested
  std::optional<Ensemble> ensemble;  // only if requested
  const WatchTable* watches = nullptr;
  const model::Namespaces* namespaces = nullptr;  // null: there are none
  size_t connections_per_address_max = 0;         // 0: no limit
  // Computed on demand: there may be ten thousand connections, and counting open files is slow
  // (admin/process.h).
  std::function<std::vector<ConnectionRow>()> connections = [] {  // ordered by id
    return std::vector<ConnectionRow>();
  };
  // Unanswered requests of all connections.
  std::function<size_t()> outstanding = [] { return size_t{0}; };
  std::function<OpenFiles()> open_files = [] { return OpenFiles(); };
  bool read_only = false;  // without a majority, the server only serves reads

  bool serving() const { return facts.serving || read_only; }
};

// The version reported to clients: ZooKeeper's, followed by Pando's.
std::string VersionOf(const Overview& overview);
// "leader", "follower", "observer", "standalone" or "read-only".
const char* ModeOf(const Overview& overview);
// For example "leading - broadcast"; "looking" without a leader.
const char* PeerStateOf(const Facts& facts);
// Returns the leader, or null if it is unknown.
const model::Member* LeaderOf(const Overview& overview);
// Returns this server, or null if the members are unknown.
const model::Member* SelfOf(const Overview& overview);
std::string Hex(uint64_t number);  // "0x2a"
int64_t Milliseconds(base::Duration duration);
// Formats a number like Java, with at most four decimals: 0.0, 1.5, 11.25.
std::string Decimal(double number);

// A value with ZooKeeper's name for it.
struct Measure {
  std::string name;
  std::variant<uint64_t, double, std::string> value;
  bool is_counter = false;  // in ZooKeeper's Prometheus provider
};
struct Measurements {
  std::vector<Measure> values;
  std::vector<std::pair<const char*, Latency>> timings;
};
Measurements MeasurementsOf(const Overview& overview);
// The lines of `mntr` and the members of /commands/monitor, which have five for each timing.
std::vector<Measure> MeasuresOf(const Overview& overview);

// Those of ZooKeeper's settings that have a meaning here.
struct Setting {
  const char* name;       // in `conf`
  const char* json_name;  // in /commands/configuration; null if it is not there
  std::variant<int64_t, std::string> value;
};
std::vector<Setting> SettingsOf(const Overview& overview);

// Pairs of name and value, for `envi` and /commands/environment.
std::vector<std::pair<const char*, std::string>> EnvironmentOf(const Overview& overview);

// Returns the watched paths, with each watching session once. Leaves out those in namespaces:
// whoever asks has not authenticated.
std::map<std::string, std::vector<model::SessionId>> WatchesOf(const Overview& overview);

}  // namespace pando::zookeeper

#endif  // PANDO_ZOOKEEPER_OVERVIEW_H_
