#include "cli/doctor/restore_warnings.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "acl/scheme.h"
#include "acl/withdrawal.h"
#include "cli/certs/authority.h"
#include "cli/doctor/examination.h"
#include "cli/doctor/folder_withdrawals.h"
#include "cli/doctor/tree_access.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/output/output.h"
#include "cli/setup/server_config.h"
#include "cli/setup/withdrawal_file.h"
#include "cli/snapshot/snapshot_save.h"
#include "cli/subtree/reads.h"
#include "codec/record.h"
#include "codec/snapshot.h"
#include "codec/withdrawals.h"
#include "tls/ca_name.h"
#include "tls/certificate.h"

namespace pando::cli::doctor {
namespace {

struct RulesOfBackup {
  bool has_open_root = false;
  model::Withdrawals withdrawals;
  uint64_t machine_version = 0;
  setup::Settings settings;  // empty: the backup has no record of them
  // A backup that could not record the settings has those of an earlier backup.
  int64_t settings_time_ms = 0;
};

absl::StatusOr<RulesOfBackup> ReadRulesOfBackup(const BackupSource& backup) {
  const std::string root_key = codec::NodeKey("/");
  const std::string withdrawals_key = codec::NodeKey(model::kWithdrawalsPath);
  const std::string settings_key = codec::NodeKey(kSettingsPath);
  const std::string version_key = codec::ScalarKey(codec::kVersionScalar);
  RulesOfBackup rules;
  // A backup has its ACLs before its nodes.
  std::map<codec::AclId, bool> is_open = {{0, true}};
  codec::SnapshotDecoder decoder([&](std::string_view key, std::string_view value) {
    model::Acl acl;
    codec::NodeRecord node;
    uint64_t version = 0;
    if (const auto id = codec::ParseAclKey(key); id && codec::DecodeAcl(value, &acl)) {
      is_open[*id] = LetsEveryoneWrite(acl);
    } else if (key == version_key && codec::DecodeNumber(value, &version)) {
      rules.machine_version = version;
    } else if (key == root_key && codec::DecodeNode(value, &node)) {
      rules.has_open_root = is_open[node.acl];
    } else if (key == withdrawals_key && codec::DecodeNode(value, &node)) {
      rules.withdrawals =
          codec::DecodeWithdrawals(node.data.value_or("")).value_or(model::Withdrawals());
    } else if (key == settings_key && codec::DecodeNode(value, &node)) {
      rules.settings_time_ms = node.mtime.ms;
      const Json all = Json::parse(node.data.value_or(""), nullptr, /*allow_exceptions=*/false);
      for (const auto& one : all.items()) {
        if (one.value().is_string()) rules.settings[one.key()] = one.value();
      }
    }
    return absl::OkStatus();
  });
  PANDO_RETURN_IF_ERROR(backup.Read([&](std::string_view part) { return decoder.Feed(part); }));
  return rules;
}

// The descriptions by server id. A server that has not answered has an empty one.
using Descriptions = std::map<int64_t, v1::DescribeServerResponse>;

std::map<int64_t, tls::Certificate> CertificatesOfServers(const Descriptions& servers,
                                                          const RestorePlan& plan) {
  std::map<int64_t, tls::Certificate> certificates;
  for (const auto& [id, server] : servers) {
    if (const auto found = FirstCertificateIn(server.certificate())) certificates[id] = *found;
  }
  if (certificates.empty()) return certificates;
  // The certificates of silent servers are guessed from a known one. `pando init` issues all of
  // them together, and their subjects differ only in the server's id.
  const auto [known_id, known] = *certificates.begin();
  const auto name_of = [](int64_t id) { return absl::StrCat("CN=server-", id, ","); };
  if (!known.subject.starts_with(name_of(known_id))) return certificates;
  for (const int64_t id : plan.silent) {
    certificates[id] = known;
    certificates[id].subject =
        absl::StrReplaceAll(known.subject, {{name_of(known_id), name_of(id)}});
  }
  return certificates;
}

bool MayFoundClosedRoot(const Descriptions& servers) {
  return std::ranges::any_of(servers, [](const auto& server) {
    const auto& settings = server.second.settings();
    const auto found = settings.find("closed-root");
    return !server.second.has_header() || (found != settings.end() && found->second == "on");
  });
}

bool WithdrawsCaOfServer(const model::Withdrawals& all, const v1::DescribeServerResponse& server) {
  const tls::Material trust = {
      .certificate_pem = "", .key_pem = "", .ca_pem = server.peer_cas(), .own = {}};
  return std::ranges::any_of(tls::TrustedIssuers(server.certificate(), trust), [&](const auto& ca) {
    return acl::Covers(all, {{acl::kX509Scheme, tls::CaNameOf(ca.get())}});
  });
}

// Both sets of settings are rewritten for the same host, so that addresses are compared only by
// their ports.
std::string WarnOfOtherSettings(const RulesOfBackup& rules, const Descriptions& servers) {
  const setup::Settings& saved = rules.settings;
  std::set<std::string> lines;
  for (const auto& [id, server] : servers) {
    if (saved.empty() || server.settings().empty()) continue;
    setup::Settings now =
        setup::SettingsOfHost({}, id, "::1", {server.settings().begin(), server.settings().end()});
    for (const auto& [name, value] : setup::SettingsOfHost({}, id, "::1", saved)) {
      if (saved.contains(name) && setup::ValueOf(now, name) != value)
        lines.insert(base::Printable(absl::StrCat(name, " = ", saved.at(name))));
      now.erase(name);
    }
    now.erase("super-digest");
    for (const auto& added : now) lines.insert(base::Printable(added.first) + " was not set");
  }
  if (lines.empty()) return "";
  return "- A server has OTHER SETTINGS than those in the backup, which were recorded at " +
         TimeText(rules.settings_time_ms) + ":\n    " + absl::StrJoin(lines, "\n    ") + "\n";
}

// Warns of another founding with a related cluster id. The plan's text reports an unrelated id.
std::string WarnOfOtherFounding(const RestoreTarget& target, const BackupSource& backup) {
  if (!target.founding || !target.founding->time) return "";
  const absl::StatusOr<Ancestry> ancestry =
      ReadAncestry([&](const TakeBytes& take) { return backup.Read(take); });
  if (!ancestry.ok() || !AreRelated(ancestry->cluster.value(), target.cluster) ||
      IsOfFounding(*ancestry, target)) {
    return "";
  }
  return absl::StrCat("- The backup is of ANOTHER FOUNDING, of ", TimeText(ancestry->founded.ms),
                      ". The servers' data is of one of ", TimeText(target.founding->time->ms),
                      ".\n  That is as it should be if you have set them up again after a loss.\n");
}

}  // namespace

std::optional<Founding> AskFounding(const Connection& connection, const RestorePlan& plan) {
  if (plan.cluster() == 0) return std::nullopt;
  Founding founding;
  for (const auto& [id, server] : plan.servers) {
    if (server.cluster() == plan.cluster())
      founding.storages.emplace_back(server.status.server().storage_id());
  }
  ConnectionOptions options = OptionsForAnyServer(connection, plan.servers.at(plan.first));
  options.timeout = std::min(options.timeout, kMemberTimeMax);
  Connection first(options);
  if (const auto root = FetchNode(&first, "/", /*without_data=*/true); root.ok())
    founding.time = base::WallTime{root->stat().ctime_ms()};
  return founding;
}

absl::StatusOr<RestoreWarnings> WarnOfRestore(const Connection& connection,
                                              const std::string& profile, const RestorePlan& plan,
                                              const RestoreTarget& target,
                                              const BackupSource& backup) {
  const absl::StatusOr<RulesOfBackup> rules = ReadRulesOfBackup(backup);
  if (!rules.ok()) return rules.status();
  PANDO_RETURN_IF_ERROR(CheckServersHaveWithdrawals(connection, profile, rules->withdrawals));
  // These two are asked only of a server with data. Without an answer, the root counts as closed.
  absl::StatusOr<model::Acl> root;
  absl::StatusOr<v1::ListMembersResponse> members;
  if (plan.cluster() != 0) {
    Connection first(OptionsForAnyServer(connection, plan.servers.at(plan.first)));
    root = FetchAcl(&first, "/");
    members = FetchMembers(&first);
  }
  Descriptions servers;
  for (const auto& [id, server] : plan.servers) {
    Connection to_server(OptionsForAnyServer(connection, server));
    servers[id] = AskDescription(&to_server).value_or(v1::DescribeServerResponse());
  }
  std::string text = WarnOfOtherFounding(target, backup) + WarnOfOtherSettings(*rules, servers);
  bool opens_root = false;
  if (rules->has_open_root && !(root.ok() && LetsEveryoneWrite(*root))) {
    opens_root = plan.cluster() != 0 || MayFoundClosedRoot(servers);
    text +=
        "- The backup's root is OPEN: every client that connects can then change it. To close it, "
        "run\n  `pando acl set / world:anyone:r` afterwards, and see `pando doctor` for the rest "
        "of the tree.\n";
  }
  if (WithdrawsCaOfServer(rules->withdrawals, servers.at(plan.first))) {
    text +=
        "- The backup SHUTS OUT all servers and clients, because it has their CA as withdrawn. "
        "First install\n  the files from after the last `pando rotate-ca`, or make new ones with "
        "`pando rotate-ca --at-once`.\n";
  }
  for (const auto& [id, certificate] : CertificatesOfServers(servers, plan)) {
    const int64_t until_s = setup::WithdrawnUntil(rules->withdrawals, certificate.subject);
    if (until_s == 0 || certificate.not_before.ms / 1'000 > until_s) continue;
    absl::StrAppend(&text, "- The backup SHUTS OUT server ", id,
                    ", whose certificate it has as withdrawn. Replace that server first\n  by "
                    "one with a new id (docs/disaster-recovery.md, Replace a host).\n");
  }
  if (!members.ok()) return RestoreWarnings{text, opens_root};
  for (const v1::Member& member : members->members()) {
    const auto version_max = static_cast<uint64_t>(member.machine_version_max());
    if (version_max == 0 || version_max >= rules->machine_version) continue;
    absl::StrAppend(&text, "- The backup SHUTS OUT server ", member.id(),
                    " unless that runs a release with version ", rules->machine_version,
                    " of the state machine.\n  It has reported version ", version_max,
                    ", so upgrade it first. If it has that release already, the restore makes its "
                    "upgrade FINAL.\n");
  }
  return RestoreWarnings{text, opens_root};
}

}  // namespace pando::cli::doctor
