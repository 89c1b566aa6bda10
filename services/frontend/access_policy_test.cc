#include "frontend/access_policy.h"

#include <gtest/gtest.h>

#include "acl/scheme.h"

namespace pando::frontend {
namespace {

TEST(AccessPolicy, NobodyButTheSuperuserIsExemptIfEveryoneAdministers) {
  const Identities ann = {acl::kAnyone, {"sasl", "ann"}};
  const AccessPolicy open{.administrators = {{model::kAdmin, acl::kAnyone}}};
  EXPECT_TRUE(open.IsAdministrator(ann));
  EXPECT_FALSE(open.IsExempt(ann));
  EXPECT_TRUE(open.IsExempt({acl::kSuper}));
  const AccessPolicy named{.administrators = {{model::kAdmin, ann.back()}}};
  EXPECT_TRUE(named.IsExempt(ann));
}

}  // namespace
}  // namespace pando::frontend
