#include <optional>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "history/testing/history_fixture.h"
#include "store/logged_batch.h"

namespace pando::history {
namespace {

using model::Reason;

class HistoryTest : public testing::Test, public HistoryFixture {};

TEST_F(HistoryTest, ListsTimeValueAndAuthor) {
  Create("/a", "one");
  const model::Revision set = Do(model::Set{"/a", "two"}, kAnn);
  const base::WallTime set_at = now_;
  Create("/a/b", "below");
  Do(model::Delete{.path = "/a", .recursive = true});
  EXPECT_EQ(List({.path = "/a"}).entries.size(), 3u);
  EXPECT_EQ(List({.path = "/a", .recursive = true}).entries.size(), 5u);
  const ChangePage::Entry entry = List({.path = "/a", .since = set_at}).entries.at(0);
  EXPECT_EQ(entry.change.revision, set);
  EXPECT_EQ(entry.change.data, "two");
  EXPECT_EQ(entry.time, set_at);
  EXPECT_EQ(entry.author.value().identities, "sasl:ann");
  EXPECT_EQ(List({.path = "/a", .without_data = true}).entries.at(0).change.data, std::nullopt);
}

TEST_F(HistoryTest, ValueBeforeTheLatestChangeIsKeptHoweverOldItIs) {
  Create("/setting", "good");
  Create("/busy", "");
  Flood("/busy");
  const model::Revision broken = Set("/setting", "bad");
  Reopen();
  EXPECT_EQ(List({.path = "/setting"}).entries.size(), 1u);
  EXPECT_EQ(GetAt("/setting", broken - 1).data, "good");
  EXPECT_EQ(GetAt("/setting", broken).data, "bad");
}

TEST_F(HistoryTest, AReadThatFailsCanBeRepeated) {
  const model::Revision created = Create("/a", "one");
  Set("/a", "two");
  disk_.SetOutOfDescriptors(true);
  EXPECT_EQ(List({.path = "/a"}).error.reason, Reason::kOverloaded);
  EXPECT_EQ(List({.path = "/a", .newest_first = true}).error.reason, Reason::kOverloaded);
  EXPECT_EQ(GetAt("/a", created).error.reason, Reason::kOverloaded);
  disk_.SetOutOfDescriptors(false);
  EXPECT_EQ(List({.path = "/a"}).entries.size(), 2u);
}

TEST_F(HistoryTest, ADeletionBeyondHalfOfTheLogKeepsTheOldestData) {
  constexpr size_t kValueBytes = model::kValueBytesDefault;
  Create("/a", "older than the others");
  for (size_t i = 0; i <= model::kPreviousBytesMax / kValueBytes; ++i) {
    Create("/a/" + std::to_string(i), std::string(kValueBytes, 'x'));
  }
  Do(model::Delete{.path = "/a", .recursive = true});
  const auto logged = store::LimitDeletedBytes(batches_.back(), log_->bytes_max() / 2);
  for (const model::Change& change : logged->changes) {
    const bool is_among_newest = change.stat.modify_revision + 3 > change.revision;
    EXPECT_EQ(change.previous.has_value(), !is_among_newest) << change.path;
  }
}

TEST_F(HistoryTest, CompactedNamesTheOldestRevision) {
  const model::Revision created = Create("/busy", "");
  Flood("/busy");
  const model::Error error = GetAt("/busy", created).error;
  ASSERT_EQ(error.reason, Reason::kCompacted);
  EXPECT_TRUE(GetAt("/busy", error.oldest - 1).error.ok());
  EXPECT_EQ(GetAt("/busy", error.oldest - 2).error, error);
  EXPECT_TRUE(List({.path = "/busy", .start = error.oldest}).error.ok());
  EXPECT_EQ(List({.path = "/busy", .start = error.oldest - 1}).error, error);
}

TEST_F(HistoryTest, LaterPageFailsInsteadOfLeavingAGap) {
  Create("/busy", "");
  Set("/busy", "");
  ChangePage first({.path = "/busy"}, kAnn, [] {}, {.bytes_max = 1});
  ASSERT_TRUE(Read(&first).ok());
  ASSERT_TRUE(first.next().has_value());
  Flood("/busy");
  EXPECT_EQ(List({.path = "/busy", .position = first.next()}).error.reason, Reason::kCompacted);
}

TEST_F(HistoryTest, FloodOfOneNamespaceLeavesTheOthersTheirHistory) {
  MakeNamespace("/a", kAnn);
  MakeNamespace("/b", kBob);
  const model::Revision created = Create("/b/x", "first");
  Set("/b/x", "second");
  Flood("/a");
  Reopen();
  EXPECT_EQ(GetAt("/b/x", created, kBob).data, "first");
  EXPECT_TRUE(List({.path = "/", .recursive = true, .start = created}, kBob).error.ok());
  EXPECT_EQ(List({.path = "/", .recursive = true, .start = created}, kAnn).error.reason,
            Reason::kCompacted);
}

TEST_F(HistoryTest, OnlyPresentMembersSeeTheHistoryOfANamespace) {
  Create("/a", "");
  const model::Revision created = Create("/a/x", "before the namespace");
  MakeNamespace("/a", kAnn);
  Set("/a/x", "inside");
  EXPECT_EQ(GetAt("/a/x", created, kAnn).data, "before the namespace");
  Do(model::SetNamespaceRole{"/a", {kAnn.front(), model::NamespaceRole::kNone}, true});
  EXPECT_EQ(GetAt("/a/x", created, kAnn).error.reason, Reason::kPermissionDenied);
  EXPECT_EQ(List({.path = "/a/x"}, kAnn).error.reason, Reason::kPermissionDenied);
  EXPECT_TRUE(List({.path = "/", .recursive = true, .start = created - 1}, kAnn).entries.empty());
}

TEST_F(HistoryTest, DataOfARemovedNamespaceStaysClosed) {
  MakeNamespace("/a", kAnn);
  const model::Revision set = Set("/a", "secret");
  Do(model::RemoveNamespace{"/a"});
  EXPECT_EQ(GetAt("/a", set, kBob).error.reason, Reason::kPermissionDenied);
  EXPECT_EQ(GetAt("/a", set).data, "secret");
}

TEST_F(HistoryTest, NewestChangeOfABusyNodeTakesOneStep) {
  const model::Revision created = Create("/busy", "");
  Flood("/busy");
  const model::Revision last = Set("/busy", "last");
  ChangePage page({.path = "/busy", .newest_first = true}, kAnn, [] {},
                  {.steps_max = 1, .entries_max = 1});
  ASSERT_TRUE(Read(&page).ok());
  ASSERT_EQ(page.entries().size(), 1u);
  EXPECT_EQ(page.entries()[0].change.data, "last");
  const Listing range =
      List({.path = "/busy", .start = last - 3, .newest_first = true, .end = last - 1});
  ASSERT_EQ(range.entries.size(), 3u);
  EXPECT_EQ(range.entries[0].change.revision, last - 1);
  EXPECT_EQ(List({.path = "/busy", .start = created, .newest_first = true}).error.reason,
            Reason::kCompacted);
}

TEST_F(HistoryTest, PreviousNodeIsShownOnlyToItsReaders) {
  const model::Acl only_ann = {{model::kRead, kAnn.front()}};
  model::Create create{.path = "/a", .data = "secret"};
  create.kind = model::NodeKind::kTtl;
  create.ttl_ms = 5'000;
  create.acl = only_ann;
  Do(create);
  Do(model::SetAcl{.path = "/a", .acl = model::OpenAcl()});
  Reopen();
  const Listing of_ann = List({.path = "/a", .with_previous = true}, kAnn);
  const model::WalkResult::Node node = of_ann.entries.at(1).previous.value().node;
  EXPECT_EQ(node.acl, only_ann);
  EXPECT_EQ(node.kind, model::NodeKind::kTtl);
  EXPECT_EQ(node.ttl_ms, 5'000);

  const Listing of_bob = List({.path = "/a", .with_previous = true}, kBob);
  ASSERT_EQ(of_bob.entries.size(), 2u);
  EXPECT_TRUE(of_bob.entries[0].unreadable);
  EXPECT_EQ(of_bob.entries[0].change.data, std::nullopt);
  EXPECT_EQ(of_bob.entries[0].change.stat, model::Stat());
  EXPECT_TRUE(of_bob.entries[1].unreadable);
  EXPECT_FALSE(of_bob.entries[1].previous);
}

TEST_F(HistoryTest, UndoLearnsOnlyTheNameOfANodeThatWasProtectedLater) {
  const model::Acl only_ann = {{model::kRead, kAnn.front()}};
  Create("/a", "");
  Create("/a/x", "first");
  Set("/a/x", "second");
  Do(model::SetAcl{.path = "/a/x", .acl = only_ann});
  const Listing of_bob = List({.path = "/a/x", .with_previous = true}, kBob);
  ASSERT_EQ(of_bob.entries.size(), 1u);
  EXPECT_TRUE(of_bob.entries[0].unreadable);
  EXPECT_EQ(of_bob.entries[0].change.data, std::nullopt);
  EXPECT_FALSE(of_bob.entries[0].author);

  Do(model::SetAcl{.path = "/a", .acl = only_ann});
  EXPECT_TRUE(List({.path = "/a/x", .with_previous = true}, kBob).entries.empty());
}

TEST_F(HistoryTest, PageIsRefusedIfALastAclIsForgottenWhileItIsRead) {
  Create("/busy", "");
  Create("/a", "secret");
  Do(model::SetAcl{.path = "/a", .acl = {{model::kRead, kAnn.front()}}});
  Do(model::Delete{"/a"});
  ChangePage page({.path = "/a"}, kBob, [this] { Flood("/busy"); });
  EXPECT_EQ(Read(&page).reason, Reason::kOverloaded);
}

TEST_F(HistoryTest, PageIsRefusedIfThereIsNoMemoryForTheLastAclsThatItNeeds) {
  Create("/a", "secret");
  Do(model::SetAcl{.path = "/a", .acl = {{model::kRead, kAnn.front()}}});
  Do(model::Delete{"/a"});
  ASSERT_TRUE(last_acls_.ForgetOlderHalf(machine_.applied() + 1));
  for (const size_t buffer : {size_t{8}, model::kMiB}) {
    ChangePage page({.path = "/a"}, kBob, [] {});
    page.ChargeTo(std::make_shared<io::MemoryAccount>(io::MemoryLimits{.buffer = buffer}));
    EXPECT_EQ(Read(&page).reason, buffer == 8 ? Reason::kCompacted : Reason::kOk);
  }
  EXPECT_GT(last_acls_.bytes(), 0u) << "the forgotten ACL must have been read again";
}

TEST_F(HistoryTest, PreviousNodesTellOutsidersNothingOfANamespace) {
  MakeNamespace("/a", kAnn);
  const ChangePage::Request request{
      .path = "/", .recursive = true, .start = Create("/a/x", ""), .with_previous = true};
  Do(model::Delete{"/a/x"});
  EXPECT_EQ(List(request, kAnn).entries.size(), 2u);
  EXPECT_TRUE(List(request, kBob).entries.empty());
  Do(model::RemoveNamespace{"/a"});
  EXPECT_EQ(List(request, kAnn).error.reason, Reason::kPermissionDenied);
  EXPECT_TRUE(List(request).entries.at(1).namespace_removed);
}

TEST_F(HistoryTest, CancelledReaderEndsAtItsNextStep) {
  bool done = false;
  ChangePage page({.path = "/"}, kAnn, [&done] { done = true; });
  page.Cancel();
  EXPECT_EQ(Read(&page).reason, Reason::kTimeout);
  EXPECT_TRUE(done);
}

TEST(PagePosition, TokenFitsOnlyItsList) {
  const PagePosition position{model::Revision(900), model::Revision(300), 7};
  const std::string token = EncodePosition(position, "/a", true);
  EXPECT_EQ(DecodePosition(token, "/a", true), position);
  EXPECT_EQ(DecodePosition(token, "/a", false), std::nullopt);
  EXPECT_EQ(DecodePosition(token, "/b", true), std::nullopt);
  EXPECT_EQ(DecodePosition(token.substr(0, token.size() - 1), "/a", true), std::nullopt);
  EXPECT_EQ(DecodePosition(EncodePosition({position.through, {}, 0}, "/a", true), "/a", true),
            std::nullopt);
}

}  // namespace
}  // namespace pando::history
