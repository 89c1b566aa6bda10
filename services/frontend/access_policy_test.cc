#include "frontend/access_policy.h"

#include <gtest/gtest.h>

#include "acl/scheme.h"

namespace pando::frontend {
namespace {

TEST(AccessPolicy, TheStarOfASuperSubjectStandsForOneName) {
  const AccessPolicy policy{.super_subject = "CN=admin-*,O=Pando 1"};
  EXPECT_TRUE(policy.IsSuperCertificate({"x509", "CN=admin-ann.b_2,O=Pando 1"}));
  for (const char* subject : {"CN=admin-,O=Pando 1", "CN=admin-a,OU=b,O=Pando 1",
                              "CN=app-admin-a,O=Pando 1", "CN=admin-a,O=Pando 12"}) {
    EXPECT_FALSE(policy.IsSuperCertificate({"x509", subject})) << subject;
  }
  EXPECT_FALSE(policy.IsSuperCertificate({"sasl", "CN=admin-ann,O=Pando 1"}));
  EXPECT_FALSE(AccessPolicy().IsSuperCertificate({"x509", ""}));
}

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
