#include "cli/commands/other_ensemble.h"

namespace pando::cli {

void OtherEnsemble::AddTo(CommandLine* line, CLI::App* command) {
  AddCredential(command, "--other-auth", &credentials, "Like --auth, for HOST:PORT/PATH");
  line->inputs.AddCredentialsFile(command, "--other-auth-file", &credentials,
                                  "Like --auth-file, for HOST:PORT/PATH");
  command->add_flag("--other-tls", tls.asked, "Like --tls, for HOST:PORT/PATH");
  const auto add = [command](const std::string& name, std::string* to) {
    return command->add_option("--other-" + name, *to, "Like --" + name + ", for HOST:PORT/PATH");
  };
  line->inputs.AddFile(add("tls-ca", &tls.files.ca)->type_name("FILE"));
  line->inputs.AddFile(add("tls-cert", &tls.files.certificate)->type_name("FILE"));
  line->inputs.AddFile(add("tls-key", &tls.files.key)->type_name("FILE"));
  add("tls-server-name", &tls.server_name)->type_name("NAME");
}

absl::Status OtherEnsemble::CheckIsUsed(const subtree::Location& a,
                                        const subtree::Location& b) const {
  const bool given = !credentials.empty() || tls.on();
  if (!given || !a.endpoints.empty() || !b.endpoints.empty()) return absl::OkStatus();
  return absl::InvalidArgumentError(
      "the --other options are for an ensemble that is named as HOST:PORT/PATH, and there is none");
}

ConnectionOptions OtherEnsemble::OptionsFor(const Globals& globals,
                                            const subtree::Location& location) const {
  if (location.endpoints.empty()) return globals.ToConnectionOptions();
  Globals other;
  other.endpoints = location.endpoints;
  other.timeout = globals.timeout;
  other.stale = globals.stale;
  other.credentials = credentials;
  other.tls = tls;
  other.name = globals.name;
  return other.ToConnectionOptions();
}

}  // namespace pando::cli
