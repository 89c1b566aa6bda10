#include "migration/jvm_options.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/read_file.h"
#include "base/text.h"

namespace pando::migration {
namespace {

// Debian's init script reads the first two.
constexpr char kDebianDefaults[] = "/etc/default/zookeeper";
constexpr const char* kEnvironmentFiles[] = {"environment", kDebianDefaults, "zookeeper-env.sh",
                                             "java.env"};
// Those of the JVM, of Debian's and Kafka's scripts, and of zkServer.sh. A later one overrides.
constexpr const char* kOptionVariables[] = {"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "JAVA_OPTS",
                                            "KAFKA_OPTS",        "SERVER_JVMFLAGS",  "JVMFLAGS",
                                            "_JAVA_OPTIONS"};
// ZooKeeper reads keys that begin like these only from zoo.cfg.
constexpr std::string_view kOnlyInZooCfg[] = {
    "dataDir",         "dataLogDir",           "clientPort",        "secureClientPort",
    "tickTime",        "minSessionTimeout",    "maxSessionTimeout", "maxClientCnxns",
    "server.",         "dynamicConfigFile",    "reconfigEnabled",   "sslQuorum",
    "portUnification", "quorumListenOnAllIPs", "metricsProvider."};
// ZooKeeper's only system properties that do not begin with "zookeeper.".
constexpr std::string_view kUnprefixed[] = {"jute.",  "znode.",         "readonlymode.",
                                            "fsync.", "java.security.", "java.net.preferIPv4Stack"};

// The variables of a shell that has read some scripts.
class ShellVariables {
 public:
  explicit ShellVariables(const Surroundings& here) : here_(here) {}

  Property Get(const std::string& name) const {
    if (const auto found = assigned_.find(name); found != assigned_.end()) return found->second;
    return {name, here_.variable(name).value_or(""), "$" + name};
  }
  void Set(const Property& variable) { assigned_[variable.key] = variable; }

  // Returns the origin of the first line that is not understood, or "".
  std::string Read(std::string_view script, const std::string& file) {
    std::string unread;
    rest_ = script;
    for (int64_t line = 1; !rest_.empty();) {
      const std::string_view before = rest_;
      const std::string origin = absl::StrCat(file, ":", line);
      if (!ReadLine(origin) && unread.empty()) unread = origin;
      rest_.remove_prefix(std::min(rest_.find('\n'), rest_.size()));
      Skip("\n");
      line += std::ranges::count(before.substr(0, before.size() - rest_.size()), '\n');
    }
    return unread;
  }

 private:
  bool Skip(std::string_view text) {
    if (!rest_.starts_with(text)) return false;
    rest_.remove_prefix(text.size());
    return true;
  }

  std::string TakeName() {
    std::string name;
    for (; !rest_.empty(); rest_.remove_prefix(1)) {
      if (rest_[0] != '_' && !absl::ascii_isalnum(static_cast<unsigned char>(rest_[0]))) break;
      name += rest_[0];
    }
    return name;
  }

  bool ReadLine(const std::string& origin) {
    for (bool exports = false;;) {
      if (Skip(" ") || Skip("\t") || Skip("\u00a0") || Skip("\\\n")) continue;
      if (rest_.empty() || rest_[0] == '\n' || rest_[0] == '#') return true;
      if (Skip(";")) {
        exports = false;
        continue;
      }
      Property variable{.key = TakeName(), .origin = origin};
      if (variable.key.empty()) return false;
      const bool appends = Skip("+=");
      if (appends || Skip("=")) {
        if (appends && !Expand(variable.key, &variable.value)) return false;
        if (!ReadWord(&variable.value)) return false;
        Set(variable);
      } else if (!std::exchange(exports, true) && variable.key != "export") {
        return false;
      }
    }
  }

  bool ReadWord(std::string* word) {
    constexpr std::string_view kEnds = " \t\n;&|<>()";
    constexpr std::string_view kEscapedInQuotes = "$`\"\\";
    char quote = 0;
    while (!rest_.empty() && (quote != 0 || kEnds.find(rest_[0]) == kEnds.npos)) {
      if (quote != '\'' && Skip("\\\n")) continue;
      char next = rest_[0];
      rest_.remove_prefix(1);
      if (quote == 0 ? next == '"' || next == '\'' : next == quote) {
        quote = quote == 0 ? next : '\0';
      } else if (quote != '\'' && (next == '$' || next == '`')) {
        if (next == '`' || !ReadReference(word)) return false;
      } else {
        if (next == '\\' && quote != '\'' && !rest_.empty() &&
            (quote == 0 || kEscapedInQuotes.find(rest_[0]) != std::string_view::npos)) {
          next = rest_[0];
          rest_.remove_prefix(1);
        }
        *word += next;
      }
    }
    return quote == 0;
  }

  // Reads NAME, {NAME} or {NAME:-}.
  bool ReadReference(std::string* word) {
    const bool braced = Skip("{");
    const std::string name = TakeName();
    return !name.empty() && (!braced || Skip("}") || Skip(":-}")) && Expand(name, word);
  }

  // The limit keeps a script from doubling a variable until memory runs out.
  bool Expand(const std::string& name, std::string* word) {
    if (expanded_bytes_ > kZooFileBytesMax) return false;
    const std::string value = Get(name).value;
    expanded_bytes_ += value.size();
    *word += value;
    return true;
  }

  const Surroundings& here_;
  std::map<std::string, Property> assigned_;
  std::string_view rest_;  // of the script that is being read
  size_t expanded_bytes_ = 0;
};

void AddOptions(const Property& variable, std::vector<Property>* properties) {
  const std::string options = absl::StrReplaceAll(variable.value, {{"\u00a0", " "}});
  for (absl::string_view option : absl::StrSplit(options, absl::ByAnyChar(" \t\r\n"))) {
    // An environment file of Docker or Compose leaves the quotes in a value.
    if (absl::ConsumePrefix(&option, "\"") || variable.value.starts_with('"')) {
      absl::ConsumeSuffix(&option, "\"");
    }
    if (absl::ConsumePrefix(&option, "-javaagent:")) {
      properties->push_back({"javaagent", absl::StrCat(option), variable.origin});
    } else if (absl::ConsumePrefix(&option, "-D")) {
      const bool prefixed = absl::ConsumePrefix(&option, "zookeeper.");
      const std::pair<std::string, std::string> pair =
          absl::StrSplit(option, absl::MaxSplits('=', 1));
      const auto begins = [&](std::string_view start) { return pair.first.starts_with(start); };
      const bool is_read =
          prefixed ? std::ranges::none_of(kOnlyInZooCfg, begins) && !IsOnlyReadFromJvm(pair.first)
                   : IsOnlyReadFromJvm(pair.first);
      // The prefix keeps a property that ZooKeeper ignores from passing for a key of zoo.cfg.
      const char* const prefix = is_read ? "" : prefixed ? "zookeeper." : "system.";
      properties->push_back({prefix + pair.first, pair.second, variable.origin});
    }
  }
}

}  // namespace

bool IsOnlyReadFromJvm(std::string_view key) {
  return std::ranges::any_of(kUnprefixed,
                             [&](std::string_view start) { return key.starts_with(start); });
}

absl::StatusOr<JvmOptions> ReadJvmOptions(const std::string& folder, const Surroundings& here) {
  JvmOptions options;
  ShellVariables variables(here);
  variables.Set({.key = "ZOOCFGDIR", .value = folder.empty() ? "." : folder});
  const bool is_debian = here.exists(std::filesystem::path(folder) / "environment");
  for (const char* name : kEnvironmentFiles) {
    const std::string file = (std::filesystem::path(folder) / name).string();
    if (!here.exists(file) || (file == kDebianDefaults && !is_debian)) continue;
    const absl::StatusOr<std::string> script = here.read_text(file);
    if (!script.ok()) return absl::InvalidArgumentError(script.status().message());
    const std::string unread = variables.Read(*script, base::FileDisplayName(file));
    if (!unread.empty()) options.unread.push_back({.key = name, .origin = unread});
  }
  // zkServer.sh turns this variable into an option.
  if (Property disabled = variables.Get("ZOO_DATADIR_AUTOCREATE_DISABLE");
      !disabled.value.empty()) {
    options.properties.push_back({"datadir.autocreate", "false", std::move(disabled.origin)});
  }
  for (const char* name : kOptionVariables) AddOptions(variables.Get(name), &options.properties);
  for (const char* name : {"JMXPORT", "JMX_PORT"}) {
    if (Property port = variables.Get(name); !port.value.empty()) {
      options.properties.push_back(std::move(port));
    }
  }
  return options;
}

}  // namespace pando::migration
