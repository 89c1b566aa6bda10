// Preconditions: the headers If-Match and If-None-Match (RFC 9110, section 13).
//
// A node's entity tag is "VERSION-CREATE_REVISION-CLUSTER_ID", and is never used twice. The version
// starts again when the node is created anew, which changes the create revision. A restore takes
// the version back, and changes the cluster id. The tag of an ACL has "a" after its version, so
// that it never passes for that of the data.
//
// The views in JSON show the Stat, which also changes with the children. So their tags end with
// "-STAT_HASH". A write ignores that part, because a new child is no conflict with it.
//
// A condition may also name a version alone, such as "3", as `pando set --version` does. No
// response has a Last-Modified, so the conditions on dates are ignored, as the RFC demands.
#ifndef PANDO_CLIENTS_CLI_CONSOLE_PRECONDITIONS_H_
#define PANDO_CLIENTS_CLI_CONSOLE_PRECONDITIONS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/console/http.h"

namespace pando::cli::console {

// Both return the text with its quotes.
std::string TagText(const EntityTag& tag);
std::string VersionText(int64_t version);

struct Preconditions {
  using Tags = std::vector<std::string>;  // each *, "TEXT" or W/"TEXT"
  std::optional<Tags> if_match;
  std::optional<Tags> if_none_match;

  // A header that is absent holds. `tag`: nullopt if the resource has none.
  bool IfMatchHolds(bool exists, std::optional<EntityTag> tag) const;
  bool IfNoneMatchHolds(bool exists, std::optional<EntityTag> tag) const;
  // Returns true if If-None-Match proves that the caller has the data with this `tag` already. A
  // version does not prove that.
  bool HasCopy(std::optional<EntityTag> tag) const;
};

// INVALID_ARGUMENT names the header that is malformed.
absl::StatusOr<Preconditions> ParsePreconditions(const Fields& headers);

}  // namespace pando::cli::console

#endif  // PANDO_CLIENTS_CLI_CONSOLE_PRECONDITIONS_H_
