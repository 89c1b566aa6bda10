// What namespaces hide from watches, how watches are counted for them, and when they end.
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "acl/permission.h"
#include "watch/testing/streams_fixture.h"

namespace pando::watch {
namespace {

class WatchNamespacesTest : public StreamsTest {
 protected:
  static constexpr model::NamespaceId kApp{3};

  WatchNamespacesTest() { identities_ = {kAnn}; }

  // Creates or replaces the namespace /app.
  void SetApp(const std::vector<model::Identity>& readers, int64_t watches_max = 0) {
    model::Namespace space{.id = kApp, .path = "/app", .limits = {.watches_max = watches_max}};
    for (const model::Identity& reader : readers) {
      space.members.push_back({reader, model::NamespaceRole::kRead});
    }
    streams_->SetNamespaces(std::make_shared<model::Namespaces>(model::Namespaces().With(space)));
  }
  static Change Inside(Change change) {
    change.space = kApp;
    return change;
  }
  // Opens a stream with one watch of each path, numbered from 1.
  void WatchMany(StreamId id, const std::vector<std::string>& paths) {
    ASSERT_TRUE(streams_->Open(id, kSession, identities_).ok());
    model::WatchId watch;
    for (const std::string& path : paths) streams_->AddWatch(id, ++watch, {Node(path)}, {});
    Take(id);
  }

  model::Error TryAddWatches(const model::Namespace& space, int64_t count) override {
    if (space.limits.watches_max != 0 && counts_[space.id] + count > space.limits.watches_max) {
      return {.reason = Reason::kQuotaExceeded};
    }
    counts_[space.id] += count;
    return {};
  }
  void AddWatches(model::NamespaceId space, int64_t count) override { counts_[space] += count; }

  std::map<model::NamespaceId, int64_t> counts_;
};

TEST_F(WatchNamespacesTest, WatchAboveSeesInsideOnlyAsAMember) {
  SetApp({});
  Watch(kOne, {WithData(Subtree("/"))});
  Publish(11, {Inside(Set("/app/secret")), Set("/open")});
  SetApp({kAnn});
  Publish(12, {Inside(Set("/app/secret", "y"))});
  SetApp({});
  Publish(13, {Inside(Deleted("/app/secret"))});
  EXPECT_THAT(Take(kOne), ElementsAre("11 data /open=x", "12 data /app/secret=y"));
}

TEST_F(WatchNamespacesTest, ReplayHidesWhatIsOlderThanTheNamespaceButTheNameOfItsTop) {
  Publish(11, {Made(ChangeKind::kCreated, "/app", "top"), Created("/app/a")});
  SetApp({});
  ASSERT_TRUE(Add(kOne, {WithData(Subtree("/")), Children("/")}, Revision(11)).ok());
  Tick();
  EXPECT_THAT(Take(kOne), ElementsAre("11 created /app"));
}

TEST_F(WatchNamespacesTest, HistoryOfARemovedNamespaceStaysHidden) {
  Publish(11, {Inside(Set("/app/secret"))});
  ASSERT_TRUE(Add(kOne, {Subtree("/app")}, Revision(11)).ok());
  Tick();
  EXPECT_THAT(Take(kOne), ElementsAre("mark 11"));
}

TEST_F(WatchNamespacesTest, RevokeAndCreationEndWatchesInside) {
  const model::Identity bob{"digest", "bob"};
  Watch(kOne, {Node("/open"), Node("/app/a")});
  SetApp({bob});
  Tick();
  EXPECT_THAT(Take(kOne), ElementsAre("end PERMISSION_DENIED"));
  SetApp({kAnn, bob});
  Watch(kTwo, {Node("/app/a")});
  identities_ = {bob};
  Watch(kThree, {Node("/app/a")});
  SetApp({bob});
  Tick();
  EXPECT_THAT(Take(kTwo), ElementsAre("end PERMISSION_DENIED"));
  EXPECT_THAT(Take(kThree), IsEmpty());
  EXPECT_EQ(counts_[kApp], 1);
}

TEST_F(WatchNamespacesTest, MultiplexedStreamLosesOnlyThoseWatchesAndNoEvents) {
  Restart({.refill_changes_per_tick = 2});
  SetApp({kAnn});
  WatchMany(kOne, {"/app/a", "/open", "/app/b"});
  SetApp({});
  Publish(11, {Inside(Set("/app/b")), Set("/open")});
  Tick();
  EXPECT_THAT(Take(kOne), ElementsAre("ended #1 PERMISSION_DENIED"));
  for (int i = 0; i < 5; ++i) Tick();
  EXPECT_THAT(Take(kOne), ElementsAre("ended #3 PERMISSION_DENIED", "11 /open #2"));
  EXPECT_EQ(counts_[kApp], 0);
}

TEST_F(WatchNamespacesTest, ReviewWaitsForRoomInTheOutbox) {
  SetApp({kAnn});
  WatchMany(kOne, {"/app/a", "/app/b"});
  Room(kOne, 0);
  SetApp({});
  Tick();
  Tick();
  EXPECT_THAT(Take(kOne), ElementsAre("ended #1 PERMISSION_DENIED"));
  Drain(kOne);
  EXPECT_THAT(Take(kOne), ElementsAre("ended #2 PERMISSION_DENIED"));
}

TEST_F(WatchNamespacesTest, TargetsAreCountedUpToTheLimit) {
  Watch(kOne, {Once(Node("/app/a")), Node("/open")});
  SetApp({kAnn}, /*watches_max=*/3);
  Wait(milliseconds(1));
  EXPECT_EQ(counts_[kApp], 1);
  EXPECT_EQ(Add(kTwo, {Node("/app/a"), Node("/app/b"), Node("/app/c")}).reason,
            Reason::kQuotaExceeded);
  WatchMany(kThree, {"/app/a", "/app/b"});
  streams_->AddWatch(kThree, model::WatchId(3), {Node("/app/c")}, {});
  EXPECT_THAT(Take(kThree), ElementsAre("ended #3 QUOTA_EXCEEDED"));
  EXPECT_EQ(counts_[kApp], 3);
  Publish(11, {Inside(Set("/app/a"))});
  EXPECT_EQ(counts_[kApp], 2);
  streams_->Close(kThree);
  Tick();
  EXPECT_EQ(counts_[kApp], 0);
}

TEST_F(WatchNamespacesTest, WatchOfALockIgnoresAclsAndTheLimitButNotARevoke) {
  SetApp({kAnn}, /*watches_max=*/1);
  purpose_ = model::StreamPurpose::kWaiter;
  ASSERT_TRUE(Add(kOne, {Node("/app/a"), Node("/app/b")}).ok());
  Change closed = Inside(Deleted("/app/a"));
  closed.acl = Acl({"digest", "bob"});
  Publish(11, {closed});
  SetApp({});
  Tick();
  EXPECT_THAT(Take(kOne), ElementsAre("mark 10", "11 deleted /app/a", "end PERMISSION_DENIED"));
}

TEST_F(WatchNamespacesTest, WaiterDoesNotLagWhenANamespaceIsCreated) {
  purpose_ = model::StreamPurpose::kWaiter;
  Watch(kOne, {Node("/app/a")});
  SetApp({kAnn});
  Publish(11, {Inside(Deleted("/app/a"))});
  EXPECT_THAT(Take(kOne), ElementsAre("11 deleted /app/a"));
  EXPECT_EQ(counts_[kApp], 1);
}

TEST_F(WatchNamespacesTest, InternalStreamGetsEverythingAndAMark) {
  purpose_ = model::StreamPurpose::kInternal;
  identities_ = {acl::kSuper};
  ASSERT_TRUE(Add(kOne, {Subtree("/")}).ok());
  SetApp({});
  PublishNothing(11);
  streams_->MarkInternal();
  Publish(12, {Inside(Set("/app/a"))});
  EXPECT_THAT(Take(kOne), ElementsAre("mark 10", "mark 11", "12 data /app/a"));
  EXPECT_EQ(streams_->Inspect({}).total, 0);
}

TEST_F(WatchNamespacesTest, CompactedDependsOnTheShareOfTheTarget) {
  SetApp({kAnn});
  const model::KeptHistory kept{.after = Revision(4), .dropped = {{kApp, Revision(8)}}};
  streams_->Stored(Revision(10), kept.oldest(), &kept);
  EXPECT_EQ(Add(kOne, {Node("/app/a")}, Revision(8)).oldest, Revision(9));
  EXPECT_EQ(Add(kOne, {Subtree("/")}, Revision(8)).oldest, Revision(9));
  EXPECT_EQ(Add(kOne, {Node("/open")}, Revision(4)).oldest, Revision(5));
  EXPECT_TRUE(Add(kOne, {Node("/open")}, Revision(5)).ok());
}

TEST_F(WatchNamespacesTest, ChangesLostDuringAReadEndOnlyTheWatchesThatNeedThem) {
  SetApp({kAnn});
  ASSERT_TRUE(Add(kOne, {Node("/app/a")}, Revision(5)).ok());
  ASSERT_TRUE(streams_->Open(kTwo, kSession, identities_).ok());
  streams_->AddWatch(kTwo, model::WatchId(1), {Node("/app/a")}, Revision(5));
  streams_->AddWatch(kTwo, model::WatchId(2), {Node("/app/a")}, Revision(9));
  streams_->AddWatch(kTwo, model::WatchId(3), {Node("/open")}, Revision(5));
  Take(kTwo);
  Tick();
  const model::KeptHistory kept{.after = Revision(4), .dropped = {{kApp, Revision(8)}}};
  streams_->ChangesRead(Revision(5), Revision(10), kept.oldest(),
                        {Batch(6, {Set("/open")}), Batch(10, {Inside(Set("/app/a"))})}, &kept);
  Tick();
  Tick();
  EXPECT_THAT(Take(kOne), ElementsAre("end COMPACTED 9"));
  EXPECT_THAT(Take(kTwo), ElementsAre("ended #1 COMPACTED 9", "6 /open #3", "10 /app/a #2"));
}

TEST_F(WatchNamespacesTest, InspectionFindsTheWatchersOfANode) {
  Watch(kOne, {Node("/a/b"), Children("/a"), Children("/a/b"), Subtree("/"), Node("/a")});
  WatchMany(kTwo, {"/a/b"});
  streams_->Close(kTwo);  // its watches are still in the index
  std::vector<std::string> paths;
  for (const auto& watch : streams_->Inspect({.path = "/a/b"}).watches) paths.push_back(watch.path);
  EXPECT_THAT(paths, ElementsAre("/a/b", "/a", "/", "/a/b"));
  const model::InspectedWatches first = streams_->Inspect({.session = kSession, .max = 2});
  EXPECT_EQ(first.total, 5);
  ASSERT_EQ(first.watches.size(), 2u);
  EXPECT_EQ(first.watches[1].kind, model::InspectedWatches::Watch::Kind::kChildren);
  EXPECT_EQ(first.watches[1].identities, identities_);
  EXPECT_EQ(streams_->Inspect({.session = SessionId(1)}).total, 0);
  EXPECT_EQ(streams_->TargetsBySession().at(kSession), 5);
}

}  // namespace
}  // namespace pando::watch
