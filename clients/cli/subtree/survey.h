// Survey: the nodes of a subtree that is too large to be changed by one command.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_SURVEY_H_
#define PANDO_CLIENTS_CLI_SUBTREE_SURVEY_H_

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"

namespace pando::cli {

struct SurveyedNode {
  std::string path;
  size_t data_bytes = 0;
  bool readable = true;  // if not, its data and its children are not known
};

// Decides whether a node is part of the survey. An error ends it.
using SurveyFilter = std::function<absl::StatusOr<bool>(const v1::WalkEntry& node)>;

// Returns the descendants of `top`, each before its own descendants. `filter` sees `top` and every
// descendant that the client may read, with its ACL. The other descendants are included if their
// parent is readable. Takes memory for their paths, and shows its progress.
absl::StatusOr<std::vector<SurveyedNode>> SurveyDescendants(Connection* connection,
                                                            const std::string& top,
                                                            const SurveyFilter& filter);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_SUBTREE_SURVEY_H_
