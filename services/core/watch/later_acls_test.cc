// Tests which changes a watch that starts in the past gets of a node whose ACL has changed since.
#include <cstdint>
#include <string>
#include <utility>

#include "watch/testing/streams_fixture.h"

namespace pando::watch {
namespace {

class LaterAclsTest : public StreamsTest {
 protected:
  static Change CreatedAt(uint64_t revision, Change change) {
    change.stat.create_revision = Revision(revision);
    return change;
  }
  static Change DeletedAsAnns(std::string path, uint64_t created) {
    Change change = CreatedAt(created, Deleted(std::move(path)));
    change.stat.acl_version = 1;
    change.acl = kAnnsAcl;
    return change;
  }
};

TEST_F(LaterAclsTest, PresentAclHidesEarlierDataButNoDeletion) {
  Publish(11, {Set("/a", "secret"), Set("/b", "open")});
  Publish(12, {Deleted("/a")});
  anns_node_ = "/a";
  ASSERT_TRUE(Add(kOne, {WithData(Subtree("/"))}, Revision(11)).ok());
  ASSERT_TRUE(Add(kThree, {WithData(Subtree("/"))}, Revision(12)).ok());
  identities_ = {kAnn};
  ASSERT_TRUE(Add(kTwo, {WithData(Node("/a"))}, Revision(11)).ok());
  Tick();
  Tick();
  EXPECT_THAT(Take(kOne), ElementsAre("end PERMISSION_DENIED"));
  EXPECT_THAT(Take(kThree), ElementsAre("12 deleted /a=null"));
  EXPECT_THAT(Take(kTwo), ElementsAre("11 data /a=secret", "12 deleted /a=null"));
}

TEST_F(LaterAclsTest, ParentDecidesOnNamesAndChildOnData) {
  Publish(11, {Made(ChangeKind::kCreated, "/a", "secret"), Created("/a/x")});
  anns_node_ = "/a";
  ASSERT_TRUE(Add(kOne, {Children("/")}, Revision(11)).ok());
  ASSERT_TRUE(Add(kThree, {WithData(Children("/"))}, Revision(11)).ok());
  ASSERT_TRUE(Add(kTwo, {Children("/a")}, Revision(11)).ok());
  Tick();
  Tick();
  EXPECT_THAT(Take(kOne), ElementsAre("11 created /a"));
  EXPECT_THAT(Take(kTwo), ElementsAre("end PERMISSION_DENIED"));
  EXPECT_THAT(Take(kThree), ElementsAre("end PERMISSION_DENIED"));
}

TEST_F(LaterAclsTest, LastAclOutlivesItsNodeAndSparesTheNextOne) {
  Publish(11, {CreatedAt(11, Created("/a"))});
  Publish(13, {DeletedAsAnns("/a", 11), CreatedAt(13, Created("/a"))});
  ASSERT_TRUE(Add(kOne, {Subtree("/")}, Revision(11)).ok());
  ASSERT_TRUE(Add(kTwo, {Subtree("/")}, Revision(13)).ok());
  Tick();
  Tick();
  EXPECT_THAT(Take(kOne), ElementsAre("end PERMISSION_DENIED"));
  EXPECT_THAT(Take(kTwo), ElementsAre("13 created /a"));
}

TEST_F(LaterAclsTest, AfterAStartTheLogIsReadToItsEndFirst) {
  RestartWithUnreadLog({});
  const auto early = Batch(6, {CreatedAt(6, Created("/a")), CreatedAt(6, Created("/b"))});
  ASSERT_TRUE(Add(kOne, {Subtree("/")}, Revision(6)).ok());
  Tick();
  AnswerRead(7, {early});
  AnswerRead(10, {Batch(9, {DeletedAsAnns("/a", 6)})});
  EXPECT_THAT(Take(kOne), IsEmpty());
  AnswerRead(7, {early});
  EXPECT_THAT(reads_, ElementsAre(Revision(6), Revision(8), Revision(6)));
  Tick();
  EXPECT_THAT(Take(kOne), ElementsAre("end PERMISSION_DENIED"));
}

TEST_F(LaterAclsTest, SlowReaderGetsNothingOfANodeWhoseLastAclIsForgotten) {
  RestartWithUnreadLog({});
  ASSERT_TRUE(Add(kOne, {Subtree("/")}, Revision(5)).ok());
  Room(kOne, 0);
  Tick();
  AnswerRead(10, {Batch(5, {Set("/b")}), Batch(6, {CreatedAt(6, Created("/a"))}),
                  Batch(9, {DeletedAsAnns("/a", 6)})});
  streams_->Stored(Revision(10), Revision(10));
  Tick();
  EXPECT_EQ(streams_->last_acls().Find("/a", Revision(6)), nullptr);
  Drain(kOne);
  EXPECT_THAT(Take(kOne), ElementsAre("end COMPACTED 10"));
}

TEST_F(LaterAclsTest, ChangesAreLostIfThereIsNoMemoryForTheirLastAcls) {
  RestartWithUnreadLog({});
  last_acl_bytes_max_ = 0;
  ASSERT_TRUE(Add(kOne, {Subtree("/")}, Revision(5)).ok());
  Tick();
  AnswerRead(10, {Batch(6, {CreatedAt(6, Created("/a"))}), Batch(9, {DeletedAsAnns("/a", 6)})});
  Tick();
  EXPECT_EQ(streams_->last_acls().bytes(), 0u);
  EXPECT_THAT(Take(kOne), ElementsAre("end COMPACTED 10"));
}

}  // namespace
}  // namespace pando::watch
