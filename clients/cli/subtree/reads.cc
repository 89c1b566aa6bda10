#include "cli/subtree/reads.h"

#include "base/status.h"
#include "model/limits.h"

namespace pando::cli {

absl::StatusOr<std::optional<v1::GetResponse>> GetIfThere(Connection* connection,
                                                          const std::string& path,
                                                          bool without_data) {
  v1::GetRequest request;
  request.set_path(path);
  request.set_without_data(without_data);
  std::optional<v1::GetResponse> response(std::in_place);
  absl::Status read =
      connection->Call(CallKind::kRead, &v1::TreeService::Stub::Get, request, &*response);
  if (connection->refusal().reason == "NO_NODE") {
    response.reset();
  } else if (!read.ok()) {
    return read;
  }
  return response;
}

absl::StatusOr<bool> NodeExists(Connection* connection, const std::string& path) {
  const auto node = GetIfThere(connection, path, /*without_data=*/true);
  if (node.ok()) return node->has_value();
  if (connection->refusal().reason == "PERMISSION_DENIED") return true;
  return node.status();
}

absl::Status ForEachUnreadableChild(Connection* connection, const std::string& parent,
                                    const std::function<bool(const std::string& name)>& take) {
  v1::ListRequest request;
  request.set_path(parent);
  request.set_page_size(model::kListPageMax);
  request.set_with_stat(true);
  do {
    v1::ListResponse page;
    PANDO_RETURN_IF_ERROR(
        connection->Call(CallKind::kRead, &v1::TreeService::Stub::List, request, &page));
    // A list names all children, but has no Stat for the unreadable ones.
    for (const v1::ListEntry& child : page.entries()) {
      if (!child.has_stat() && !take(child.name())) return absl::OkStatus();
    }
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty());
  return absl::OkStatus();
}

}  // namespace pando::cli
