#include "cli/setup/adoption.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "base/host_name.h"
#include "base/host_port.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/output/output.h"
#include "cli/output/progress.h"
#include "cli/setup/issuing.h"
#include "cli/setup/kubernetes.h"
#include "cli/setup/profile.h"
#include "cli/setup/tree_access.h"
#include "cli/snapshot/snapshot_save.h"

namespace pando::cli::setup {
namespace {

constexpr char kFirstBackupFile[] = "before-adoption.snapshot";

absl::Status CheckCanBeAdopted(Site* site, const Consent& consent) {
  const Settings& settings = site->folder.settings;
  if (settings.empty()) {
    return base::Annotate(AskDescription(&site->running->connection).status(),
                          "cannot adopt this server");
  }
  const Layout& layout = site->folder.layout;
  for (const auto& [id, server] : site->running->servers) {
    const std::string host =
        base::CanonicalHost(base::SplitHostPort(server.member.addresses().peer()).host);
    if (!layout.IsOnKubernetes() || host.ends_with("." + ServiceHost(layout, "-peers"))) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "server ", id, " is on ", host, ", but --kubernetes and --cluster-domain name the pods of ",
        ServiceHost(layout, "-peers")));
  }
  for (const char* flag : {"tls-client-crl", "peer-tls-crl"}) {
    if (ValueOf(settings, flag).empty()) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "remove --", flag,
        " from the servers first: it would refuse the new CA, which has no revocation list"));
  }
  if (const std::string schemes = ValueOf(settings, "require-auth"); schemes == "sasl") {
    return absl::FailedPreconditionError(
        "add x509 to --require-auth of the servers first, or they would refuse all profiles");
  }
  if (ValueOf(settings, "tls-cert").empty() || !ValueOf(settings, "tls-client-ca").empty())
    return absl::OkStatus();
  return consent(
      "The servers will demand a certificate of each client with TLS. Today's clients have none, "
      "and will be shut out until `pando add-app` gives them one.\n");
}

// The servers have only one superuser with a password.
absl::Status KeepSuperuser(EnsembleFolder* folder, const std::vector<std::string>& credentials,
                           const Consent& consent) {
  const std::string digest = ValueOf(folder->settings, "super-digest");
  if (digest.empty()) return absl::OkStatus();
  for (const std::string& credential : credentials) {
    if (!credential.starts_with("digest:") || DigestFor(folder->settings, credential) != digest)
      continue;
    folder->credential = credential;
    return absl::OkStatus();
  }
  return consent(absl::StrCat(
      "A new superuser will replace ", base::Quoted(digest.substr(0, digest.find(':'))),
      ". To keep that one, give this command its password with --auth-file.\n"));
}

// The command runs in a server's pod, so it can read that server's key.
absl::Status KeepCertificateOfPods(EnsembleFolder* folder) {
  const absl::StatusOr<tls::Material> material =
      tls::Load({.certificate = ValueOf(folder->settings, "tls-cert"),
                 .key = ValueOf(folder->settings, "tls-key"),
                 .ca = ""});
  if (!material.ok())
    return base::Annotate(material.status(), "run this command in a server's pod");
  folder->Put(kCaFile, folder->trust.ForServers());
  folder->Put(kKeyFile, material->key_pem);
  folder->Put(kCertificateFile, material->certificate_pem);
  folder->Put(kClientTrustFile, folder->trust.ForClients());
  return absl::OkStatus();
}

absl::Status MakeTrust(Site* site, const OwnCa& own, const tls::Material& given) {
  EnsembleFolder& folder = site->folder;
  absl::StatusOr<Issuer> issuer = MakeIssuer(own, folder.layout.Organization());
  if (!issuer.ok()) return issuer.status();
  PANDO_RETURN_IF_ERROR(CheckIsNotWithdrawn(folder.withdrawn, *issuer));
  Trust& trust = folder.trust;
  for (const auto& [id, server] : site->running->servers) {
    if (server.description.ok())
      trust.old += server.description->client_cas() + server.description->peer_cas();
  }
  PANDO_RETURN_IF_ERROR(KeepNamesOfServers(site));
  const bool has_certificate = !ValueOf(folder.settings, "tls-cert").empty();
  if (!has_certificate && trust.old.empty()) {
    trust.signing = *std::move(issuer);
    return absl::OkStatus();
  }
  if (has_certificate && given.ca_pem.empty()) {
    return absl::InvalidArgumentError(
        "the servers have certificates, so name their CA with --tls-ca or --profile");
  }
  trust.next = *std::move(issuer);
  trust.AddStep("adopts", trust.old);
  // The new profiles need the CAs of the servers' certificates, but the servers trust no more than
  // before.
  const std::string for_clients = WithoutCertificates(
      given.ca_pem, Fingerprints(trust.old + given.certificate_pem.substr(
                                                 0, given.certificate_pem.find("-----BEGIN", 1))));
  trust.AddStep("drops", for_clients);
  trust.old += for_clients;
  return folder.layout.IsOnKubernetes() ? KeepCertificateOfPods(&folder) : absl::OkStatus();
}

// With these, `pando install` asks a server that lacks the folder whether it may restart.
void PutProfilesBefore(Site* site, const ConnectionOptions& given, const tls::Material& material) {
  for (const auto& [id, host] : site->folder.hosts) {
    const std::string& address = site->running->servers.at(id).member.addresses().client();
    const std::string tls = absl::StrCat("tls-server-name = ", host.name, "\n", material.key_pem,
                                         material.certificate_pem, material.ca_pem);
    site->folder.Put(
        In(host.Folder(), kProfileBeforeFile),
        ProfileText({address}, given.credentials, given.tls.on() ? tls : "tls = off\n"));
  }
}

// A single server may know no name of its own.
absl::Status NameSingleServer(RunningEnsemble* running, const std::vector<std::string>& hosts) {
  if (hosts.empty()) return absl::OkStatus();
  if (hosts.size() > 1 || running->servers.size() > 1) {
    return absl::InvalidArgumentError(
        "--adopt takes a HOST only for a single server: an ensemble knows its hosts, and --name "
        "adds names");
  }
  PANDO_RETURN_IF_ERROR(ParseHost(hosts.front()).status());
  v1::ServerAddresses* const addresses =
      running->servers.begin()->second.member.mutable_addresses();
  addresses->set_peer(AtHost(*ParseHost(hosts.front()), addresses->peer().empty()
                                                            ? ListenSetting({}, "peer")
                                                            : addresses->peer()));
  return absl::OkStatus();
}

std::string HowToGoOn(const EnsembleFolder& folder) {
  const char* const then = folder.trust.signing
                               ? "Then give each application its credentials with `pando add-app`, "
                                 "and run `pando init --adopt` again.\n"
                               : "Only then hand out the new profiles, add the missing ones with "
                                 "`pando add-app`, and go on with `pando rotate-ca`.\n";
  if (folder.layout.IsOnKubernetes()) {
    return absl::StrCat("Upgrade the release with init.enabled=true,backup.enabled=true",
                        folder.trust.signing ? ",tls.optional=true" : "", ".\n", then);
  }
  return absl::StrCat("Keep ", folder.dir,
                      " safe: it has a backup, the CA's key and the administrator's password.\n",
                      DeliveryOf(folder).how_to_install, then);
}

absl::Status AdoptInto(EnsembleFolder begun, const InitOptions& options,
                       const ConnectionOptions& given, const Consent& consent) {
  Site site{.folder = std::move(begun),
            .running = std::make_unique<RunningEnsemble>(given),
            .timeout = given.timeout};
  EnsembleFolder& folder = site.folder;
  RunningEnsemble& running = *site.running;
  PANDO_RETURN_IF_ERROR(running.Read());
  PANDO_RETURN_IF_ERROR(NameSingleServer(&running, options.hosts));
  folder.layout.cluster_id = running.cluster_id;
  PANDO_RETURN_IF_ERROR(site.TakeRunningState());
  PANDO_RETURN_IF_ERROR(CheckCanBeAdopted(&site, consent));
  PANDO_RETURN_IF_ERROR(KeepSuperuser(&folder, given.credentials, consent));
  const absl::StatusOr<tls::Material> material = LoadTlsFiles(given.tls);
  if (!material.ok()) return material.status();
  PANDO_RETURN_IF_ERROR(MakeTrust(&site, options.own_ca, *material));
  folder.trust.AddStep(kAdoptionBegins);
  if (PutSecuringChanges(&site, Securing::kTrust)) PutProfilesBefore(&site, given, *material);
  folder.settings["super-digest"] = DigestFor(folder.settings, folder.credential);
  PANDO_RETURN_IF_ERROR(IssueAll(&folder));
  folder.PutTrust();
  return site.Finish(HowToGoOn(folder));
}

absl::Status CheckAllHaveBegun(Site* site) {
  Trust& trust = site->folder.trust;
  if (trust.next || !trust.old.empty()) {
    return absl::FailedPreconditionError(
        "the servers still trust two CAs: go on with `pando rotate-ca` first");
  }
  for (const auto& [id, server] : site->running->servers) {
    if (server.description.ok() && HasCa(server.description->certificate(), trust.Signer()))
      continue;
    return absl::FailedPreconditionError(
        absl::StrCat("nothing was changed, because server ", id,
                     " has not shown that it has its certificate of ", site->folder.dir,
                     server.description.ok() ? "" : ": ", server.description.status().message()));
  }
  return absl::OkStatus();
}

absl::Status ConfirmClosingPlaintext(const Site& site, const Consent& consent) {
  std::string found;
  for (const auto& [id, server] : site.running->servers) {
    for (const auto& port : server.description->plaintext_connections()) {
      // Servers and the kubelet use TLS by themselves as soon as it is demanded.
      const bool may_stay =
          port.first == "peer" || (port.first == "http" && site.folder.layout.IsOnKubernetes()) ||
          (port.first == "zookeeper" && HasApplicationWithPassword(site.folder.record));
      if (port.second > 0 && !may_stay)
        absl::StrAppend(&found, "  ", port.second, " at the ", port.first, " port of server ", id,
                        "\n");
    }
  }
  if (found.empty()) return absl::OkStatus();
  return consent(
      "These connections have no TLS, and will be shut out. `pando session ls` shows their "
      "clients.\n" +
      found);
}

}  // namespace

absl::Status BeginAdoption(const InitOptions& options, ConnectionOptions given,
                           const Consent& consent) {
  absl::StatusOr<EnsembleFolder> folder = BeginFolder(options, consent);
  if (!folder.ok()) return folder.status();
  given.stale = false;
  const auto adopt = [&] { return AdoptInto(*std::move(folder), options, given, consent); };
  if (options.layout.IsOnKubernetes()) return adopt();
  return FillNewFolder(options.dir, [&] {
    Connection connection(given);
    Progress progress(0);
    const auto saved = SaveSnapshot(&connection, SaveFrom::kEnsemble,
                                    In(options.dir, kFirstBackupFile), &progress);
    return saved.ok() ? adopt() : saved.status();
  });
}

absl::Status EndAdoption(Site* site, const Consent& consent) {
  EnsembleFolder& folder = site->folder;
  PANDO_RETURN_IF_ERROR(CheckAllHaveBegun(site));
  PANDO_RETURN_IF_ERROR(ConfirmClosingPlaintext(*site, consent));
  PANDO_RETURN_IF_ERROR(CloseTree(site, consent));
  PANDO_RETURN_IF_ERROR(site->running->WriteRecord(folder.record));
  if (folder.layout.IsOnKubernetes()) {
    return site->Finish("The tree is closed. Upgrade the release with tls.optional=false.\n");
  }
  if (!PutSecuringChanges(site, Securing::kDemandTls)) {
    return site->Finish("The tree is closed, and the servers demand certificates.\n");
  }
  for (const auto& [id, host] : folder.hosts) PANDO_RETURN_IF_ERROR(IssueHost(&folder, id));
  return site->Finish(
      "The tree is closed, and with the new folders the servers demand certificates.\n" +
      DeliveryOf(folder).how_to_install);
}

absl::Status KeepNamesOfServers(Site* site) {
  Layout& layout = site->folder.layout;
  std::set<std::string> names(layout.names.begin(), layout.names.end());
  for (const auto& [id, server] : site->running->servers) {
    if (!server.description.ok()) continue;
    const auto certificate = FirstCertificateIn(server.description->certificate());
    if (!certificate) continue;
    for (const std::string& name : certificate->names) {
      if (!name.ends_with(layout.PeerDomain())) names.insert(name);
    }
  }
  for (const auto& [id, host] : site->folder.hosts) names.erase(host.name);
  layout.names.assign(names.begin(), names.end());
  return CheckLayout(layout);
}

void PutChanges(EnsembleFolder* folder, int64_t id, const Settings& changes) {
  Host& host = folder->hosts.at(id);
  host.config = WithSettings(host.config, changes);
  // With this first line, newer changes are the greater text.
  const std::string head = absl::StrCat("# ", PreciseTimeText(absl::ToUnixMillis(absl::Now())),
                                        ": `pando install` gives the server these settings, unless "
                                        "it has had these or newer ones.\n");
  folder->Put(In(host.Folder(), kChangesFile), WithSettings(head, changes));
}

absl::Status AddChanges(EnsembleFolder* folder, int64_t id, Settings changes) {
  const Host& host = folder->hosts.at(id);
  const absl::StatusOr<std::string> earlier =
      ReadOptionalText(In(In(folder->dir, host.Folder()), kChangesFile));
  if (!earlier.ok()) return earlier.status();
  for (const auto& [name, value] : ParseSettings(*earlier)) {
    if (FindSetting(host.config, name) == value) changes.emplace(name, value);
  }
  PutChanges(folder, id, changes);
  return IssueHost(folder, id);
}

bool PutSecuringChanges(Site* site, Securing stage) {
  EnsembleFolder& folder = site->folder;
  bool has_changes = false;
  for (auto& [id, host] : folder.hosts) {
    // A later stage begins only when all servers have the first.
    if (stage != Securing::kTrust) folder.Remove(In(host.Folder(), kProfileBeforeFile));
    const auto server = site->running->servers.find(id);
    Settings now = ParseSettings(host.config);
    if (server != site->running->servers.end()) {
      // After a move, only the server of this machine can be asked. The others are taken to be
      // like it, with the ports that the membership has.
      const v1::ServerAddresses& addresses = server->second.member.addresses();
      now = server->second.settings();
      if (now.empty()) {
        now = folder.settings;
        for (const auto& [port, address] : Settings{{"client", addresses.client()},
                                                    {"peer", addresses.peer()},
                                                    {"http", addresses.http()}}) {
          now.erase("advertise-" + port);
          const bool is_admin_port =
              ValueOf(now, "listen-" + port) == ValueOf(now, "listen-zookeeper-admin") &&
              now.contains("listen-" + port);
          if (!address.empty() && !is_admin_port) now["listen-" + port] = address;
        }
      }
    }
    const Settings changes = SecuringChanges(folder, host.name, now, stage);
    if (changes.empty()) continue;
    if (server != site->running->servers.end() && !server->second.description.ok()) {
      Note(absl::StrCat("server ", id, " has not reported its settings, so its folder assumes ",
                        "those of the others, and installing it restarts that server: ",
                        server->second.description.status().message()));
    }
    PutChanges(&folder, id, changes);
    has_changes = true;
  }
  return has_changes;
}

}  // namespace pando::cli::setup
