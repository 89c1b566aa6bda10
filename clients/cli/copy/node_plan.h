// Decides how one node of a target is made like its source, by what the ACLs let this client do.
#ifndef PANDO_CLIENTS_CLI_COPY_NODE_PLAN_H_
#define PANDO_CLIENTS_CLI_COPY_NODE_PLAN_H_

#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <vector>

#include "cli/copy/write.h"
#include "cli/subtree/node.h"
#include "model/acl.h"

namespace pando::cli {

// The one rule by which plans and mirrors write a node. `write` says which parts the target lacks,
// and has the target's counters. The result has the contents of `wanted`, and raises the counters
// to its own, unless they are behind by more than `raise_max`.
Write PlanWrite(Write write, subtree::Node wanted,
                int64_t raise_max = std::numeric_limits<int64_t>::max());

// Returns what is left to do of a mirror's `write` if the target has `found` instead of what it
// expects: because it was applied before a connection broke, or because another client has written.
// REQUIRES: it is a kPut, or a kCount whose node was found.
Write Revised(Write write, const std::optional<subtree::Node>& found);

// This client in the target.
class TargetCaller {
 public:
  explicit TargetCaller(std::vector<model::Identity> identities);

  const std::vector<model::Identity>& identities() const { return identities_; }
  // Returns its permissions. Where an ACL hides the hashes, it assumes that its own is among them.
  uint32_t Granted(const model::Acl& acl) const;
  // Returns `acl` with one more entry, which lets this client finish the copy or run it again.
  model::Acl WithOwnEntry(model::Acl acl) const;

 private:
  std::vector<model::Identity> identities_;
  std::vector<model::Identity> with_redacted_;
};

// What the plan does to the children of a node.
struct ChildWrites {
  int64_t created = 0;
  bool any_deleted = false;
};

struct NodePlan {
  std::optional<Write> write;
  std::optional<Write> last_acl;
  // Why the node will not be like its source, or "". The writes are done nevertheless.
  std::string obstacle;
};

inline constexpr char kHiddenHashes[] =
    "the password hashes of its ACL were hidden in the source; read it with ADMIN permission, or "
    "use --no-acls";

// In all three, `wanted` has its absolute path in the target, and 0 for the versions and times that
// are not to be copied.
NodePlan PlanCreation(subtree::Node wanted, const ChildWrites& children,
                      const TargetCaller& caller);
NodePlan PlanUpdate(subtree::Node wanted, const subtree::Node& target, const ChildWrites& children,
                    const TargetCaller& caller);
// Returns the permissions that this client can have on `target` while PlanUpdate's writes are done.
uint32_t PermissionsDuringUpdate(const subtree::Node& wanted, const subtree::Node& target,
                                 const TargetCaller& caller);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COPY_NODE_PLAN_H_
