#include "cli/setup/applications.h"

#include <algorithm>
#include <set>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/substitute.h"
#include "base/host_port.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/connection/set_or_create.h"
#include "cli/output/output.h"
#include "cli/setup/adoption.h"
#include "cli/setup/issuing.h"
#include "cli/setup/kubernetes.h"
#include "cli/setup/server_config.h"
#include "cli/setup/tree_access.h"
#include "cli/setup/withdrawal.h"
#include "cli/subtree/reads.h"
#include "model/path.h"

namespace pando::cli::setup {
namespace {

// The port for ZooKeeper's clients without TLS follows the four of `pando init`.
constexpr int64_t kPlaintextPortOffset = 4;

absl::Status CheckNotNested(const Site& site, const std::set<std::string>& paths) {
  std::set<std::string> all;
  for (const auto& [path, space] : site.running->namespaces) all.insert(path);
  for (const auto& [name, application] : site.folder.record.applications)
    all.insert(application.paths.begin(), application.paths.end());
  for (const std::string& path : paths) {
    for (const std::string& other : all) {
      if (!path.starts_with(other + "/") && !other.starts_with(path + "/")) continue;
      return absl::FailedPreconditionError(absl::StrCat("namespaces cannot be nested, as ",
                                                        base::Quoted(path), " and ",
                                                        base::Quoted(other), " would be"));
    }
  }
  return absl::OkStatus();
}

// Refuses to give the application `name` a path of another one, unless it has had that path.
absl::Status CheckNotShared(const Site& site, const std::string& name,
                            const std::set<std::string>& earlier_paths) {
  const auto& applications = site.folder.record.applications;
  for (const std::string& path : applications.at(name).paths) {
    if (earlier_paths.contains(path)) continue;
    for (const auto& [other, its] : applications) {
      if (other == name || !its.paths.contains(path)) continue;
      return absl::FailedPreconditionError(absl::Substitute(
          "nothing was changed, because $0 belongs to the application $1. To let $2 read and write "
          "those nodes too, add --share",
          base::Quoted(path), other, name));
    }
  }
  return absl::OkStatus();
}

// Returns true if the identity `id` has lost one of the application's namespaces. Admitting it
// again would also admit the credentials for whose sake it was revoked.
bool WasRevoked(const Site& site, const std::string& name, const std::string& id, bool is_open) {
  const Application& application = site.folder.record.applications.at(name);
  const auto& namespaces = site.running->namespaces;
  // Releases before 0.5.0 have not recorded the path.
  if (application.paths.empty())
    return namespaces.contains("/" + name) && !HasMember(namespaces.at("/" + name), id);
  return std::ranges::any_of(application.paths, [&](const std::string& path) {
    const auto space = namespaces.find(path);
    return space == namespaces.end() ? !is_open : !HasMember(space->second, id);
  });
}

// `pando namespace rm` takes a path from an application, unless it is named again or is its last.
void ForgetRemovedPaths(const RunningEnsemble& running, const std::vector<std::string>& named,
                        Application* application) {
  std::set<std::string> kept = application->paths;
  std::erase_if(kept, [&](const std::string& path) {
    return !running.namespaces.contains(path) && std::ranges::count(named, path) == 0;
  });
  if (!kept.empty() || !named.empty()) application->paths = std::move(kept);
}

// Refuses a command that would take the root or a path from an application that exists.
absl::Status CheckKeepsWhatItHas(const EnsembleFolder& folder, const ApplicationOptions& options) {
  const std::string& name = options.name;
  if (folder.IsRetired(CommonNameOfApp(name))) {
    return absl::FailedPreconditionError(absl::StrCat(
        name, " is retired for good: choose another name, and give it the nodes with --path"));
  }
  const auto found = folder.record.applications.find(name);
  if (found == folder.record.applications.end()) return absl::OkStatus();
  if (!options.secret_namespace.empty() &&
      options.secret_namespace != found->second.secret_namespace)
    Note("the earlier Secret of " + name + " in another namespace will not be renewed any more");
  if (found->second.has_root && !options.paths.empty()) {
    return absl::FailedPreconditionError(absl::Substitute(
        "nothing was changed, because $0 has /$0 as its root, and cannot see other nodes. Give it "
        "a second profile with `pando add-app $0-2 --path $1`",
        name, base::Printable(absl::StrJoin(options.paths, ","))));
  }
  if (found->second.has_root || !found->second.paths.empty() || !options.paths.empty())
    return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "the ensemble does not know the paths of ", name, ", as after a restore: repeat its --path"));
}

// With `is_in_doubt`, the role may be missing only because the application is newer than a backup.
absl::Status WithdrawRevoked(Site* site, const std::string& name, bool is_in_doubt,
                             const Consent& consent) {
  const model::Withdrawal earlier = CertificatesSoFar(*site, CommonNameOfApp(name));
  const bool is_in_use = std::ranges::any_of(site->running->namespaces, [&](const auto& entry) {
    return HasMember(entry.second, earlier.identity.id);
  });
  if (is_in_use || is_in_doubt) {
    PANDO_RETURN_IF_ERROR(consent(absl::Substitute(
        "$0 has no role in one of its namespaces, so all its earlier profiles will be withdrawn.\n"
        "To keep them, as after a restore, first run `pando namespace grant PATH 'x509:$1' "
        "write`.\n",
        name, earlier.identity.id)));
  }
  PANDO_RETURN_IF_ERROR(SendWithdrawals(site, {earlier}));
  Note(absl::StrCat("any earlier profile of ", name, " is withdrawn, because it had no role"));
  return absl::OkStatus();
}

// Returns what the operator has to do about it.
absl::StatusOr<std::string> OpenPlaintextPort(EnsembleFolder* folder) {
  const std::string listen = ListenSetting(folder->settings, "zookeeper");
  if (folder->layout.IsOnKubernetes())
    return "The chart needs the value zookeeper.plaintext=true for that.\n";
  if (!listen.empty()) return "";
  int64_t port = kDefaultBasePort;
  if (!absl::SimpleAtoi(base::SplitHostPort(ListenSetting(folder->settings, "client")).port,
                        &port)) {
    return absl::FailedPreconditionError("the servers have no port for clients");
  }
  for (const auto& [id, host] : folder->hosts) {
    std::string own = ListenSetting(ParseSettings(host.config), "zookeeper");
    if (own.empty()) own = ListenAddress(host.name, absl::StrCat(":", port + kPlaintextPortOffset));
    PANDO_RETURN_IF_ERROR(AddChanges(folder, id, {{"listen-zookeeper", own}}));
  }
  return "The servers restart one at a time to open that port. " +
         DeliveryOf(*folder).how_to_install;
}

// Sets the digest in the record. The application has the folder's password, so that one is kept
// wherever a restore has left the record without a password or with a withdrawn one.
absl::Status ChoosePassword(EnsembleFolder* folder, const ApplicationOptions& options,
                            bool has_lost_password) {
  const std::string& name = options.name;
  std::string& digest = folder->record.applications.at(name).digest;
  const absl::StatusOr<std::string> deployed = DigestInFolder(*folder, name);
  if (!deployed.ok()) return deployed.status();
  const bool is_outdated = digest.empty() || WithdrawnUntil(folder->withdrawn, digest) != 0;
  if (is_outdated && !deployed->empty()) {
    digest = *deployed;
    Note(absl::StrCat(name, " keeps the password that it has in ", folder->dir));
  } else if (has_lost_password || (options.wants_password && digest.empty())) {
    PutNewPassword(folder, name);
    Note(
        absl::StrCat(name, " gets a new password; give it that one, because no earlier one works"));
  } else if (!deployed->empty() && *deployed != digest) {
    Note(absl::StrCat("the ensemble knows another password of ", name, " than the one in ",
                      folder->dir, ", and keeps it; `pando withdraw ", name, "` makes a new one"));
  } else if (options.wants_password) {
    Note(absl::StrCat(name, " keeps its password; if that is lost, `pando withdraw ", name,
                      "` makes a new one"));
  }
  return absl::OkStatus();
}

absl::Status CheckApplicationGetsIn(Site* site, const std::string& name) {
  Trust& trust = site->folder.trust;
  const auto file = FileInMemory(
      SignUnwithdrawn(site->folder, &trust.Signer(), CommonNameOfApp(name)) + trust.ForClients());
  if (!file.ok()) return file.status();
  ConnectionOptions options = site->running->connection.options();
  options.credentials.clear();
  options.tls.files = {.certificate = *file, .key = *file, .ca = *file};
  Connection connection(options);
  for (const std::string& path : site->folder.record.applications.at(name).paths) {
    // The ACL of an existing node may be for credentials that the application adds itself.
    const absl::Status got =
        NodeExists(&connection, path + "/" + RandomHex(sizeof(uint64_t))).status();
    PANDO_RETURN_IF_ERROR(base::Annotate(
        got, "the application's certificate does not get into " + base::Quoted(path)));
    if (!FetchAcl(&connection, path).ok() && connection.refusal().reason == "PERMISSION_DENIED") {
      Note(
          absl::StrCat("the ACL of ", base::Quoted(path), " keeps the certificate of ", name,
                       " out; `pando acl set -R PATH world:anyone:cdrwa` opens it to the members"));
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::Status CheckApplicationOptions(const ApplicationOptions& options) {
  PANDO_RETURN_IF_ERROR(CheckApplicationName(options.name));
  for (const std::string& path :
       options.paths.empty() ? std::vector{"/" + options.name} : options.paths) {
    PANDO_RETURN_IF_ERROR(
        base::Annotate(model::ValidatePath(path), "--path " + base::Quoted(path)));
    if (path == "/" || (path + "/").starts_with("/zookeeper/")) {
      return absl::InvalidArgumentError(
          absl::StrCat("an application cannot have ", base::Quoted(path),
                       ": name each of its top-level nodes with --path"));
    }
  }
  return options.secret_namespace.empty() ? absl::OkStatus()
                                          : CheckKubernetesName(options.secret_namespace);
}

absl::Status AddApplication(Site* site, const ApplicationOptions& options, const Consent& consent) {
  EnsembleFolder& folder = site->folder;
  const std::string& name = options.name;
  if (folder.layout.IsOnKubernetes()) {
    PANDO_RETURN_IF_ERROR(CheckKubernetesName(name));
  } else if (!options.secret_namespace.empty()) {
    return absl::InvalidArgumentError("--secret-namespace is only for an ensemble on Kubernetes");
  }
  PANDO_RETURN_IF_ERROR(CheckKeepsWhatItHas(folder, options));
  const absl::StatusOr<bool> adopting = IsBeingAdopted(site);
  if (!adopting.ok()) return adopting.status();
  const bool is_open = *adopting;
  const bool is_known = folder.record.applications.contains(name);
  Application& application = folder.record.applications[name];
  const bool is_only_in_folder = is_known && application.paths.empty();
  if (!is_open) ForgetRemovedPaths(*site->running, options.paths, &application);
  const bool was_revoked =
      WasRevoked(*site, name, folder.layout.Subject(CommonNameOfApp(name)), is_open);
  const std::string old_digest = application.digest;
  const bool has_lost_password =
      !application.digest.empty() && (WasRevoked(*site, name, application.digest, is_open) ||
                                      WithdrawnUntil(folder.withdrawn, application.digest) != 0);
  const std::set<std::string> earlier_paths = application.paths;
  if (!options.paths.empty()) application.has_root = false;
  application.paths.insert(options.paths.begin(), options.paths.end());
  if (application.paths.empty()) application.paths = {"/" + name};
  if (!options.secret_namespace.empty()) application.secret_namespace = options.secret_namespace;
  PANDO_RETURN_IF_ERROR(CheckNotNested(*site, application.paths));
  if (!options.shares) PANDO_RETURN_IF_ERROR(CheckNotShared(*site, name, earlier_paths));
  if (!is_open) PANDO_RETURN_IF_ERROR(ConfirmShuttingOut(site, application.paths, consent));

  if (was_revoked) PANDO_RETURN_IF_ERROR(WithdrawRevoked(site, name, is_only_in_folder, consent));
  // The paths are recorded before any role is granted, so that only one of two commands gets them.
  PANDO_RETURN_IF_ERROR(site->running->WriteRecord(folder.record));
  PANDO_RETURN_IF_ERROR(ChoosePassword(&folder, options, has_lost_password));
  for (const std::string& path : application.paths) {
    if (!is_open || site->running->namespaces.contains(path)) {
      PANDO_RETURN_IF_ERROR(OpenNamespaceTo(site, path, name));
      PANDO_RETURN_IF_ERROR(OpenInheritedNodes(site, path));
    }
    if (application.has_root)
      PANDO_RETURN_IF_ERROR(CreateIfMissing(&site->running->connection, path));
  }
  if (has_lost_password) PANDO_RETURN_IF_ERROR(ReplaceDigestInAcls(site, name, old_digest));
  PANDO_RETURN_IF_ERROR(CheckApplicationGetsIn(site, name));
  const absl::StatusOr<std::string> advice =
      options.wants_password ? OpenPlaintextPort(&folder) : "";
  if (!advice.ok()) return advice.status();
  PANDO_RETURN_IF_ERROR(IssueApplication(&folder, name));
  PANDO_RETURN_IF_ERROR(site->running->WriteRecord(folder.record));
  return site->Finish(WhereFilesAre(folder, name) + (was_revoked && advice->empty()
                                                         ? DeliveryOf(folder).how_to_install
                                                         : *advice));
}

absl::StatusOr<std::string> DigestInFolder(const EnsembleFolder& folder, const std::string& name) {
  const absl::StatusOr<std::string> text =
      ReadOptionalText(In(folder.dir, absl::StrCat("apps/", name, ".password")));
  if (!text.ok()) return text.status();
  const std::string password(base::TrimBlanks(*text));
  if (!password.starts_with(name + ":")) return "";
  const std::string digest = DigestFor(folder.settings, "digest:" + password);
  return WithdrawnUntil(folder.withdrawn, digest) == 0 ? digest : "";
}

void PutNewPassword(EnsembleFolder* folder, const std::string& name) {
  const std::string credential = NewCredential(name);
  folder->record.applications.at(name).digest = DigestFor(folder->settings, credential);
  folder->Put(absl::StrCat("apps/", name, ".password"),
              credential.substr(credential.find(':') + 1));
}

std::string WhereFilesAre(const EnsembleFolder& folder, const std::string& name) {
  const Application& application = folder.record.applications.at(name);
  const Delivery delivery = DeliveryOf(folder);
  const std::string stem = In(delivery.application_folder, name);
  std::string text;
  std::string password = stem + ".password";
  if (const Layout& layout = folder.layout; layout.IsOnKubernetes()) {
    text = absl::StrCat("Mount the Secret ", layout.release, "-app-", name, " at ",
                        kApplicationMount, ".\n");
    password = absl::StrCat("the Secret ", layout.release, "-password-", name);
  }
  absl::StrAppend(&text, "The profile ", stem, ".profile ",
                  application.has_root ? "has the namespace /" + name + " as its root"
                                       : "may create and use " + base::Printable(absl::StrJoin(
                                                                     application.paths, ", ")),
                  ".\n");
  if (const std::string to = ConnectString(folder, name, delivery.zookeeper_tls); !to.empty()) {
    absl::StrAppend(&text, "ZooKeeper's clients connect to ", to, ", with the settings in ", stem,
                    ".properties.\n");
  }
  if (application.digest.empty()) return text;
  const std::string plaintext = ConnectString(folder, name, delivery.zookeeper_plaintext);
  return absl::StrCat(
      text, "Without TLS they connect to ",
      plaintext.empty() ? "listen-zookeeper, which this folder has not set" : plaintext,
      ", and authenticate with the scheme digest and the text in ", password, ".\n");
}

}  // namespace pando::cli::setup
