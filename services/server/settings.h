// Settings: the text of each flag, collected from the command line, the environment and the file of
// --config, in this order of precedence. The files …_flags.cc say which flags exist.
#ifndef PANDO_SERVER_SETTINGS_H_
#define PANDO_SERVER_SETTINGS_H_

#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "server/flag.h"

namespace pando::server {

struct Setting {
  std::string value;           // empty: the default applies
  std::string origin;          // "PANDO_ID" or "pandod.conf:3"; empty for the command line
  bool given = false;          // by a flag, a variable or the file, even if as an empty value
  bool hides_another = false;  // a source of lower precedence has a value, too
};

struct Settings {
  const std::string& Of(std::string_view flag) const { return values.at(flag).value; }

  std::string information;  // for --help and --version: print this, and do nothing else
  std::map<std::string_view, Setting> values;  // by the name of each flag
  std::vector<std::string> warnings;
};

// An error is one line that names the flag, or the file and its line.
absl::StatusOr<Settings> CollectSettings(std::span<const Flag> flags, int argc,
                                         const char* const* argv);

// "data-dir" -> "PANDO_DATA_DIR"
std::string VariableName(std::string_view flag);

}  // namespace pando::server

#endif  // PANDO_SERVER_SETTINGS_H_
