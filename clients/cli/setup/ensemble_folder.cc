#include "cli/setup/ensemble_folder.h"

#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "acl/scheme.h"
#include "acl/withdrawal.h"
#include "base/host_port.h"
#include "base/status.h"
#include "cli/files/files.h"
#include "cli/files/new_file.h"
#include "cli/setup/profile.h"
#include "tls/ca_name.h"

namespace pando::cli::setup {
namespace {

// Returns the names in `folder`, without the hidden ones. A missing folder has none.
absl::StatusOr<std::vector<std::string>> ListNames(const std::string& folder) {
  auto [names, error] = ListFolder(folder);
  std::erase_if(names, [](const std::string& name) { return name.starts_with('.'); });
  if (error && IsPresent(folder)) return LocalError("cannot list", folder, error.value());
  return names;
}

absl::Status ReadInto(const std::string& file, std::string* to) {
  const absl::StatusOr<std::string> text = ReadOptionalText(file);
  if (text.ok() && !text->empty()) *to = *text;
  return text.status();
}

absl::Status ReadIssuer(const std::string& file, const Layout& layout, std::optional<Issuer>* to) {
  if (!IsPresent(file)) return absl::OkStatus();
  std::string pem;
  PANDO_RETURN_IF_ERROR(ReadInto(file, &pem));
  absl::StatusOr<Issuer> issuer = ParseIssuer(pem, layout.Organization());
  if (!issuer.ok()) return base::Annotate(issuer.status(), file);
  *to = *std::move(issuer);
  return absl::OkStatus();
}

absl::Status ReadTrustFiles(EnsembleFolder* folder) {
  Trust& trust = folder->trust;
  const std::string& dir = folder->dir;
  PANDO_RETURN_IF_ERROR(ReadIssuer(In(dir, kIssuerFile), folder->layout, &trust.signing));
  PANDO_RETURN_IF_ERROR(ReadIssuer(In(dir, kNextIssuerFile), folder->layout, &trust.next));
  PANDO_RETURN_IF_ERROR(ReadInto(In(dir, kOldChainFile), &trust.old));
  PANDO_RETURN_IF_ERROR(ReadInto(In(dir, kRotationsFile), &trust.steps));
  if (!trust.old.empty()) {
    PANDO_RETURN_IF_ERROR(
        base::Annotate(tls::ReadCertificates(trust.old).status(), In(dir, kOldChainFile)));
  }
  // The two are the same after the second step of a rotation was interrupted.
  if (trust.signing && trust.next && trust.signing->chain == trust.next->chain) trust.next.reset();
  if (trust.signing || (trust.next && !trust.old.empty())) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat(In(dir, kIssuerFile),
                   " is missing; if it is lost, move the folder away, and `pando init --adopt` "
                   "writes a new one"));
}

absl::Status ReadHostFolders(EnsembleFolder* folder) {
  const std::string hosts = In(folder->dir, "hosts");
  const absl::StatusOr<std::vector<std::string>> names = ListNames(hosts);
  if (!names.ok()) return names.status();
  for (const std::string& name : *names) {
    const std::string file = In(In(hosts, name), kServerConfigFile);
    // The configuration is written last, so such a folder is incomplete.
    if (!IsPresent(file)) continue;
    Host host{.name = name, .config = ""};
    PANDO_RETURN_IF_ERROR(ReadInto(file, &host.config));
    // The name of the folder goes into a certificate, so it is checked like that of a new host.
    PANDO_RETURN_IF_ERROR(base::Annotate(ParseHost(name).status(), hosts));
    int64_t id = 0;
    if (!absl::SimpleAtoi(FindSetting(host.config, "id"), &id) ||
        !folder->hosts.emplace(id, host).second) {
      return absl::FailedPreconditionError(
          absl::StrCat(file, " has no id, or the same as another folder in ", hosts));
    }
  }
  for (const auto& [id, host] : folder->hosts) folder->settings.merge(ParseSettings(host.config));
  return absl::OkStatus();
}

absl::Status ReadApplicationFiles(EnsembleFolder* folder) {
  const std::string apps = In(folder->dir, "apps");
  const absl::StatusOr<std::vector<std::string>> files = ListNames(apps);
  if (!files.ok()) return files.status();
  for (const std::string& file : *files) {
    const std::string name = std::filesystem::path(file).stem();
    if (!file.ends_with(".profile") || !CheckApplicationName(name).ok()) continue;
    const absl::StatusOr<Profile> profile = ReadProfile(In(apps, file));
    folder->record.applications[name].has_root =
        !profile.ok() || profile->endpoints.back().ends_with("/" + name);
  }
  return absl::OkStatus();
}

absl::Status ReadAdministratorFiles(EnsembleFolder* folder) {
  const absl::StatusOr<std::vector<std::string>> files = ListNames(In(folder->dir, "admins"));
  if (!files.ok()) return files.status();
  for (const std::string& file : *files) {
    const std::string name = std::filesystem::path(file).stem();
    if (file.ends_with(".profile") && CheckAdministratorName(name).ok())
      folder->record.administrators.insert(name);
  }
  return absl::OkStatus();
}

absl::Status ApplyFileChange(const std::string& dir, const FileChange& change) {
  const std::string path = In(dir, change.name);
  if (!change.text) {
    std::error_code error;
    std::filesystem::remove_all(path, error);
    return error ? LocalError("cannot delete", path, error.value()) : absl::OkStatus();
  }
  std::filesystem::path parent = dir;
  for (const auto& name : std::filesystem::path(change.name).parent_path()) {
    parent /= name;
    if (!IsPresent(parent)) PANDO_RETURN_IF_ERROR(MakePrivateFolder(parent));
  }
  return ReplaceText(path, *change.text);
}

}  // namespace

std::string Host::NameForClients() const {
  const std::string address = FindSetting(config, "advertise-client");
  return address.empty() ? name : base::SplitHostPort(address).host;
}

absl::StatusOr<EnsembleFolder> EnsembleFolder::Open(const std::string& dir) {
  if (!IsPresent(In(dir, kLayoutFile)) && IsPresent(In(dir, kSecretsFile))) {
    return absl::InvalidArgumentError(
        "this ensemble is on Kubernetes, so run the command there: kubectl exec deploy/pando-admin "
        "-- pando COMMAND | kubectl apply -f -");
  }
  const absl::StatusOr<std::string> text = ReadText(In(dir, kLayoutFile));
  if (!text.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(
        text.status().message(), "; give --dir the folder that `pando init` has written"));
  }
  absl::StatusOr<Layout> layout = ParseLayout(*text);
  if (!layout.ok()) return base::Annotate(layout.status(), In(dir, kLayoutFile));
  const absl::StatusOr<Profile> admin = ReadProfile(In(dir, kAdminProfileFile));
  if (!admin.ok() || admin->credentials.size() != 1) {
    return absl::FailedPreconditionError(
        absl::StrCat(admin.ok() ? In(dir, kAdminProfileFile) + " must have one line auth"
                                : std::string{admin.status().message()},
                     "; every server has a copy in ", In(kInstalledFolder, kAdminProfileFile)));
  }
  EnsembleFolder folder;
  folder.dir = dir;
  folder.layout = *std::move(layout);
  folder.credential = admin->credentials.front();
  PANDO_RETURN_IF_ERROR(ReadTrustFiles(&folder));
  PANDO_RETURN_IF_ERROR(ReadHostFolders(&folder));
  PANDO_RETURN_IF_ERROR(ReadApplicationFiles(&folder));
  PANDO_RETURN_IF_ERROR(ReadAdministratorFiles(&folder));
  PANDO_RETURN_IF_ERROR(ReadInto(In(dir, kRcloneConfigFile), &folder.rclone_config));
  // Only the Secrets have this file.
  PANDO_RETURN_IF_ERROR(ReadInto(In(dir, "super-digest"), &folder.settings["super-digest"]));
  absl::StatusOr<model::Withdrawals> withdrawn = ReadWithdrawalFile(In(dir, kWithdrawnFile));
  if (!withdrawn.ok()) return withdrawn.status();
  folder.withdrawn = *std::move(withdrawn);
  folder.ForgetRetired();
  return folder;
}

// In this order, no CA is forgotten if the command is interrupted.
void EnsembleFolder::PutTrust() {
  Put(kRotationsFile, trust.steps);
  if (!trust.old.empty()) Put(kOldChainFile, trust.old);
  if (trust.next) Put(kNextIssuerFile, trust.next->Text());
  if (trust.signing) Put(kIssuerFile, trust.signing->Text());
  if (!trust.next) Remove(kNextIssuerFile);
  if (trust.old.empty()) Remove(kOldChainFile);
  Put(kLayoutFile, LayoutText(layout));
}

void EnsembleFolder::PutWithdrawals(const model::Withdrawals& more) {
  const size_t before = withdrawn.size();
  for (const model::Withdrawal& one : more) {
    if (!acl::Covers(withdrawn, one)) withdrawn.insert(one);
  }
  if (withdrawn.size() == before) return;
  std::erase_if(changes, [](const FileChange& change) { return change.name == kWithdrawnFile; });
  Put(kWithdrawnFile, WithdrawalFileText(withdrawn));
}

// Every command does this, so it also completes a folder of release 0.5.0, and a command that was
// interrupted.
void EnsembleFolder::CompleteWithdrawals() {
  model::Withdrawals cas;
  for (const std::string& fingerprint : trust.Dropped())
    cas.insert({.identity = {acl::kX509Scheme, tls::kCaNamePrefix + fingerprint}});
  PutWithdrawals(cas);
  if (withdrawn.empty()) return;
  const std::string text = WithdrawalFileText(withdrawn);
  for (const auto& [id, host] : hosts) Put(In(host.Folder(), kHostWithdrawnFile), text);
}

void EnsembleFolder::ForgetRetired() {
  std::erase_if(record.applications, [&](const auto& entry) {
    if (!IsRetired(CommonNameOfApp(entry.first))) return false;
    for (const char* kind : {".password", ".p12", ".properties", ".profile"})
      Remove(absl::StrCat("apps/", entry.first, kind));
    return true;
  });
  std::erase_if(record.administrators, [&](const std::string& name) {
    if (!IsRetired(CommonNameOfAdmin(name))) return false;
    Remove(ProfileOfAdmin(name));
    return true;
  });
}

absl::Status EnsembleFolder::Save() const {
  for (const FileChange& change : changes) PANDO_RETURN_IF_ERROR(ApplyFileChange(dir, change));
  return absl::OkStatus();
}

}  // namespace pando::cli::setup
