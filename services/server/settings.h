// Settings: the text of each flag, collected from the command line, the environment and the file of
// --config, in this order of precedence. The files …_flags.cc say which flags exist.
#ifndef PANDO_SERVER_SETTINGS_H_
#define PANDO_SERVER_SETTINGS_H_

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace pando::server {

struct FlagSyntax {
  const char* name;
  const char* type;  // in --help; also tells paths and lists from other values; null: no value
  const char* default_value;  // null: none
  const char* help;
  bool has_variable;  // can also be set in the environment or the file
};

struct Setting {
  std::string value;           // empty: the default applies
  std::string origin;          // "PANDO_ID" or "pandod.conf:3"; empty for the command line
  bool given = false;          // by a flag, a variable or the file, even if as an empty value
  bool hides_another = false;  // a source of lower precedence has a value, too
};

struct Settings {
  std::string information;      // for --help and --version: print this, and do nothing else
  std::vector<Setting> values;  // one for each flag
  std::vector<std::string> warnings;
};

// An error is one line that names the flag, or the file and its line.
absl::StatusOr<Settings> CollectSettings(std::span<const FlagSyntax> flags, int argc,
                                         const char* const* argv);

// "data-dir" -> "PANDO_DATA_DIR"
std::string VariableName(std::string_view flag);

}  // namespace pando::server

#endif  // PANDO_SERVER_SETTINGS_H_
