// The checks of how the servers and their machines are set up.
#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/text.h"
#include "cli/doctor/checks.h"
#include "cli/doctor/wording.h"

namespace pando::cli::doctor {
namespace {

constexpr int64_t kSkewMsMax = 1'000;
constexpr int64_t kCertificateMsMin = int64_t{7} * 24 * 3'600 * 1'000;

struct ClockReading {
  int64_t server = 0;  // 0: this machine
  int64_t ahead_ms = 0;
  int64_t error_ms = 0;
};

// The median, which one wrong clock cannot move. Of two, the one that is closer to this machine's.
ClockReading UsualClock(std::vector<ClockReading> clocks) {
  std::sort(clocks.begin(), clocks.end(),
            [](const ClockReading& a, const ClockReading& b) { return a.ahead_ms < b.ahead_ms; });
  const ClockReading& low = clocks[(clocks.size() - 1) / 2];
  const ClockReading& high = clocks[clocks.size() / 2];
  return std::abs(low.ahead_ms) <= std::abs(high.ahead_ms) ? low : high;
}

// Servers that derive their limit from different amounts of memory have the same flags.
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

const char* NetworkText(bool is_public) {
  return is_public ? "a public address" : "a private network";
}

void JudgeClientPorts(const ServerDiagnostics& says, Findings* findings) {
  std::vector<std::string> open;
  bool is_public = false;
  for (const ServerDiagnostics::Port& port : says.ports) {
    if (port.name == "peer" || port.authenticates || port.reach == "loopback") continue;
    open.push_back(absl::StrCat("--listen-", port.name, " ", port.listen));
    is_public = is_public || port.reach == "public";
  }
  if (open.empty()) return;
  const std::string where =
      absl::StrCat("open on ", NetworkText(is_public), " (", absl::StrJoin(open, ", "), "): ");
  const std::string close =
      "Require authentication with --tls-client-ca or --require-auth, which alone covers "
      "--listen-zookeeper and the ports of --tls-optional, or listen where only your applications "
      "can connect.";
  if (says.everyone_administers) {
    findings->push_back(
        {is_public ? Severity::kCritical : Severity::kWarning,
         "open-ensemble",
         {says.id},
         where + "anyone who connects is an administrator, and can take a backup "
                 "of all data or remove members",
         "Name the administrators with --super-digest or --admin-identity. " + close});
  } else if (is_public) {
    // In a private network, that is how ZooKeeper's applications work: with ACLs.
    findings->push_back({Severity::kWarning,
                         "anonymous-clients",
                         {says.id},
                         where + "anyone can open sessions and use the nodes that ACLs leave open",
                         close});
  }
}

void JudgePeerPort(const ServerDiagnostics& says, Findings* findings) {
  for (const ServerDiagnostics::Port& port : says.ports) {
    if (port.name != "peer" || port.authenticates || port.reach == "loopback") continue;
    const bool is_public = port.reach == "public";
    const Severity if_private = says.inherits_open_peer_port ? Severity::kNote : Severity::kWarning;
    findings->push_back(
        {is_public ? Severity::kCritical : if_private,
         "open-peer-port",
         {says.id},
         absl::StrCat("open on ", NetworkText(is_public), " (--listen-peer ", port.listen,
                      "): anyone who connects can act as a server, and read and change everything"),
         "Set --peer-tls-cert, --peer-tls-key and --peer-tls-ca on all servers, in the end without "
         "--tls-optional peer (docs/security.md), "
         "or let a firewall admit only the servers."});
  }
}

// Servers that only their own machine reaches and that have no administrator are a try-out, as
// those of `pando dev` are. A moved ensemble has ZooKeeper's root, which its applications may
// depend on.
void JudgeRoot(const Examination& examination, Findings* findings) {
  bool is_try_out = true;
  bool is_moved = examination.move_is_reversible;
  for (const ServerState& server : examination.servers) {
    is_moved = is_moved || server.says.replaces_zookeeper;
    is_try_out = is_try_out && server.says.everyone_administers &&
                 std::ranges::all_of(server.says.ports, [](const ServerDiagnostics::Port& port) {
                   return port.name == "peer" || port.reach == "loopback";
                 });
  }
  if (!examination.has_open_root || is_try_out) return;
  findings->push_back({is_moved ? Severity::kNote : Severity::kWarning,
                       "open-root",
                       {},
                       "the ACL of / lets every client that can connect change the top of the tree",
                       "Give each application a namespace (docs/sharing.md). Then, with a "
                       "--super-digest on the servers, run `pando acl set / world:anyone:r`."});
}

std::string CertificateName(const ServerDiagnostics::Certificate& certificate) {
  if (certificate.chain_ca.empty()) return absl::StrCat("the certificate of --", certificate.flag);
  return absl::StrCat("the CA ", base::Quoted(certificate.chain_ca), " in the chain of --",
                      certificate.flag);
}

const char* HowToRenew(const ServerDiagnostics::Certificate& certificate) {
  if (certificate.flag.ends_with("-ca")) {
    return "Add a new CA to that file on every machine, then renew the certificates that the old "
           "one has signed.";
  }
  if (certificate.chain_ca.empty()) return "Replace the certificate and its key in their files.";
  return "Put that CA's renewed certificate into the file, or get a certificate from a newer CA.";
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
  // A flag that an older server lacks is compared among the others.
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

Findings CheckCertificates(const Examination& examination) {
  Findings findings;
  for (const ServerState& server : examination.servers) {
    for (const std::string& flag : server.says.refused_renewals) {
      findings.push_back(
          {Severity::kWarning,
           "renewal-refused",
           {server.says.id},
           absl::StrCat("the files of --", flag,
                        ", its key or its CAs have changed, but cannot be used: the server keeps "
                        "the old ones only until it restarts"),
           "Correct the files. The server's log says why, in the line `certificates cannot be "
           "reloaded`."});
    }
    for (const ServerDiagnostics::Certificate& certificate : server.says.certificates) {
      const int64_t left_ms = certificate.until_ms - examination.time_ms;
      if (left_ms >= kCertificateMsMin) continue;
      const bool expired = left_ms < 0;
      findings.push_back(
          {expired ? Severity::kCritical : Severity::kWarning,
           expired ? "certificate-expired" : "certificate-expires",
           {server.says.id},
           absl::StrCat(CertificateName(certificate),
                        expired ? " has expired" : " expires in " + SpanText(left_ms), ", at ",
                        TimeText(certificate.until_ms), expired ? ": new connections fail" : ""),
           absl::StrCat(HowToRenew(certificate), " The server loads them within seconds.",
                        expired ? " Restart no server before that." : "")});
    }
  }
  return findings;
}

Findings CheckAccess(const Examination& examination) {
  Findings findings;
  for (const ServerState& server : examination.servers) {
    JudgeClientPorts(server.says, &findings);
    JudgePeerPort(server.says, &findings);
  }
  JudgeRoot(examination, &findings);
  return findings;
}

Findings CheckBackups(const Examination& examination) {
  if (examination.servers.empty()) return {};
  // A server that is cut off knows only of older backups.
  ServerDiagnostics::Backup newest;
  for (const ServerState& server : examination.servers) {
    if (server.says.backup.last_ms > newest.last_ms) newest = server.says.backup;
  }
  if (newest.last_ms == 0) {
    return {{Severity::kNote,
             "no-backup",
             {},
             "no server knows of a backup",
             "Schedule `pando backup` (docs/backups.md): enable pando-backup.timer, or in the Helm "
             "chart set backup.enabled. If that is done, read the log of the job."}};
  }
  const int64_t age_ms = examination.time_ms - newest.last_ms;
  if (age_ms <= newest.max_age_ms) return {};
  return {{Severity::kWarning,
           "backup-overdue",
           {},
           absl::StrCat("the last good backup is ", SpanText(age_ms), " old; the next was due by ",
                        TimeText(newest.last_ms + newest.max_age_ms)),
           "Read the log of the job that saves the backups, and run it again."}};
}

}  // namespace pando::cli::doctor
