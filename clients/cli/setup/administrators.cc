#include "cli/setup/administrators.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/setup/adoption.h"
#include "cli/setup/issuing.h"
#include "cli/setup/tree_access.h"

namespace pando::cli::setup {
namespace {

constexpr char kSuperSubject[] = "super-subject";

// Gives --super-subject to the hosts that lack it, and returns what the operator has to do.
absl::StatusOr<std::string> AdmitAdministrators(Site* site) {
  EnsembleFolder& folder = site->folder;
  const std::string wanted = folder.layout.SubjectOfAdministrators();
  bool is_lacking = std::ranges::any_of(site->running->servers, [&](const auto& entry) {
    return entry.second.description.ok() &&
           ValueOf(entry.second.settings(), kSuperSubject) != wanted;
  });
  for (const auto& [id, host] : folder.hosts) {
    const std::string own = FindSetting(host.config, kSuperSubject);
    if (own == wanted) continue;
    if (!own.empty()) {
      return absl::FailedPreconditionError(
          absl::StrCat("nothing was changed, because ", host.name, " has another ", kSuperSubject,
                       " than ", base::Quoted(wanted), ": delete that line of its folder"));
    }
    is_lacking = true;
    PANDO_RETURN_IF_ERROR(AddChanges(&folder, id, {{kSuperSubject, wanted}}));
  }
  if (!is_lacking) return "";
  if (folder.layout.IsOnKubernetes())
    return "It has an administrator's rights once the pods run this release's chart.\n";
  return "It has an administrator's rights once the servers have restarted, one at a time. " +
         DeliveryOf(folder).how_to_install;
}

}  // namespace

absl::Status AddAdministrator(Site* site, const std::string& name) {
  EnsembleFolder& folder = site->folder;
  if (folder.layout.IsOnKubernetes()) PANDO_RETURN_IF_ERROR(CheckKubernetesName(name));
  if (folder.IsRetired(CommonNameOfAdmin(name)))
    return absl::FailedPreconditionError(name + " is retired for good: choose another name");
  const absl::StatusOr<bool> adopting = IsBeingAdopted(site);
  if (!adopting.ok()) return adopting.status();
  // Until then, the servers also trust their earlier CAs, which could sign such a subject.
  if (*adopting) {
    return absl::FailedPreconditionError(
        "nothing was changed, because the adoption has not ended: `pando init --adopt` says how");
  }
  const absl::StatusOr<std::string> advice = AdmitAdministrators(site);
  if (!advice.ok()) return advice.status();
  folder.record.administrators.insert(name);
  IssueAdministrator(&folder, name);
  PANDO_RETURN_IF_ERROR(site->running->WriteRecord(folder.record));
  return site->Finish(WhereProfileIs(folder, name) + *advice);
}

std::string WhereProfileIs(const EnsembleFolder& folder, const std::string& name) {
  return absl::StrCat("The profile of ", name, " is ",
                      folder.layout.IsOnKubernetes()
                          ? absl::StrCat("in the Secret ", folder.layout.release, "-admin-", name)
                          : In(folder.dir, ProfileOfAdmin(name)),
                      ".\n");
}

}  // namespace pando::cli::setup
