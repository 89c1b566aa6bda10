#include "cli/doctor/folder_withdrawals.h"

#include <filesystem>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "acl/describe.h"
#include "acl/withdrawal.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/ensemble/comparison.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/ensemble/survey.h"
#include "cli/setup/ensemble_folder.h"
#include "cli/setup/withdrawal_file.h"
#include "cli/subtree/reads.h"

namespace pando::cli::doctor {
namespace {

absl::Status CheckServerHasWithdrawals(const Connection& connection, const Survey::Answer& server,
                                       const model::Withdrawals& withdrawals) {
  const std::string name = absl::StrCat("server ", server.status.server().id());
  Connection to_server(server.address.empty() ? connection.options()
                                              : OptionsForAnyServer(connection, server));
  const absl::StatusOr<v1::DescribeServerResponse> description = AskDescription(&to_server);
  if (!description.ok()) {
    return base::Annotate(description.status(), "nothing was changed, because " + name +
                                                    " has not listed its withdrawals");
  }
  const std::string missing = NameMissingWithdrawals(withdrawals, *description);
  if (missing.empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("nothing was changed, because ", name, " would accept the credentials of ",
                   missing, ", which the file `withdrawn` beside the profile lists. ",
                   kHowToInstallWithdrawals, " Then run this command again"));
}

}  // namespace

absl::StatusOr<model::Withdrawals> ReadWithdrawalsBeside(const std::string& profile) {
  if (profile.empty()) return model::Withdrawals();
  return setup::ReadWithdrawalFile(
      std::filesystem::path(profile).replace_filename(setup::kWithdrawnFile));
}

std::string NameMissingWithdrawals(const model::Withdrawals& withdrawals,
                                   const v1::DescribeServerResponse& server) {
  const model::Withdrawals known = setup::WithdrawalsOf(server.withdrawals());
  std::set<std::string> names;
  for (const model::Withdrawal& one : withdrawals) {
    if (!acl::Covers(known, one)) names.insert(base::Quoted(acl::WithoutSecret(one.identity).id));
  }
  return absl::StrJoin(names, " and ");
}

absl::Status CheckServersHaveWithdrawals(const Connection& connection, const std::string& profile,
                                         const model::Withdrawals& of_backup) {
  absl::StatusOr<model::Withdrawals> needed = ReadWithdrawalsBeside(profile);
  if (!needed.ok()) return needed.status();
  std::erase_if(*needed, [&](const model::Withdrawal& one) { return acl::Covers(of_backup, one); });
  if (needed->empty()) return absl::OkStatus();
  Connection to_any(OptionsWithoutRoot(connection));
  const absl::StatusOr<Survey> survey = TakeSurvey(&to_any, connection.options().timeout);
  if (!survey.ok()) return survey.status();
  std::set<uint64_t> checked;
  for (const Survey::Answer& server : survey->answers) {
    if (!AreRelated(server.cluster(), survey->cluster)) continue;
    if (!checked.insert(server.status.server().storage_id()).second) continue;
    PANDO_RETURN_IF_ERROR(CheckServerHasWithdrawals(to_any, server, *needed));
  }
  return absl::OkStatus();
}

}  // namespace pando::cli::doctor
