#include "cli/setup/withdrawal.h"

#include <optional>
#include <set>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "acl/scheme.h"
#include "acl/withdrawal.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/output/output.h"
#include "cli/setup/administrators.h"
#include "cli/setup/applications.h"
#include "cli/setup/issuing.h"
#include "cli/setup/server_config.h"
#include "cli/setup/tree_access.h"
#include "cli/subtree/namespaces.h"

namespace pando::cli::setup {
namespace {

constexpr char kPasswordNotice[] =
    "The superuser's password now counts only with the certificate of the administrator or of a "
    "server.\n";

absl::Status FinishWithdrawal(Site* site, const std::string& message) {
  return site->Finish(absl::StrCat(
      message, "The withdrawal outlasts a loss of the servers' data once they have its file.\n",
      DeliveryOf(site->folder).how_to_install));
}

// The administrator and each host know the superuser's password. A new one would need a restart of
// all servers, so instead it counts only with one of their certificates from now on.
model::Withdrawal PasswordOfSuperuser(const EnsembleFolder& folder) {
  return {.identity = {acl::kDigestScheme, DigestFor(folder.settings, folder.credential)},
          .unless_subjects = {folder.layout.Subject("admin"), folder.layout.Subject("server-*")}};
}

// The new password gets the roles of the old one, and none that the old one has lost.
absl::Status ReplacePassword(Site* site, const std::string& name) {
  const Application& application = site->folder.record.applications.at(name);
  const std::string old = application.digest;
  PutNewPassword(&site->folder, name);
  for (const auto& [path, space] : site->running->namespaces) {
    for (v1::NamespaceMember member : space.members()) {
      if (member.identity().id() != old) continue;
      member.mutable_identity()->set_id(application.digest);
      PANDO_RETURN_IF_ERROR(subtree::GrantRole(&site->running->connection, path, member));
    }
  }
  PANDO_RETURN_IF_ERROR(ReplaceDigestInAcls(site, name, old));
  return site->running->WriteRecord(site->folder.record);
}

// Withdraws `certificates` and all passwords of the application.
absl::Status WithdrawCredentials(Site* site, const std::string& name,
                                 const model::Withdrawal& certificates) {
  // After a restore, `pando add-app` would otherwise admit the folder's password again.
  const absl::StatusOr<std::string> deployed = DigestInFolder(site->folder, name);
  if (!deployed.ok()) return deployed.status();
  model::Withdrawals withdrawals = {certificates};
  for (const std::string& digest : {site->folder.record.applications.at(name).digest, *deployed}) {
    if (!digest.empty()) withdrawals.insert({.identity = {acl::kDigestScheme, digest}});
  }
  return SendWithdrawals(site, withdrawals);
}

absl::Status WithdrawApplication(Site* site, const std::string& name) {
  PANDO_RETURN_IF_ERROR(
      WithdrawCredentials(site, name, CertificatesSoFar(*site, CommonNameOfApp(name))));
  const std::string password = absl::StrCat("apps/", name, ".password");
  if (!site->folder.record.applications.at(name).digest.empty()) {
    PANDO_RETURN_IF_ERROR(ReplacePassword(site, name));
  } else if (IsPresent(In(site->folder.dir, password))) {
    site->folder.Remove(password);
    Note(absl::StrCat("the password is withdrawn, and `pando add-app ", name,
                      " --password` makes a new one"));
  }
  PANDO_RETURN_IF_ERROR(IssueApplication(&site->folder, name));
  return FinishWithdrawal(site, absl::StrCat("The earlier credentials of ", name,
                                             " are withdrawn, so give it these new ones.\n",
                                             WhereFilesAre(site->folder, name)));
}

absl::Status WithdrawProfile(Site* site, const std::string& name) {
  model::Withdrawals withdrawals = {CertificatesSoFar(*site, name)};
  if (name == "admin") withdrawals.insert(PasswordOfSuperuser(site->folder));
  PANDO_RETURN_IF_ERROR(SendWithdrawals(site, withdrawals));
  IssueProfile(&site->folder, name);
  return FinishWithdrawal(site,
                          absl::StrCat("The earlier profiles of ", name, " are withdrawn, and ",
                                       In(site->folder.dir, name), ".profile is a new one.\n",
                                       name == "admin" ? kPasswordNotice : ""));
}

absl::Status WithdrawAdministrator(Site* site, const std::string& name) {
  PANDO_RETURN_IF_ERROR(SendWithdrawals(site, {CertificatesSoFar(*site, CommonNameOfAdmin(name))}));
  IssueAdministrator(&site->folder, name);
  return FinishWithdrawal(site, absl::StrCat("The earlier profiles of ", name, " are withdrawn.\n",
                                             WhereProfileIs(site->folder, name)));
}

// Withdraws all certificates that the person has or could get, and forgets the name.
absl::Status RetireAdministrator(Site* site, const std::string& name, const Consent& consent) {
  EnsembleFolder& folder = site->folder;
  PANDO_RETURN_IF_ERROR(consent(name + " will be shut out, and that name cannot be used again.\n"));
  PANDO_RETURN_IF_ERROR(SendWithdrawals(
      site, {{{acl::kX509Scheme, folder.layout.Subject(CommonNameOfAdmin(name))}}}));
  folder.ForgetRetired();
  PANDO_RETURN_IF_ERROR(site->running->WriteRecord(folder.record));
  return FinishWithdrawal(site, name + " is retired.\n");
}

// Withdraws all credentials that the application has or could get, and forgets it.
absl::Status RetireApplication(Site* site, const std::string& name, const Consent& consent) {
  EnsembleFolder& folder = site->folder;
  if (folder.record.applications.contains(name)) {
    PANDO_RETURN_IF_ERROR(
        consent(name + " will be shut out, and its name cannot be used again.\n"));
    PANDO_RETURN_IF_ERROR(WithdrawCredentials(
        site, name, {{acl::kX509Scheme, folder.layout.Subject(CommonNameOfApp(name))}}));
    folder.ForgetRetired();
  } else if (!folder.IsRetired(CommonNameOfApp(name))) {
    return absl::InvalidArgumentError(base::Quoted(name) +
                                      " is no application or administrator of this ensemble");
  }
  PANDO_RETURN_IF_ERROR(site->running->WriteRecord(folder.record));
  return FinishWithdrawal(
      site, name + " is retired. Its nodes stay until `pando namespace rm` deletes them.\n");
}

// Returns NAME if `word` is admins/NAME. That also names a person whom a restore has made the
// ensemble forget, but whose profile is still valid.
std::optional<std::string> AdministratorIn(const std::string& word) {
  absl::string_view name = word;
  if (!absl::ConsumePrefix(&name, "admins/") || !CheckAdministratorName(std::string(name)).ok())
    return std::nullopt;
  return std::string(name);
}

// One name may have stood for several servers over the years.
absl::Status WithdrawHosts(Site* site, const std::string& name, const std::set<int64_t>& ids) {
  EnsembleFolder& folder = site->folder;
  model::Withdrawals withdrawals = {PasswordOfSuperuser(folder)};
  for (const int64_t id : ids) {
    if (site->running->servers.contains(id)) {
      return absl::FailedPreconditionError(
          absl::StrCat(name, " is still a member: run `pando member rm ", id,
                       "` first, or name an earlier server of that host as server-ID"));
    }
    withdrawals.insert(
        {.identity = {acl::kX509Scheme, folder.layout.Subject(CommonNameOfServer(id))}});
    folder.record.hosts.emplace(id, name);
    if (const auto host = folder.hosts.extract(id)) folder.Remove(host.mapped().Folder());
  }
  PANDO_RETURN_IF_ERROR(SendWithdrawals(site, withdrawals));
  PANDO_RETURN_IF_ERROR(site->running->WriteRecord(folder.record));
  return FinishWithdrawal(
      site,
      absl::StrCat(
          "The certificates of ", name, " are withdrawn.\n", kPasswordNotice,
          folder.rclone_config.empty()
              ? ""
              : "It also knows the keys in rclone.conf: replace them, and run `pando renew`.\n"));
}

}  // namespace

absl::Status WithdrawByName(Site* site, const std::string& name) {
  const EnsembleFolder& folder = site->folder;
  // Each holder of credentials also has a longer name, which no other shares.
  std::map<std::string, std::function<absl::Status()>> matches;
  std::set<std::string> known;
  const auto offer = [&](const std::string& own, const std::string& longer,
                         std::function<absl::Status()> withdraw) {
    known.insert(own);
    if (name == own || name == longer) matches[longer] = std::move(withdraw);
  };
  for (const std::string& own : DeliveryOf(folder).profiles)
    offer(own, "./" + own, [site, own] { return WithdrawProfile(site, own); });
  for (const auto& entry : folder.record.applications) {
    offer(entry.first, "apps/" + entry.first,
          [site, own = entry.first] { return WithdrawApplication(site, own); });
  }
  std::set<std::string> people = folder.record.administrators;
  if (const auto person = AdministratorIn(name);
      person && !folder.IsRetired(CommonNameOfAdmin(*person)))
    people.insert(*person);
  for (const std::string& own : people)
    offer(own, "admins/" + own, [site, own] { return WithdrawAdministrator(site, own); });
  std::map<std::string, std::set<int64_t>> hosts;
  for (const auto& [id, host] : folder.record.hosts) hosts[host].insert(id);
  int64_t id = 0;
  if (name.starts_with("server-") && !hosts.contains(name) &&
      absl::SimpleAtoi(name.substr(name.find('-') + 1), &id) && id >= 1 &&
      id <= folder.layout.last_id) {
    hosts[name] = {id};
  }
  for (const auto& entry : hosts) {
    offer(entry.first, "hosts/" + entry.first,
          [site, entry] { return WithdrawHosts(site, entry.first, entry.second); });
  }
  if (matches.size() == 1) return matches.begin()->second();
  if (matches.empty()) {
    return absl::InvalidArgumentError(
        absl::StrCat(base::Quoted(name), " has no credentials of this ensemble, which knows ",
                     absl::StrJoin(known, ", ")));
  }
  return absl::InvalidArgumentError(absl::StrCat(
      base::Quoted(name), " is ambiguous: write ",
      absl::StrJoin(matches, " or ",
                    [](std::string* out, const auto& match) { *out += match.first; })));
}

absl::Status RetireByName(Site* site, const std::string& name, const Consent& consent) {
  const EnsembleFolder& folder = site->folder;
  if (const auto person = AdministratorIn(name)) return RetireAdministrator(site, *person, consent);
  const bool is_application = folder.record.applications.contains(name);
  if (folder.record.administrators.contains(name) && is_application) {
    return absl::InvalidArgumentError(
        absl::StrCat(base::Quoted(name), " is ambiguous: write admins/", name, " or apps/", name));
  }
  if (folder.record.administrators.contains(name) ||
      (!is_application && folder.IsRetired(CommonNameOfAdmin(name)))) {
    return RetireAdministrator(site, name, consent);
  }
  return RetireApplication(site, std::string(absl::StripPrefix(name, "apps/")), consent);
}

model::Withdrawal CertificatesSoFar(const Site& site, const std::string& name) {
  return {{acl::kX509Scheme, site.folder.layout.Subject(name)}, site.TimeOfWithdrawal(name)};
}

absl::Status SendWithdrawals(Site* site, const model::Withdrawals& withdrawals) {
  RunningEnsemble& running = *site->running;
  site->folder.PutWithdrawals(withdrawals);
  v1::WithdrawResponse response;
  PANDO_RETURN_IF_ERROR(running.connection.Call(CallKind::kRepeatableWrite,
                                                &v1::ClusterService::Stub::Withdraw,
                                                WithdrawRequestOf(withdrawals), &response));
  PANDO_RETURN_IF_ERROR(RetryFor(site->timeout, [&] {
    running.DescribeMembers();
    for (const auto& [id, server] : running.servers) {
      if (!server.description.ok()) continue;
      const model::Withdrawals known = WithdrawalsOf(server.description->withdrawals());
      for (const model::Withdrawal& one : withdrawals) {
        if (acl::Covers(known, one)) continue;
        return absl::FailedPreconditionError(absl::StrCat(
            "server ", id,
            " still accepts the credentials: mend or stop it, and run this command again"));
      }
    }
    return absl::OkStatus();
  }));
  for (const auto& [id, server] : running.servers) {
    if (!server.description.ok())
      Note(absl::StrCat("server ", id,
                        " does not answer, and learns of the withdrawal when it catches up"));
  }
  return absl::OkStatus();
}

}  // namespace pando::cli::setup
