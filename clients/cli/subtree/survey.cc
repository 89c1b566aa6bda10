#include "cli/subtree/survey.h"

#include <algorithm>
#include <cstdint>
#include <string_view>

#include "base/status.h"
#include "cli/connection/unread_nodes.h"
#include "cli/connection/walk.h"
#include "cli/output/progress.h"
#include "cli/subtree/changes.h"
#include "cli/subtree/path_order.h"
#include "cli/subtree/reads.h"
#include "model/path.h"

namespace pando::cli {

absl::StatusOr<std::vector<SurveyedNode>> SurveyDescendants(Connection* connection,
                                                            const std::string& top,
                                                            const SurveyFilter& filter) {
  // The server may lag behind the one that refused the whole subtree.
  PANDO_RETURN_IF_ERROR(subtree::SyncedRevision(connection).status());

  std::vector<SurveyedNode> nodes;
  UnreadNodes unread(top);
  Progress progress(/*total=*/0);
  const auto take = [&](const v1::WalkEntry& node) -> absl::Status {
    progress.Step(static_cast<uint64_t>(node.stat().data_length()));
    unread.OnRead(node);
    const absl::StatusOr<bool> wanted = filter(node);
    if (wanted.ok() && *wanted && node.path() != top) {
      nodes.push_back({node.path(), static_cast<size_t>(node.stat().data_length())});
    }
    return wanted.status();
  };
  v1::WalkRequest request;
  request.set_path(top);
  request.set_without_data(true);
  request.set_with_acl(true);
  PANDO_RETURN_IF_ERROR(Walk(connection, request, take));

  for (const auto& parent : unread.parents()) {
    absl::Status listed =
        ForEachUnreadableChild(connection, parent.first, [&](const std::string& name) {
          nodes.push_back({.path = model::JoinPath(parent.first, name), .readable = false});
          return true;
        });
    if (!listed.ok() && connection->refusal().reason != "NO_NODE") return listed;
  }
  std::sort(nodes.begin(), nodes.end(), [](const SurveyedNode& a, const SurveyedNode& b) {
    return PathBefore(a.path, b.path);
  });
  return nodes;
}

}  // namespace pando::cli
