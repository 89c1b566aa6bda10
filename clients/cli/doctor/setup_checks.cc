// The checks of how the servers and their machines are set up.
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/doctor/checks.h"
#include "cli/doctor/wording.h"

namespace pando::cli::doctor {
namespace {

constexpr int64_t kSkewMsMax = 1'000;

struct ClockReading {
  int64_t server = 0;  // 0: this machine
  int64_t ahead_ms = 0;
  int64_t error_ms = 0;
};

// Returns the median clock, which one wrong clock cannot move. If there are two medians, it takes
// the one that is closer to this machine's clock.
ClockReading UsualClock(std::vector<ClockReading> clocks) {
  std::sort(clocks.begin(), clocks.end(),
            [](const ClockReading& a, const ClockReading& b) { return a.ahead_ms < b.ahead_ms; });
  const ClockReading& low = clocks[(clocks.size() - 1) / 2];
  const ClockReading& high = clocks[clocks.size() / 2];
  return std::abs(low.ahead_ms) <= std::abs(high.ahead_ms) ? low : high;
}

// The limits are compared in addition to the flags, because servers with equal flags derive
// different limits from different amounts of memory.
void CompareTreeLimits(const Examination& examination, Findings* findings) {
  ServersByValue limits;
  int64_t smallest = kDiagnosticsNumberMax;
  int64_t largest = 0;
  for (const ServerState& server : examination.servers) {
    const int64_t limit = server.says.tree_bytes_max;
    if (limit == 0) continue;
    limits[SizeText(limit)].push_back(server.says.id);
    smallest = std::min(smallest, limit);
    largest = std::max(largest, limit);
  }
  if (largest == 0 || IsAbove(smallest, 80, largest)) return;
  findings->push_back({Severity::kWarning,
                       "memory-differs",
                       {},
                       "the tree can grow larger than some servers have memory for: its limit is " +
                           DifferenceText(limits),
                       "Give all servers the same memory, or set --max-tree-bytes on all of them "
                       "to the smallest of these."});
}

}  // namespace

Findings CheckClocks(const Examination& examination) {
  std::vector<ClockReading> clocks = {{}};
  for (const ServerState& server : examination.servers) {
    clocks.push_back({server.says.id, server.clock_ahead_ms, server.clock_error_ms});
  }
  const ClockReading usual = UsualClock(clocks);
  Findings findings;
  for (const ClockReading& clock : clocks) {
    const int64_t ahead_ms = clock.ahead_ms - usual.ahead_ms;
    if (std::abs(ahead_ms) - clock.error_ms - usual.error_ms <= kSkewMsMax) continue;
    const std::string skew = absl::StrCat(
        SpanText(std::abs(ahead_ms)), ahead_ms > 0 ? " ahead of " : " behind ",
        usual.server == 0 ? "this machine's" : absl::StrCat("that of server ", usual.server));
    if (clock.server == 0) {
      findings.push_back({Severity::kNote,
                          "own-clock-skew",
                          {},
                          "the clock of this machine is " + skew,
                          "Find out which is wrong, and synchronise it with NTP."});
    } else {
      findings.push_back(
          {Severity::kWarning,
           "clock-skew",
           {clock.server},
           absl::StrCat("its clock is ", skew, "; the times of nodes follow the leader's clock"),
           "Synchronise the clocks with NTP. The server need not be restarted."});
    }
  }
  return findings;
}

Findings CheckSettings(const Examination& examination) {
  // During an upgrade, a flag that only some servers have is compared among those.
  std::map<std::string, ServersByValue> flags;
  for (const ServerState& server : examination.servers) {
    for (const auto& [flag, value] : server.says.settings) {
      flags[flag][value].push_back(server.says.id);
    }
  }
  Findings findings;
  for (const auto& [flag, values] : flags) {
    if (values.size() == 1) continue;
    findings.push_back({Severity::kWarning,
                        "settings-differ",
                        {},
                        absl::StrCat("--", flag, " differs: ", DifferenceText(values)),
                        "Set the same value on all servers, and restart those that change one at "
                        "a time."});
  }
  if (flags["max-tree-bytes"].size() == 1) CompareTreeLimits(examination, &findings);
  return findings;
}

Findings CheckBackups(const Examination& examination) {
  if (examination.servers.empty()) return {};
  // The newest record of any server counts, because a server that is cut off knows only older ones.
  ServerDiagnostics::Backup newest;
  for (const ServerState& server : examination.servers) {
    if (server.says.backup.last_ms > newest.last_ms) newest = server.says.backup;
  }
  if (newest.last_ms == 0) {
    // After a move from ZooKeeper, the package's backup timer has no credential until `pando init
    // --adopt`, so that is the advice.
    const bool is_moved = examination.servers.front().says.replaces_zookeeper;
    return {{Severity::kNote,
             "no-backup",
             {},
             "no server knows of a backup",
             absl::StrCat(is_moved ? kAdoptMovedEnsemble
                                   : "Schedule `pando backup` (docs/backups.md): enable "
                                     "pando-backup.timer, or in the Helm chart set backup.enabled.",
                          " If that is done, read the log of the backup job.")}};
  }
  const int64_t age_ms = examination.time_ms - newest.last_ms;
  if (age_ms <= newest.max_age_ms) return {};
  return {{Severity::kWarning,
           "backup-overdue",
           {},
           absl::StrCat("the last good backup is ", SpanText(age_ms), " old; the next was due by ",
                        TimeText(newest.last_ms + newest.max_age_ms)),
           "Read the log of the job that saves the backups, and run it again. If any job uploads, "
           "only uploads count (docs/backups.md)."}};
}

}  // namespace pando::cli::doctor
