#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "machine/testing/machine_fixture.h"
#include "model/machine_version.h"

namespace pando::machine {
namespace {

class ImplicitParents : public MachineFixture {
 protected:
  void LockAndRelease(const std::string& name, uint32_t version = model::kImplicitParentsVersion) {
    Do(model::SetMachineVersion{version});
    session_ = Open();
    ASSERT_EQ(Create(name + "/session-00000000000000ab", "",
                     {.kind = model::NodeKind::kEphemeral, .create_parents = true}),
              model::Reason::kOk);
    ASSERT_EQ(Delete(created_), model::Reason::kOk);
  }
  void ReapAll() {
    for (int level = 0; level < 4; ++level) Do(model::Reap{machine_.DueForReap({stamp_}, 100)});
  }
};

TEST_F(ImplicitParents, GoAfterTheLastLock) {
  LockAndRelease("/orders/1/lock");
  LockAndRelease("/orders/2/lock");
  ReapAll();
  EXPECT_FALSE(Exists("/orders"));
}

TEST_F(ImplicitParents, StayWhileAServerIsOlder) {
  LockAndRelease("/a/lock", model::kImplicitParentsVersion - 1);
  ReapAll();
  EXPECT_TRUE(Exists("/a/lock"));
}

TEST_F(ImplicitParents, StayOnceTheyHaveAnotherUse) {
  const std::vector<std::string> tops = {"/data", "/acl", "/child", "/ensured", "/tenant"};
  for (const std::string& top : tops) LockAndRelease(top + "/x/lock");
  Set("/data/x", "kept");
  Do(model::SetAcl{.path = "/acl/x", .acl = model::OpenAcl()});
  Create("/child/x/other");
  Delete("/child/x/other");
  EXPECT_EQ(Create("/ensured/x"), model::Reason::kNodeExists);
  EXPECT_TRUE(Do(model::CreateNamespace{.top = "/tenant/x"}).ok());
  ReapAll();
  for (const std::string& top : tops) {
    EXPECT_TRUE(Exists(top + "/x")) << top;
    EXPECT_FALSE(Exists(top + "/x/lock")) << top;
  }
  EXPECT_EQ(Data("/data/x"), "kept");
}

}  // namespace
}  // namespace pando::machine
