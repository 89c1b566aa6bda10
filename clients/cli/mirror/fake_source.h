// The tests of Mirror use this tree in memory as its source.
#ifndef PANDO_CLIENTS_CLI_MIRROR_FAKE_SOURCE_H_
#define PANDO_CLIENTS_CLI_MIRROR_FAKE_SOURCE_H_

#include <map>
#include <string>
#include <vector>

#include "cli/mirror/mirror.h"
#include "model/path.h"

namespace pando::cli {

struct FakeNode {
  std::string data;
  model::Acl acl = model::OpenAcl();
  bool ephemeral = false;
  bool denied = false;
  NodeVersion version;
  int64_t children_changed = 0;
  Counters counters;
};
using FakeTree = std::map<std::string, FakeNode, PathOrder>;

inline std::vector<std::string> ChildrenOf(const FakeTree& tree, const std::string& path) {
  std::vector<std::string> names;
  for (const auto& [at, node] : tree) {
    if (at != path && model::ParentPath(at) == path) names.emplace_back(model::LastName(at));
  }
  return names;
}

// The answer has only what the question asks for.
inline Answer AnswerTo(const Question& question, const FakeTree& source) {
  Answer answer;
  const auto found = source.find(question.path);
  if (found == source.end()) {
    answer.outcome = Answer::Outcome::kNoNode;
    return answer;
  }
  const FakeNode& node = found->second;
  if (node.denied) {
    answer.outcome = Answer::Outcome::kDenied;
    return answer;
  }
  answer.node = {.version = node.counters.version,
                 .acl_version = node.version.acl,
                 .next_sequence = node.counters.next_sequence,
                 .create_revision = node.version.created,
                 .modify_revision = node.version.modified,
                 .children_revision = node.children_changed};
  if (node.ephemeral) answer.node.kind = model::NodeKind::kEphemeral;
  const std::vector<std::string> names = ChildrenOf(source, question.path);
  answer.node.children_count = static_cast<int64_t>(names.size());
  if (question.kind == Question::Kind::kNode) {
    answer.node.data = node.data;
    answer.node.acl = node.acl;
  }
  if (question.kind == Question::Kind::kChildren) answer.names = names;
  return answer;
}

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_MIRROR_FAKE_SOURCE_H_
