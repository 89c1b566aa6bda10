// A connection of a server that is slow or cut off: renewals, pings, and back-pressure.
#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "model/limits.h"
#include "zookeeper/connection.h"
#include "zookeeper/testing/connection_fixture.h"

namespace pando::zookeeper {
namespace {

// The session's timeout is 30 s.
class LoadedConnection : public ConnectionTest {
 protected:
  static constexpr size_t kWriteBytes = 500'000;

  LoadedConnection() : ConnectionTest({.frame_bytes_max = 1 << 20, .reply_bytes_max = 1 << 20}) {}

  void AdvanceTo(int seconds) {
    now_ = {std::chrono::seconds(seconds)};
    connection_.CheckDeadlines(now_);
  }
  void Ping() { Send(jute::kPingXid, jute::Ping{}); }
  void Renew(uint64_t attachment = 10) {
    ASSERT_TRUE(connection_.TakeRenewal(now_).has_value());
    model::Reply reply;
    reply.result =
        model::SessionResult{.attachment = model::Attachment(attachment), .time_left_ms = 30'000};
    connection_.OnRenewal(reply, now_);
  }
  void FailRenewal(Reason reason) {
    ASSERT_TRUE(connection_.TakeRenewal(now_).has_value());
    connection_.OnRenewal(model::Reply::Failure({.reason = reason}), now_);
  }
  // Returns whether the connection has taken it.
  bool Write(size_t bytes) {
    std::string frame;
    jute::AppendRequest(1, jute::SetData{"/a", std::string(bytes, 'x'), -1}, &frame);
    return connection_.Consume(frame) == frame.size();
  }
  size_t Charged() const { return state_.memory->bytes(io::MemoryUse::kRequests); }
};

TEST_F(LoadedConnection, APingIsAnsweredOnceTheSessionIsRenewed) {
  Open();
  Ping();
  EXPECT_TRUE(asked_.empty()) << "it needs nothing of the state machine";
  FailRenewal(Reason::kNoLeader);
  EXPECT_FALSE(connection_.MayWrite(now_));
  AdvanceTo(1);
  Renew();
  EXPECT_TRUE(connection_.MayWrite(now_));
  EXPECT_EQ(Receive().at(0).xid, jute::kPingXid);
}

TEST_F(LoadedConnection, EndsInTimeToMoveWithoutARenewal) {
  Open();
  AdvanceTo(10);
  connection_.OnActivity(now_);
  EXPECT_TRUE(connection_.TakeRenewal(now_).has_value());
  EXPECT_EQ(connection_.NextCheck(), base::Instant{std::chrono::seconds(20)});
  AdvanceTo(19);
  EXPECT_FALSE(connection_.ended());
  AdvanceTo(20);
  EXPECT_TRUE(connection_.aborted());
}

TEST_F(LoadedConnection, EndsIfItsSessionHasMoved) {
  Open();
  Ping();
  Renew(/*attachment=*/11);
  EXPECT_TRUE(connection_.aborted());
}

TEST_F(LoadedConnection, EndsIfItsSessionHasExpired) {
  Open();
  Ping();
  FailRenewal(Reason::kSessionExpired);
  EXPECT_TRUE(connection_.aborted());
}

TEST_F(LoadedConnection, AnswersTheCloseThatARenewalHasOvertaken) {
  Open();
  Ping();
  Send(1, jute::CloseSession{});
  FailRenewal(Reason::kSessionExpired);
  Answer(model::Reply(), 11);
  EXPECT_TRUE(connection_.MayWrite(now_));
  EXPECT_EQ(Receive().size(), 2u);
}

TEST_F(LoadedConnection, ConfirmsAResumedSessionBeforeItSaysSo) {
  state_.prepared = true;
  Handshake(kSession);
  Answer(model::Reply(), 9);
  AnswerSession(10);
  EXPECT_FALSE(connection_.MayWrite(now_));
  Renew();
  EXPECT_TRUE(connection_.MayWrite(now_));
}

TEST_F(LoadedConnection, APingOvertakesOnlyARequestThatTakesLong) {
  Open();
  Get(1, "/a");
  Ping();
  Renew();
  state_.delivered_revision = model::Revision(50);
  AdvanceTo(3);
  EXPECT_TRUE(Receive().empty());
  AdvanceTo(4);
  const std::vector<Frame> early = Receive();
  ASSERT_EQ(early.size(), 1u);
  EXPECT_EQ(early[0].xid, jute::kPingXid);
  EXPECT_EQ(early[0].zxid, 10);
  Answer(Node(5), 11);
  EXPECT_EQ(Receive().size(), 1u);
}

TEST_F(LoadedConnection, IsNotReadBeyondItsBytesInFlightWhichAreCharged) {
  Open();
  size_t taken = 0;
  while (taken < 100 && Write(kWriteBytes)) ++taken;
  EXPECT_EQ(taken, frontend::RequestWindow::kBytesMax / kWriteBytes + 1);
  EXPECT_GT(Charged(), taken * kWriteBytes);
  Answer(Node(5), 11);
  EXPECT_LT(Charged(), taken * kWriteBytes);
  EXPECT_TRUE(Write(kWriteBytes));
  connection_.Abort({});
  EXPECT_EQ(Charged(), 0u);
}

TEST_F(LoadedConnection, ThatIsNotReadDoesNotRenewItsSessionByItself) {
  Open();
  while (Write(kWriteBytes)) {
  }
  AdvanceTo(29);
  EXPECT_FALSE(connection_.TakeRenewal(now_));
  AdvanceTo(30);
  EXPECT_TRUE(connection_.aborted());
}

TEST_F(LoadedConnection, OnlyALightLoadPassesWhileMemoryIsShort) {
  Open();
  io::Charge others(state_.memory, io::MemoryUse::kRequests, {},
                    model::kInboxRequestBytesMax - 1'000'000);
  EXPECT_TRUE(Write(20'000));
  EXPECT_FALSE(Write(kWriteBytes));
  EXPECT_FALSE(connection_.wants_input());
  EXPECT_FALSE(state_.waiting_for_room.TakeReady());
  others.Set(0);
  connection_.OnRoom(state_.waiting_for_room.TakeReady().value().second);
  EXPECT_GT(Charged(), kWriteBytes);
  EXPECT_TRUE(Write(kWriteBytes));
}

TEST_F(LoadedConnection, AClientThatDoesNotReadIsInTheWayOnlyWhileMemoryIsShort) {
  Open();
  Get(1, "/a");
  ASSERT_TRUE(Write(kWriteBytes));
  connection_.OnCompletion({.tag = kId.value(), .reply = Node(5), .lane_full = true});
  EXPECT_FALSE(connection_.HoldsScarceRoom());
  state_.memory->SetLimits({.buffer = kWriteBytes});
  EXPECT_TRUE(connection_.HoldsScarceRoom());
}

TEST_F(LoadedConnection, NeverReportsThatAWriteFailedForOverload) {
  Open();
  ASSERT_TRUE(Write(1));
  Answer(Reason::kOverloaded, 11);
  EXPECT_TRUE(connection_.aborted());
  EXPECT_TRUE(connection_.output()->empty());
}

TEST_F(LoadedConnection, OnlyANewIdentityCountsTowardsTheLimit) {
  Open();
  for (size_t i = 0; i < model::kIdentitiesMax; ++i) Authenticate("digest", absl::StrCat(i, ":"));
  Authenticate("digest", "0:");
  Authenticate("ip", "");
  EXPECT_FALSE(connection_.ended());
  Authenticate("digest", "one:more");
  EXPECT_EQ(Receive().back().error, ErrorCode::kAuthFailed);
}

TEST_F(LoadedConnection, ALongMultiReadIsOneRequestToTheCore) {
  Open();
  constexpr size_t kParts = 16'001;
  Send(1, jute::MultiRead{std::vector<jute::Read>(kParts, {.path = "/a"})});
  ASSERT_EQ(asked_.size(), 1u);
  model::ManyResult all;
  all.parts.resize(kParts, model::Error{.reason = Reason::kNoNode});
  Answer({.result = std::move(all)}, 11);
  constexpr size_t kHeaderBytes = 9;
  EXPECT_EQ(Receive().at(0).record.size(), kParts * (kHeaderBytes + 4) + kHeaderBytes);
}

class LargeReplies : public ConnectionTest {
 protected:
  LargeReplies() : ConnectionTest({.frame_bytes_max = 1'000, .reply_bytes_max = 64 << 20}) {}

  void AnswerData(size_t bytes) {
    model::Reply reply;
    reply.result = model::OperationResult{.data = std::string(bytes, 'x')};
    Answer(std::move(reply), 11);
  }
};

TEST_F(LargeReplies, ShareTheirDataAndKeepTheirChargeUntilTheyAreSent) {
  Open();
  Get(1, "/a");
  state_.memory->SetLimits({.buffer = 100'000});
  connection_.OnCompletion(
      {.reply = {.result = model::OperationResult{.data = std::string(100'000, 'x')}},
       .lane_full = true,
       .memory = std::make_shared<io::Charge>(state_.memory, io::MemoryUse::kReplies, io::Tenant(),
                                              100'000)});
  EXPECT_EQ(connection_.output()->shared_bytes(), 100'000u);
  EXPECT_TRUE(connection_.HoldsScarceMemory());
  EXPECT_FALSE(connection_.TakeDrained());
  EXPECT_EQ(Receive().at(0).record.size(), 4 + 100'000u + 68);
  EXPECT_EQ(state_.memory->bytes(io::MemoryUse::kReplies), 0u);
  EXPECT_TRUE(connection_.TakeDrained());
}

TEST_F(LargeReplies, ShareTheirAccountWithUnreadEvents) {
  Open();
  for (size_t i = 0; i < io::kChargedBytesMin; ++i)
    connection_.SendEvent(nullptr, model::Revision(12), "e");
  EXPECT_EQ(state_.memory->bytes(io::MemoryUse::kReplies), io::kChargedBytesMin);
}

TEST_F(LargeReplies, AreNotTakenForUnreadEvents) {
  Open();
  Get(1, "/a");
  AnswerData(Connection::kUnreadEventBytesMax + 1);
  connection_.SendEvent(nullptr, model::Revision(12), "event");
  EXPECT_FALSE(connection_.ended());
}

}  // namespace
}  // namespace pando::zookeeper
