// Options of SASL: the flags --sasl-… (docs/security.md).
#ifndef PANDO_SASL_OPTIONS_H_
#define PANDO_SASL_OPTIONS_H_

#include <chrono>
#include <string>
#include <vector>

#include "base/time.h"
#include "sasl/principal.h"
#include "sasl/users.h"

namespace pando::sasl {

struct Options {
  bool enabled() const { return !users_file.empty() || !acceptor.keytab.empty(); }

  std::string users_file;          // empty: none
  std::string section = "Server";  // of a JAAS file
  Acceptor acceptor;               // each field overrides that of a JAAS file, unless it is empty
  Strip strip;
  std::vector<std::string> super_users;  // names after stripping
  std::string super_password;  // of the user "super", instead of that in the file; empty: none
  base::Duration reload_interval = std::chrono::seconds(1);
};

}  // namespace pando::sasl

#endif  // PANDO_SASL_OPTIONS_H_
