#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "codec/key_reference.h"
#include "machine/testing/machine_fixture.h"

namespace pando::machine {
namespace {

using EndSessionTest = MachineFixture;

TEST_F(EndSessionTest, DeletesExactlyItsNodesInTheOrderOfTheirPaths) {
  const model::Acl parent_acl = {{model::kAllPermissions, {"ip", "10.0.0.1"}}};
  Create("/a", "", {.acl = parent_acl});
  Create("/a/5");
  Create("/zookeeper/quota/a/zookeeper_limits", "count=5", {.create_parents = true});
  Create("/zookeeper/quota/a/zookeeper_stats");
  const model::SessionId staying = Open();
  const model::SessionId ending = Open();
  Changes deleted;
  for (const model::SessionId owner : {staying, ending}) {
    model::Transaction creates;
    for (uint32_t i = 0; i < 700; ++i) {
      if ((i % 100 == 0) != (owner == staying)) continue;
      const std::string path = absl::StrCat(i % 90 == 1 ? "/a/5/" : "/a/", i, "n");
      creates.then_operations.emplace_back(model::Create{.path = path,
                                                         .data = "x",
                                                         .kind = model::NodeKind::kEphemeral,
                                                         .acl = {{i % 9, {"world", "anyone"}}}});
      if (owner == ending) deleted.push_back("deleted " + path);
    }
    session_ = owner;
    ASSERT_TRUE(Do(creates).ok());
  }
  const model::Stat last = StatOf("/a/9n");

  const Applied applied = Apply({.body = model::CloseSession{ending}});
  std::sort(deleted.begin(), deleted.end());
  ASSERT_EQ(changes_, deleted);
  const model::Change& change = applied.changes->changes.back();
  EXPECT_EQ(change.stat, last);
  EXPECT_EQ(*change.acl, (model::Acl{{0, {"world", "anyone"}}}));
  EXPECT_EQ(*change.parent_acl, parent_acl);
  EXPECT_EQ(StatOf("/a").children_count, 8);
  EXPECT_EQ(StatOf("/a/5").children_version, 16);
  EXPECT_EQ(Data("/zookeeper/quota/a/zookeeper_stats"), "count=9,bytes=7");
}

TEST_F(EndSessionTest, UpdatesTheUsageOfNestedQuotas) {
  for (const std::string top : {"/a", "/a/b", "/a/d/e"}) {
    Create("/zookeeper/quota" + top + "/zookeeper_limits", "count=99", {.create_parents = true});
    Create("/zookeeper/quota" + top + "/zookeeper_stats");
  }
  const model::SessionId ending = session_ = Open();
  for (const char* path : {"/a/a", "/a/b/1", "/a/b/2", "/a/d/a", "/a/d/e"}) {
    Create(path, "", {.kind = model::NodeKind::kEphemeral, .create_parents = true});
  }
  Apply({.body = model::CloseSession{ending}});
  EXPECT_EQ(Data("/zookeeper/quota/a/zookeeper_stats"), "count=3,bytes=0");
  EXPECT_EQ(Data("/zookeeper/quota/a/b/zookeeper_stats"), "count=1,bytes=0");
  EXPECT_EQ(Data("/zookeeper/quota/a/d/e/zookeeper_stats"), "count=0,bytes=0");
}

TEST_F(EndSessionTest, CopiesNoLongPathIfTheDeltaMayHaveKeyReferences) {
  const std::string name(4'000, 'x');
  model::ExpireSessions expire;
  for (const std::string top : {"/a", "/b"}) {
    expire.sessions.push_back(session_ = Open());
    model::Transaction creates;
    for (int i = 0; i < 20; ++i) {
      for (const std::string& path :
           {absl::StrCat(top, "/", i), absl::StrCat(top, "/", i, name),
            absl::StrCat(top, "/", name, "/", i), absl::StrCat(top, "/", name, i, "/e")}) {
        creates.then_operations.emplace_back(model::Create{
            .path = path, .kind = model::NodeKind::kEphemeral, .create_parents = true});
      }
    }
    ASSERT_TRUE(Do(creates).ok());
  }

  Applied applied = machine_.ApplyWithKeyReferences(model::Revision(++revision_), {.body = expire});
  ASSERT_EQ(applied.changes->changes.size(), 160u);
  for (const model::RecordWrite& write : applied.delta.Copy()) ASSERT_LT(write.key.size(), 16u);
  codec::ResolveKeyReferences(*applied.changes, &applied.delta);
  Check(std::move(applied));  // loads the records, and compares their digest
  EXPECT_EQ(machine_.counts().ephemerals, 0u);
  EXPECT_EQ(StatOf("/b/" + name).children_version, 40);
}

}  // namespace
}  // namespace pando::machine
