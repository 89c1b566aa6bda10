// GrowthEstimator: the terms of which the growth of an operation is made, in bytes of memory. One
// estimator serves the operations of one branch of a command.
//
// Commands that are admitted but not applied yet may create or delete any node. So an operation
// counts with the size that it gives its node, also if it would fail in the present state; and what
// one operation frees is not set off against another, because it may be freed already.
//
// Invariant: no result depends on the nodes of a namespace that the caller may not enter. A refusal
// states the growth, so to an outsider all nodes of a namespace are missing.
#ifndef PANDO_MACHINE_GROWTH_H_
#define PANDO_MACHINE_GROWTH_H_

#include <cstddef>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "machine/state.h"
#include "model/acl.h"
#include "model/node.h"
#include "tree/tree.h"

namespace pando::machine {

class GrowthEstimator {
 public:
  // Both arguments, and all paths that are passed to ParentsGrowth, must outlive this object.
  GrowthEstimator(const State& state, const std::vector<model::Identity>& identities)
      : state_(state), identities_(identities) {}

  // Returns null if the node is missing or hidden from the caller.
  const tree::Node* Find(std::string_view path) const;

  // Returns the size of a new node, without its ACL and its parents.
  static size_t NodeGrowth(std::string_view path, model::NodeKind kind, size_t data_bytes);
  // Returns how much `node` grows if it gets `data`. `node` is null if it does not exist.
  static size_t DataGrowth(const tree::Node* node, const model::NodeBytes& data);
  // Returns the size of the missing parents of `path` that no earlier call has counted.
  size_t ParentsGrowth(std::string_view path);
  // Returns the size of the ACL that `asked` stands for, or 0 if the state has that ACL already.
  size_t AclGrowth(const model::Acl& asked) const;
  // Returns the size of the ACL that a new node at `path` inherits, or 0 if the state has it.
  size_t InheritedAclGrowth(std::string_view path) const;

 private:
  // The part of a node's record that is not data, in the usual case.
  static constexpr size_t kStatBytes = 24;

  bool IsHidden(std::string_view path) const;

  const State& state_;
  const std::vector<model::Identity>& identities_;
  absl::flat_hash_set<std::string_view> parents_;  // counted already
};

}  // namespace pando::machine

#endif  // PANDO_MACHINE_GROWTH_H_
