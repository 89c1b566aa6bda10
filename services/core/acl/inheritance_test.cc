#include "acl/inheritance.h"

#include <string>

#include "acl/permission.h"
#include "acl/scheme.h"
#include "base/rng.h"
#include "gtest/gtest.h"
#include "model/limits.h"

namespace pando::acl {
namespace {

class InheritedAclTest : public testing::Test {
 protected:
  using Caller = std::vector<model::Identity>;
  static constexpr uint32_t kToUse = model::kAllPermissions & ~uint32_t{model::kAdmin};

  const Caller ann_ = {{"digest", "ann:h"}, {"ip", "10.0.0.1"}};
  const Caller bob_ = {{"digest", "bob:h"}, {"ip", "10.0.0.2"}};
  const Caller carol_ = {{"x509", "CN=carol"}, {"ip", "10.0.0.3"}};
  const Caller stranger_ = {{"ip", "10.0.0.4"}};
};

TEST_F(InheritedAclTest, ACreatorWhoMayUseTheParentGetsAPlainCopy) {
  const model::Acl parent = {{model::kAllPermissions, ann_[0]}, {model::kRead, kAnyone}};
  EXPECT_EQ(InheritedAcl(parent, ann_), parent);
  EXPECT_EQ(InheritedAcl(parent, {kSuper}), parent);
}

TEST_F(InheritedAclTest, ACreatorGetsAdminUnlessThatShowsOtherHashes) {
  model::Acl parent = {{model::kCreate, kAnyone}, {model::kAllPermissions, carol_[0]}};
  EXPECT_EQ(Granted(InheritedAcl(parent, ann_), ann_), model::kAllPermissions);
  parent.push_back({model::kRead, bob_[0]});
  EXPECT_EQ(Granted(InheritedAcl(parent, ann_), ann_), kToUse);
}

TEST_F(InheritedAclTest, TheCreatorCanUseTheChildAndNobodyElseGainsAnything) {
  const std::vector<Caller> callers = {ann_, bob_, carol_, stranger_};
  base::Rng rng(1);
  for (int i = 0; i < 2'000; ++i) {
    model::Acl parent;
    for (uint64_t count = rng.Between(1, 4); count > 0; --count) {
      parent.push_back({static_cast<uint32_t>(rng.Below(model::kAllPermissions + 1)),
                        rng.Chance(200) ? kAnyone : callers[rng.Below(callers.size())][0]});
    }
    const Caller& creator = callers[rng.Below(callers.size())];
    const model::Acl child = InheritedAcl(parent, creator);
    for (const Caller& caller : callers) {
      if (caller == creator) {
        EXPECT_EQ(Granted(child, caller) & kToUse, kToUse);
      } else {
        EXPECT_EQ(Granted(child, caller), Granted(parent, caller));
      }
    }
  }
}

TEST_F(InheritedAclTest, AFullAclMakesWayForTheCreator) {
  for (const size_t id_bytes : {size_t{8}, model::kAclBytesMax / model::kAclEntriesMax - 4}) {
    model::Acl parent;
    for (size_t i = 0; i < model::kAclEntriesMax; ++i) {
      parent.push_back({model::kRead, {"x509", std::to_string(1'000 + i)}});
      parent.back().identity.id.resize(id_bytes, 'x');
    }
    const model::Acl child = InheritedAcl(parent, ann_);
    EXPECT_LE(child.size(), model::kAclEntriesMax);
    EXPECT_LE(BytesOf(child), model::kAclBytesMax);
    EXPECT_EQ(Granted(child, ann_), model::kAllPermissions);
  }
}

}  // namespace
}  // namespace pando::acl
