// The types that a Mirror exchanges with its source (Question, Answer).
#ifndef PANDO_CLIENTS_CLI_MIRROR_WORDS_H_
#define PANDO_CLIENTS_CLI_MIRROR_WORDS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "cli/subtree/node.h"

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
  subtree::Node node;  // without its path; with data and ACL for kNode
  // For kChildren.
  std::vector<std::string> names;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_MIRROR_WORDS_H_
