// Callbacks that read credentials from files, so that a program outlives their renewal:
//
//   Session::Connect({.endpoints = {"pando.internal:7400"},
//                     .load_tls = TlsFromFiles("ca.crt", "client.crt", "client.key"),
//                     .load_identities = IdentitiesFromFile("pando.auth")});
//
// Each call opens the files by their paths again, and so follows symbolic links that have changed.
// The files are UTF-8, with or without a byte order mark. A file that is missing, empty or unusable
// gives kInvalidArgument, with a message that names it.
#ifndef PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_CREDENTIALS_H_
#define PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_CREDENTIALS_H_

#include <string>

#include "absl/status/statusor.h"
#include "pando/client/options.h"

namespace pando::client {

// Returns the options for a profile, as `pando add-app` writes it. Its endpoints are read now. Its
// certificates and identities are read again by `load_tls` and `load_identities`. What the caller
// adds to `identities` is sent beside those of the profile, unless it clears `load_identities`.
absl::StatusOr<Options> OptionsFromProfile(const std::string& path);

// Reads the PEM texts of a Tls from the files at these paths. An empty path leaves its text empty.
LoadTls TlsFromFiles(const std::string& ca, const std::string& certificate = "",
                     const std::string& key = "", const std::string& server_name = "");

// Reads a file with one SCHEME:CREDENTIAL on each line, like the command line's --auth-file.
// Blank lines, lines that begin with #, and the blanks around a credential are ignored.
LoadIdentities IdentitiesFromFile(const std::string& path);

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_INCLUDE_PANDO_CLIENT_CREDENTIALS_H_
