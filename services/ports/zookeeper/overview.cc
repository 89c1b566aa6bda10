#include "zookeeper/overview.h"

#include <sys/utsname.h>

#include <chrono>
#include <map>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "acl/membership.h"

namespace pando::zookeeper {
namespace {

using Role = model::EnsembleStatus::Role;

// The ZooKeeper version whose protocol is implemented. Clients choose features by it.
constexpr char kSpoken[] = "3.9.5";

}  // namespace

// The build date is fixed, so that builds are reproducible. Some clients expect one.
std::string VersionOf(const Overview& overview) {
  return absl::StrCat(kSpoken, "-pando-", overview.facts.version,
                      ", built on 01/01/1970 00:00 GMT");
}

const char* ModeOf(const Overview& overview) {
  const Facts& facts = overview.facts;
  if (overview.read_only) return "read-only";
  if (facts.status.members == 1) return "standalone";
  switch (facts.status.role) {
    case Role::kLeader:
      return "leader";
    case Role::kLearner:
      return "observer";
    case Role::kFollower:
    case Role::kCandidate:
      break;
  }
  return "follower";
}

const char* PeerStateOf(const Facts& facts) {
  if (!facts.serving) return "looking";
  switch (facts.status.role) {
    case Role::kLeader:
      return "leading - broadcast";
    case Role::kLearner:
      return "observing - broadcast";
    case Role::kFollower:
    case Role::kCandidate:
      break;
  }
  return "following - broadcast";
}

const model::Member* LeaderOf(const Overview& overview) {
  return overview.ensemble ? overview.ensemble->members.Find(overview.facts.status.leader)
                           : nullptr;
}

const model::Member* SelfOf(const Overview& overview) {
  return overview.ensemble ? overview.ensemble->members.Find(overview.facts.server) : nullptr;
}

std::string Hex(uint64_t number) { return absl::StrCat("0x", absl::Hex(number)); }

int64_t Milliseconds(base::Duration duration) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(duration).count();
}

std::string Decimal(double number) {
  std::string text = absl::StrFormat("%.4f", number);
  while (text.back() == '0' && text[text.size() - 2] != '.') text.pop_back();
  return text;
}

Measurements MeasurementsOf(const Overview& overview) {
  const Facts& facts = overview.facts;
  const Totals& totals = facts.totals;
  constexpr bool kCounter = true;
  const Latency& latency = overview.traffic.latency;
  const Rejections& rejections = overview.rejections;
  const OpenFiles files = overview.open_files();
  const auto count = [](auto number) { return static_cast<uint64_t>(number); };
  std::vector<Measure> measures = {
      {"version", VersionOf(overview)},
      {"server_state", std::string(ModeOf(overview))},
      {"avg_latency", latency.average_ms()},
      {"max_latency", count(Milliseconds(latency.max))},
      {"min_latency", count(Milliseconds(latency.min))},
      {"packets_received", overview.traffic.received},
      {"packets_sent", overview.traffic.sent},
      {"num_alive_connections", count(overview.connections_open)},
      {"outstanding_requests", count(overview.outstanding())},
      {"znode_count", facts.status.nodes},
      {"watch_count", count(overview.watch_count)},
      {"ephemerals_count", facts.status.ephemerals},
      {"approximate_data_size", facts.status.data_bytes},
      {"global_sessions", facts.status.sessions},
      {"local_sessions", uint64_t{0}},
      {"quorum_size", facts.status.members - facts.status.learners},
      {"uptime", count(Milliseconds(overview.uptime))},
      {"open_file_descriptor_count", files.open},
      {"max_file_descriptor_count", files.max},
      {"connection_request_count", overview.connections_opened, kCounter},
      {"connection_rejected", rejections.crowded, kCounter},
      {"connection_drop_count", uint64_t{0}, kCounter},
      {"connection_drop_probability", 0.0},
      {"sessionless_connections_expired", rejections.silent, kCounter},
      {"unsuccessful_handshake", rejections.handshakes, kCounter},
      {"auth_failed_count", rejections.unauthenticated},
      {"looking_count", facts.status.elections, kCounter},
      {"digest_mismatches_count", facts.status.digest_mismatches, kCounter},
      {"bytes_received_count", overview.traffic.received_bytes, kCounter},
      // ZooKeeper counts a resumed session at its server, and again at the leader.
      {"connection_revalidate_count", overview.traffic.resumed_sessions, kCounter},
      {"revalidate_count", overview.traffic.resumed_sessions, kCounter},
      {"commit_count", totals.commits, kCounter},
      {"proposal_count", totals.proposals, kCounter},
      {"diff_count", totals.log_catch_ups, kCounter},
      {"snap_count", totals.snapshot_catch_ups, kCounter},
  };
  if (facts.status.members > 1) measures.push_back({"peer_state", std::string(PeerStateOf(facts))});
  if (facts.status.role == Role::kLearner)
    measures.push_back({"observer_master_id", facts.status.leader.value()});
  if (facts.status.role == Role::kLeader && facts.status.members > 1) {
    // ZooKeeper's "learners" are all servers that follow the leader, including voters.
    const uint64_t following = facts.status.members_reachable - 1;
    measures.push_back({"learners", following});
    measures.push_back({"followers", following});
    // The leader is no follower, but is among the healthy voters unless its own disk is slow.
    const uint64_t itself = facts.status.health == model::Health::kHealthy ? 1 : 0;
    measures.push_back({"synced_followers", facts.status.voters_healthy - itself});
    measures.push_back({"synced_observers", facts.status.learners_healthy});
    measures.push_back({"pending_syncs", uint64_t{0}});
    measures.push_back({"synced_non_voting_followers", uint64_t{0}});  // they count as observers
    measures.push_back({"leader_uptime", count(Milliseconds(totals.leading))});
  }
  return {.values = std::move(measures),
          .timings = {{"readlatency", overview.traffic.reads},
                      {"updatelatency", overview.traffic.updates},
                      {"fsynctime", totals.syncs},
                      {"snapshottime", totals.snapshots},
                      {"election_time", totals.elections}}};
}

std::vector<Measure> MeasuresOf(const Overview& overview) {
  Measurements all = MeasurementsOf(overview);
  const auto ms = [](base::Duration taken) { return static_cast<uint64_t>(Milliseconds(taken)); };
  for (const auto& [name, timing] : all.timings) {
    const std::string suffix = name;
    all.values.push_back({"avg_" + suffix, timing.average_ms()});
    all.values.push_back({"min_" + suffix, ms(timing.min)});
    all.values.push_back({"max_" + suffix, ms(timing.max)});
    all.values.push_back({"cnt_" + suffix, timing.count});
    all.values.push_back({"sum_" + suffix, ms(timing.sum)});
  }
  return std::move(all.values);
}

std::vector<Setting> SettingsOf(const Overview& overview) {
  const Facts& facts = overview.facts;
  const auto disk_bytes = static_cast<int64_t>(facts.disk_bytes);
  return {
      {"clientPort", "client_port", int64_t{overview.port}},
      {"secureClientPort", nullptr, int64_t{overview.secure_port}},
      {"dataDir", "data_dir", facts.data_dir},
      {"dataDirSize", nullptr, disk_bytes},
      {"dataLogDir", "data_log_dir", facts.data_dir},
      {"dataLogSize", nullptr, int64_t{0}},  // included in dataDirSize
      // ZooKeeper's minimum session timeout is two ticks.
      {"tickTime", "tick_time", Milliseconds(overview.session_timeout_min) / 2},
      {"maxClientCnxns", "max_client_cnxns",
       static_cast<int64_t>(overview.connections_per_address_max)},
      {"minSessionTimeout", "min_session_timeout", Milliseconds(overview.session_timeout_min)},
      {"maxSessionTimeout", "max_session_timeout", Milliseconds(overview.session_timeout_max)},
      {"serverId", "server_id", static_cast<int64_t>(facts.server.value())},
  };
}

std::vector<std::pair<const char*, std::string>> EnvironmentOf(const Overview& overview) {
  std::vector<std::pair<const char*, std::string>> environment = {
      {"zookeeper.version", VersionOf(overview)}};
  utsname system{};
  if (uname(&system) == 0) {
    environment.emplace_back("host.name", system.nodename);
    environment.emplace_back("os.name", system.sysname);
    environment.emplace_back("os.arch", system.machine);
    environment.emplace_back("os.version", system.release);
  }
  return environment;
}

std::map<std::string, std::vector<model::SessionId>> WatchesOf(const Overview& overview) {
  std::map<WatcherId, model::SessionId> sessions;
  for (const ConnectionRow& row : overview.connections()) sessions[row.id] = row.session;
  std::map<std::string, std::vector<model::SessionId>> watched;
  overview.watches->ForEach([&](WatchTable::Kind, std::string_view path, WatcherId watcher) {
    if (overview.namespaces != nullptr && !acl::MayEnter(*overview.namespaces, path, {})) return;
    std::vector<model::SessionId>& of_path = watched[std::string(path)];
    if (of_path.empty() || of_path.back() != sessions[watcher])
      of_path.push_back(sessions[watcher]);
  });
  return watched;
}

}  // namespace pando::zookeeper
