#include "frontend/tenant_quota.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <optional>

namespace pando::frontend {
namespace {

constexpr model::NamespaceId kSpaceA(1);
constexpr model::NamespaceId kSpaceB(2);

size_t FillQuota(TenantQuota* quota, Tenant tenant) {
  size_t taken = 0;
  for (; quota->Allows(tenant, 1); ++taken) quota->Add(tenant, 1);
  return taken;
}

TEST(TenantQuota, EachTakesHalfOfWhatIsFree) {
  TenantQuota quota(64);
  EXPECT_EQ(FillQuota(&quota, kSpaceA), 32u);
  EXPECT_EQ(FillQuota(&quota, kSpaceB), 16u);
  EXPECT_EQ(FillQuota(&quota, model::NamespaceId()), 8u);
  quota.Remove(kSpaceA, 32);
  EXPECT_EQ(FillQuota(&quota, kSpaceB), 12u);
}

TEST(TenantQuota, WithoutNamespacesTheWholeLimitIsOne) {
  TenantQuota quota(64);
  EXPECT_EQ(FillQuota(&quota, std::nullopt), 64u);
}

}  // namespace
}  // namespace pando::frontend
