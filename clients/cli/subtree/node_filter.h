// NodeFilter: the conditions of `find`. A node matches if it meets all that are given.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_NODE_FILTER_H_
#define PANDO_CLIENTS_CLI_SUBTREE_NODE_FILTER_H_

#include <regex.h>

#include <chrono>
#include <clocale>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "model/node.h"
#include "pando/v1/tree.pb.h"

namespace pando::cli::subtree {

struct Conditions {
  std::optional<std::string> name;   // a pattern as in the shell
  std::optional<std::string> path;   // the same; * also matches slashes
  std::optional<std::string> data;   // bytes that the data contains
  std::optional<std::string> regex;  // as for grep -E
  bool ignore_case = false;          // for all four
  std::optional<int64_t> bytes_min;
  std::optional<int64_t> bytes_max;
  std::optional<std::chrono::milliseconds> older;  // since the data was last set
  std::optional<std::chrono::milliseconds> newer;
  std::optional<int64_t> owner;
  std::optional<model::NodeKind> kind;

  bool needs_data() const { return data || regex; }
};

// Matches characters of UTF-8, whatever the user's locale. Used by the thread that creates it.
class NodeFilter {
 public:
  // INVALID_ARGUMENT: the regular expression is invalid, or a condition can never hold.
  static absl::StatusOr<std::unique_ptr<NodeFilter>> Create(Conditions conditions, int64_t now_ms);
  ~NodeFilter();
  NodeFilter(const NodeFilter&) = delete;
  NodeFilter& operator=(const NodeFilter&) = delete;

  bool Matches(const v1::WalkEntry& entry, std::optional<model::NodeKind> kind) const;

 private:
  NodeFilter(Conditions conditions, int64_t now_ms);
  bool MatchesStat(const v1::Stat& stat) const;
  bool MatchesData(const std::string& data) const;

  Conditions conditions_;
  const int64_t now_ms_;
  locale_t utf8_;  // null if the system has none
  locale_t locale_before_;
  std::optional<regex_t> regex_;
};

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_NODE_FILTER_H_
