// Converts the configuration of a ZooKeeper server to that of the pandod that replaces it, on the
// same ports. The result always starts a pandod: a setting that needs something which zoo.cfg does
// not have, such as the users of SASL, is left out and listed in ReplacedServer::differences.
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
  std::string jaas_file;  // empty: that of the JVM's options, if they have one
  std::string release;    // of ZooKeeper, such as "3.4.14"; empty: 3.5 or newer
  bool is_manual = true;  // false for a takeover, which needs no warnings about its own steps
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

  std::vector<std::string> WarningsAndDifferences() const;
};

// INVALID_ARGUMENT: a value is malformed, or Pando cannot have such an ensemble.
absl::StatusOr<Configuration> ConvertConfiguration(ZooConfig config,
                                                   const ConfigurationOptions& options);

// As a file for `pandod --config`, with the warnings and omissions as comments.
std::string ConfigurationText(const Configuration& configuration);

}  // namespace pando::migration

#endif  // PANDO_MIGRATION_CONFIGURATION_H_
