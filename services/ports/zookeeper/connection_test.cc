#include "zookeeper/connection.h"

#include <gtest/gtest.h>

#include <chrono>
#include <string>
#include <utility>
#include <vector>

#include "acl/digest.h"
#include "acl/scheme.h"
#include "jute/encode_request.h"
#include "jute/reader.h"
#include "zookeeper/testing/connection_fixture.h"

namespace pando::zookeeper {
namespace {

// --- Order ------------------------------------------------------------------------------------

TEST_F(ConnectionTest, LocalRepliesKeepRequestOrder) {
  Open();
  Get(1, "/a");
  Send(2, jute::WhoAmI{});
  EXPECT_TRUE(Receive().empty());
  Answer(Node(5), 11);
  const std::vector<Frame> frames = Receive();
  ASSERT_EQ(frames.size(), 2u);
  EXPECT_EQ(frames[0].xid, 1);
  EXPECT_EQ(frames[0].zxid, 11);
  EXPECT_EQ(frames[1].xid, 2);
}

TEST_F(ConnectionTest, ZxidNeverDecreases) {
  Open();
  Get(1, "/a");
  Get(2, "/a");
  Answer(Node(5), 15);
  Answer(Node(5), 12);
  const std::vector<Frame> frames = Receive();
  EXPECT_EQ(frames[0].zxid, 15);
  EXPECT_EQ(frames[1].zxid, 15);
}

// Otherwise the client would miss these changes when it restores its watches.
TEST_F(ConnectionTest, ZxidDoesNotCoverUnseenChanges) {
  Open();
  Get(1, "/a");
  state_.delivered_revision = model::Revision(50);
  Answer(Node(5), 20);
  EXPECT_EQ(Receive().back().zxid, 20);
  connection_.SendEvent(nullptr, model::Revision(30), "");
  Get(2, "/a");
  Answer(Node(5), 25);
  EXPECT_EQ(Receive().back().zxid, 30);
}

TEST_F(ConnectionTest, FullInboxPausesTheClient) {
  Open();
  full_ = true;
  Get(1, "/a");
  EXPECT_TRUE(asked_.empty());
  EXPECT_FALSE(connection_.wants_input());
  full_ = false;
  connection_.RetryPost();
  EXPECT_EQ(asked_.size(), 1u);
  EXPECT_TRUE(connection_.wants_input());
}

TEST_F(ConnectionTest, TooManyRequestsPauseTheClient) {
  Open();
  for (size_t i = 0; i < kOutstandingMax; ++i) Get(1, "/a");
  EXPECT_FALSE(connection_.wants_input());
  Answer(Node(5), 11);
  EXPECT_TRUE(connection_.wants_input());
}

TEST_F(ConnectionTest, FullLaneDrainsOnceTheClientHasRead) {
  Open();
  EXPECT_FALSE(connection_.TakeDrained());
  for (int i = 0; i < 2; ++i) {
    Get(1, "/a");
    model::Reply reply = Node(5);
    std::get<model::OperationResult>(reply.result).data = std::string(900'000, 'x');
    connection_.OnCompletion({.tag = kId.value(), .reply = std::move(reply), .lane_full = i == 0});
  }
  EXPECT_FALSE(connection_.TakeDrained());
  connection_.output()->clear();
  EXPECT_TRUE(connection_.TakeDrained());
  EXPECT_FALSE(connection_.TakeDrained());
}

TEST_F(ConnectionTest, OversizedReplyBecomesAnError) {
  Open();
  const size_t around = 16 + 4 + 68;  // the header, the length of the data, and the Stat
  const size_t most = Options().reply_bytes_max - around;
  const auto get = [this](size_t bytes) {
    Get(1, "/a", /*watch=*/true);
    model::Reply reply;
    reply.result = model::OperationResult{.data = std::string(bytes, 'x')};
    Answer(std::move(reply), 11);
    return Receive();
  };
  std::vector<Frame> frames = get(most + 1);
  ASSERT_EQ(frames.size(), 1u);
  EXPECT_EQ(frames[0].error, ErrorCode::kMarshallingError);
  EXPECT_EQ(frames[0].zxid, 11);
  EXPECT_EQ(frames[0].record, "");
  EXPECT_EQ(answered_.back(), Reason::kTooLarge);
  // A client that got an error has no watch, and its connection goes on.
  EXPECT_EQ(state_.watches.watches(), 0u);
  frames = get(most);
  EXPECT_EQ(frames[0].error, ErrorCode::kOk);
  EXPECT_EQ(frames[0].record.size(), 4 + most + 68);
  EXPECT_EQ(state_.watches.watches(), 1u);
}

TEST_F(ConnectionTest, OversizedMultiReadBecomesAnError) {
  Open();
  Send(1, jute::MultiRead{{{.path = "/a"}, {.path = "/a"}}});
  const model::OperationResult half{.data = std::string(600'000, 'x')};
  Answer({.result = model::ManyResult{.parts = {half, half}}}, 11);
  const std::vector<Frame> frames = Receive();
  ASSERT_EQ(frames.size(), 1u);
  EXPECT_EQ(frames[0].error, ErrorCode::kMarshallingError);
  EXPECT_EQ(frames[0].record, "");
}

// The write has been done, and no error could tell the client so.
TEST_F(ConnectionTest, WriteReplyIgnoresTheSizeLimit) {
  Open();
  Send(1, jute::Multi{{jute::Create{.path = "/a", .data = "", .acl = model::OpenAcl()}}});
  model::Reply reply;
  reply.result = model::TransactionResult{.results = {{.path = std::string(1'000'000, 'a')}}};
  Answer(std::move(reply), 11);
  const std::vector<Frame> frames = Receive();
  ASSERT_EQ(frames.size(), 1u);
  EXPECT_EQ(frames[0].error, ErrorCode::kOk);
  EXPECT_GT(frames[0].record.size(), 1'000'000u);
}

TEST_F(ConnectionTest, ClosingTheSessionEndsTheConnection) {
  Open();
  Send(9, jute::CloseSession{});
  EXPECT_EQ(AskedCommand<model::CloseSession>().session, model::SessionId(kSession));
  EXPECT_FALSE(connection_.wants_input());
  Answer(model::Reply(), 12);
  EXPECT_EQ(Receive().back().xid, 9);
  EXPECT_TRUE(connection_.ended());
  EXPECT_EQ(connection_.why(), "");
}

TEST_F(ConnectionTest, MovedSessionEndsTheConnectionWithoutReply) {
  Open();
  Get(1, "/a");
  Answer(Reason::kSessionMoved, 12);
  EXPECT_TRUE(Receive().empty());
  EXPECT_TRUE(connection_.ended());
}

class Unanswerable : public ConnectionTest, public testing::WithParamInterface<Reason> {};

// Applications expect a lost connection, and no OperationTimeout.
TEST_P(Unanswerable, RequestEndsTheConnectionAfterTheEarlierReplies) {
  Open();
  Get(1, "/a");
  Send(2, jute::Delete{"/a", -1});
  Answer(Node(5), 11);
  Answer(GetParam(), 11);
  EXPECT_EQ(Receive().size(), 1u);
  EXPECT_TRUE(connection_.ended());
  EXPECT_FALSE(connection_.aborted());
}

TEST_P(Unanswerable, RequestReleasesNoReplyThatWaitsForARenewal) {
  Open();
  Send(jute::kPingXid, jute::Ping{});
  Get(1, "/a");
  Answer(GetParam(), 11);
  EXPECT_TRUE(Receive().empty());
  EXPECT_TRUE(connection_.ended());
}

INSTANTIATE_TEST_SUITE_P(Reasons, Unanswerable,
                         testing::Values(Reason::kTimeout, Reason::kNoLeader, Reason::kBehind));

TEST_F(ConnectionTest, UnknownOpcodeIsAnsweredAndEndsTheConnection) {
  Open();
  SendHeader(1, static_cast<Opcode>(20));
  EXPECT_EQ(Receive().back().error, ErrorCode::kUnimplemented);
  EXPECT_TRUE(connection_.ended());
}

TEST_F(ConnectionTest, MalformedRecordIsAnError) {
  Open();
  SendHeader(1, Opcode::kGetData);
  EXPECT_EQ(Receive().back().error, ErrorCode::kMarshallingError);
  EXPECT_FALSE(connection_.ended());
}

TEST_F(ConnectionTest, ReadsReportAnInvalidPathAsNoNode) {
  Open();
  using std::string_literals::operator""s;
  const auto code = [this](Opcode opcode, const std::string& path) {
    Send(1, jute::Read{opcode, path});
    Answer(model::Reply::Failure({.reason = Reason::kInvalidPath, .path = path}), 11);
    return Receive().back().error;
  };
  for (const Opcode opcode : {Opcode::kExists, Opcode::kGetData, Opcode::kGetChildren}) {
    EXPECT_EQ(code(opcode, "/a/."), ErrorCode::kNoNode);
    EXPECT_EQ(code(opcode, "/\0"s),
              opcode == Opcode::kExists ? ErrorCode::kBadArguments : ErrorCode::kNoNode);
  }
}

// --- For operators ----------------------------------------------------------------------------

TEST_F(ConnectionTest, CountsTraffic) {
  Open();
  EXPECT_STREQ(connection_.Row().last_operation, "SESS");
  now_ = {std::chrono::milliseconds(100)};
  Get(3, "/a");
  Get(4, "/a");
  Send(jute::kPingXid, jute::Ping{});
  EXPECT_EQ(connection_.Row().outstanding, 3u);
  now_ = {std::chrono::milliseconds(103)};
  Answer(Node(5), 11);
  now_ = {std::chrono::milliseconds(105)};
  Answer(Node(5), 12);
  connection_.SendEvent(nullptr, model::Revision(13), "event");

  const ConnectionRow row = connection_.Row();
  EXPECT_EQ(row.session, model::SessionId(kSession));
  EXPECT_EQ(row.timeout_ms, 30'000);
  EXPECT_EQ(row.traffic.received, 4u);
  EXPECT_EQ(row.traffic.sent, 5u);
  EXPECT_EQ(row.traffic.latency.min, std::chrono::milliseconds(3));
  EXPECT_EQ(row.traffic.latency.max, std::chrono::milliseconds(5));
  EXPECT_DOUBLE_EQ(row.traffic.latency.average_ms(), 13.0 / 3);
  EXPECT_STREQ(row.last_operation, "PING");
  EXPECT_EQ(row.last_xid, 4);  // pings do not count
  EXPECT_EQ(row.last_zxid, 12);
  EXPECT_EQ(row.last_response, now_);
  EXPECT_EQ(state_.traffic.sent, row.traffic.sent);

  connection_.ResetStats();
  EXPECT_EQ(connection_.Row().traffic.sent, 0u);
  EXPECT_STREQ(connection_.Row().last_operation, "NA");
  EXPECT_EQ(connection_.Row().last_xid, -1);
  EXPECT_EQ(state_.traffic.sent, 5u);
}

TEST_F(ConnectionTest, AcceptsFourLetterWordInsteadOfHandshake) {
  connection_.OnFourLetterWord();
  EXPECT_EQ(connection_.Row().traffic.received, 1u);
  EXPECT_FALSE(connection_.wants_input());
  EXPECT_FALSE(connection_.ended());
  connection_.AnswerWord("imok");
  EXPECT_EQ(connection_.output()->Flatten(), "imok");
  EXPECT_TRUE(connection_.ended());
}

// --- Identities -------------------------------------------------------------------------------

TEST_F(ConnectionTest, AuthIsAnsweredImmediately) {
  Open();
  Get(1, "/a");
  Authenticate("digest", "ada:pw");
  ASSERT_EQ(Receive().size(), 1u);
  Get(2, "/a");
  const auto& query = std::get<model::Query>(asked_.back().body);
  EXPECT_EQ(query.identities.back(), (model::Identity{"digest", acl::DigestOf("ada:pw")}));
  Authenticate("digest", "super:secret");
  Get(3, "/a");
  EXPECT_TRUE(acl::IsSuper(std::get<model::Query>(asked_.back().body).identities));
}

TEST_F(ConnectionTest, AcceptsDigestWithoutPassword) {
  Open();
  for (const std::string& credential : {std::string("nobody"), std::string()}) {
    Authenticate("digest", credential);
    EXPECT_EQ(Receive().back().error, ErrorCode::kOk) << credential;
    Get(3, "/a");
    EXPECT_EQ(std::get<model::Query>(asked_.back().body).identities.back(),
              (model::Identity{"digest", acl::DigestOf(credential)}));
  }
  EXPECT_EQ(acl::DigestOf("nobody").substr(0, 7), "nobody:");
}

TEST_F(ConnectionTest, UnknownAuthSchemeEndsTheConnection) {
  Open();
  Authenticate("kerberos", "ada");
  EXPECT_EQ(Receive().back().error, ErrorCode::kAuthFailed);
  EXPECT_TRUE(connection_.ended());
  EXPECT_EQ(denied_, (std::vector<std::string>{"zookeeper/auth ip:10.0.0.1  UNAUTHENTICATED"}));
}

TEST_F(ConnectionTest, UsesCertificateAsIdentity) {
  connection_.AddIdentity({"x509", "CN=ada"});
  Open();
  Get(1, "/a");
  const auto& identities = std::get<model::Query>(asked_.back().body).identities;
  EXPECT_EQ(identities.back(), (model::Identity{"x509", "CN=ada"}));
}

TEST_F(ConnectionTest, DeniedRequestsAreReported) {
  Open();
  Authenticate("digest", "ada:pw");
  Get(1, "/a");
  Answer(model::Reply::Failure({.reason = Reason::kPermissionDenied, .path = "/a"}), 11);
  Send(2, jute::MultiRead{{{.path = "/b"}, {.path = "/c"}}});
  const model::Error denied{.reason = Reason::kPermissionDenied, .path = "/c"};
  Answer({.result = model::ManyResult{.parts = {model::OperationResult(), denied}}}, 11);
  Get(3, "/d");
  Answer(Reason::kNoNode, 11);
  EXPECT_EQ(denied_, (std::vector<std::string>{
                         "zookeeper/getData ip:10.0.0.1 digest:ada /a PERMISSION_DENIED",
                         "zookeeper/multiRead ip:10.0.0.1 digest:ada /c PERMISSION_DENIED"}));
}

TEST_F(ConnectionTest, WrongPasswordIsReported) {
  state_.prepared = true;
  Handshake(kSession);
  Answer(model::Reply(), 20);
  Answer(Reason::kUnauthenticated, 20);
  EXPECT_TRUE(connection_.ended());
  EXPECT_EQ(denied_,
            (std::vector<std::string>{"zookeeper/createSession ip:10.0.0.1  UNAUTHENTICATED"}));
}

// --- Creates ----------------------------------------------------------------------------------

TEST_F(ConnectionTest, OnlyCreateTtlAcceptsTtlFlags) {
  Open();
  const auto create = [&](Opcode opcode, int32_t flags) {
    const size_t before = asked_.size();
    Send(1, jute::Create{opcode, "/a", "x", model::OpenAcl(), flags});
    const bool asked = asked_.size() > before;
    if (asked) Answer(Node(11), 11);
    EXPECT_EQ(Receive().back().error, asked ? ErrorCode::kOk : ErrorCode::kBadArguments);
    return asked;
  };
  for (const Opcode opcode : {Opcode::kCreate, Opcode::kCreate2, Opcode::kCreateContainer}) {
    for (const int32_t flags : {0, 3, 4}) EXPECT_TRUE(create(opcode, flags)) << flags;
    for (const int32_t flags : {-1, 5, 6, 7}) EXPECT_FALSE(create(opcode, flags)) << flags;
  }
  for (const int32_t flags : {5, 6}) EXPECT_TRUE(create(Opcode::kCreateTtl, flags)) << flags;
  for (const int32_t flags : {-1, 0, 3, 4, 7}) EXPECT_FALSE(create(Opcode::kCreateTtl, flags));
}

// The machine rejects it, in ZooKeeper's order of checks.
TEST_F(ConnectionTest, ForwardsEmptyAcl) {
  Open();
  Send(1, jute::Create{.path = "a", .data = "x", .acl = {}, .flags = 2});
  model::Acl resolved;
  const auto& create = AskedCommand<model::Create>();
  EXPECT_EQ(acl::Resolve(create.acl, {}, &resolved).reason, Reason::kInvalidAcl);
  Send(2, jute::SetAcl{.path = "a", .acl = {}, .version = 2});
  EXPECT_EQ(acl::Resolve(AskedCommand<model::SetAcl>(1).acl, {}, &resolved).reason,
            Reason::kInvalidAcl);
}

// --- Multi ------------------------------------------------------------------------------------

TEST_F(ConnectionTest, MultiReportsInvalidPartInPlace) {
  Open();
  Send(1, jute::Multi{{jute::SetData{"/a", "x", -1}, jute::Delete{"/zookeeper", -1},
                       jute::Delete{"/c", -1}}});
  ASSERT_EQ(AskedCommand<model::Transaction>().then_operations.size(), 2u);
  model::Reply reply = model::Reply::Failure({.reason = Reason::kInvalidPath});
  reply.result = model::TransactionResult{.compared_true = true, .failed_operation = 1};
  Answer(std::move(reply), 12);
  const Frame frame = Receive().back();
  EXPECT_EQ(frame.error, ErrorCode::kOk);
  jute::Reader record(frame.record);
  std::vector<int32_t> errors;
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(record.Int(), -1);
    EXPECT_FALSE(record.Bool());
    errors.push_back(record.Int());
    EXPECT_EQ(record.Int(), errors.back());
  }
  EXPECT_EQ(errors, (std::vector<int32_t>{0, -8, -2}));
  EXPECT_EQ(record.Int(), -1);
  EXPECT_TRUE(record.Bool());
}

// The kind of node that a create in a multi makes, and the opcode of its result.
TEST_F(ConnectionTest, MultiCreateFlagsDetermineNodeKind) {
  Open();
  struct Case {
    Opcode opcode;
    int32_t flags;
    model::NodeKind kind;
    int32_t answer;  // the opcode of the result; that of create2 (15) includes a Stat
  };
  using model::NodeKind;
  for (const Case& one : {Case{Opcode::kCreate, 0, NodeKind::kPersistent, 1},
                          Case{Opcode::kCreate, 4, NodeKind::kContainer, 15},
                          Case{Opcode::kCreate2, 1, NodeKind::kEphemeral, 15},
                          Case{Opcode::kCreateContainer, 4, NodeKind::kContainer, 15},
                          Case{Opcode::kCreateTtl, 0, NodeKind::kPersistent, 1},
                          Case{Opcode::kCreateTtl, 4, NodeKind::kContainer, 15},
                          Case{Opcode::kCreateTtl, 5, NodeKind::kTtl, 15}}) {
    SCOPED_TRACE(static_cast<int>(one.opcode) * 10 + one.flags);
    Send(1, jute::Multi{{jute::Create{.type = one.opcode,
                                      .path = "/a",
                                      .data = "x",
                                      .acl = model::OpenAcl(),
                                      .flags = one.flags,
                                      .ttl_ms = 5}}});
    const auto& create =
        std::get<model::Create>(AskedCommand<model::Transaction>().then_operations[0]);
    EXPECT_EQ(create.kind, one.kind);
    EXPECT_EQ(create.ttl_ms, one.kind == NodeKind::kTtl ? 5 : 0);
    model::Reply reply;
    reply.result = model::TransactionResult{.compared_true = true, .results = {{.path = "/a"}}};
    Answer(std::move(reply), 12);
    EXPECT_EQ(jute::Reader(Receive().back().record).Int(), one.answer);
  }
}

}  // namespace
}  // namespace pando::zookeeper
