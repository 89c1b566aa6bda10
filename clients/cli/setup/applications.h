// These functions give an application its part of the tree and its credentials.
#ifndef PANDO_CLIENTS_CLI_SETUP_APPLICATIONS_H_
#define PANDO_CLIENTS_CLI_SETUP_APPLICATIONS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "cli/setup/site.h"

namespace pando::cli::setup {

struct ApplicationOptions {
  std::string name;
  std::vector<std::string> paths;  // empty: those that it has, or else /NAME as its root
  bool wants_password = false;
  bool shares = false;  // It may get a path that another application has.
  std::string secret_namespace;
};

// INVALID_ARGUMENT: the name, a path or the namespace cannot be used.
absl::Status CheckApplicationOptions(const ApplicationOptions& options);
// For an application that exists, this adds to what it has, and writes its files again.
absl::Status AddApplication(Site* site, const ApplicationOptions& options, const Consent& consent);

// Returns the digest of the password that the folder has for the application, or "" if it has none
// or that is withdrawn. After a restore, this may be newer than the digest in the record.
absl::StatusOr<std::string> DigestInFolder(const EnsembleFolder& folder, const std::string& name);
// Gives the application a new password, in the record and in the folder.
void PutNewPassword(EnsembleFolder* folder, const std::string& name);
// Says where the application's new files are.
std::string WhereFilesAre(const EnsembleFolder& folder, const std::string& name);

}  // namespace pando::cli::setup

#endif  // PANDO_CLIENTS_CLI_SETUP_APPLICATIONS_H_
