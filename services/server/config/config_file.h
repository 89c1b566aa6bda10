// The syntax of the file that --config names (docs/configuration.md):
//
//   # a comment; a line that starts with ";" is one too
//   data-dir = /var/lib/pando data      # plain: the rest of the line
//   audit-log = "/var/log/#2/audit"     # quoted, with " or '
//   join = ["a:7401", "b:7401"]         # an array, which may go on over several lines
//
// The parser refuses text that could be read in two ways, and its error says how to write it
// instead.
#ifndef PANDO_CONFIG_CONFIG_FILE_H_
#define PANDO_CONFIG_CONFIG_FILE_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace pando::server {

inline constexpr size_t kConfigFileBytesMax = size_t{1} << 20;

// The kind of a setting's value decides where a value without quotes ends, and whether the value
// may be an array.
enum class ValueKind : uint8_t {
  kWord,      // a number, an address or a keyword: never contains "#"
  kWordList,  // words with "," between them
  kText,      // any characters
  // A path is text, but is parsed more strictly: if a comment became part of a path by mistake, no
  // later check would refuse it.
  kPath,
  kIdentities,  // texts with ";" between them
};

struct ConfigKey {
  std::string_view name;
  ValueKind kind = ValueKind::kWord;
};

struct ConfigEntry {
  // This is an index into the `keys` that were given to ParseConfigFile.
  size_t key = 0;
  size_t line = 0;
  // This is the value as it would be written after the flag. It is empty for "" and [].
  std::string value;
  // This is set if the value may not be what its writer meant.
  std::string warning;
};

// Parses `text`, which must come from base::DecodeText. `keys` are the settings that exist. The
// message of an error starts with the number of its line: "3: …".
absl::StatusOr<std::vector<ConfigEntry>> ParseConfigFile(std::string_view text,
                                                         std::span<const ConfigKey> keys);

}  // namespace pando::server

#endif  // PANDO_CONFIG_CONFIG_FILE_H_
