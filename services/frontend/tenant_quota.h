// TenantQuota divides a limit of the server among the tenants, so that none of them can use it up.
//
// A tenant may hold as much as it leaves free (a dynamic threshold, as in the buffers of switches):
// half of the limit if it is alone, and a third each if there are two. So one more tenant always
// finds something left, however many are idle. The class is not thread-safe.
#ifndef PANDO_FRONTEND_TENANT_QUOTA_H_
#define PANDO_FRONTEND_TENANT_QUOTA_H_

#include <cstddef>
#include <optional>

#include "absl/container/flat_hash_map.h"
#include "model/ids.h"

namespace pando::frontend {

// A tenant is a namespace, or the empty id for the tree outside of all namespaces. The value is
// absent if no quota applies, for example while there are no namespaces.
using Tenant = std::optional<model::NamespaceId>;

class TenantQuota {
 public:
  explicit TenantQuota(size_t max) : max_(max) {}

  // A tenant that holds nothing may take all that is free, and so may a caller without a tenant.
  bool Allows(Tenant tenant, size_t amount) const;
  // Also beyond the limit.
  void Add(Tenant tenant, size_t amount);
  // REQUIRES: as much was added for this tenant.
  void Remove(Tenant tenant, size_t amount);

  size_t held(Tenant tenant) const;

 private:
  const size_t max_;
  size_t total_ = 0;
  absl::flat_hash_map<model::NamespaceId, size_t> held_;  // without those that hold nothing
};

}  // namespace pando::frontend

#endif  // PANDO_FRONTEND_TENANT_QUOTA_H_
