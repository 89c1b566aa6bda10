#include "frontend/permit.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstddef>
#include <optional>

#include "acl/scheme.h"

namespace pando::frontend {
namespace {

TEST(Permit, OnlyAnExemptClientGetsTheReserve) {
  const ConnectionLimit limit(0, {.reserve = 1, .provisional = 1});
  Permit first(&limit, "a");
  EXPECT_THAT(first.RequireSlot().value_or(""), testing::HasSubstr("--max-connections"));
  EXPECT_EQ(first.RequireSlot(/*exempt=*/true), std::nullopt);
  EXPECT_THAT(Permit(&limit, "a").RequireSlot(/*exempt=*/true).value_or(""),
              testing::HasSubstr("--admin-connections"));
}

TEST(Permit, CountsOnceForEachOfItsNewestIdentities) {
  const ConnectionLimit limit(2, {.per_identity = 1});
  Permit proxy(&limit, "a");
  Permit other(&limit, "a");
  const auto user = [](size_t number) {
    return Identities{acl::kAnyone, {"ip", "a"}, {"sasl", std::to_string(number)}};
  };
  for (size_t i = 0; i <= Permit::kIdentitiesMax; ++i) EXPECT_FALSE(proxy.CountIdentities(user(i)));
  EXPECT_FALSE(proxy.CountIdentities(user(1)));
  EXPECT_TRUE(other.CountIdentities(user(1)));
  EXPECT_FALSE(other.CountIdentities(user(0)));
}

}  // namespace
}  // namespace pando::frontend
