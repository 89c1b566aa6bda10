// Cases that are hard to provoke on a real server.
#include "watches.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <atomic>
#include <future>
#include <map>
#include <thread>

#include "errors.h"
#include "pando/client/watch.h"

namespace pando::client {
namespace {

struct Sent {
  int64_t revision;
  std::vector<int64_t> ids;
  std::string path = "/a";
};

v1::WatchManyResponse Message(int64_t progress, const std::vector<Sent>& events = {},
                              bool partial = false) {
  v1::WatchManyResponse message;
  message.mutable_header()->set_server_id(1);
  message.mutable_header()->set_revision(10);
  for (const Sent& sent : events) {
    v1::WatchEvent* const event = message.add_events();
    event->set_revision(sent.revision);
    event->set_kind(v1::EVENT_KIND_CREATED);
    event->set_path(sent.path);
    event->set_data("data");
    message.add_matches()->mutable_watch_ids()->Add(sent.ids.begin(), sent.ids.end());
  }
  message.set_progress_revision(progress);
  message.set_partial(partial);
  return message;
}

v1::WatchManyResponse Started(const Subscription& watch, int64_t progress) {
  v1::WatchManyResponse message = Message(progress);
  v1::WatchStarted* const started = message.add_started();
  started->set_watch_id(watch.id);
  started->set_progress_revision(progress);
  return message;
}

v1::ResponseHeader Reply(int64_t revision, int64_t stream_revision, int64_t server_id = 1) {
  v1::ResponseHeader header;
  header.set_server_id(server_id);
  header.set_revision(revision);
  header.set_stream_revision(stream_revision);
  return header;
}

v1::WatchTarget WithoutData(v1::WatchTarget target) {
  target.set_with_data(false);
  return target;
}

class WatchesTest : public testing::Test {
 protected:
  // Adds a watch, and sends it.
  std::shared_ptr<Subscription> Added(const std::vector<v1::WatchTarget>& targets, int64_t seen = 0,
                                      int64_t start_revision = 0, bool send_initial = false) {
    v1::AddWatch add;
    add.mutable_targets()->Add(targets.begin(), targets.end());
    add.set_start_revision(start_revision);
    add.set_send_initial(send_initial);
    auto watch = std::make_shared<Subscription>(add);
    start_ = watches_.Add(watch, seen, [this](const absl::Status& status) { start_ = status; });
    while (watches_.NextRequest()) {
    }
    return watch;
  }

  std::shared_ptr<Subscription> Watched(v1::WatchTarget target, int64_t cursor) {
    auto watch = Added({std::move(target)});
    watches_.Take(Started(*watch, cursor));
    return watch;
  }

  // Returns the start_revision of each watch on a new stream, by its id.
  std::map<int64_t, int64_t> Reconnect() {
    watches_.Disconnected();
    std::map<int64_t, int64_t> starts;
    while (const auto request = watches_.NextRequest()) {
      for (const v1::AddWatch& add : request->add()) starts[add.watch_id()] = add.start_revision();
    }
    return starts;
  }

  absl::Status start_;
  Watches watches_{[] {}};
};

TEST_F(WatchesTest, SplitRevisionIsDeliveredOnce) {
  const auto watch = Watched(WatchSubtree("/"), 3);
  watches_.Take(Message(4, {{4, {watch->id}, "/whole"}, {5, {watch->id}}}, /*partial=*/true));
  EXPECT_EQ(watch->events.size(), 1U);
  const auto starts = Reconnect();  // between the parts
  EXPECT_EQ(starts.at(watch->id), 5);
  watches_.Take(Started(*watch, 4));
  watches_.Take(Message(4, {{5, {watch->id}}}, /*partial=*/true));
  watches_.Take(Message(5, {{5, {watch->id}, "/b"}}));
  ASSERT_EQ(watch->events.size(), 3U);
  for (const char* path : {"/whole", "/a", "/b"}) EXPECT_EQ(watch->events.Next()->path(), path);
}

TEST_F(WatchesTest, WatchInThePastLeavesOtherCursors) {
  const auto current = Watched(WatchNode("/a"), 4);
  watches_.Take(Message(9));
  const auto past = Added({WatchNode("/a")}, 9, /*start_revision=*/3);
  watches_.Take(Started(*past, 2));
  const auto starts = Reconnect();
  EXPECT_EQ(starts.at(current->id), 10);
  EXPECT_EQ(starts.at(past->id), 3);
}

TEST_F(WatchesTest, CompactionEndsOnlyAffectedWatches) {
  const auto old = Watched(WatchNode("/a"), 4);
  const auto current = Watched(WatchNode("/a"), 9);
  v1::WatchManyResponse message = Message(9);
  v1::WatchEnded* const ended = message.add_ended();
  ended->set_watch_id(old->id);
  ended->mutable_error()->set_code(static_cast<int>(absl::StatusCode::kOutOfRange));
  ended->mutable_error()->set_reason(v1::REASON_COMPACTED);
  (*ended->mutable_error()->mutable_metadata())["oldest_revision"] = "8";
  watches_.Take(message);
  const auto end = old->events.Next();
  EXPECT_EQ(ReasonOf(end.status()), Reason::kCompacted);
  EXPECT_EQ(OldestRevisionOf(end.status()), 8);
  const auto starts = Reconnect();
  EXPECT_THAT(starts, testing::ElementsAre(testing::Pair(current->id, 10)));
}

TEST_F(WatchesTest, RepliesWaitForPrecedingEvents) {
  const auto watch = Watched(WatchNode("/a"), 5);
  EXPECT_TRUE(watches_.HasDelivered(Reply(20, 5)));
  EXPECT_FALSE(watches_.HasDelivered(Reply(20, 6)));
  EXPECT_EQ(watches_.NextRequest(), std::nullopt);
  Reconnect();
  EXPECT_FALSE(watches_.HasDelivered(Reply(20, 0)));
  // Not newer than the watch's return: the server may not have taken the watch into account.
  watches_.Take(Started(*watch, 5));
  EXPECT_FALSE(watches_.HasDelivered(Reply(10, 0)));
  watches_.Take(Message(10));
  EXPECT_TRUE(watches_.HasDelivered(Reply(10, 0)));
}

TEST_F(WatchesTest, RepliesOfAnotherServerWaitForAReport) {
  Watched(WatchNode("/a"), 5);
  EXPECT_FALSE(watches_.HasDelivered(Reply(20, 0, /*server_id=*/2)));
  EXPECT_EQ(watches_.NextRequest()->report_revision(), 20);
  EXPECT_FALSE(watches_.HasDelivered(Reply(21, 0, /*server_id=*/2)));
  EXPECT_EQ(watches_.NextRequest(), std::nullopt);
  watches_.Take(Message(20));
  EXPECT_TRUE(watches_.HasDelivered(Reply(20, 0, /*server_id=*/2)));
}

TEST_F(WatchesTest, WatchStartsNoEarlierThanTheSessionHasSeen) {
  const auto watch = Added({WatchNode("/a")}, /*seen=*/8);
  watches_.Take(Started(*watch, 5));
  watches_.Take(Message(9, {{8, {watch->id}}, {9, {watch->id}}}));
  EXPECT_EQ(watch->events.Next()->revision(), 9);
  const auto state = Added({WatchNode("/a")}, /*seen=*/12, 0, /*send_initial=*/true);
  watches_.Take(Started(*state, 9));
  EXPECT_EQ(ReasonOf(start_), Reason::kBehind);
}

TEST_F(WatchesTest, DataGoesOnlyToTargetsThatAskForIt) {
  const auto none = Watched(WithoutData(WatchSubtree("/")), 4);
  const auto some = Added(
      {WithoutData(WatchSubtree("/")), WatchNode("/n"), WatchChildren("/c"), WatchSubtree("/s")});
  watches_.Take(Started(*some, 4));
  const std::pair<const char*, bool> cases[] = {{"/n", true},     {"/n/x", false},   {"/c", false},
                                                {"/c/x", true},   {"/c/x/y", false}, {"/s", true},
                                                {"/s/x/y", true}, {"/sx", false},    {"/", false}};
  int64_t revision = 4;
  for (const auto& [path, has_data] : cases) {
    ++revision;
    watches_.Take(Message(revision, {{revision, {none->id, some->id}, path}}));
    EXPECT_FALSE(none->events.Next()->has_data()) << path;
    EXPECT_EQ(some->events.Next()->has_data(), has_data) << path;
  }
}

TEST_F(WatchesTest, WatchMustFitAMessage) {
  constexpr size_t kFraming = 14;  // of one target with a path of this size
  Added({WatchNode(std::string(Watches::kWatchBytesMax - kFraming, 'x'))});
  EXPECT_TRUE(start_.ok()) << start_;
  Added({WatchNode(std::string(Watches::kWatchBytesMax - kFraming + 1, 'x'))});
  EXPECT_EQ(ReasonOf(start_), Reason::kTooLarge);
}

TEST_F(WatchesTest, LaggingWatchLeavesTheStreamUntilResumed) {
  const auto watch = Watched(WatchNode("/a"), 4);
  const int64_t id = watch->id;
  watches_.Take(Message(5, std::vector<Sent>(Subscription::kEventsMax, {5, {id}})));
  EXPECT_EQ(watches_.NextRequest(), std::nullopt);
  watches_.Take(Message(6, {{6, {id}}}));
  EXPECT_THAT(watches_.NextRequest()->cancel(), testing::ElementsAre(id));
  watches_.Take(Message(7, {{7, {id}}}));
  EXPECT_TRUE(watches_.HasDelivered(Reply(20, 20)));
  watches_.Resume(watch);
  EXPECT_EQ(watches_.NextRequest()->add(0).start_revision(), 7);
}

// A reader that sees too many events must also see that the watch lags. Otherwise it could read all
// of them without resuming the watch, which would then stop for ever.
TEST_F(WatchesTest, WatchLagsBeforeItsEventsAreThere) {
  for (int round = 0; round < 20; ++round) {
    const auto watch = Watched(WatchNode("/a"), 4);
    const std::vector<Sent> many(Subscription::kEventsMax + 1, {5, {watch->id}});
    std::thread stream([&] { watches_.Take(Message(5, many)); });
    while (watch->events.size() == 0) std::this_thread::yield();
    EXPECT_TRUE(watch->lagging);
    stream.join();
    watches_.Remove(watch);
  }
}

// The caller may destroy what the callback uses after Drop.
TEST(ReadyCallback, DropWaitsForARunningCallback) {
  Worker worker("test");
  std::shared_ptr<ReadyCallback> ready;
  std::promise<void> begun, go_on;
  std::atomic<bool> over{false};
  ready = std::make_shared<ReadyCallback>(&worker, [&] {
    begun.set_value();
    go_on.get_future().get();
    over = true;
  });
  ready->Post();
  begun.get_future().get();
  auto dropped = std::async(std::launch::async, [&] {
    ready->Drop();
    return over.load();
  });
  go_on.set_value();
  EXPECT_TRUE(dropped.get());
  ready->Post();  // the callback would throw, because its promises are already set
  worker.Finish();
}

TEST(ReadyCallback, MayDropItself) {
  Worker worker("test");
  std::shared_ptr<ReadyCallback> ready;
  int runs = 0;
  Feed<bool> ran;
  ready = std::make_shared<ReadyCallback>(&worker, [&] {
    ++runs;
    ready->Post();
    ready->Drop();
    ran.Put({true});
  });
  ready->Post();
  ran.Next().IgnoreError();
  worker.Finish();
  EXPECT_EQ(runs, 1);
}

}  // namespace
}  // namespace pando::client
