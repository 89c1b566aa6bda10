// Writes a subtree as a dump (docs/formats/dump.md), while it is being read.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_DUMP_H_
#define PANDO_CLIENTS_CLI_SUBTREE_DUMP_H_

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/connection/connection.h"
#include "cli/subtree/node.h"
#include "cli/subtree/source.h"

namespace pando::cli::subtree {

struct DumpOptions {
  std::string path;
  std::string file = "-";  // "-": the standard output
  bool no_acls = false;
  bool partial = false;  // accept unreadable nodes and hidden hashes
  Moment moment = {};
  // If set, it gets the dump in pieces, instead of `file`.
  std::function<absl::Status(std::string_view)> sink = nullptr;
};

struct DumpSummary {
  int64_t revision = 0;
  uint64_t nodes = 0;
  uint64_t bytes = 0;  // of data
  uint64_t unreadable = 0;
  std::vector<std::string> warnings;
};

// After an error, a file is as it was before, and the standard output lacks the dump's last line.
absl::StatusOr<DumpSummary> Dump(Connection* connection, const DumpOptions& options);

// Returns the line of a node, without a line feed.
std::string DumpLine(const std::string& top, const Node& node);
// Returns the entries as a dump has them.
std::vector<std::string> AclStrings(const model::Acl& acl);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_DUMP_H_
