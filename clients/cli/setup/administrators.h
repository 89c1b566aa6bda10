// `pando add-admin` gives a person a profile with the superuser's rights. It has only a
// certificate, and no password that others share. So the history names that person, and a
// withdrawal shuts out nobody else.
#ifndef PANDO_CLIENTS_CLI_SETUP_ADMINISTRATORS_H_
#define PANDO_CLIENTS_CLI_SETUP_ADMINISTRATORS_H_

#include <string>

#include "absl/status/status.h"
#include "cli/setup/site.h"

namespace pando::cli::setup {

// If the person has a profile already, that one stays valid beside the new one.
absl::Status AddAdministrator(Site* site, const std::string& name);

// Returns a sentence which says where the command has put the person's profile.
std::string WhereProfileIs(const EnsembleFolder& folder, const std::string& name);

}  // namespace pando::cli::setup

#endif  // PANDO_CLIENTS_CLI_SETUP_ADMINISTRATORS_H_
