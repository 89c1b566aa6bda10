#include "server/shared_settings.h"

#include <algorithm>
#include <cstddef>
#include <set>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "acl/scheme.h"
#include "base/quantity.h"

namespace pando::server {
namespace {

constexpr char kNotSet[] = "not set";

std::string SetOrNot(const std::string& value) { return value.empty() ? kNotSet : "set"; }

std::string ItemCount(size_t count) {
  return count == 0 ? kNotSet : absl::StrCat(count, count == 1 ? " item" : " items");
}

// Without the empty words.
std::string SortedList(const std::vector<std::string>& words) {
  std::set<std::string> sorted(words.begin(), words.end());
  sorted.erase("");
  return sorted.empty() ? kNotSet : absl::StrJoin(sorted, ",");
}

}  // namespace

std::map<std::string, std::string> SharedSettings(const Config& config) {
  using base::FormatBytes;
  using base::FormatDuration;
  const auto administrators =
      std::count_if(config.access.administrators.begin(), config.access.administrators.end(),
                    [](const model::AclEntry& entry) { return entry.identity != acl::kAnyone; });
  const std::set<zookeeper::Word> words(config.zookeeper_words.begin(),
                                        config.zookeeper_words.end());
  return {
      {"admin-connections", absl::StrCat(config.admin_connections)},
      {"admin-identity", ItemCount(static_cast<size_t>(administrators))},
      {"audit-include", config.audit_writes ? "writes" : kNotSet},
      {"audit-log", SetOrNot(config.audit_log)},
      {"changes-age", FormatDuration(config.changes_age)},
      {"changes-bytes", FormatBytes(config.changes_bytes)},
      {"container-lifetime", FormatDuration(config.container_lifetime)},
      {"digest-algorithm", acl::NameOf(config.access.digest_algorithm)},
      {"disk-reserve", FormatBytes(config.disk_reserve_bytes)},
      {"election-timeout", FormatDuration(config.election_timeout)},
      {"heartbeat-interval", FormatDuration(config.heartbeat_interval)},
      {"http-tls", config.http_uses_tls ? "on" : "off"},
      {"http-tls-client-ca", SetOrNot(config.http_client_ca)},
      {"listen-zookeeper-admin", config.zookeeper_admin ? "set" : kNotSet},
      {"listen-zookeeper-tls", config.zookeeper_tls ? "set" : kNotSet},
      {"max-connections", absl::StrCat(config.connections_max)},
      {"max-connections-per-address", absl::StrCat(config.connections_per_address_max)},
      {"max-connections-per-identity", absl::StrCat(config.connections_per_identity_max)},
      {"max-sessions", absl::StrCat(config.sessions_max)},
      {"max-sessions-per-address", absl::StrCat(config.sessions_per_address_max)},
      {"max-sessions-per-identity", absl::StrCat(config.sessions_per_identity_max)},
      {"max-tree-bytes", config.tree_bytes_derived ? kNotSet : FormatBytes(config.tree_bytes_max)},
      {"max-value-bytes", FormatBytes(config.value_bytes_max)},
      {"namespace-fairness", config.fair_namespaces ? "on" : "off"},
      {"peer-names", ItemCount(config.peer_names.size())},
      {"peer-tls-cert", SetOrNot(config.peer_tls.certificate)},
      {"peer-tls-crl", SetOrNot(config.peer_tls.crl)},
      {"peer-tls-verify-hosts", config.peer_tls.verify_hosts ? "on" : "off"},
      {"require-auth", SortedList(config.access.required_schemes)},
      {"sasl-keytab", SetOrNot(config.sasl.acceptor.keytab)},
      {"sasl-strip",
       SortedList({config.sasl.strip.host ? "host" : "", config.sasl.strip.realm ? "realm" : ""})},
      {"sasl-super-password", SetOrNot(config.sasl.super_password)},
      {"sasl-super-users", ItemCount(config.sasl.super_users.size())},
      {"sasl-users", SetOrNot(config.sasl.users_file)},
      {"scrub-interval", FormatDuration(config.scrub_interval)},
      {"self-repair", config.self_repair ? "on" : "off"},
      {"snapshot-interval", FormatDuration(config.snapshot_interval)},
      {"snapshot-wal-bytes", FormatBytes(config.snapshot_wal_bytes)},
      {"stall-timeout", FormatDuration(config.stall_timeout)},
      {"store-interval", FormatDuration(config.store_interval)},
      {"super-digest", SetOrNot(config.access.super_digest)},
      {"tls-cert", SetOrNot(config.client_tls.certificate)},
      {"tls-client-ca", SetOrNot(config.client_tls.ca)},
      {"tls-client-crl", SetOrNot(config.client_tls.crl)},
      {"wal-segment-bytes", FormatBytes(config.wal_segment_bytes)},
      {"watch-no-leader", FormatDuration(config.watch_no_leader)},
      {"zookeeper-enable", SortedList({config.zookeeper_reconfig ? "reconfig" : "",
                                       config.zookeeper_keeper ? "keeper" : ""})},
      {"zookeeper-max-session-timeout", FormatDuration(config.zookeeper_session_timeout_max)},
      {"zookeeper-min-session-timeout", FormatDuration(config.zookeeper_session_timeout_min)},
      {"zookeeper-reply-bytes", FormatBytes(config.zookeeper_reply_bytes)},
      {"zookeeper-words", ItemCount(words.size())},
  };
}

}  // namespace pando::server
