// A Profile is one file with all that a client needs to connect (docs/formats/profile.md): lines of
// the form NAME = VALUE, and PEM blocks. Readers of PEM skip the other lines, so the same file
// serves as the client's file of CAs, of its certificate and of its key, and is read again as those
// are.
#ifndef PANDO_CLIENTS_CLI_SETUP_PROFILE_H_
#define PANDO_CLIENTS_CLI_SETUP_PROFILE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/tls_options.h"
#include "pando/client/internal/profile.h"

namespace pando::cli {

using client::internal::kProfileBytesMax;

struct Profile {
  std::vector<std::string> endpoints;    // HOST:PORT each; the last may be followed by a root
  std::vector<std::string> credentials;  // SCHEME:CREDENTIAL each
  TlsOptions tls;                        // each of its files is the profile itself, or empty
};

// INVALID_ARGUMENT: the profile cannot be read or is malformed. No error repeats a secret.
absl::StatusOr<Profile> ReadProfile(const std::string& path);

// Returns the text of a profile. `pem` has the client's key, its certificate, and then the CAs.
std::string ProfileText(const std::vector<std::string>& endpoints,
                        const std::vector<std::string>& credentials, const std::string& pem);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_SETUP_PROFILE_H_
