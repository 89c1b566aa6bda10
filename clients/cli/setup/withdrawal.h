// These functions withdraw the credentials that the set-up has given out.
#ifndef PANDO_CLIENTS_CLI_SETUP_WITHDRAWAL_H_
#define PANDO_CLIENTS_CLI_SETUP_WITHDRAWAL_H_

#include <string>

#include "absl/status/status.h"
#include "cli/setup/site.h"

namespace pando::cli::setup {

// `name` is that of an application or an administrator, "admin", "monitoring", or a host that is no
// member. All but a host get new credentials.
absl::Status WithdrawByName(Site* site, const std::string& name);
// Withdraws all credentials that an application or an administrator has or could get.
absl::Status RetireByName(Site* site, const std::string& name, const Consent& consent);

// Returns the withdrawal of all certificates with this common name that have been issued so far.
model::Withdrawal CertificatesSoFar(const Site& site, const std::string& name);
// Gives them to the ensemble and the folder, and waits for each member that answers.
absl::Status SendWithdrawals(Site* site, const model::Withdrawals& withdrawals);

}  // namespace pando::cli::setup

#endif  // PANDO_CLIENTS_CLI_SETUP_WITHDRAWAL_H_
