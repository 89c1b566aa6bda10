#include "cli/snapshot/zookeeper_process.h"

#include <algorithm>
#include <filesystem>
#include <set>
#include <system_error>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/read_file.h"
#include "base/text.h"
#include "cli/files/files.h"
#include "migration/surroundings.h"

namespace pando::cli {
namespace {

// This is more than Linux allows with its default limits.
constexpr size_t kCommandLineBytesMax = size_t{8} << 20;

// Returns the options -D of `process`, a folder of /proc, if it is a ZooKeeper with `zoo_cfg`.
std::vector<std::string> PropertiesOfZooKeeper(const std::filesystem::path& process,
                                               const std::string& zoo_cfg) {
  std::vector<std::string> words =
      absl::StrSplit(base::ReadFileBytes(process / "cmdline", kCommandLineBytesMax).value_or(""),
                     '\0', absl::SkipEmpty());
  const auto main_class = std::ranges::find_if(words, [](const std::string& word) {
    return word.starts_with("org.apache.zookeeper.server.");
  });
  std::error_code error;
  if (words.end() - main_class != 2 ||
      !std::filesystem::equivalent(process / "cwd" / words.back(), zoo_cfg, error)) {
    return {};
  }
  std::erase_if(words, [](const std::string& word) { return !word.starts_with("-D"); });
  return words;
}

std::set<std::string> EffectsOf(const migration::Configuration& configuration) {
  std::set<std::string> effects;
  for (const auto& [name, value] : configuration.settings)
    effects.insert(absl::StrCat(name, "=", value));
  for (const migration::Difference& one : configuration.replaced.differences)
    effects.insert(one.name);
  return effects;
}

// Returns nothing if the configuration cannot be converted with these options of the JVM.
std::set<std::string> EffectsWithOptions(const std::string& zoo_cfg,
                                         const std::vector<std::string>& options) {
  migration::Surroundings here = migration::ThisProcess();
  // The JVM reads this variable last, so it overrides the others.
  here.variable = [&, variable = here.variable](const std::string& name) {
    return name == "_JAVA_OPTIONS" ? absl::StrJoin(options, " ") + " " + variable(name).value_or("")
                                   : variable(name);
  };
  const auto config = migration::ZooConfig::Read(zoo_cfg, {}, here);
  if (!config.ok()) return {};
  const auto converted = migration::ConvertConfiguration(*config, {.host = here.host_name});
  return converted.ok() ? EffectsOf(*converted) : std::set<std::string>();
}

}  // namespace

absl::Status CheckCommandLineOfZooKeeper(const std::string& zoo_cfg,
                                         const migration::Configuration& converted) {
  const std::set<std::string> known = EffectsOf(converted);
  for (const std::string& pid : ListFolder("/proc").names) {
    if (!std::ranges::all_of(pid, absl::ascii_isdigit)) continue;
    std::vector<std::string> options = PropertiesOfZooKeeper("/proc/" + pid, zoo_cfg);
    // zkServer.sh turns on local JMX by itself, which says nothing about what clients may do.
    std::erase_if(options, [](const std::string& one) { return one.starts_with("-Dcom.sun."); });
    if (options.empty()) continue;
    const std::set<std::string> real = EffectsWithOptions(zoo_cfg, options);
    if (real == known) continue;
    std::vector<std::string> names;
    for (const std::string& option : options) {
      std::vector<std::string> others = options;
      std::erase(others, option);
      if (EffectsWithOptions(zoo_cfg, {option}) != known ||
          EffectsWithOptions(zoo_cfg, others) != real) {
        names.push_back(base::Printable(option.substr(0, option.find('='))));
      }
    }
    return absl::FailedPreconditionError(absl::StrCat(
        "ZooKeeper (process ", pid,
        ") has options on its command line that Pando would not see: ", absl::StrJoin(names, ", "),
        ". Put them into JVMFLAGS in the file java.env beside zoo.cfg, and check again"));
  }
  return absl::OkStatus();
}

}  // namespace pando::cli
