#include "cli/commands/path_completion.h"

#include <cstddef>
#include <utility>

#include "base/status.h"
#include "base/text.h"

namespace pando::cli {

absl::StatusOr<std::vector<std::string>> CompletePath(Connection* connection,
                                                      const std::string& typed) {
  std::vector<std::string> paths;
  if (!typed.starts_with('/')) return paths;
  const size_t slash = typed.rfind('/');
  v1::ListRequest request;
  request.set_path(slash == 0 ? "/" : typed.substr(0, slash));
  request.set_prefix(typed.substr(slash + 1));
  request.set_page_size(kCompletionsMax);
  const auto response = connection->Read(&v1::TreeService::Stub::List, request);
  if (!response.ok()) return response.status();
  for (const v1::ListEntry& entry : response->entries()) {
    std::string path = typed.substr(0, slash + 1) + entry.name();
    if (base::Printable(path) == path) paths.push_back(std::move(path));
  }
  if (!response->next_page_token().empty()) {
    paths.push_back(typed);
  } else if (paths.size() == 1 && paths.front() == typed) {
    absl::StatusOr<std::vector<std::string>> children = CompletePath(connection, typed + "/");
    if (children.ok() && !children->empty()) return children;
  }
  return paths;
}

}  // namespace pando::cli
