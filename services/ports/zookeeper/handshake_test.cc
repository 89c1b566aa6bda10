// The handshake, and frames that arrive in pieces or are too long.
#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "acl/scheme.h"
#include "jute/encode.h"
#include "jute/encode_request.h"
#include "zookeeper/testing/connection_fixture.h"

namespace pando::zookeeper {
namespace {

class PredefinedNodes : public ConnectionTest {
 protected:
  // Connects the first client, while `count` of the three nodes exist.
  void ConnectWithNodes(size_t count) {
    Handshake(0);
    const auto& query = std::get<model::Query>(asked_.at(0).body);
    EXPECT_EQ(std::get<model::GetStats>(query.body).paths.size(), 3u);
    EXPECT_EQ(asked_.at(0).consistency, io::Consistency::kLocal);
    std::vector<std::optional<model::Stat>> stats(3);
    for (size_t i = 0; i < count; ++i) stats[i].emplace();
    model::Reply reply;
    reply.result = model::StatsResult{std::move(stats)};
    Answer(std::move(reply), 5);
  }
};

TEST_F(PredefinedNodes, AreCreatedIfOneIsMissing) {
  ConnectWithNodes(2);
  const auto& transaction = AskedCommand<model::Transaction>();
  ASSERT_EQ(transaction.then_operations.size(), 3u);
  EXPECT_TRUE(std::get<model::Create>(transaction.then_operations[0]).if_not_exists);
  Answer(model::Reply(), 5);
  EXPECT_TRUE(state_.prepared);
  EXPECT_EQ(AskedCommand<model::OpenSession>().timeout_ms, 30'000);
}

// With a full disk, a write would be refused, and no client could connect after a restart.
TEST_F(PredefinedNodes, AreNotWrittenIfTheyExist) {
  ConnectWithNodes(3);
  EXPECT_TRUE(state_.prepared);
  EXPECT_EQ(AskedCommand<model::OpenSession>().timeout_ms, 30'000);
}

TEST_F(PredefinedNodes, AreNotNeededForASession) {
  ConnectWithNodes(0);
  Answer(Reason::kNoSpace, 5);
  EXPECT_FALSE(state_.prepared);
  EXPECT_EQ(AskedCommand<model::OpenSession>().timeout_ms, 30'000);
}

TEST_F(ConnectionTest, OpensASession) {
  state_.prepared = true;
  Handshake(0);
  EXPECT_EQ(AskedCommand<model::OpenSession>().token_hash, acl::Sha256(std::string(16, 'p')));
  EXPECT_FALSE(connection_.wants_input());
  AnswerSession(10);
  std::string expected;
  jute::AppendConnectResponse({.timeout_ms = 30'000,
                               .session_id = kSession,
                               .password = std::string(16, 'p'),
                               .read_only = false},
                              &expected);
  EXPECT_EQ(connection_.output()->Flatten(), expected);
  EXPECT_EQ(attached_, 1);
  EXPECT_TRUE(connection_.wants_input());
}

TEST_F(ConnectionTest, ResumesASessionWithItsPassword) {
  state_.prepared = true;
  Handshake(kSession);
  EXPECT_EQ(asked_.front().consistency, io::Consistency::kLinearizable);
  Answer(model::Reply(), 20);
  EXPECT_EQ(AskedCommand<model::ReattachSession>().session, model::SessionId(kSession));
  EXPECT_EQ(AskedCommand<model::ReattachSession>().timeout_ms, 30'000);
  // The core checks the token against the command's session.
  EXPECT_EQ(asked_.front().token_hash, acl::Sha256(std::string(16, 'p')));
  EXPECT_EQ(std::get<model::Command>(asked_.front().body).session, model::SessionId(kSession));
  AnswerSession(21);
  EXPECT_EQ(attached_, 1);
  // Later commands belong to this attachment.
  Send(1, jute::Delete{"/a", -1});
  const auto& command = std::get<model::Command>(asked_.front().body);
  EXPECT_EQ(command.session, model::SessionId(kSession));
  EXPECT_EQ(command.attachment, model::Attachment(21));
  // So do reads: otherwise those of an old connection would renew a session that has moved.
  Get(2, "/a");
  EXPECT_EQ(std::get<model::Query>(asked_.at(1).body).attachment, model::Attachment(21));
}

TEST_F(ConnectionTest, ReportsExpiredSession) {
  state_.prepared = true;
  Handshake(kSession);
  Answer(model::Reply(), 20);
  Answer(Reason::kSessionExpired, 20);
  std::string expected;
  jute::AppendConnectResponse({.password = std::string(16, '\0'), .read_only = false}, &expected);
  EXPECT_EQ(connection_.output()->Flatten(), expected);
  EXPECT_TRUE(connection_.ended());
}

TEST_F(ConnectionTest, DisconnectsClientOfAnotherEnsemble) {
  state_.prepared = true;
  Handshake(0, 1'000);
  AnswerSession(10);
  EXPECT_TRUE(connection_.output()->empty());
  EXPECT_TRUE(connection_.ended());
  EXPECT_NE(connection_.why().find("another ensemble"), std::string::npos);
}

TEST_F(ConnectionTest, DisconnectsClientOfAnotherEnsembleBeforeReattaching) {
  state_.prepared = true;
  Handshake(kSession, 1'000);
  Answer(model::Reply(), 20);
  EXPECT_TRUE(connection_.ended());
  EXPECT_TRUE(connection_.output()->empty());
  EXPECT_TRUE(asked_.empty());
}

TEST_F(ConnectionTest, HandshakeFailsWithoutLeader) {
  state_.prepared = true;
  Handshake(0);
  Answer(Reason::kTimeout, 9);
  EXPECT_TRUE(connection_.ended());
}

TEST_F(ConnectionTest, OversizedFrameEndsTheConnection) {
  Open();
  const auto ends_with = [this](size_t length) {
    std::string bytes(4, '\0');
    bytes[2] = static_cast<char>(length >> 8);
    bytes[3] = static_cast<char>(length);
    EXPECT_EQ(connection_.Consume(bytes), 0u);
    return connection_.ended();
  };
  EXPECT_FALSE(ends_with(Options().frame_bytes_max));
  EXPECT_TRUE(ends_with(Options().frame_bytes_max + 1));
}

// A client without a session must not fill the server's memory.
TEST_F(ConnectionTest, LimitsHandshakeSize) {
  connection_.Consume(std::string("\0\0\4\0", 4));
  EXPECT_FALSE(connection_.ended());
  connection_.Consume(std::string("\0\0\4\1", 4));
  EXPECT_TRUE(connection_.ended());
}

TEST_F(ConnectionTest, AcceptsHandshakeByteByByte) {
  state_.prepared = true;
  std::string bytes;
  jute::AppendConnectRequest({.timeout_ms = 30'000, .password = std::string(16, '\0')}, &bytes);
  for (size_t size = 0; size < bytes.size(); ++size) {
    EXPECT_EQ(connection_.Consume(bytes.substr(0, size)), 0u);
    EXPECT_TRUE(asked_.empty());
  }
  EXPECT_EQ(connection_.Consume(bytes), bytes.size());
  AnswerSession(10);
  // Without the read_only byte, which the client did not send.
  EXPECT_EQ(connection_.output()->size(), 4u + 36u);
}

// The socket keeps unconsumed bytes, and passes them again together with new ones.
TEST_F(ConnectionTest, FramesMayBeSplitAnywhere) {
  state_.prepared = true;
  std::string bytes;
  jute::AppendRequest(1, jute::Read{.path = "/a"}, &bytes);
  jute::AppendRequest(2, jute::Read{.path = "/bc"}, &bytes);
  for (size_t cut = 0; cut <= bytes.size(); ++cut) {
    SCOPED_TRACE(cut);
    asked_.clear();
    Connection connection(kId, Options(), &state_, this);
    const std::string handshake = HandshakeOf(0);
    ASSERT_EQ(connection.Consume(handshake), handshake.size());
    model::Reply opened = {.revision = model::Revision(10)};
    opened.result = model::SessionResult{.session = model::SessionId(kSession),
                                         .attachment = model::Attachment(10),
                                         .timeout_ms = 30'000};
    connection.OnCompletion({.tag = kId.value(), .reply = std::move(opened)});
    asked_.clear();

    std::string input = bytes.substr(0, cut);
    input.erase(0, connection.Consume(input));
    input += bytes.substr(cut);
    input.erase(0, connection.Consume(input));
    EXPECT_TRUE(input.empty());
    ASSERT_EQ(asked_.size(), 2u);
    const auto path = [this](size_t at) {
      return std::get<model::Get>(std::get<model::Query>(asked_[at].body).body).path;
    };
    EXPECT_EQ(path(0), "/a");
    EXPECT_EQ(path(1), "/bc");
  }
}

}  // namespace
}  // namespace pando::zookeeper
