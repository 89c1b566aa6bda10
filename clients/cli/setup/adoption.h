// An adoption gives a running ensemble a folder, and the security of `pando init`. It begins with a
// backup and with servers that accept both their old clients and the new credentials. It ends when
// the applications have those, with a closed tree and servers that demand certificates. If the
// servers had certificates before, the last two steps of a rotation lie in between (trust.h).
#ifndef PANDO_CLIENTS_CLI_SETUP_ADOPTION_H_
#define PANDO_CLIENTS_CLI_SETUP_ADOPTION_H_

#include "absl/status/status.h"
#include "cli/setup/founding.h"
#include "cli/setup/securing.h"
#include "cli/setup/site.h"

namespace pando::cli::setup {

// `given` reaches one server as an administrator. REQUIRES: no other thread has been started.
absl::Status BeginAdoption(const InitOptions& options, ConnectionOptions given,
                           const Consent& consent);
absl::Status EndAdoption(Site* site, const Consent& consent);

// Adds the names in the servers' present certificates to those of the folder.
absl::Status KeepNamesOfServers(Site* site);

// Puts the settings that `pando install` gives the server `id`, with a restart.
void PutChanges(EnsembleFolder* folder, int64_t id, const Settings& changes);
// The same, but keeps the earlier changes, which the host may not have yet, and issues its folder.
absl::Status AddChanges(EnsembleFolder* folder, int64_t id, Settings changes);
// Puts the changes for all members, with what they lack of `stage`. Returns false if none lacks
// anything.
bool PutSecuringChanges(Site* site, Securing stage);

}  // namespace pando::cli::setup

#endif  // PANDO_CLIENTS_CLI_SETUP_ADOPTION_H_
