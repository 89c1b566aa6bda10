// Target: the path and the query of a URL. A %00 does not end a path, which would turn a request
// for one node into a request for another.
#ifndef PANDO_CLIENTS_CLI_CONSOLE_TARGET_H_
#define PANDO_CLIENTS_CLI_CONSOLE_TARGET_H_

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "cli/console/http.h"

namespace pando::cli::console {

// Decoded, and UTF-8.
struct Target {
  std::string path;
  Fields query;  // "?a" has the value ""
};

// "+" is a blank in the query, and itself in the path. INVALID_ARGUMENT: no "/" at the start, a "%"
// without two hexadecimal digits, or text that is not UTF-8.
absl::StatusOr<Target> ParseTarget(std::string_view text);

// Encodes all bytes but letters, digits and "/-._~".
std::string EncodePath(std::string_view path);

}  // namespace pando::cli::console

#endif  // PANDO_CLIENTS_CLI_CONSOLE_TARGET_H_
