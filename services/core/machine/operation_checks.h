// These are the checks that several operations on nodes share.
#ifndef PANDO_MACHINE_OPERATION_CHECKS_H_
#define PANDO_MACHINE_OPERATION_CHECKS_H_

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "machine/execution.h"
#include "model/limits.h"
#include "model/machine_version.h"
#include "model/zookeeper.h"
#include "tree/walk.h"

namespace pando::machine {

// What ZooKeeper checks about a path before it looks up the parent: that it has one. It checks the
// rest only when creating a node, since no existing node can have an invalid name.
inline model::Error CheckHasParent(const State& state, std::string_view path) {
  const bool has_parent = path.find('/') != std::string_view::npos;
  return has_parent && path.find('\0') == std::string_view::npos ? model::Error()
                                                                 : CheckPath(state, path);
}

inline model::Error CheckExpected(std::optional<int64_t> expected) {
  return expected && *expected < 0 ? model::ErrorOf(model::Cause::kNegativeVersion)
                                   : model::Error();
}

inline model::Error CheckVersion(std::string_view path, std::optional<int64_t> expected,
                                 int64_t actual) {
  if (!expected || *expected == actual) return {};
  return {.reason = model::Reason::kBadVersion,
          .path = std::string(path),
          .detail = absl::StrCat("expected version ", *expected, ", but it is ", actual),
          .expected = expected,
          .actual = actual};
}

inline model::Error CheckData(const State& state, const model::NodeBytes& data) {
  const size_t bytes = model::DataBytes(data);
  const size_t bytes_max = model::ValueBytesMax(state.version());
  if (bytes <= bytes_max) return {};
  return {.reason = model::Reason::kTooLarge,
          .detail = absl::StrCat("data of ", bytes, " bytes is over the limit of ", bytes_max)};
}

inline bool HasChildren(const tree::Node& node) {
  return node.directory() != nullptr && !node.directory()->children().empty();
}

// Returns the paths of the subtree, parents before children, or none if there are more than `max`.
// The list ends early once it exceeds what any version allows, and CountRecursive then refuses it.
inline std::optional<std::vector<std::string>> Subtree(const tree::Node& node,
                                                       const std::string& path, size_t max) {
  const auto size = static_cast<size_t>(node.usage().nodes);
  if (size > max) return std::nullopt;
  std::vector<std::string> paths;
  paths.reserve(size);
  size_t bytes = 0;
  tree::Walk(node, path, [&](const tree::Node&, const std::string& at, size_t) {
    paths.push_back(at);
    bytes += at.size();
    return bytes > model::RecursivePathBytesMax(1) ? tree::Step::kStop : tree::Step::kDescend;
  });
  return paths;
}

inline bool IsPredefined(std::string_view path) {
  return path == model::kZooKeeperPath || path == model::kQuotaPath || path == model::kConfigPath;
}

inline model::Error TooManyNodes(const std::string& path) {
  return model::ErrorOf(model::Cause::kTooManyRecursiveNodes, path,
                        absl::StrCat(model::kRecursiveNodesMax));
}

}  // namespace pando::machine

#endif  // PANDO_MACHINE_OPERATION_CHECKS_H_
