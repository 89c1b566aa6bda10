// These functions replace all certificates of an ensemble, and its CA (trust.h).
#ifndef PANDO_CLIENTS_CLI_SETUP_RENEWAL_H_
#define PANDO_CLIENTS_CLI_SETUP_RENEWAL_H_

#include "absl/status/status.h"
#include "cli/setup/site.h"

namespace pando::cli::setup {

absl::Status RenewCertificates(Site* site);

// Takes the next step and renews, but only if every member shows that it has the step before. `own`
// is for the first step.
absl::Status RotateCa(Site* site, const OwnCa& own);

// Takes all three steps without asking any server. It is the way back in for a folder whose CA the
// servers have withdrawn.
absl::Status ReplaceCaAtOnce(Site* site, const OwnCa& own);

}  // namespace pando::cli::setup

#endif  // PANDO_CLIENTS_CLI_SETUP_RENEWAL_H_
