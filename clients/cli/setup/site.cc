#include "cli/setup/site.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/host_port.h"
#include "base/status.h"
#include "cli/connection/cluster_id.h"
#include "cli/connection/diagnosis.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/files/utf8_copy.h"
#include "cli/output/output.h"
#include "cli/setup/issuing.h"
#include "cli/setup/kubernetes.h"
#include "cli/setup/server_config.h"
#include "tls/pem.h"

namespace pando::cli::setup {
namespace {

// A certificate is valid from five minutes before it was issued. A withdrawal covers four of these,
// for issuers whose clocks are fast. The next certificate has the fifth, for servers with slow
// ones.
constexpr int64_t kWithdrawalMarginSeconds = 60;
constexpr std::chrono::seconds kHandshakeTimeMax{2};

absl::Status CheckProfileBelongs(const EnsembleFolder& folder, const std::string& file) {
  if (file.empty()) return absl::OkStatus();
  const Utf8Copy copy(file, tls::kPemFileBytesMax);
  const std::string id = ClusterIdInCertificate(tls::ReadPemFile(copy.path()).value_or(""));
  if (id.empty() || NameOneEnsemble(id, folder.layout.cluster_id)) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      "nothing was changed, because ", file, " belongs to another ensemble than the folder ",
      folder.dir, ": name that ensemble's folder with --dir"));
}

bool HasExpiredCertificate(const Site& site) {
  // The folder on Kubernetes lacks the servers' certificate, but cannot be an old copy either.
  if (site.folder.layout.IsOnKubernetes()) return true;
  return std::ranges::any_of(site.folder.hosts, [&](const auto& host) {
    const std::string file = In(In(site.folder.dir, host.second.Folder()), kCertificateFile);
    const auto certificate = FirstCertificateIn(ReadText(file).value_or(""));
    return certificate && certificate->not_after.ms < site.began_s * 1'000;
  });
}

// UNAVAILABLE: no server answers at once, or it has no ensemble.
absl::Status CheckEnsembleRuns(ConnectionOptions options) {
  options.waits = false;
  Connection connection(options);
  v1::StatusResponse status;
  absl::Status asked = AskStatus(&connection, &status);
  if (asked.ok() && connection.cluster() == 0)
    return absl::UnavailableError("it is not founded yet");
  if (!absl::IsUnavailable(asked)) return asked;
  // A connection that does not wait cannot tell a missing server from one with another CA.
  const absl::StatusOr<tls::Material> material = LoadTlsFiles(options.tls);
  if (!material.ok()) return material.status();
  for (const std::string& endpoint : options.endpoints) {
    const Obstacle obstacle =
        Diagnose(endpoint, options.tls, *material, Connection::Clock::now() + kHandshakeTimeMax);
    if (obstacle.kind == Obstacle::Kind::kNone) return absl::OkStatus();
    if (obstacle.kind == Obstacle::Kind::kTls) asked = absl::FailedPreconditionError(obstacle.text);
  }
  return asked;
}

// Returns what shows that the folder has missed a step of a rotation, or "".
std::string FindMissedStep(const Trust& trust, const v1::DescribeServerResponse& server) {
  if (server.peer_cas().empty()) return "";
  if (!trust.Knows(server.peer_cas())) return "trusts a CA that the folder lacks";
  if (trust.signing && !trust.old.empty() &&
      Fingerprints(server.peer_cas()).size() < Fingerprints(trust.ForServers()).size() &&
      HasCa(server.certificate(), *trust.signing)) {
    return "has dropped a CA that the folder still trusts";
  }
  if (trust.signing && trust.next && HasCa(server.certificate(), *trust.next)) {
    return "has a certificate of the CA with which the folder does not sign yet";
  }
  return "";
}

absl::Status CheckFolderBelongs(const EnsembleFolder& folder, const RunningEnsemble& running) {
  if (!NameOneEnsemble(running.cluster_id, folder.layout.cluster_id)) {
    return absl::FailedPreconditionError(
        absl::StrCat("nothing was changed, because ", folder.dir, " is the folder of the ensemble ",
                     folder.layout.cluster_id, ", and the servers belong to ", running.cluster_id));
  }
  for (const auto& [id, server] : running.servers) {
    const std::string missed =
        server.description.ok() ? FindMissedStep(folder.trust, *server.description) : "";
    if (missed.empty()) continue;
    return absl::FailedPreconditionError(absl::StrCat("nothing was changed, because server ", id,
                                                      " ", missed, ": ",
                                                      DeliveryOf(folder).if_folder_is_behind));
  }
  return absl::OkStatus();
}

// Releases before 0.5.0 have kept no record, and a command may have ended before it wrote one. Then
// only the namespaces show the applications. A root is a top node that its members do not own.
void AddUnrecordedApplications(const Layout& layout, const RunningEnsemble& running,
                               Record* record) {
  for (const auto& [path, space] : running.namespaces) {
    const std::string name = path.substr(1);
    if (CheckApplicationName(name).ok() &&
        HasMember(space, layout.Subject(CommonNameOfApp(name)))) {
      const Application found = {.paths = {}, .has_root = !space.members_own_top_node()};
      record->applications.emplace(name, found).first->second.paths.insert(path);
    }
  }
}

// Removes the hosts that are withdrawn, and those whose id or name a member has taken.
void DropObsoleteHosts(const std::map<int64_t, std::string>& members, EnsembleFolder* folder) {
  std::erase_if(folder->hosts, [&](const auto& entry) {
    const std::string subject = folder->layout.Subject(CommonNameOfServer(entry.first));
    const bool is_obsolete =
        WithdrawnUntil(folder->withdrawn, subject) != 0 ||
        std::ranges::any_of(members, [&](const auto& member) {
          return (member.first == entry.first) != (member.second == entry.second.name);
        });
    if (!is_obsolete) return false;
    Note(absl::StrCat(entry.second.name, " is withdrawn or replaced, so it gets no folder"));
    folder->Remove(entry.second.Folder());
    return true;
  });
}

void TakePods(Site* site) {
  const std::string domain = "." + ServiceHost(site->folder.layout, "-peers");
  site->folder.pods.clear();
  for (const auto& [id, server] : site->running->servers) {
    const std::string host = base::SplitHostPort(server.member.addresses().peer()).host;
    if (host.ends_with(domain)) site->folder.pods.push_back(host);
  }
  if (!site->folder.pods.empty()) return;
  // The members call each other by other names, but in the chart, pod N is server N.
  for (const auto& [id, server] : site->running->servers) {
    site->folder.pods.push_back(absl::StrCat(site->folder.layout.release, "-", id, domain));
  }
}

// Names each setting with which `server` runs and which its host's folder lacks. The folder takes
// them over only if it is not their source yet: it is of an earlier release, or is adopting them.
void CompareSettings(EnsembleFolder* folder, int64_t id, const RunningServer& server) {
  Host& host = folder->hosts.at(id);
  const std::string dir = In(folder->dir, host.Folder());
  const Settings running = server.settings();
  Settings differing = SettingsOfHost(folder->layout, id, host.name, running);
  std::erase_if(differing, [&](const auto& setting) {
    const std::string own = FindSetting(host.config, setting.first);
    return !IsInheritedSetting(setting.first) || own == setting.second ||
           own == ValueOf(running, setting.first);
  });
  if (differing.empty()) return;
  const bool takes_over = !folder->layout.has_settings || IsPresent(In(dir, kProfileBeforeFile));
  if (takes_over) {
    host.config = WithSettings(host.config, differing);
    folder->Put(In(host.Folder(), kServerConfigFile), host.config);
  }
  Note(absl::StrCat(
      In(dir, kServerConfigFile), takes_over ? " takes over " : " differs in ",
      absl::StrJoin(differing, ", ", [](std::string* out, const auto& one) { *out += one.first; }),
      " from server ", id,
      takes_over ? ""
                 : ": install that folder with --replace, or put the server's values into it"));
}

absl::Status TakeMembers(Site* site) {
  EnsembleFolder& folder = site->folder;
  std::map<int64_t, std::string> members;
  std::set<std::string> names;
  for (const auto& [id, server] : site->running->servers) {
    const absl::StatusOr<std::string> name =
        ParseHost(base::SplitHostPort(server.member.addresses().peer()).host);
    if (!name.ok())
      return base::Annotate(name.status(), absl::StrCat("the peer address of server ", id));
    if (!names.insert(*name).second) {
      return absl::FailedPreconditionError(
          absl::StrCat("several members are on ", *name, ", but each needs a host of its own"));
    }
    members[id] = folder.record.hosts[id] = *name;
  }
  DropObsoleteHosts(members, &folder);
  for (const auto& [id, host] : folder.hosts) folder.record.hosts.emplace(id, host.name);
  folder.layout.last_id = std::max(folder.layout.last_id, folder.record.hosts.rbegin()->first);
  bool all_have_answered = true;
  for (const auto& [id, name] : members) {
    const RunningServer& server = site->running->servers.at(id);
    if (!folder.hosts.contains(id))
      site->PutJoiningHost(id, name, server.description.ok() ? server.settings() : folder.settings);
    if (server.description.ok()) CompareSettings(&folder, id, server);
    all_have_answered = all_have_answered && server.description.ok();
  }
  if (all_have_answered && !std::exchange(folder.layout.has_settings, true))
    folder.Put(kLayoutFile, LayoutText(folder.layout));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Site> Site::Open(const SiteOptions& options, WithoutServers without_servers) {
  absl::StatusOr<EnsembleFolder> opened = EnsembleFolder::Open(options.dir);
  if (!opened.ok()) return opened.status();
  PANDO_RETURN_IF_ERROR(CheckProfileBelongs(*opened, options.certificate_file));
  Site site{.folder = *std::move(opened), .running = nullptr, .timeout = options.timeout};
  absl::StatusOr<ConnectionOptions> admin =
      site.AdminOptions(&site.folder.trust.Signer(), site.folder.trust.ForClients());
  if (!admin.ok()) return admin.status();
  const bool names_other_servers =
      !options.endpoints.empty() &&
      std::ranges::find_first_of(options.endpoints, admin->endpoints) == options.endpoints.end();
  if (!options.endpoints.empty()) admin->endpoints = options.endpoints;
  if (admin->endpoints.empty()) {
    return absl::FailedPreconditionError(In(options.dir, "hosts") +
                                         " has no host: name a server with --endpoints");
  }
  if (names_other_servers) without_servers = WithoutServers::kNever;

  auto running = std::make_unique<RunningEnsemble>(*admin);
  const absl::Status runs =
      without_servers == WithoutServers::kNever ? absl::OkStatus() : CheckEnsembleRuns(*admin);
  const absl::Status read = runs.ok() ? running->Read() : runs;
  if (!read.ok()) {
    const bool is_broken = runs.ok() || HasExpiredCertificate(site);
    if (!absl::IsUnavailable(runs) && without_servers != WithoutServers::kAlsoIfRefused &&
        (without_servers != WithoutServers::kAlsoIfBroken || !is_broken)) {
      return base::Annotate(read,
                            absl::StrCat("cannot read the ensemble with the folder ", options.dir));
    }
    Note(absl::StrCat("going by ", options.dir,
                      " alone, because the ensemble cannot be read: ", read.message()));
    return site;
  }
  PANDO_RETURN_IF_ERROR(CheckFolderBelongs(site.folder, *running));
  site.running = std::move(running);
  PANDO_RETURN_IF_ERROR(site.TakeRunningState());
  return site;
}

absl::StatusOr<ConnectionOptions> Site::AdminOptions(Issuer* signer,
                                                     const std::string& trusted) const {
  const auto file =
      FileInMemory(SignUnwithdrawn(folder, signer, "admin", TimeOfWithdrawal("admin")) + trusted);
  if (!file.ok()) return file.status();
  return ConnectionOptions{.endpoints = DeliveryOf(folder).admin_endpoints,
                           .timeout = timeout,
                           .credentials = {folder.credential},
                           .tls = {.files = {.certificate = *file, .key = *file, .ca = *file}}};
}

int64_t Site::TimeOfWithdrawal(const std::string& name) const {
  const int64_t last_s = WithdrawnUntil(folder.withdrawn, folder.layout.Subject(name));
  return std::max(began_s - kWithdrawalMarginSeconds, last_s == INT64_MAX ? 0 : last_s + 1);
}

absl::Status Site::TakeRunningState() {
  absl::StatusOr<Record> record = Record();
  if (running->record_version) record = ParseRecord(running->record_text, running->cluster_id);
  if (!record.ok()) return record.status();
  record->applications.merge(folder.record.applications);
  record->administrators.merge(folder.record.administrators);
  AddUnrecordedApplications(folder.layout, *running, &*record);
  folder.record = *std::move(record);
  Settings of_servers;
  for (const auto& [id, server] : running->servers) {
    if (!server.description.ok()) continue;
    folder.PutWithdrawals(WithdrawalsOf(server.description->withdrawals()));
    of_servers.merge(server.settings());
  }
  folder.ForgetRetired();
  if (!of_servers.empty()) folder.settings = std::move(of_servers);
  if (!folder.layout.IsOnKubernetes()) return TakeMembers(this);
  TakePods(this);
  return absl::OkStatus();
}

void Site::PutJoiningHost(int64_t id, const std::string& name, const Settings& model) {
  Settings settings = SettingsOfHost(folder.layout, id, name, model);
  std::map<int64_t, std::string> peers;
  bool votes = true;
  if (running != nullptr) {
    for (const auto& [other, server] : running->servers) {
      peers[other] = server.member.addresses().peer();
      if (other == id)
        votes = server.member.role() == v1::MEMBER_ROLE_VOTER || server.member.becomes_voter();
    }
  } else {
    for (const auto& [other, host] : folder.hosts)
      peers[other] = FindSetting(host.config, "advertise-peer");
  }
  if (const auto own = peers.extract(id)) {
    settings["advertise-peer"] = own.mapped();
    settings["listen-peer"] = ListenAddress(name, own.mapped());
  }
  if (!peers.empty()) {
    settings["join"] =
        absl::StrJoin(peers, ",", [](std::string* out, const auto& peer) { *out += peer.second; });
    settings["join-as"] = votes ? "voter" : "learner";
  }
  folder.hosts[id] = {.name = name, .config = ServerConfigText(settings)};
}

absl::Status Site::Finish(const std::string& message) {
  folder.CompleteWithdrawals();
  return DeliveryOf(folder).deliver(folder, message);
}

}  // namespace pando::cli::setup
