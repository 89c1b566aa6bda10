// Optional features of a connection: reconfiguration, ClickHouse Keeper's extensions, and
// read-only mode.
#include <gtest/gtest.h>

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "acl/digest.h"
#include "acl/scheme.h"
#include "jute/encode.h"
#include "jute/reader.h"
#include "zookeeper/connection.h"
#include "zookeeper/testing/connection_fixture.h"

namespace pando::zookeeper {
namespace {

// --- Reconfiguration --------------------------------------------------------------------------

TEST_F(ConnectionTest, LaterRequestsWaitForAReconfig) {
  Open();
  Get(1, "/a");
  Send(2, jute::Reconfig{.leaving = "9", .config_id = -1});
  EXPECT_FALSE(connection_.wants_input());
  ASSERT_EQ(asked_.size(), 2u);
  Answer(Node(20), 21);
  // Each query keeps the session alive.
  EXPECT_EQ(std::get<model::Query>(asked_[0].body).session, model::SessionId(kSession));
  EXPECT_EQ(asked_[0].consistency, io::Consistency::kLinearizable);
  Answer(Node(20), 22);
  model::Reply acl;
  acl.result = model::AclResult{.acl = {{model::kWrite, acl::kAnyone}}};
  Answer(std::move(acl), 22);
  const model::ServerId one(1);
  model::Reply members;
  members.result = model::Membership{.members = {{.id = one, .peer_address = "a:1"}}};
  Answer(members, 22);
  model::Reply status;
  status.result = model::EnsembleStatus{.members = {{.id = one, .reachable = true}}};
  Answer(std::move(status), 22);
  Answer(std::move(members), 23);  // the new version
  ASSERT_EQ(asked_.size(), 1u);
  EXPECT_FALSE(connection_.wants_input());
  Answer(Node(23), 24);
  EXPECT_TRUE(connection_.wants_input());
  const std::vector<Frame> frames = Receive();
  ASSERT_EQ(frames.size(), 2u);
  EXPECT_EQ(frames[1].xid, 2);
  EXPECT_EQ(frames[1].zxid, 24);
  EXPECT_EQ(frames[1].error, ErrorCode::kOk);
  EXPECT_EQ(frames[1].record.size(), frames[0].record.size()) << "the same record as for getData";
  EXPECT_EQ(frames[1].record.substr(0, 5), frames[0].record.substr(0, 5));
}

TEST_F(ConnectionTest, ReconfigStopsAtTheFirstError) {
  Open();
  Send(1, jute::Reconfig{.leaving = "9", .config_id = -1});
  Answer(Reason::kPermissionDenied, 20);
  EXPECT_TRUE(asked_.empty());
  EXPECT_EQ(Receive().at(0).error, ErrorCode::kNoAuth);
  EXPECT_TRUE(connection_.wants_input());
  EXPECT_NE(answered_.back(), Reason::kOk);
}

TEST_F(ConnectionTest, ReconfigWithoutALeaderEndsTheConnection) {
  Open();
  Send(1, jute::Reconfig{.leaving = "9", .config_id = -1});
  Answer(Reason::kNoLeader, 20);
  EXPECT_TRUE(Receive().empty());
  EXPECT_TRUE(connection_.ended());
}

class ConnectionWithDefaults : public ConnectionTest {
 protected:
  ConnectionWithDefaults() : ConnectionTest({.frame_bytes_max = 1'000}) {}
};

TEST_F(ConnectionWithDefaults, RefusesReconfig) {
  Open();
  Send(1, jute::Reconfig{.leaving = "9", .config_id = -1});
  EXPECT_TRUE(asked_.empty());
  EXPECT_EQ(Receive().at(0).error, ErrorCode::kReconfigDisabled);
  EXPECT_TRUE(connection_.wants_input());
}

// --- ClickHouse Keeper's extensions -----------------------------------------------------------

class KeeperExtensions : public ConnectionTest {
 protected:
  void SendAll() {
    Send(1, jute::Read{Opcode::kFilteredList, "/a", /*watch=*/true, /*filter=*/2});
    Send(2, jute::RemoveRecursive{.path = "/a", .nodes_max = 100});
    Send(3, jute::Create{.type = Opcode::kCreateIfNotExists,
                         .path = "/c",
                         .data = "d",
                         .acl = model::OpenAcl()});
    Send(4, jute::Multi{{jute::CheckNotExists{"/b", -1}}});
    Get(5, "/keeper/feature_flags");
  }
};

TEST_F(KeeperExtensions, AreSupported) {
  Open();
  SendAll();
  ASSERT_EQ(asked_.size(), 5u);
  const auto& names = std::get<model::ListNames>(std::get<model::Query>(asked_[0].body).body);
  EXPECT_EQ(names.only, model::ListNames::Only::kEphemeral);
  const auto& del = AskedCommand<model::Delete>(1);
  EXPECT_TRUE(del.recursive);
  EXPECT_EQ(del.nodes_max, 100u);
  EXPECT_TRUE(AskedCommand<model::Create>(2).if_not_exists);
  const auto& check =
      std::get<model::CheckAbsent>(AskedCommand<model::Transaction>(3).then_operations.at(0));
  EXPECT_EQ(check.path, "/b");
  EXPECT_FALSE(check.expected_version);

  model::Reply children;
  children.result = model::NamesResult{.names = {"e"}};
  Answer(std::move(children), 20);
  EXPECT_TRUE(state_.watches.Has("/a", 1, kId)) << "of children";
  Answer(model::Reply(), 21);
  model::Reply there;
  there.result = model::OperationResult{.path = "/c", .existed = true};
  Answer(std::move(there), 22);
  model::Reply failed = model::Reply::Failure({.reason = Reason::kNodeExists});
  failed.result = model::TransactionResult{.results = {{}}, .failed_operation = 0};
  Answer(std::move(failed), 23);
  Answer(model::Reply(), 24);
  const std::vector<Frame> frames = Receive();
  ASSERT_EQ(frames.size(), 5u);
  for (const Frame& frame : frames) EXPECT_EQ(frame.error, ErrorCode::kOk) << frame.xid;
  EXPECT_EQ(frames[2].record, std::string("\0\0\0\2/c", 6)) << "as if it had been created";
  jute::Reader results(frames[3].record);
  EXPECT_EQ(results.Part().error, ErrorCode::kNodeExists);
  EXPECT_EQ(frames[4].zxid, 24);
  EXPECT_EQ(frames[4].record.substr(0, 6), std::string("\0\0\0\2\xfe\xe0", 6));
}

TEST_F(KeeperExtensions, AMultiReadIsOneQueryAndSetsWatches) {
  Open();
  Send(1, jute::MultiRead{{{Opcode::kExists, "/gone", /*watch=*/true}, {Opcode::kGetData, "/a"}}});
  ASSERT_EQ(asked_.size(), 1u);
  model::ManyResult all{
      .parts = {model::Error{.reason = Reason::kNoNode}, model::OperationResult{.data = "x"}}};
  Answer({.result = std::move(all)}, 20);
  const std::vector<Frame> frames = Receive();
  ASSERT_EQ(frames.size(), 1u);
  jute::Reader results(frames[0].record);
  const jute::PartHeader failed = results.Part();
  EXPECT_EQ(failed.type, Opcode::kExists) << "not kError, and no record follows";
  EXPECT_EQ(failed.error, ErrorCode::kNoNode);
  EXPECT_EQ(results.Part().type, Opcode::kGetData);
  EXPECT_EQ(results.String(), "x");
  EXPECT_TRUE(state_.watches.Has("/gone", 2, kId));
  EXPECT_EQ(state_.watches.watches(), 1u);
}

TEST_F(KeeperExtensions, LeaveZooKeepersMultiReadAsItIs) {
  Open();
  Send(1, jute::MultiRead{{{Opcode::kGetData, "/gone"}, {Opcode::kGetData, "/a", /*watch=*/true}}});
  const model::Error gone{.reason = Reason::kNoNode};
  Answer({.result = model::ManyResult{.parts = {gone, model::OperationResult()}}}, 20);
  const std::vector<Frame> frames = Receive();
  ASSERT_EQ(frames.size(), 1u);
  EXPECT_EQ(jute::Reader(frames[0].record).Part().type, Opcode::kError);
  EXPECT_EQ(state_.watches.watches(), 0u);
}

TEST_F(ConnectionWithDefaults, RefusesKeeperRequests) {
  Open();
  Get(1, "/keeper/feature_flags");
  ASSERT_EQ(asked_.size(), 1u);
  EXPECT_TRUE(std::holds_alternative<model::Get>(std::get<model::Query>(asked_[0].body).body))
      << "an ordinary node";
  Answer(Reason::kNoNode, 20);
  Send(2, jute::Multi{{jute::CheckNotExists{"/b", -1}}});
  Send(3, jute::CheckNotExists{"/b", -1});
  const std::vector<Frame> frames = Receive();
  ASSERT_EQ(frames.size(), 3u);
  EXPECT_EQ(frames[1].error, ErrorCode::kMarshallingError);
  EXPECT_EQ(frames[2].error, ErrorCode::kUnimplemented);
  EXPECT_TRUE(connection_.ended());
}

// --- Without a majority -----------------------------------------------------------------------

class ReadOnlyConnection : public ConnectionTest {
 protected:
  ReadOnlyConnection() {
    read_only_ = true;
    state_.delivered_revision = model::Revision(20);
  }
  // Reads the connect response. Returns the session's id; 0 if it was refused.
  int64_t ConnectedSession(bool read_only = true) {
    jute::Reader in(std::string_view(*connection_.output()->text()).substr(4));
    EXPECT_EQ(in.Int(), 0);
    const bool refused = in.Int() == 0;
    const int64_t session = in.Long();
    EXPECT_EQ(in.String().size(), jute::kPasswordBytes);
    EXPECT_EQ(in.Bool(), read_only);
    connection_.output()->clear();
    EXPECT_EQ(refused, session == 0);
    return session;
  }
};

TEST_F(ReadOnlyConnection, ServesReads) {
  Handshake(0, 20, /*read_only=*/true);
  EXPECT_GT(ConnectedSession(), int64_t{1} << 61);
  EXPECT_TRUE(asked_.empty()) << "there is no leader to ask";
  EXPECT_TRUE(connection_.read_only());
  Get(1, "/a", /*watch=*/true);
  EXPECT_FALSE(std::get<model::Query>(asked_.at(0).body).session) << "the core has no such session";
  Send(2, jute::Create{.path = "/a", .acl = model::OpenAcl()});
  Send(3, jute::Sync{"/"});
  ASSERT_EQ(asked_.size(), 1u);
  Answer(Node(9), 20);
  Send(4, jute::CloseSession{});
  const std::vector<Frame> frames = Receive();
  ASSERT_EQ(frames.size(), 4u);
  EXPECT_EQ(frames[0].error, ErrorCode::kOk);
  EXPECT_EQ(frames[1].error, ErrorCode::kNotReadOnly);
  EXPECT_EQ(frames[2].error, ErrorCode::kNotReadOnly);
  EXPECT_EQ(frames[3].error, ErrorCode::kOk);
  EXPECT_TRUE(connection_.ended());
}

TEST_F(ReadOnlyConnection, DisconnectsReadWriteClients) {
  Handshake(0);
  EXPECT_TRUE(connection_.ended());
  EXPECT_TRUE(connection_.output()->empty());
}

TEST_F(ReadOnlyConnection, ResumesKnownSession) {
  Handshake(kSession, 0, /*read_only=*/true);
  EXPECT_EQ(std::get<model::Query>(asked_.at(0).body).session, model::SessionId(kSession));
  EXPECT_EQ(asked_.at(0).consistency, io::Consistency::kLocal);
  EXPECT_EQ(asked_.at(0).token_hash, acl::Sha256(std::string(16, 'p')));
  Answer(model::Reply(), 20);
  EXPECT_EQ(ConnectedSession(), static_cast<int64_t>(kSession));
  EXPECT_EQ(attached_, 0);
  Send(1, jute::CloseSession{});
  EXPECT_EQ(Receive().at(0).error, ErrorCode::kNotReadOnly) << "the session stays open";
}

TEST_F(ReadOnlyConnection, ReportsExpiredSession) {
  Handshake(kSession, 0, /*read_only=*/true);
  Answer(Reason::kSessionExpired, 20);
  EXPECT_EQ(ConnectedSession(), 0);
  EXPECT_TRUE(connection_.ended());
}

// The session may have been opened by the majority.
TEST_F(ReadOnlyConnection, DoesNotReportUnknownSessionAsExpired) {
  Handshake(kSession, 0, /*read_only=*/true);
  Answer(Reason::kBehind, 20);
  EXPECT_TRUE(connection_.ended());
  EXPECT_TRUE(connection_.output()->empty());
}

TEST_F(ReadOnlyConnection, DoesNotResumeLocalSessions) {
  Connection first(WatcherId(1), Options(), &state_, this);
  first.Consume(HandshakeOf(0, 0, /*read_only=*/true));
  Handshake(static_cast<int64_t>(first.session().value()), 0, /*read_only=*/true);
  EXPECT_EQ(ConnectedSession(), 0);
}

// The top byte of its id is that of the ZooKeeper server that opened it.
TEST_F(ReadOnlyConnection, ResumesASessionThatWasMovedFromZooKeeper) {
  constexpr int64_t kMoved = (int64_t{64} << 56) + 5;
  Handshake(kMoved, 0, /*read_only=*/true);
  Answer(model::Reply(), 20);
  EXPECT_EQ(ConnectedSession(), kMoved);
  Send(1, jute::CloseSession{});
  EXPECT_EQ(Receive().at(0).error, ErrorCode::kNotReadOnly);
}

TEST_F(ReadOnlyConnection, DisconnectsClientsWithNewerZxid) {
  Handshake(0, 21, /*read_only=*/true);
  EXPECT_TRUE(connection_.ended());
  EXPECT_TRUE(connection_.output()->empty());
}

}  // namespace
}  // namespace pando::zookeeper
