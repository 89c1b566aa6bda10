#include "cli/setup/issuing.h"

#include <ctime>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/host_name.h"
#include "base/status.h"
#include "cli/output/output.h"
#include "cli/setup/java_client.h"
#include "cli/setup/kubernetes.h"
#include "cli/setup/profile.h"
#include "tls/certificate.h"

namespace pando::cli::setup {
namespace {

constexpr size_t kPasswordBytes = 16;

std::string RootOfApplication(const EnsembleFolder& folder, const std::string& name) {
  return folder.record.applications.at(name).has_root ? "/" + name : "";
}

// Puts the three files of TLS into the folder `to`, and returns the key and the certificate.
absl::StatusOr<std::string> IssueServer(EnsembleFolder* folder, int64_t id,
                                        std::vector<std::string> names, const std::string& to) {
  names.push_back(absl::StrCat(CommonNameOfServer(id), ".", folder->layout.PeerDomain()));
  for (const std::string& name : folder->layout.names) names.push_back(base::CanonicalHost(name));
  Issuer& signer = folder->trust.Signer();
  const PemPair pair = signer.authority.SignServer(CommonNameOfServer(id), names, kCertificateDays);
  const std::string trusted = folder->trust.ForServers();
  const absl::StatusOr<tls::X509Store> store = tls::ReadTrust(trusted);
  if (!store.ok()) return store.status();
  // A CA of the operator may have expired, or may be limited to other names.
  const auto verified = tls::VerifyClient(pair.certificate, signer.chain, store->get(),
                                          {int64_t{std::time(nullptr)} * 1'000});
  if (!verified.ok()) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the other servers would reject this server's certificate: ", verified.status().message()));
  }
  folder->Put(to + kCaFile, trusted);
  folder->Put(to + kKeyFile, pair.key);
  folder->Put(to + kCertificateFile, pair.certificate + signer.chain);
  return pair.key + pair.certificate;
}

}  // namespace

std::string NewCredential(const std::string& user) {
  return absl::StrCat("digest:", user, ":", RandomHex(kPasswordBytes));
}

std::string ConnectString(const EnsembleFolder& folder, const std::string& application,
                          const std::vector<std::string>& addresses) {
  return addresses.empty() ? ""
                           : absl::StrJoin(addresses, ",") + RootOfApplication(folder, application);
}

std::string SignUnwithdrawn(const EnsembleFolder& folder, Issuer* issuer, const std::string& name,
                            int64_t after_s) {
  const int64_t until_s = WithdrawnUntil(folder.withdrawn, folder.layout.Subject(name));
  if (until_s != INT64_MAX) after_s = std::max(after_s, until_s);
  const PemPair pair = issuer->authority.SignClient(name, kCertificateDays, after_s);
  return pair.key + pair.certificate;
}

absl::Status IssueHost(EnsembleFolder* folder, int64_t id) {
  const Host& host = folder->hosts.at(id);
  const std::string to = host.Folder() + "/";
  const absl::StatusOr<std::string> client_host = ParseHost(host.NameForClients());
  if (!client_host.ok())
    return base::Annotate(client_host.status(), "advertise-client of " + host.name);
  std::vector<std::string> names = {host.name};
  if (*client_host != host.name) names.push_back(*client_host);
  const absl::StatusOr<std::string> pem = IssueServer(folder, id, names, to);
  if (!pem.ok()) return pem.status();
  folder->Put(to + kAdminProfileFile,
              ProfileText(DeliveryOf(*folder).admin_endpoints, {folder->credential},
                          *pem + folder->trust.ForClients()));
  folder->Put(to + kRotationsFile, folder->trust.steps);
  if (!folder->rclone_config.empty()) {
    const std::string copy = In(folder->dir, to + kRcloneConfigFile);
    if (ReadText(copy).value_or(folder->rclone_config) != folder->rclone_config)
      Note(absl::StrCat(copy, " is replaced by ", In(folder->dir, kRcloneConfigFile)));
    const std::string issued = ReadText(In(folder->dir, to + kIssuedKeysFile)).value_or("");
    if (const std::string line = IssuedKeysLine(folder->rclone_config); !issued.ends_with(line))
      folder->Put(to + kIssuedKeysFile, issued + line);
    folder->Put(to + kRcloneConfigFile, folder->rclone_config);
  }
  if (const auto backups = ReadText(In(folder->dir, to + kBackupConfigFile)); backups.ok()) {
    const std::string& given = folder->layout.backup_to;
    if (!given.empty() && given != FindSetting(*backups, "PANDO_BACKUP_TO"))
      Note(absl::StrCat("backup-to in ", kLayoutFile, " has no effect, because backups go where ",
                        to, kBackupConfigFile, " says: edit that file, and delete the line"));
  } else if (absl::IsNotFound(backups.status())) {
    const std::string first = In(folder->dir, folder->hosts.begin()->second.Folder());
    folder->Put(to + kBackupConfigFile,
                ReadText(In(first, kBackupConfigFile)).value_or(BackupConfigText(folder->layout)));
    const absl::StatusOr<std::string> keys = ReadText(In(first, kRcloneConfigFile));
    if (keys.ok() && folder->rclone_config.empty()) folder->Put(to + kRcloneConfigFile, *keys);
  }
  folder->Put(to + kServerConfigFile, host.config);
  return absl::OkStatus();
}

void IssueProfile(EnsembleFolder* folder, const std::string& name) {
  std::vector<std::string> credentials;
  if (name == "admin") credentials = {folder->credential};
  const std::string pem = SignUnwithdrawn(*folder, &folder->trust.Signer(), name);
  folder->Put(name + ".profile", ProfileText(DeliveryOf(*folder).admin_endpoints, credentials,
                                             pem + folder->trust.ForClients()));
}

void IssueAdministrator(EnsembleFolder* folder, const std::string& name) {
  const std::string pem =
      SignUnwithdrawn(*folder, &folder->trust.Signer(), CommonNameOfAdmin(name));
  folder->Put(ProfileOfAdmin(name), ProfileText(DeliveryOf(*folder).admin_endpoints, {},
                                                pem + folder->trust.ForClients()));
}

absl::Status IssueApplication(EnsembleFolder* folder, const std::string& name) {
  const std::string pem = SignUnwithdrawn(*folder, &folder->trust.Signer(), CommonNameOfApp(name)) +
                          folder->trust.ForClients();
  const absl::StatusOr<std::string> store = JavaStoreBytes(pem);
  if (!store.ok()) return store.status();
  const Delivery delivery = DeliveryOf(*folder);
  std::vector<std::string> endpoints = delivery.application_endpoints;
  endpoints.back() += RootOfApplication(*folder, name);
  const std::string stem = "apps/" + name;
  folder->Put(stem + ".profile", ProfileText(endpoints, {}, pem));
  folder->Put(stem + ".p12", *store);
  folder->Put(stem + ".properties",
              JavaPropertiesText(ConnectString(*folder, name, delivery.zookeeper_tls),
                                 In(delivery.application_folder, name + ".p12")));
  return absl::OkStatus();
}

absl::Status IssueClients(EnsembleFolder* folder) {
  for (const std::string& name : DeliveryOf(*folder).profiles) IssueProfile(folder, name);
  for (const std::string& name : folder->record.administrators) IssueAdministrator(folder, name);
  for (const auto& [name, application] : folder->record.applications) {
    PANDO_RETURN_IF_ERROR(IssueApplication(folder, name));
  }
  return absl::OkStatus();
}

absl::Status IssueAll(EnsembleFolder* folder) {
  // Adopted pods keep their certificate until all clients trust the new CA.
  if (folder->layout.IsOnKubernetes() && folder->trust.signing) {
    PANDO_RETURN_IF_ERROR(IssueServer(folder, 0, NamesOfPods(folder->layout), "").status());
    folder->Put(kClientTrustFile, folder->trust.ForClients());
  }
  for (const auto& [id, host] : folder->hosts) PANDO_RETURN_IF_ERROR(IssueHost(folder, id));
  return IssueClients(folder);
}

}  // namespace pando::cli::setup
