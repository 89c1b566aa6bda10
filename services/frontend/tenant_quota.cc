#include "frontend/tenant_quota.h"

#include "base/check.h"

namespace pando::frontend {

bool TenantQuota::Allows(Tenant tenant, size_t amount) const {
  const size_t own = held(tenant);
  return total_ + amount + (own == 0 ? 0 : own + amount) <= max_;
}

void TenantQuota::Add(Tenant tenant, size_t amount) {
  total_ += amount;
  if (tenant && amount > 0) held_[*tenant] += amount;
}

void TenantQuota::Remove(Tenant tenant, size_t amount) {
  CHECK(amount <= total_);
  total_ -= amount;
  if (!tenant || amount == 0) return;
  const auto found = held_.find(*tenant);
  CHECK(found != held_.end());
  CHECK(amount <= found->second);
  found->second -= amount;
  if (found->second == 0) held_.erase(found);
}

size_t TenantQuota::held(Tenant tenant) const {
  if (!tenant) return 0;
  const auto found = held_.find(*tenant);
  return found == held_.end() ? 0 : found->second;
}

}  // namespace pando::frontend
