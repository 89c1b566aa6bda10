#include "cli/setup/ensemble_folder.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "acl/scheme.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/connection/connection.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/files/files.h"
#include "cli/files/new_file.h"
#include "cli/setup/profile.h"
#include "pando/v1/namespace.grpc.pb.h"

namespace pando::cli::setup {
namespace {

constexpr char kLayoutFile[] = "ensemble.conf";
constexpr char kIssuerFile[] = "ca.pem";
constexpr char kNextIssuerFile[] = "next-ca.pem";
constexpr char kOldChainFile[] = "old-ca.crt";
constexpr char kProfileSuffix[] = ".profile";

constexpr size_t kPasswordBytes = 16;
// A common name has at most 64 bytes, and that of an application has a prefix.
constexpr size_t kAppNameBytesMax = 60;

// The id in each subject keeps ensembles apart that share a CA.
std::string OrganizationOf(const Layout& layout) { return "Pando " + layout.cluster_id; }

// The prefix keeps an application from getting the subject of a server or of the monitoring.
std::string CommonNameOfApp(const std::string& name) { return "app-" + name; }

bool IsAppName(const std::string& name) {
  return !name.empty() && name.size() <= kAppNameBytesMax && name.front() != '.' &&
         std::ranges::all_of(name, [](char c) {
           return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '.' || c == '-' ||
                  c == '_';
         });
}

// Returns the names in `folder`, without the hidden ones.
absl::StatusOr<std::vector<std::string>> ListNames(const std::string& folder) {
  std::error_code error;
  std::vector<std::string> names;
  for (std::filesystem::directory_iterator entry(folder, error), end; !error && entry != end;
       entry.increment(error)) {
    const std::string name = entry->path().filename();
    if (!name.starts_with('.')) names.push_back(name);
  }
  if (error) return LocalError("cannot list", folder, error.value());
  return names;
}

void DeleteAll(const std::string& path) {
  std::error_code ignored;
  std::filesystem::remove_all(path, ignored);
}

absl::Status RenameIn(const std::string& folder, const std::string& from, const std::string& to) {
  if (std::rename(In(folder, from).c_str(), In(folder, to).c_str()) != 0) {
    return LocalError("cannot write", In(folder, to), errno);
  }
  return SyncFolder(folder);
}

}  // namespace

// --- Creating and opening ---------------------------------------------------------------------

absl::StatusOr<EnsembleFolder> EnsembleFolder::Create(const std::string& dir, Layout layout,
                                                      const OwnCa& own,
                                                      const std::string& rclone_config) {
  PANDO_RETURN_IF_ERROR(CheckLayout(layout));
  layout.cluster_id = RandomHex(sizeof(uint64_t));
  absl::StatusOr<Issuer> issuer = MakeIssuer(own, OrganizationOf(layout));
  if (!issuer.ok()) return issuer.status();
  PANDO_RETURN_IF_ERROR(MakePrivateFolder(dir));
  EnsembleFolder folder(dir, std::move(layout), *std::move(issuer),
                        "digest:admin:" + RandomHex(kPasswordBytes));
  const absl::Status written = folder.WriteFiles(rclone_config);
  if (written.ok()) return folder;
  DeleteAll(dir);
  return written;
}

absl::Status EnsembleFolder::WriteFiles(const std::string& rclone_config) {
  if (!rclone_config.empty()) {
    PANDO_RETURN_IF_ERROR(ReplaceText(In(dir_, kRcloneConfigFile), rclone_config));
  }
  PANDO_RETURN_IF_ERROR(ReplaceText(In(dir_, kIssuerFile), issuer_.Text()));
  PANDO_RETURN_IF_ERROR(
      ReplaceText(In(dir_, kRotationsFile), "# Each step of `pando rotate-ca` adds a line.\n"));
  PANDO_RETURN_IF_ERROR(MakePrivateFolder(In(dir_, "apps")));
  PANDO_RETURN_IF_ERROR(MakePrivateFolder(In(dir_, "hosts")));
  for (const auto& [id, host] : layout_.hosts) {
    PANDO_RETURN_IF_ERROR(WriteHost(id, FirstStart::kFound));
  }
  PANDO_RETURN_IF_ERROR(RenewProfiles());
  // This file is the last, so that Open refuses a folder that is incomplete.
  return ReplaceText(In(dir_, kLayoutFile), LayoutText(layout_));
}

absl::StatusOr<EnsembleFolder> EnsembleFolder::Open(const std::string& dir) {
  const absl::StatusOr<std::string> text = ReadText(In(dir, kLayoutFile));
  if (!text.ok()) {
    return absl::InvalidArgumentError(absl::StrCat(
        text.status().message(), "; give --dir the folder that `pando init` has written"));
  }
  absl::StatusOr<Layout> layout = ParseLayout(*text);
  if (!layout.ok()) return base::Annotate(layout.status(), In(dir, kLayoutFile));
  const absl::StatusOr<std::string> pem = ReadText(In(dir, kIssuerFile));
  if (!pem.ok()) return pem.status();
  absl::StatusOr<Issuer> issuer = ParseIssuer(*pem, OrganizationOf(*layout));
  if (!issuer.ok()) return base::Annotate(issuer.status(), In(dir, kIssuerFile));
  const absl::StatusOr<Profile> admin = ReadProfile(In(dir, kAdminProfileFile));
  if (!admin.ok() || admin->credentials.size() != 1) {
    return absl::FailedPreconditionError(
        absl::StrCat(admin.ok() ? In(dir, kAdminProfileFile) + " must have one line auth"
                                : std::string{admin.status().message()},
                     "; every server has a copy in ", In(kInstalledFolder, kAdminProfileFile)));
  }
  EnsembleFolder folder(dir, *std::move(layout), *std::move(issuer), admin->credentials.front());
  PANDO_RETURN_IF_ERROR(folder.ReadHosts());
  PANDO_RETURN_IF_ERROR(folder.ReadRotation());
  return folder;
}

absl::Status EnsembleFolder::ReadHosts() {
  const absl::StatusOr<std::vector<std::string>> hosts = ListNames(In(dir_, "hosts"));
  if (!hosts.ok()) return hosts.status();
  for (const std::string& host : *hosts) {
    const std::string file = In(In(dir_, "hosts/" + host), kServerConfigFile);
    const absl::StatusOr<std::string> config = ReadText(file);
    if (!config.ok()) return config.status();
    int64_t id = 0;
    // The name of the folder goes into a certificate, so it is checked like that of a new host.
    PANDO_RETURN_IF_ERROR(base::Annotate(Layout().Add(host), In(dir_, "hosts")));
    if (!absl::SimpleAtoi(FindSetting(*config, "id"), &id) ||
        !layout_.hosts.emplace(id, host).second) {
      return absl::FailedPreconditionError(
          absl::StrCat(file, " has no id, or the same as another folder in ", In(dir_, "hosts")));
    }
  }
  if (!layout_.hosts.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(In(dir_, "hosts") + " must keep a folder for each server");
}

absl::Status EnsembleFolder::ReadRotation() {
  const absl::StatusOr<std::string> old = ReadText(In(dir_, kOldChainFile));
  if (!old.ok() && !absl::IsNotFound(old.status())) return old.status();
  old_chain_ = old.value_or("");
  const absl::StatusOr<std::string> pem = ReadText(In(dir_, kNextIssuerFile));
  if (!pem.ok()) return absl::IsNotFound(pem.status()) ? absl::OkStatus() : pem.status();
  absl::StatusOr<Issuer> next = ParseIssuer(*pem, OrganizationOf(layout_));
  if (!next.ok()) return base::Annotate(next.status(), In(dir_, kNextIssuerFile));
  next_issuer_ = *std::move(next);
  return absl::OkStatus();
}

// --- Writing host folders and profiles --------------------------------------------------------

std::string EnsembleFolder::HostFolder(int64_t id) const {
  return In(dir_, "hosts/" + layout_.hosts.at(id));
}

std::string EnsembleFolder::AdminProfile() const { return In(dir_, kAdminProfileFile); }

std::string EnsembleFolder::Trusted() const {
  return issuer_.chain + (next_issuer_ ? next_issuer_->chain : old_chain_);
}

std::vector<std::string> EnsembleFolder::Endpoints() const {
  std::vector<std::string> endpoints;
  endpoints.reserve(layout_.hosts.size());
  for (const auto& [id, host] : layout_.hosts) endpoints.push_back(layout_.ClientAddress(id));
  return endpoints;
}

// The folder has a hidden name until it is complete.
absl::Status EnsembleFolder::WriteHost(int64_t id, FirstStart start) {
  constexpr char kUnfinished[] = ".new";
  const std::string folder = In(In(dir_, "hosts"), kUnfinished);
  DeleteAll(folder);
  PANDO_RETURN_IF_ERROR(MakePrivateFolder(folder));
  PANDO_RETURN_IF_ERROR(MakePrivateFolder(In(folder, "tls")));
  PANDO_RETURN_IF_ERROR(ReplaceText(In(folder, kServerConfigFile),
                                    ServerConfigText(layout_, id, start, credential_)));
  PANDO_RETURN_IF_ERROR(ReplaceText(In(folder, kBackupConfigFile), BackupConfigText(layout_)));
  PANDO_RETURN_IF_ERROR(RenewHost(id, folder));
  return RenameIn(In(dir_, "hosts"), kUnfinished, layout_.hosts.at(id));
}

absl::Status EnsembleFolder::RenewHost(int64_t id, const std::string& folder) {
  const PemPair pair = issuer_.authority.SignServer(
      absl::StrCat("server-", id), {layout_.hosts.at(id), layout_.PeerName(id)}, kCertificateDays);
  PANDO_RETURN_IF_ERROR(ReplaceText(In(folder, kCaFile), Trusted()));
  PANDO_RETURN_IF_ERROR(ReplaceText(In(folder, kKeyFile), pair.key));
  PANDO_RETURN_IF_ERROR(
      ReplaceText(In(folder, kCertificateFile), pair.certificate + issuer_.chain));
  PANDO_RETURN_IF_ERROR(ReplaceText(
      In(folder, kAdminProfileFile),
      ProfileText(Endpoints(), {credential_}, pair.key + pair.certificate + Trusted())));
  const absl::StatusOr<std::string> rotations = ReadText(In(dir_, kRotationsFile));
  if (!rotations.ok()) return rotations.status();
  PANDO_RETURN_IF_ERROR(ReplaceText(In(folder, kRotationsFile), *rotations));
  const absl::StatusOr<std::string> remotes = ReadText(In(dir_, kRcloneConfigFile));
  if (!remotes.ok() && !absl::IsNotFound(remotes.status())) return remotes.status();
  if (remotes.ok()) PANDO_RETURN_IF_ERROR(ReplaceText(In(folder, kRcloneConfigFile), *remotes));
  return LoadHostCertificates(folder).status();
}

absl::Status EnsembleFolder::WriteProfile(const std::string& file, const std::string& name,
                                          const std::string& root,
                                          const std::vector<std::string>& credentials) {
  const PemPair pair = issuer_.authority.SignClient(name, kCertificateDays);
  std::vector<std::string> endpoints = Endpoints();
  endpoints.back() += root;
  return ReplaceText(file,
                     ProfileText(endpoints, credentials, pair.key + pair.certificate + Trusted()));
}

absl::Status EnsembleFolder::RenewProfiles() {
  PANDO_RETURN_IF_ERROR(WriteProfile(AdminProfile(), "admin", "", {credential_}));
  PANDO_RETURN_IF_ERROR(WriteProfile(In(dir_, "monitoring.profile"), "monitoring", "", {}));
  const absl::StatusOr<std::vector<std::string>> files = ListNames(In(dir_, "apps"));
  if (!files.ok()) return files.status();
  for (const std::string& file : *files) {
    const std::string name = std::filesystem::path(file).stem();
    if (!file.ends_with(kProfileSuffix) || !IsAppName(name)) continue;
    PANDO_RETURN_IF_ERROR(
        WriteProfile(In(dir_, "apps/" + file), CommonNameOfApp(name), "/" + name, {}));
  }
  return absl::OkStatus();
}

// --- The commands -----------------------------------------------------------------------------

absl::StatusOr<int64_t> EnsembleFolder::AddServer(const std::string& host) {
  PANDO_RETURN_IF_ERROR(layout_.Add(host));
  PANDO_RETURN_IF_ERROR(ReplaceText(In(dir_, kLayoutFile), LayoutText(layout_)));
  PANDO_RETURN_IF_ERROR(WriteHost(layout_.last_id, FirstStart::kJoin));
  PANDO_RETURN_IF_ERROR(RenewProfiles());
  return layout_.last_id;
}

absl::StatusOr<std::string> EnsembleFolder::AddApp(const std::string& name,
                                                   std::chrono::milliseconds timeout) {
  using Namespaces = v1::NamespaceService::Stub;
  if (!IsAppName(name)) {
    return absl::InvalidArgumentError(absl::StrCat(base::Quoted(name), " is not a name of at most ",
                                                   kAppNameBytesMax,
                                                   " letters, digits, '.', '-' and '_'"));
  }
  const absl::StatusOr<Profile> admin = ReadProfile(AdminProfile());
  if (!admin.ok()) return admin.status();
  Connection connection({.endpoints = admin->endpoints,
                         .timeout = timeout,
                         .credentials = admin->credentials,
                         .tls = admin->tls});
  v1::CreateNamespaceRequest create;
  create.set_path("/" + name);
  v1::CreateNamespaceResponse created;
  const absl::Status status =
      connection.Call(CallKind::kRepeatableWrite, &Namespaces::CreateNamespace, create, &created);
  if (!status.ok() && connection.refusal().reason != "NODE_EXISTS") return status;

  v1::GrantRequest grant;
  grant.set_path(create.path());
  grant.mutable_member()->set_role(v1::NAMESPACE_ROLE_WRITE);
  v1::Identity* const identity = grant.mutable_member()->mutable_identity();
  identity->set_scheme(acl::kX509Scheme);
  identity->set_id(absl::StrCat("CN=", CommonNameOfApp(name), ",O=", OrganizationOf(layout_)));
  v1::GrantResponse granted;
  PANDO_RETURN_IF_ERROR(
      connection.Call(CallKind::kRepeatableWrite, &Namespaces::Grant, grant, &granted));
  const std::string file = In(dir_, absl::StrCat("apps/", name, kProfileSuffix));
  PANDO_RETURN_IF_ERROR(WriteProfile(file, CommonNameOfApp(name), create.path(), {}));
  return file;
}

absl::Status EnsembleFolder::Renew() {
  for (const auto& [id, host] : layout_.hosts) PANDO_RETURN_IF_ERROR(RenewHost(id, HostFolder(id)));
  return RenewProfiles();
}

absl::StatusOr<EnsembleFolder::RotationStep> EnsembleFolder::RotateCa(
    const OwnCa& own, std::chrono::milliseconds timeout) {
  const RotationStep step = next_issuer_         ? RotationStep::kSignWithNewCa
                            : old_chain_.empty() ? RotationStep::kTrustNewCa
                                                 : RotationStep::kDropOldCa;
  if (step == RotationStep::kTrustNewCa) {
    absl::StatusOr<Issuer> next = MakeIssuer(own, OrganizationOf(layout_));
    if (!next.ok()) return next.status();
    PANDO_RETURN_IF_ERROR(ReplaceText(In(dir_, kNextIssuerFile), next->Text()));
    next_issuer_ = *std::move(next);
  } else if (!own.certificate.empty()) {
    return absl::InvalidArgumentError(
        "a rotation is under way, and has its new CA already: leave out --ca-cert and --ca-key");
  } else if (next_issuer_) {
    PANDO_RETURN_IF_ERROR(ProbeServers(&*next_issuer_, issuer_.chain, timeout));
    PANDO_RETURN_IF_ERROR(ReplaceText(In(dir_, kOldChainFile), issuer_.chain));
    PANDO_RETURN_IF_ERROR(RenameIn(dir_, kNextIssuerFile, kIssuerFile));
    old_chain_ = issuer_.chain;
    issuer_ = *std::exchange(next_issuer_, std::nullopt);
  } else {
    PANDO_RETURN_IF_ERROR(ProbeServers(&issuer_, "", timeout));
    const std::string file = In(dir_, kOldChainFile);
    if (std::remove(file.c_str()) != 0) return LocalError("cannot delete", file, errno);
    old_chain_.clear();
  }
  PANDO_RETURN_IF_ERROR(RecordRotationStep());
  PANDO_RETURN_IF_ERROR(Renew());
  return step;
}

absl::Status EnsembleFolder::RecordRotationStep() {
  const absl::StatusOr<std::string> steps = ReadText(In(dir_, kRotationsFile));
  if (!steps.ok()) return steps.status();
  return ReplaceText(In(dir_, kRotationsFile),
                     absl::StrCat(*steps, RandomHex(sizeof(uint64_t)), "\n"));
}

absl::Status EnsembleFolder::ProbeServers(Issuer* signer, const std::string& also_trusted,
                                          std::chrono::milliseconds timeout) const {
  const std::string file = In(dir_, ".probe.pem");
  const absl::Cleanup remove = [&file] { DeleteAll(file); };
  const PemPair pair = signer->authority.SignClient("probe", /*days=*/1);
  PANDO_RETURN_IF_ERROR(
      ReplaceText(file, pair.key + pair.certificate + signer->chain + also_trusted));
  for (const auto& [id, host] : layout_.hosts) {
    Connection connection({.endpoints = {layout_.ClientAddress(id)},
                           .timeout = timeout,
                           .credentials = {credential_},
                           .tls = {.files = {.certificate = file, .key = file, .ca = file}}});
    v1::StatusResponse response;
    const absl::Status asked = AskStatus(&connection, &response);
    if (asked.ok()) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "nothing was changed, because ", host,
        " has not shown that it has the previous step: ", "install ", HostFolder(id),
        " there, or delete that folder if the server was removed (", asked.message(), ")"));
  }
  return absl::OkStatus();
}

}  // namespace pando::cli::setup
