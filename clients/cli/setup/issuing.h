// These functions give servers and clients new keys and certificates, and put their files into an
// EnsembleFolder.
#ifndef PANDO_CLIENTS_CLI_SETUP_ISSUING_H_
#define PANDO_CLIENTS_CLI_SETUP_ISSUING_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/setup/delivery.h"

namespace pando::cli::setup {

// Returns digest:`user`:PASSWORD with a new password.
std::string NewCredential(const std::string& user);

// Returns the connect string for ZooKeeper's clients, or "" if there is no address.
std::string ConnectString(const EnsembleFolder& folder, const std::string& application,
                          const std::vector<std::string>& addresses);

// Returns a key and a certificate that no withdrawal so far covers, in PEM.
std::string SignUnwithdrawn(const EnsembleFolder& folder, Issuer* issuer, const std::string& name,
                            int64_t after_s = 0);

absl::Status IssueHost(EnsembleFolder* folder, int64_t id);
// `name` is "admin" or "monitoring".
void IssueProfile(EnsembleFolder* folder, const std::string& name);
void IssueAdministrator(EnsembleFolder* folder, const std::string& name);
absl::Status IssueApplication(EnsembleFolder* folder, const std::string& name);
absl::Status IssueClients(EnsembleFolder* folder);
absl::Status IssueAll(EnsembleFolder* folder);

}  // namespace pando::cli::setup

#endif  // PANDO_CLIENTS_CLI_SETUP_ISSUING_H_
