// ServerDiagnostics: what a server says about itself at /diagnostics
// (server/monitoring/diagnostics.h).
#ifndef PANDO_CLIENTS_CLI_DOCTOR_SERVER_DIAGNOSTICS_H_
#define PANDO_CLIENTS_CLI_DOCTOR_SERVER_DIAGNOSTICS_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace pando::cli::doctor {

// Every parsed number is between 0 and this limit, so that sums and percentages do not overflow.
inline constexpr int64_t kDiagnosticsNumberMax = int64_t{1} << 55;

struct ServerDiagnostics {
  struct Certificate {
    std::string flag;  // the flag that names its file, without the dashes
    int64_t until_ms = 0;
    std::string chain_ca = {};       // the subject of a CA in that file, if it expires first
    int64_t renewal_ms = INT64_MAX;  // when its renewal becomes due
  };
  struct Port {
    std::string name;  // as in --listen-NAME
    std::string listen;
    std::string reach;  // "loopback", "private" or "public"
    bool authenticates = false;
  };
  struct LimitHit {
    int64_t count = 0;  // since the start
    int64_t last_ms_ago = 0;
  };
  struct Backup {
    int64_t last_ms = 0;  // 0: the server knows of none
    int64_t max_age_ms = 0;
  };

  int64_t id = 0;
  std::string cluster_id;
  int64_t time_ms = 0;
  std::string not_serving;  // the reason; empty: it serves
  bool overloaded = false;
  // The version of the state machine that it runs, and the newest that its binary supports.
  int64_t machine_version = 0;
  int64_t machine_version_max = 0;

  int64_t disk_free_bytes = 0;  // above --disk-reserve
  // With less free space, the disk is nearly full.
  int64_t disk_warning_bytes = 0;
  // These cover the five minutes before the last sync of the log, which was `sync_idle_ms` ago.
  int64_t syncs = 0;
  int64_t slow_syncs = 0;
  int64_t slow_above_ms = 0;
  int64_t longest_sync_ms = 0;
  int64_t sync_idle_ms = 0;
  int64_t disk_wait_ms = 0;  // the age of the oldest write to the log that is not synced yet

  bool rejoining = false;     // it waits to be accepted as a member, or to get its vote back
  int64_t damaged_files = 0;  // found by this process
  std::optional<int64_t> last_damage_seconds_ago;
  std::string last_damaged_part;  // such as "log" or "tree"
  bool set_aside = false;         // damaged files are kept, because the repair has not ended
  // Folders with data that was set aside and that the server will not delete, and the reasons.
  std::map<std::string, std::string> kept_data;
  // How often the server has refused a client that has seen writes which were lost in the move from
  // ZooKeeper.
  int64_t lost_write_refusals = 0;

  // The key is a name of model/limit_kind.h.
  std::map<std::string, LimitHit> limit_hits;
  int64_t value_bytes_max = 0;

  int64_t tree_bytes = 0;
  int64_t tree_bytes_max = 0;  // 0 while the server starts
  int64_t resident_bytes = 0;
  int64_t memory_bytes = 0;
  std::string memory_source;  // where `memory_bytes` comes from
  int64_t open_files = 0;
  int64_t open_files_max = 0;

  Backup backup;
  std::vector<Certificate> certificates;
  // The flags, such as "tls-cert", of the ports whose files have changed but cannot be used.
  std::vector<std::string> refused_renewals;
  // The number of withdrawals that the server knows, but that the file beside its CAs lacks.
  int64_t uninstalled_withdrawals = 0;
  // These are its --machine and its --zone. Each is empty if the server does not say.
  std::string machine;
  std::string zone;
  bool replaces_zookeeper = false;
  bool everyone_administers = false;
  std::vector<Port> ports;
  // These are the voters that zoo.cfg had at the server's start. It is empty without that file.
  std::set<int64_t> zoo_cfg_voters;
  std::map<std::string, std::string> settings;  // by flag
};

// Takes the parts of an HTTP response.
// Ignores unknown fields, which newer servers may send.
absl::StatusOr<ServerDiagnostics> ParseDiagnostics(int status, std::string_view body);

}  // namespace pando::cli::doctor

#endif  // PANDO_CLIENTS_CLI_DOCTOR_SERVER_DIAGNOSTICS_H_
