// Preconditions: the headers If-Match and If-None-Match (RFC 9110, section 13).
//
// A node has two entity tags, and either matches. "3" is its version, which starts again when the
// node is created anew. "3-57" adds its create revision, and so is never used twice. No response
// has a Last-Modified, so the conditions on dates are ignored, as the RFC demands.
#ifndef PANDO_CLIENTS_CLI_CONSOLE_PRECONDITIONS_H_
#define PANDO_CLIENTS_CLI_CONSOLE_PRECONDITIONS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/console/http.h"

namespace pando::cli::console {

// Returns one of the two forms, with its quotes.
std::string TagText(const EntityTag& tag, bool unique);

struct Preconditions {
  using Tags = std::vector<std::string>;  // each *, "TEXT" or W/"TEXT"
  std::optional<Tags> if_match;
  std::optional<Tags> if_none_match;

  // A header that is absent holds. `tag`: nullopt if the resource has none.
  bool IfMatchHolds(bool exists, std::optional<EntityTag> tag) const;
  bool IfNoneMatchHolds(bool exists, std::optional<EntityTag> tag) const;
};

// INVALID_ARGUMENT names the header that is malformed.
absl::StatusOr<Preconditions> ParsePreconditions(const Fields& headers);

}  // namespace pando::cli::console

#endif  // PANDO_CLIENTS_CLI_CONSOLE_PRECONDITIONS_H_
