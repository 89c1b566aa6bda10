// A watch ends when an ACL hides a node that it was following.
#include <string>
#include <utility>

#include "watch/testing/streams_fixture.h"

namespace pando::watch {
namespace {

class HiddenNodes : public StreamsTest {
 protected:
  void SetUp() override {
    StreamsTest::SetUp();
    ASSERT_TRUE(streams_->Open(kOne, kSession, {{"world", "anyone"}}).ok());
  }
  void Follow(uint64_t watch, WatchTarget target, Revision start = {}) {
    streams_->AddWatch(kOne, model::WatchId(watch), {std::move(target)}, start);
    Take(kOne);
  }
  static Change Hidden(Change change) {
    change.acl = kAnnsAcl;
    return change;
  }
  static Change Hiding(std::string path) {
    Change change = Hidden(AclSet(std::move(path)));
    change.SetRare({.previous_acl = kOpenAcl});
    return change;
  }
  std::vector<std::string> Settle() {
    for (int i = 0; i < 4; ++i) Tick();
    return Take(kOne);
  }
};

TEST_F(HiddenNodes, OnlyTheWatchThatLosesANodeEndsAndItGetsNothingOfThatRevision) {
  Follow(1, Subtree("/a"));
  Follow(2, Once(Node("/a/open")));
  Publish(11, {Set("/a/open"), Hiding("/a/secret")});
  EXPECT_THAT(Settle(), ElementsAre("ended #1 PERMISSION_DENIED", "11 /a/open #2 ends #2"));
}

TEST_F(HiddenNodes, AWatchFromThePastEndsAtTheSameRevision) {
  Publish(11, {Set("/a/open")});
  Publish(12, {Hiding("/a/secret")});
  Follow(1, Subtree("/a"), Revision(11));
  EXPECT_THAT(Settle(), testing::IsSupersetOf({"11 /a/open #1", "ended #1 PERMISSION_DENIED"}));
}

TEST_F(HiddenNodes, ANodeThatIsCreatedHiddenEndsOnlyAWatchOfItself) {
  Follow(1, Subtree("/a"));
  Follow(2, Node("/a/secret"));
  Publish(11, {Hidden(Created("/a/secret")), Set("/a/open")});
  EXPECT_THAT(Settle(), ElementsAre("ended #2 PERMISSION_DENIED", "11 /a/open #1"));
}

TEST_F(HiddenNodes, AWatchOfChildrenEndsInsteadOfMissingOne) {
  Follow(1, Children("/a"));
  Change created = Created("/a/new");
  created.parent_acl = kAnnsAcl;
  Publish(11, {created});
  EXPECT_THAT(Settle(), Contains("ended #1 PERMISSION_DENIED"));
}

TEST_F(HiddenNodes, ASessionGoesOnWatchingItsOwnNode) {
  Follow(1, Node("/own"));
  Change hiding = Hiding("/own");
  Change deleted = Hidden(Deleted("/own"));
  hiding.stat.ephemeral_owner = deleted.stat.ephemeral_owner = kSession;
  Publish(11, {hiding});
  Publish(12, {deleted});
  EXPECT_THAT(Settle(), ElementsAre("12 /own #1"));
}

}  // namespace
}  // namespace pando::watch
