// What outlives a lost session: registrations, discovery, caches and observers.
#include <atomic>
#include <future>
#include <map>
#include <string>
#include <thread>

#include "pando/client/discovery.h"
#include "pando/client/lock.h"
#include "pando/client/observer.h"
#include "pando/client/registration.h"
#include "pando/client/transaction.h"
#include "pando/client/tree_cache.h"
#include "tree_listener.h"
#include "world.h"

namespace pando::client {
namespace {

using Caches = World;
using Members = std::map<std::string, std::string>;

// Returns a feed of lines such as "created /a=1", without `root`.
std::shared_ptr<Feed<std::string>> ChangesOf(TreeCache* cache, const std::string& root) {
  auto lines = std::make_shared<Feed<std::string>>();
  cache->Follow(
      [lines, root](const TreeChange& change) {
        const char* const kinds[] = {"created ", "changed ", "deleted "};
        lines->Put({kinds[static_cast<int>(change.kind())] + change.path().substr(root.size()) +
                    "=" + (change.after ? change.after : change.before)->data.value_or("")});
      },
      [lines](const absl::Status& why) { lines->End(why); });
  return lines;
}

void ExpectLines(Feed<std::string>* feed, const std::vector<std::string>& lines) {
  for (const std::string& line : lines) ASSERT_EQ(Must(feed->Next(seconds(20))), line);
}

TEST_F(Caches, Registration) {
  const std::string front = Front(1);
  const std::string path = root_ + "/service/ann";
  const auto other = Connect();
  const auto discovery = Must(other->Discover(root_ + "/service"));
  const auto names = std::make_shared<Feed<std::string>>();
  discovery->Listen([names](const std::string& name, const std::optional<std::string>& data) {
    names->Put({name + "=" + data.value_or("gone")});
  });
  const auto session = Connect({.endpoints = {front}, .session_timeout = seconds(4)});
  const auto registration = Must(session->Register(path, "1"));
  ASSERT_TRUE(registration->is_registered());
  EXPECT_THAT(other->Register(path), FailedWith(Reason::kNodeExists));
  EXPECT_THAT(session->Register(path), FailedWith(Reason::kNodeExists));
  EXPECT_THAT(session->Register("no-slash"), FailedWith(Reason::kInvalidPath));
  EXPECT_TRUE(registration->SetData("2").ok());
  Must(other->Delete(DeleteOf(path)));
  ExpectLines(names.get(), {"ann=1", "ann=2", "ann=gone", "ann=2"});

  // The old session, and so the old node, stays until the end of the test.
  const auto events = session->Events();
  Ask("sustain " + front);
  Ask("silence " + front);
  ASSERT_TRUE(Until(events.get(), SessionEvent::kLost, seconds(20)));
  EXPECT_FALSE(registration->is_registered());
  EXPECT_TRUE(registration->SetData("3").ok());
  Ask("cut " + front);
  ExpectLines(names.get(), {"ann=gone", "ann=3"});
  EXPECT_EQ(discovery->Members(), (Members{{"ann", "3"}}));
  EXPECT_TRUE(Eventually([&] { return registration->is_registered(); }));
  EXPECT_TRUE(registration->Close().ok());
  EXPECT_FALSE(Exists(other.get(), path));
  Ask("abandon " + front);
}

TEST_F(Caches, RegistrationLeavesTheNodeOfAnother) {
  const auto session = Connect(), other = Connect();
  const std::string path = root_ + "/ann";
  const auto take = [&] {
    Must(
        other->Transact(Transaction().Delete(path).Create(path, "other", v1::NODE_KIND_EPHEMERAL)));
  };
  const auto registration = Must(session->Register(path, "own"));
  EXPECT_EQ(ReasonOf(registration->SetData(std::string(2 << 20, 'x'))), Reason::kTooLarge);
  take();
  EXPECT_TRUE(Eventually([&] { return !registration->is_registered(); }));
  Must(other->Delete(DeleteOf(path)));
  EXPECT_TRUE(Eventually([&] { return registration->is_registered(); }));
  take();
  EXPECT_TRUE(registration->Close().ok());
  EXPECT_EQ(Must(other->Get(GetOf(path))).data(), "other");
}

TEST_F(Caches, TreeCache) {
  const auto session = Connect(), writer = Connect();
  const std::string a = root_ + "/a", b = root_ + "/a-b";
  Must(session->Transact(Transaction().Create(a, "0").Create(a + "/deep").Create(b, "0")));
  const auto cache = Must(session->Cache(root_));
  const auto children = cache->Children(root_);
  ASSERT_EQ(children.size(), 2U);
  EXPECT_EQ(children[1]->path, b);
  EXPECT_EQ(cache->Get(a + "/deep")->data, std::nullopt);

  std::promise<void> go_on;
  cache->Listen([blocked = go_on.get_future().share()](const TreeChange&) { blocked.wait(); });
  std::atomic<int> calls = 0;
  cache->Listen([&](const TreeChange&) {
    if (calls++ == 0) Must(session->Sync());
    static_cast<void>(std::stoi("not a number"));  // raises an exception
  });
  const auto lines = ChangesOf(cache.get(), root_);
  const int64_t deleted = Must(session->Delete(DeleteOf(a + "/deep"))).header().revision();
  EXPECT_EQ(cache->Get(a + "/deep"), nullptr);
  EXPECT_EQ(cache->revision(), deleted);

  std::thread writing([&] {
    for (int i = 1; i <= 50; ++i) {
      Must(writer->Transact(Transaction().Set(a, std::to_string(i)).Set(b, std::to_string(i))));
    }
  });
  EXPECT_TRUE(Eventually([&] {
    const TreeSnapshot tree = cache->Snapshot();
    EXPECT_EQ(tree.nodes.at(a)->data, tree.nodes.at(b)->data);
    return tree.nodes.at(a)->data == "50";
  }));
  writing.join();
  EXPECT_EQ(cache->Get(a)->modify_revision, Must(writer->Get(GetOf(a))).stat().modify_revision());
  ExpectLines(lines.get(), {"created =", "created /a=0", "created /a-b=0", "created /a/deep=",
                            "deleted /a/deep=", "changed /a=1", "changed /a-b=1"});
  EXPECT_TRUE(Eventually([&] { return calls == 101; }));
  go_on.set_value();
  cache->Close();
  EXPECT_EQ(ReasonOf(cache->status()), Reason::kClosed);
}

TEST_F(Caches, TreeCacheRecovers) {
  const nlohmann::json server = Ask("forgetful");
  const std::string front = server.at("endpoint");
  const auto writer = Connect({.endpoints = {server.at("direct")}, .session_timeout = seconds(60)});
  Must(writer->Transact(
      Transaction().Create("/t").Create("/t/a", "1").Create("/t/b", "1").Create("/t/c", "1")));
  const auto patient = Connect({.endpoints = {front}, .session_timeout = seconds(60)});
  const auto hasty = Connect({.endpoints = {front}, .session_timeout = seconds(4)});
  const auto plain = Must(patient->Watch({WatchSubtree("/t")}));
  const auto observer = Must(hasty->Observe("/election"));
  const std::unique_ptr<client::TreeCache> caches[] = {Must(patient->Cache("/t")),
                                                       Must(hasty->Cache("/t"))};
  const std::shared_ptr<Feed<std::string>> feeds[] = {ChangesOf(caches[0].get(), "/t"),
                                                      ChangesOf(caches[1].get(), "/t")};

  const auto events = hasty->Events();
  Ask("silence " + front);
  Must(writer->Transact(
      Transaction().Set("/t/a", "2").Delete("/t/b").Delete("/t/c").Create("/t/c", "2")));
  const auto leadership = Must(writer->Campaign("/election", {.data = "writer"}));
  Ask("compact " + front);
  ASSERT_TRUE(Until(events.get(), SessionEvent::kLost, seconds(20)));
  Ask("cut " + front);
  EXPECT_THAT(plain->Next(seconds(20)), FailedWith(Reason::kCompacted));
  for (const auto& feed : feeds) {
    ExpectLines(feed.get(), {"created =", "created /a=1", "created /b=1", "created /c=1",
                             "deleted /c=1", "deleted /b=1", "changed /a=2", "created /c=2"});
  }
  Must(writer->Set(SetOf("/t/a", "3")));
  for (const auto& feed : feeds) ExpectLines(feed.get(), {"changed /a=3"});
  EXPECT_FALSE(Must(observer->Next(seconds(20))).has_value());
  EXPECT_EQ(Must(observer->Next(seconds(20))).value().data(), "writer");

  // A cache that is made after the loss uses the successor.
  const auto late = Must(hasty->Cache("/t"));
  ASSERT_NE(late, nullptr);
  EXPECT_EQ(late->Get("/t/a")->data, "3");

  // Closing the lost session closes its successor.
  hasty->Close();
  EXPECT_EQ(ReasonOf(caches[1]->status()), Reason::kClosed);
}

TEST_F(Caches, UnreadableTreeIsAnError) {
  const auto ann = Connect({.identities = {"digest:ann:secret"}, .default_acl = {"auth::cdrwa"}});
  const std::string hers = Create(ann.get(), "hers");
  EXPECT_THAT(Connect()->Cache(hers, {.linearizable = true}),
              FailedWith(Reason::kPermissionDenied));
}

TEST_F(Caches, ListenersGetOnlyLaterChanges) {
  const auto session = Connect();
  Create(session.get(), "old");
  const auto discovery = Must(session->Discover(root_));
  const auto later = std::make_shared<Feed<std::string>>();
  const auto all = std::make_shared<Feed<std::string>>();
  discovery->Listen([later](const std::string& name, const auto&) { later->Put({name}); });
  discovery->Follow([all](const std::string& name, const auto&) { all->Put({name}); });
  Create(session.get(), "new");
  ExpectLines(later.get(), {"new"});
  ExpectLines(all.get(), {"old", "new"});
}

TEST_F(Caches, TreeThatHasBecomeUnreadableIsNotReportedAsDeleted) {
  const std::string front = Front(1);
  const auto ann = Connect({.identities = {"digest:ann:secret"}});
  const auto session = Connect({.endpoints = {front}, .session_timeout = seconds(2)});
  const std::string hidden = root_ + "/hidden", deleted = root_ + "/deleted";
  Must(session->Transact(Transaction().Create(hidden).Create(hidden + "/a").Create(deleted)));
  const auto cache = Must(session->Cache(hidden)), emptied = Must(session->Cache(deleted));
  const auto lines = ChangesOf(cache.get(), root_);
  ExpectLines(lines.get(), {"created /hidden=", "created /hidden/a="});

  const auto events = session->Events();
  Ask("silence " + front);
  Must(ann->SetAcl(SetAclOf(hidden, "auth::cdrwa")));
  Must(ann->Delete(DeleteOf(deleted)));
  ASSERT_TRUE(Until(events.get(), SessionEvent::kLost, seconds(20)));
  Ask("cut " + front);
  EXPECT_TRUE(Eventually([&] { return ReasonOf(cache->status()) == Reason::kPermissionDenied; }));
  EXPECT_TRUE(cache->is_stale());
  EXPECT_EQ(lines->size(), 0U);
  EXPECT_EQ(cache->Snapshot().nodes.size(), 2U);
  EXPECT_TRUE(Eventually([&] { return emptied->Get(deleted) == nullptr; }));
  EXPECT_TRUE(emptied->status().ok());
  Must(ann->Delete(hidden + "/a"));
  Must(ann->SetAcl(SetAclOf(hidden, "world:anyone:r")));
  EXPECT_TRUE(Eventually([&] { return cache->status().ok() && !cache->is_stale(); }));
  EXPECT_EQ(cache->Snapshot().nodes.size(), 1U);
}

TEST_F(Caches, HiddenNode) {
  const auto session = Connect(), writer = Connect();
  const std::string node = root_ + "/a";
  Must(session->Create(node, "1"));
  const auto cache = Must(session->Cache(root_)), of_node = Must(session->Cache(node));
  const auto watch = Must(session->Watch({WatchSubtree(root_)}));
  const auto lines = ChangesOf(cache.get(), root_);
  Must(writer->SetAcl(SetAclOf(node, "world:anyone:wa")));
  ExpectLines(lines.get(), {"created =", "created /a=1", "deleted /a=1"});
  EXPECT_TRUE(cache->status().ok());
  EXPECT_TRUE(Eventually([&] { return !cache->is_stale(); }));
  EXPECT_THAT(watch->Next(kPatience), FailedWith(Reason::kPermissionDenied));
  EXPECT_THAT(session->Watch({WatchNode(node)}), FailedWith(Reason::kPermissionDenied));
  EXPECT_TRUE(Eventually([&] { return ReasonOf(of_node->status()) == Reason::kPermissionDenied; }));
  EXPECT_TRUE(of_node->is_stale());

  Must(writer->Set(node, "2"));
  Must(writer->SetAcl(SetAclOf(node, "world:anyone:r")));
  ExpectLines(lines.get(), {"created /a=2"});
  ASSERT_TRUE(Eventually([&] { return !of_node->is_stale(); }));
  EXPECT_EQ(of_node->Get(node)->data, "2");
}

TEST_F(Caches, RegisterBehindHiddenNode) {
  const auto session = Connect(), other = Connect({.default_acl = {"world:anyone:a"}});
  const std::string path = Create(other.get(), "ann", v1::NODE_KIND_EPHEMERAL);
  EXPECT_THAT(session->Register(path), FailedWith(Reason::kNodeExists));
  auto waiting = std::async(std::launch::async, [&] {
    return session->RegisterWhenFree(path, "", {.timeout = kPatience});
  });
  EXPECT_EQ(waiting.wait_for(seconds(1)), std::future_status::timeout);
  Must(other->Delete(path));
  const auto registration = Must(waiting.get());
  ASSERT_NE(registration, nullptr);

  Must(other->Transact(Transaction().Delete(path).Create(path)));
  EXPECT_TRUE(Eventually([&] { return !registration->status().ok(); }));
  EXPECT_FALSE(registration->is_registered());
  Must(other->Delete(path));
  EXPECT_TRUE(Eventually([&] { return registration->is_registered(); }));
}

TEST_F(Caches, RegistrationWaitsWhileItsNodeMayNotBeCreatedAgain) {
  const auto session = Connect();
  const auto registration = Must(session->Register(root_ + "/ann"));
  Must(session->SetAcl(SetAclOf(root_, "world:anyone:rda")));
  Must(session->Delete(DeleteOf(registration->path())));
  EXPECT_TRUE(Eventually([&] { return !registration->status().ok(); }));
  EXPECT_EQ(ReasonOf(registration->status()), Reason::kPermissionDenied);
  EXPECT_EQ(ReasonOf(registration->SetData("x")), Reason::kPermissionDenied);
  Must(session->SetAcl(SetAclOf(root_, "world:anyone:cdrwa")));
  EXPECT_TRUE(Eventually([&] { return registration->status().ok(); }));
  EXPECT_TRUE(registration->is_registered());
  EXPECT_TRUE(registration->Close().ok());
}

TEST(TreeListener, MergesTheChangesOfASlowListener) {
  const auto node = [](int64_t version) {
    return std::make_shared<const CachedNode>(CachedNode{.path = "/a", .version = version});
  };
  for (const size_t count : {TreeListener::kChangesMax, TreeListener::kChangesMax + 1}) {
    size_t calls = 0;
    std::promise<void> ended;
    const auto listener = std::make_shared<TreeListener>(
        [&](const TreeChange&) { ++calls; }, [&](const absl::Status&) { ended.set_value(); });
    listener->Put(std::vector<TreeChange>(count, {node(1), node(2)}));
    listener->End(absl::InternalError("the end"));
    listener->Start();
    ended.get_future().wait();
    listener->Stop(/*wait=*/true);
    EXPECT_EQ(calls, count == TreeListener::kChangesMax ? count : 1);
  }
}

}  // namespace
}  // namespace pando::client
