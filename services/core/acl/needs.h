// Needs: the permission that each query and a compare need, and on which node. Those of the
// operations, including Get, are in machine/operation_traits.h.
#ifndef PANDO_ACL_NEEDS_H_
#define PANDO_ACL_NEEDS_H_

#include <cstdint>

#include "model/acl.h"
#include "model/command.h"
#include "model/query.h"

namespace pando::acl {

struct Need {
  enum class Of : uint8_t { kNode, kParent };
  Of of;
  uint32_t permissions;  // any one of them is enough
};

constexpr Need Needs(const model::Compare&) { return {Need::Of::kNode, model::kRead}; }
constexpr Need Needs(const model::List&) { return {Need::Of::kNode, model::kRead}; }
constexpr Need Needs(const model::ListNames&) { return {Need::Of::kNode, model::kRead}; }
constexpr Need Needs(const model::CountDescendants&) { return {Need::Of::kNode, model::kRead}; }
constexpr Need Needs(const model::Walk&) { return {Need::Of::kNode, model::kRead}; }
// Without ADMIN, the hashes of digests are masked.
constexpr Need Needs(const model::GetAcl&) {
  return {Need::Of::kNode, model::kRead | model::kAdmin};
}

}  // namespace pando::acl

#endif  // PANDO_ACL_NEEDS_H_
