// Which nodes inherit an ACL. acl/inheritance_test.cc tests what they inherit.
#include <cstdint>

#include "gtest/gtest.h"
#include "machine/testing/machine_fixture.h"
#include "model/machine_version.h"

namespace pando::machine {
namespace {

class Inheritance : public MachineFixture {
 protected:
  void CreateClosedParent(uint32_t version) {
    Do(model::SetMachineVersion{version});
    Create("/app", "", {.acl = closed_});
  }

  const model::Acl closed_ = {{model::kAllPermissions, {"x509", "CN=ann"}}};
};

TEST_F(Inheritance, ANodeAndItsMissingParentsInheritUnlessAnAclIsNamed) {
  CreateClosedParent(model::kInheritedAclVersion);
  Create("/app/a/b", "", {.create_parents = true});
  EXPECT_EQ(*machine_.AclOf("/app/a"), closed_);
  EXPECT_EQ(*machine_.AclOf("/app/a/b"), closed_);
  Create("/app/public", "", {.acl = model::OpenAcl()});
  Create("/app/public/page");
  EXPECT_EQ(*machine_.AclOf("/app/public/page"), model::OpenAcl());
}

TEST_F(Inheritance, AnOlderLogReplaysWithOpenAcls) {
  CreateClosedParent(model::kInheritedAclVersion - 1);
  Create("/app/a");
  EXPECT_EQ(*machine_.AclOf("/app/a"), model::OpenAcl());
}

TEST_F(Inheritance, TheTopNodeOfANamespaceInheritsNothing) {
  CreateClosedParent(model::kInheritedAclVersion);
  ASSERT_TRUE(Do(model::CreateNamespace{.top = "/app/shop", .members_own_top_node = true}).ok());
  Create("/app/shop/till", "", {.create_parents = true});
  EXPECT_EQ(*machine_.AclOf("/app/shop"), model::OpenAcl());
  EXPECT_EQ(*machine_.AclOf("/app/shop/till"), model::OpenAcl());
}

}  // namespace
}  // namespace pando::machine
