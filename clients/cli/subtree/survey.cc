#include "cli/subtree/survey.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <string_view>

#include "base/status.h"
#include "cli/connection/walk.h"
#include "cli/output/acl_text.h"
#include "cli/output/progress.h"
#include "cli/subtree/path_order.h"
#include "cli/subtree/reads.h"
#include "model/path.h"

namespace pando::cli {

absl::StatusOr<std::vector<SurveyedNode>> SurveyDescendants(Connection* connection,
                                                            const std::string& top,
                                                            const SurveyFilter& filter) {
  // The server may lag behind the one that refused the whole subtree.
  v1::SyncResponse synced;
  PANDO_RETURN_IF_ERROR(
      connection->Call(CallKind::kRead, &v1::TreeService::Stub::Sync, v1::SyncRequest(), &synced));

  std::vector<SurveyedNode> nodes;
  std::map<std::string, int64_t, std::less<>> unseen_children;  // by parent
  Progress progress(/*total=*/0);
  const auto take = [&](const v1::WalkEntry& node) -> absl::Status {
    progress.Step(static_cast<uint64_t>(node.stat().data_length()));
    const auto parent = unseen_children.find(model::ParentPath(node.path()));
    if (parent != unseen_children.end() && --parent->second == 0) unseen_children.erase(parent);
    if (node.stat().children_count() > 0) {
      unseen_children[node.path()] = node.stat().children_count();
    }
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

  for (const auto& parent : unseen_children) {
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

absl::StatusOr<Caller> FetchCaller(Connection* connection) {
  v1::WhoAmIResponse response;
  PANDO_RETURN_IF_ERROR(connection->Call(CallKind::kRead, &v1::TreeService::Stub::WhoAmI,
                                         v1::WhoAmIRequest(), &response));
  Caller caller{.administrator = response.administrator()};
  for (const v1::Identity& identity : response.identities()) {
    caller.identities.push_back(ToModel(identity));
  }
  return caller;
}

}  // namespace pando::cli
