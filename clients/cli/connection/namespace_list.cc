#include "cli/connection/namespace_list.h"

#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "base/status.h"
#include "pando/v1/namespace.grpc.pb.h"

namespace pando::cli {
namespace {

// Returns what only a change of the namespaces changes. Any write may change their usage.
std::vector<std::string> DefinitionsOf(std::vector<v1::Namespace> spaces) {
  std::vector<std::string> definitions;
  for (v1::Namespace& space : spaces) {
    space.clear_nodes();
    space.clear_bytes();
    space.clear_sessions();
    space.clear_watches();
    definitions.push_back(space.SerializeAsString());
  }
  return definitions;
}

}  // namespace

// The server reads each page at its present revision. If those differ, the list is read until two
// passes agree, and is then that of the moment between them.
absl::StatusOr<std::vector<v1::Namespace>> ListNamespaces(Connection* connection,
                                                          const std::string& path) {
  const auto deadline = Connection::Clock::now() + connection->options().timeout;
  for (std::optional<std::vector<std::string>> before;;) {
    std::vector<v1::Namespace> all;
    std::set<int64_t> revisions;
    v1::ListNamespacesRequest request;
    request.set_path(path);
    v1::ListNamespacesResponse page;
    do {
      PANDO_RETURN_IF_ERROR(connection->Call(
          CallKind::kRead, &v1::NamespaceService::Stub::ListNamespaces, request, &page));
      revisions.insert(page.header().revision());
      all.insert(all.end(), page.namespaces().begin(), page.namespaces().end());
      if (!all.empty()) request.set_after(all.back().path());
    } while (page.has_more() && !page.namespaces().empty());
    if (revisions.size() == 1) return all;
    std::vector<std::string> definitions = DefinitionsOf(all);
    if (before == definitions) return all;
    if (before && Connection::Clock::now() >= deadline) {
      return absl::FailedPreconditionError(
          "the namespaces change too fast to list them as of one moment: try again");
    }
    before = std::move(definitions);
  }
}

}  // namespace pando::cli
