// Permissions: what one caller may do with nodes, for the duration of one command or query.
//
// Each ACL is evaluated once: a request can touch 10,000 nodes, whose ACL has 128 entries, on
// behalf of 64 identities.
#ifndef PANDO_MACHINE_PERMISSIONS_H_
#define PANDO_MACHINE_PERMISSIONS_H_

#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "acl/needs.h"
#include "acl/permission.h"
#include "codec/record.h"
#include "machine/state.h"
#include "model/acl.h"
#include "model/reply.h"
#include "tree/tree.h"

namespace pando::machine {

class Permissions {
 public:
  // Both arguments must outlive this object.
  Permissions(const State& state, const std::vector<model::Identity>& identities)
      : state_(state), identities_(identities) {}

  const std::vector<model::Identity>& identities() const { return identities_; }

  // Returns false if `path` is in a namespace of which the caller is not a member.
  bool MayEnter(std::string_view path) const {
    return state_.namespaces()->empty() || IsMember(state_.namespaces()->Of(path));
  }
  // Returns true if the caller has one of `permissions` on `node`.
  bool Allow(uint32_t permissions, const tree::Node& node) const;
  // Returns PERMISSION_DENIED for `path` unless the caller has one of `need`'s permissions.
  model::Error Check(const acl::Need& need, std::string_view path, const tree::Node& node) const;
  // Call when an ACL is interned: it may get the id of one that this command has removed.
  void Forget(codec::AclId id) { granted_.erase(id); }

 private:
  bool IsMember(const model::Namespace* space) const;

  const State& state_;
  const std::vector<model::Identity>& identities_;
  mutable const model::Namespace* entered_ = nullptr;  // the last one that let the caller in
  mutable bool first_ = true;  // most requests check one node, and need no table
  mutable std::optional<acl::Grantee> grantee_;
  mutable absl::flat_hash_map<codec::AclId, uint32_t> granted_;
};

}  // namespace pando::machine

#endif  // PANDO_MACHINE_PERMISSIONS_H_
