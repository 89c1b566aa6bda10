// The flags for sizes and times: of the tree, of the files, and of elections.
#include <algorithm>
#include <chrono>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/quantity.h"
#include "config/flags.h"
#include "model/limits.h"
#include "process/memory_limit.h"

namespace pando::server {
namespace {

constexpr uint64_t kTiB = model::kMiB * model::kMiB;
constexpr base::Duration kYear = std::chrono::hours(24 * 365);

absl::Status CheckTiming(const replica::Options& replica) {
  const std::string election = base::FormatDuration(replica.raft.election_min);
  if (replica.raft.heartbeat * 3 > replica.raft.election_min) {
    return absl::InvalidArgumentError(absl::StrCat(
        "--election-timeout ", election, " must be at least three times --heartbeat-interval ",
        base::FormatDuration(replica.raft.heartbeat), ": raise the first or lower the second"));
  }
  if (replica.stall_timeout < replica.raft.election_min * 2) {
    return absl::InvalidArgumentError(
        absl::StrCat("--stall-timeout ", base::FormatDuration(replica.stall_timeout),
                     " must be at least twice --election-timeout ", election,
                     ": raise the first or lower the second"));
  }
  return absl::OkStatus();
}

}  // namespace

std::vector<Flag> LimitFlags(Config& config) {
  return {
      {"max-value-bytes", "SIZE", BindBytes(&config.value_bytes_max, 1, model::kValueBytesHardMax),
       "Maximum size of a node's data, at most 16MiB"},
      {"max-tree-bytes", "SIZE",
       Binding{BindBytes(&config.tree_bytes_max, 64 * model::kKiB, 1024 * kTiB).set,
               [&] {
                 return config.tree_bytes_derived ? kNotSet
                                                  : base::FormatBytes(config.tree_bytes_max);
               }},
       "Refuse writes that grow the tree beyond this much memory (default: up to half of the "
       "memory that the server may use)"},
      {"container-lifetime", "DURATION",
       BindDuration(&config.replica.container_lifetime, std::chrono::seconds(1),
                    std::chrono::hours(1)),
       "How long a container node stays after its last child is deleted"},
      {"wal-segment-bytes", "SIZE", BindBytes(&config.wal.segment_bytes, 64 * model::kKiB, kTiB),
       kOnlyForTests},
      {"changes-bytes", "SIZE",
       BindBytes(&config.store.states.changes.bytes_max, 64 * model::kKiB, kTiB),
       "Size of the change log, from which watches resume. The default is less on a small volume"},
      {"changes-age", "DURATION",
       BindDuration(&config.store.states.changes.age_max, std::chrono::seconds(1), kYear),
       "Maximum age of changes in the change log. Its size usually limits it first"},
      {"snapshot-interval", "DURATION",
       BindDuration(&config.store.snapshots.interval, std::chrono::seconds(1), kYear),
       kOnlyForTests},
      {"snapshot-wal-bytes", "SIZE",
       BindBytes(&config.store.snapshots.wal_bytes, 64 * model::kKiB, kTiB),
       "Take a snapshot whenever the write-ahead log has grown by this much. The default is less "
       "on a small volume"},
      {"store-interval", "DURATION",
       BindDuration(&config.store.interval, std::chrono::milliseconds(1), std::chrono::minutes(1)),
       kOnlyForTests},
      {"scrub-interval", "DURATION", BindDuration(&config.scrub_interval, base::Duration(0), kYear),
       "Pause between passes of the background check for damaged files in the data directory. 0: "
       "no such check"},
      {"disk-reserve", "SIZE", BindBytes(&config.disk_reserve_bytes, 0, kTiB),
       "Refuse writes with NO_SPACE while less disk space than this is free. The default is less "
       "on a small volume"},
      {"watch-no-leader", "DURATION",
       WithDefault("", BindDuration(&config.replica.watch_no_leader, std::chrono::milliseconds(100),
                                    std::chrono::hours(1))),
       "End watches with NO_LEADER after this long without a leader (default: twice "
       "--election-timeout, and at least 1s)"},

      {"heartbeat-interval", "DURATION",
       BindDuration(&config.replica.raft.heartbeat, std::chrono::milliseconds(5),
                    std::chrono::seconds(10)),
       "Time between the leader's heartbeats. At most a third of --election-timeout"},
      {"election-timeout", "DURATION",
       BindDuration(&config.replica.raft.election_min, std::chrono::milliseconds(50),
                    std::chrono::minutes(1)),
       "A follower starts an election after one to two times this long without a heartbeat"},
      {"stall-timeout", "DURATION",
       BindDuration(&config.replica.stall_timeout, std::chrono::milliseconds(100),
                    std::chrono::hours(1)),
       "Stop leading and serving when one command has kept the state machine busy for this long, "
       "or the server lags this far behind the leader. At least twice --election-timeout"},
  };
}

absl::Status CompleteLimitFlags(ParsedFlags* parsed) {
  Config* const config = &parsed->config;
  if (config->tree_bytes_max == 0) {
    config->tree_bytes_max = DefaultTreeBytes(FindMemoryLimit().bytes);
    config->tree_bytes_derived = true;
  }
  config->fitted = {.disk_reserve = !parsed->given.contains("disk-reserve"),
                    .wal_segment = !parsed->given.contains("wal-segment-bytes"),
                    .snapshot_wal = !parsed->given.contains("snapshot-wal-bytes"),
                    .changes = !parsed->given.contains("changes-bytes")};
  if (!parsed->given.contains("watch-no-leader")) {
    config->replica.watch_no_leader =
        std::max<base::Duration>(std::chrono::seconds(1), 2 * config->replica.raft.election_min);
  }
  return CheckTiming(config->replica);
}

}  // namespace pando::server
