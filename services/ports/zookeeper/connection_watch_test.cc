// Watches of a connection: when they are set and restored, what they report, and their limits.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "acl/digest.h"
#include "acl/scheme.h"
#include "jute/encode_request.h"
#include "jute/reader.h"
#include "model/limits.h"
#include "zookeeper/testing/connection_fixture.h"

namespace pando::zookeeper {
namespace {

TEST_F(ConnectionTest, SetsWatchWhenReadIsAnswered) {
  Open();
  Get(1, "/a", /*watch=*/true);
  EXPECT_EQ(state_.watches.watches(), 0u);
  Answer(Node(5), 11);
  EXPECT_TRUE(state_.watches.Has("/a", 2, kId));
  Get(2, "/b", /*watch=*/true);
  Answer(Reason::kNoNode, 11);
  EXPECT_FALSE(state_.watches.Has("/b", 3, kId));
  Send(3, jute::Read{Opcode::kExists, "/b", true});
  Answer(Reason::kNoNode, 11);
  EXPECT_TRUE(state_.watches.Has("/b", 2, kId));
  Send(4, jute::Read{Opcode::kExists, "/c", true});
  Answer(Reason::kPermissionDenied, 11);
  EXPECT_FALSE(state_.watches.Has("/c", 3, kId));
  Send(5, jute::Read{Opcode::kGetChildren, "/d", true});
  model::Reply names;
  names.result = model::NamesResult{};
  Answer(std::move(names), 11);
  EXPECT_TRUE(state_.watches.Has("/d", 1, kId));
}

TEST_F(ConnectionTest, RestoredWatchesReportMissedChanges) {
  Open();
  Send(jute::kSetWatchesXid, jute::SetWatches{.relative_zxid = 100,
                                              .data = {"/gone", "/changed", "/same"},
                                              .exist = {"/came", "/absent"},
                                              .child = {"/gone", "/grown", "/same"},
                                              .persistent = {"/p"},
                                              .persistent_recursive = {"/r"}});
  const auto stat = [](uint64_t modified, uint64_t children) {
    model::Stat stat;
    stat.modify_revision = model::Revision(modified);
    stat.children_revision = model::Revision(children);
    return std::optional<model::Stat>(stat);
  };
  model::Reply reply;
  reply.result = model::StatsResult{{std::nullopt, stat(101, 1), stat(100, 1), stat(7, 7),
                                     std::nullopt, std::nullopt, stat(1, 101), stat(101, 100)}};
  Answer(std::move(reply), 200);
  std::vector<std::string> events;
  for (const Frame& frame : Receive()) {
    if (frame.xid != jute::kNotificationXid) continue;
    EXPECT_EQ(frame.zxid, -1);
    jute::Reader record(frame.record);
    const int32_t type = record.Int();
    (void)record.Int();
    events.push_back(std::to_string(type) + record.String());
  }
  EXPECT_EQ(events,
            (std::vector<std::string>{"2/gone", "3/changed", "1/came", "2/gone", "4/grown"}));
  EXPECT_TRUE(state_.watches.Has("/same", 2, kId));
  EXPECT_TRUE(state_.watches.Has("/same", 1, kId));
  EXPECT_TRUE(state_.watches.Has("/absent", 2, kId));
  EXPECT_TRUE(state_.watches.Has("/p", 4, kId));
  EXPECT_TRUE(state_.watches.Has("/r", 5, kId));
  EXPECT_EQ(state_.watches.watches(), 5u);
}

TEST_F(ConnectionTest, RestoredWatchesShowNoChangeOfAnUnreadableNode) {
  Open();
  Send(jute::kSetWatchesXid, jute::SetWatches{.relative_zxid = 100,
                                              .data = {"/changed", "/same"},
                                              .exist = {"/came"},
                                              .child = {"/grown"}});
  const model::Stat changed{.modify_revision = model::Revision(101),
                            .children_revision = model::Revision(101)};
  Answer({.result = model::StatsResult{{changed, model::Stat(), changed, changed}, {0, 1, 2, 3}}},
         200);
  for (const Frame& frame : Receive()) EXPECT_NE(frame.xid, jute::kNotificationXid);
  EXPECT_TRUE(state_.watches.Has("/same", 2, kId));
  EXPECT_EQ(state_.watches.watches(), 1U);
}

TEST_F(ConnectionTest, WatchesAreAddedCheckedAndRemoved) {
  Open();
  const auto error_of = [&](const jute::Request& request) {
    Send(1, request);
    return Receive().back().error;
  };
  EXPECT_EQ(error_of(jute::AddWatch{"/a", 2}), ErrorCode::kMarshallingError);
  EXPECT_EQ(error_of(jute::AddWatch{"/a", 1}), ErrorCode::kOk);
  EXPECT_EQ(error_of(jute::CheckWatches{"/a", 5}), ErrorCode::kOk);
  EXPECT_EQ(error_of(jute::CheckWatches{"/a", 4}), ErrorCode::kNoWatcher);
  for (const int32_t type : {-1, 0, 6, 9}) {
    EXPECT_EQ(error_of(jute::CheckWatches{"/a", type}), ErrorCode::kMarshallingError) << type;
    EXPECT_EQ(error_of(jute::RemoveWatches{"/a", type}), ErrorCode::kMarshallingError) << type;
  }
  EXPECT_EQ(error_of(jute::RemoveWatches{"/a", 3}), ErrorCode::kOk);
  EXPECT_EQ(error_of(jute::RemoveWatches{"/a", 3}), ErrorCode::kNoWatcher);
}

class OneWatch : public ConnectionTest {
 protected:
  OneWatch() : ConnectionTest(Options(), {.watches = 1}) {}
};

TEST_F(OneWatch, ReadOverTheWatchLimitFails) {
  Open();
  Get(1, "/a", /*watch=*/true);
  Answer(Node(5), 11);
  Get(2, "/b", /*watch=*/true);
  Answer(Node(5), 11);
  Send(3, jute::Read{Opcode::kExists, "/c", /*watch=*/true});
  Answer(Reason::kNoNode, 11);
  Send(4, jute::AddWatch{"/d", 0});
  const std::vector<Frame> frames = Receive();
  ASSERT_EQ(frames.size(), 4u);
  EXPECT_EQ(frames[0].error, ErrorCode::kOk);
  for (size_t i = 1; i < 4; ++i) {
    EXPECT_EQ(frames[i].error, ErrorCode::kSystemError) << i;
    EXPECT_EQ(frames[i].record, "") << i;
  }
  EXPECT_EQ(state_.watches.watches(), 1u);
}

TEST_F(OneWatch, TooManyRestoredWatchesEndTheConnection) {
  const auto restore = [this](std::vector<std::string> paths) {
    const size_t count = paths.size();
    Send(jute::kSetWatchesXid, jute::SetWatches{.relative_zxid = 100, .exist = std::move(paths)});
    model::Reply reply;
    reply.result = model::StatsResult{std::vector<std::optional<model::Stat>>(count)};
    Answer(std::move(reply), 200);
    return !connection_.ended();
  };
  Open();
  EXPECT_TRUE(restore({"/a", "/b"}));
  EXPECT_FALSE(restore({"/c"}));
}

TEST_F(ConnectionTest, EventsRequireReadPermission) {
  Open();
  const model::Acl closed = {{model::kRead, {"digest", acl::DigestOf("a:b")}}};
  connection_.SendEvent(&closed, {}, "frame");
  EXPECT_TRUE(connection_.output()->empty());
  connection_.SendEvent(nullptr, {}, "frame");
  EXPECT_EQ(connection_.output()->Flatten(), "frame");
  connection_.output()->clear();
  Authenticate("digest", "a:b");
  connection_.output()->clear();
  connection_.SendEvent(&closed, {}, "frame");
  EXPECT_EQ(connection_.output()->Flatten(), "frame");
}

TEST_F(ConnectionTest, DisconnectsClientThatDoesNotReadEvents) {
  Open();
  const std::string frame(size_t{1} << 20, 'x');
  for (int i = 0; i < 40 && !connection_.ended(); ++i) connection_.SendEvent(nullptr, {}, frame);
  EXPECT_TRUE(connection_.ended());
  EXPECT_LT(connection_.output()->size(), Connection::kUnreadEventBytesMax + 2 * frame.size());
}

TEST_F(ConnectionTest, InvalidFilterSetsNoWatch) {
  Open();
  Send(1, jute::Read{Opcode::kFilteredList, "/", /*watch=*/true, /*filter=*/3});
  EXPECT_EQ(Receive().back().error, ErrorCode::kBadArguments);
  EXPECT_EQ(state_.watches.watches(), 0u);
}

class LargeFrames : public ConnectionTest {
 protected:
  LargeFrames()
      : ConnectionTest([] {
          Connection::Options options = Options();
          options.frame_bytes_max = 100'000;
          return options;
        }()) {}
};

TEST_F(LargeFrames, LimitsWatchedPathLength) {
  Open();
  const auto watch = [this](size_t bytes) {
    Send(1, jute::AddWatch{"/" + std::string(bytes - 1, 'a'), 1});
    return Receive().back().error;
  };
  EXPECT_EQ(watch(model::kPathBytesMax), ErrorCode::kOk);
  EXPECT_EQ(watch(model::kPathBytesMax + 1), ErrorCode::kBadArguments);
  EXPECT_EQ(state_.watches.watches(), 1u);
}

}  // namespace
}  // namespace pando::zookeeper
