// Converts the configuration of a ZooKeeper server to that of the pandod that replaces it, on the
// same ports. The result always starts a pandod: a setting that needs something which zoo.cfg does
// not have, such as a certificate in PEM, is left out with a warning.
#ifndef PANDO_MIGRATION_CONFIGURATION_H_
#define PANDO_MIGRATION_CONFIGURATION_H_

#include <string>
#include <vector>

#include "base/status.h"
#include "migration/zoo_config.h"

namespace pando::migration {

// What zoo.cfg does not say.
struct ConfigurationOptions {
  std::string data_dir;   // Pando's; empty: "pando" in ZooKeeper's
  std::string host;       // takes the place of 0.0.0.0 in a line server.N
  std::string jaas_file;  // may be empty
};

struct Configuration {
  struct Setting {
    std::string name;
    std::string value;
  };
  struct Omission {
    std::string key;  // never its value, which may be a password
    std::string why;
  };

  ReplacedServer replaced;
  std::vector<Setting> settings;
  std::vector<Omission> omissions;
  // What the operator has to do or to know before the start.
  std::vector<std::string> warnings;
};

// INVALID_ARGUMENT: a value is malformed, or Pando cannot have such an ensemble.
absl::StatusOr<Configuration> ConvertConfiguration(ZooConfig config,
                                                   const ConfigurationOptions& options);

// As a file for `pandod --config`, with the warnings and omissions as comments.
std::string ConfigurationText(const Configuration& configuration);

}  // namespace pando::migration

#endif  // PANDO_MIGRATION_CONFIGURATION_H_
