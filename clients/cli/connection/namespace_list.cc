#include "cli/connection/namespace_list.h"

#include "base/status.h"
#include "pando/v1/namespace.grpc.pb.h"

namespace pando::cli {

absl::StatusOr<std::vector<v1::Namespace>> ListNamespaces(Connection* connection,
                                                          const std::string& path) {
  std::vector<v1::Namespace> all;
  v1::ListNamespacesRequest request;
  request.set_path(path);
  PANDO_RETURN_IF_ERROR(connection->ForEachPage(
      &v1::NamespaceService::Stub::ListNamespaces, request,
      [&](const v1::ListNamespacesResponse& page) {
        all.insert(all.end(), page.namespaces().begin(), page.namespaces().end());
        return absl::OkStatus();
      },
      [](const v1::ListNamespacesResponse& page, v1::ListNamespacesRequest* next) {
        if (!page.has_more() || page.namespaces().empty()) return false;
        next->set_after(page.namespaces().rbegin()->path());
        next->set_page_token(page.next_page_token());
        return true;
      }));
  return all;
}

}  // namespace pando::cli
