// Fuzzes zoo.cfg, its dynamic file, myid and java.env, which form feeds separate in the input.
// Whatever they contain, the converted file must give pandod exactly the settings that were meant.
#include <string>
#include <vector>

#include "absl/strings/str_split.h"
#include "base/text.h"
#include "config/config_file.h"
#include "fuzz.h"
#include "migration/configuration.h"

namespace pando::migration {
namespace {

void CheckReadsBack(const Configuration& configuration) {
  std::vector<server::ConfigKey> keys;
  keys.reserve(configuration.settings.size());
  for (const Configuration::Setting& setting : configuration.settings) {
    keys.push_back({setting.name, server::ValueKind::kText});
  }
  const absl::StatusOr<std::vector<server::ConfigEntry>> entries =
      server::ParseConfigFile(ConfigurationText(configuration), keys);
  CHECK(entries.ok());
  CHECK(entries->size() == keys.size());
  for (const server::ConfigEntry& entry : *entries) {
    CHECK(entry.value == configuration.settings[entry.key].value);
  }
}

void Run(std::string_view bytes) {
  std::vector<std::string> parts = absl::StrSplit(base::View(bytes), absl::MaxSplits('\f', 3));
  parts.resize(4, "1");
  const Surroundings files{
      .exists = [](const std::string& path) { return path.size() % 2 == 0; },
      .read_text =
          [&](const std::string& path) {
            if (path == "java.env") return base::DecodeText(parts[3]);
            return base::DecodeText(parts[path == "zoo.cfg" ? 0 : path.ends_with("myid") ? 2 : 1]);
          }};
  const absl::StatusOr<ZooConfig> config = ZooConfig::Read("zoo.cfg", std::nullopt, files);
  CHECK(config.ok() || absl::IsInvalidArgument(config.status()));
  if (!config.ok()) return;
  const absl::StatusOr<Configuration> configuration =
      ConvertConfiguration(*config, {.host = "here", .jaas_file = bytes.size() % 2 ? "jaas" : ""});
  CHECK(configuration.ok() || absl::IsInvalidArgument(configuration.status()));
  if (configuration.ok()) CheckReadsBack(*configuration);
}

}  // namespace
}  // namespace pando::migration

FUZZ(bytes) { pando::migration::Run(bytes); }
