// The types that a Mirror exchanges with its source (Question, Answer).
#ifndef PANDO_CLIENTS_CLI_MIRROR_WORDS_H_
#define PANDO_CLIENTS_CLI_MIRROR_WORDS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "cli/copy/write.h"
#include "cli/subtree/counters.h"
#include "model/acl.h"
#include "model/node.h"

namespace pando::cli {

// Identifies the state of a node, except its children: while these numbers are the same, so are its
// data and ACL.
struct NodeVersion {
  int64_t created = 0;   // czxid
  int64_t modified = 0;  // mzxid
  int64_t acl = 0;       // aversion
  friend bool operator==(const NodeVersion&, const NodeVersion&) = default;
};

struct Question {
  enum class Kind {
    kStat,      // only the versions
    kCounter,   // the same, for the next sequence number alone
    kNode,      // with data and ACL
    kChildren,  // with the names of the children
    kSync,      // answered once the source shows all earlier writes
  };
  Kind kind = Kind::kNode;
  std::string path;
  friend bool operator==(const Question&, const Question&) = default;
};

struct Answer {
  enum class Outcome { kFound, kNoNode, kDenied };
  Outcome outcome = Outcome::kFound;
  NodeVersion version;
  int64_t children_changed = 0;  // pzxid
  int64_t children_count = 0;
  Counters counters;
  int64_t ctime_ms = 0;
  int64_t mtime_ms = 0;
  bool ephemeral = false;
  // For kNode.
  model::NodeBytes data;
  model::Acl acl;
  // For kChildren.
  std::vector<std::string> names;
};

// Returns what is left to do of `write` if the target has `found` instead of what the write
// expects: because it was applied before a connection broke, or because another client has written.
// REQUIRES: it is a kPut, or a kCount whose node was found.
Write Revised(Write write, const Answer& found);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_MIRROR_WORDS_H_
