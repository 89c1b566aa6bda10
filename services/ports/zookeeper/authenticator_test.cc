// addauth, SASL, and the mode that requires authentication. The test plays the SASL library.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "acl/permission.h"
#include "acl/scheme.h"
#include "zookeeper/connection.h"
#include "zookeeper/testing/connection_fixture.h"

namespace pando::zookeeper {
namespace {

using Outcome = sasl::Step::Outcome;

constexpr char kNullToken[] = "\xff\xff\xff\xff";

TEST_F(ConnectionTest, AuthReplyHasTheXidOfItsRequest) {
  Open();
  Send(7, jute::Auth{.scheme = "digest", .credential = "ada:pw"});
  Send(8, jute::Auth{.scheme = "unknown", .credential = ""});
  const std::vector<Frame> frames = Receive();
  ASSERT_EQ(frames.size(), 2U);
  EXPECT_EQ(frames[0].xid, 7);
  EXPECT_EQ(frames[1].xid, 8);
}

TEST_F(ConnectionTest, RefusesANullDigest) {
  Open();
  Send(1, jute::Auth{.scheme = "digest"});
  EXPECT_EQ(Receive().at(0).error, ErrorCode::kAuthFailed);
}

TEST_F(ConnectionTest, AddauthX509SucceedsWithACertificate) {
  connection_.AddIdentity({"x509", "CN=ada"});
  Open();
  Send(1, jute::Auth{.scheme = "x509"});
  EXPECT_EQ(Receive().at(0).error, ErrorCode::kOk);
}

TEST_F(ConnectionTest, AddauthX509FailsWithoutACertificate) {
  Open();
  Authenticate("x509", "CN=ada");
  EXPECT_EQ(Receive().at(0).error, ErrorCode::kAuthFailed);
  EXPECT_THAT(connection_.why(), testing::HasSubstr("no certificate"));
}

TEST_F(ConnectionTest, SaslThatIsNotConfiguredFailsWithAToken) {
  Open();
  Send(3, jute::Sasl{});
  const Frame frame = Receive().at(0);
  EXPECT_EQ(frame.xid, 3);
  EXPECT_EQ(frame.error, ErrorCode::kAuthFailed);
  EXPECT_EQ(frame.record, kNullToken);
  EXPECT_TRUE(connection_.ended());
  EXPECT_EQ(connection_.TakeSaslToken(), std::nullopt);
}

class SaslConnection : public ConnectionTest {
 protected:
  explicit SaslConnection(const frontend::AccessPolicy* access = &frontend::kNoAccessPolicy)
      : ConnectionTest({.identities = {acl::kAnyone},
                        .access = access,
                        .frame_bytes_max = 100'000,
                        .reply_bytes_max = 100'000,
                        .sasl = true}) {}

  // Returns the reply to a token, whose result is `step`.
  Frame Exchange(sasl::Step step) {
    Send(5, jute::Sasl{"token"});
    EXPECT_EQ(connection_.TakeSaslToken(), "token");
    connection_.OnSaslStep(std::move(step));
    return Receive().at(0);
  }
  std::vector<model::Identity> IdentitiesOfARead() {
    Get(9, "/a");
    return std::get<model::Query>(asked_.at(asked_.size() - 1).body).identities;
  }
};

TEST_F(SaslConnection, GrantsTheUserAfterTheLastStep) {
  Open();
  Frame frame = Exchange({.outcome = Outcome::kContinue, .token = ""});
  EXPECT_EQ(frame.xid, 5);
  EXPECT_EQ(frame.zxid, 0);
  EXPECT_EQ(frame.record, std::string(4, '\0'));
  EXPECT_EQ(IdentitiesOfARead().size(), 1U);
  EXPECT_TRUE(answered_.empty());

  frame = Exchange({.outcome = Outcome::kAuthenticated, .user = "ada"});
  EXPECT_EQ(frame.error, ErrorCode::kOk);
  EXPECT_EQ(frame.record, kNullToken);
  EXPECT_EQ(IdentitiesOfARead(), (std::vector<model::Identity>{acl::kAnyone, {"sasl", "ada"}}));
  EXPECT_EQ(answered_, std::vector<Reason>{Reason::kOk});
}

TEST_F(SaslConnection, GrantsTheSuperUser) {
  Open();
  Exchange({.outcome = Outcome::kAuthenticated, .user = "root", .super = true});
  EXPECT_TRUE(acl::IsSuper(IdentitiesOfARead()));
}

TEST_F(SaslConnection, LaterRequestsWaitForAStepAndEarlierOnesDoNot) {
  Open();
  Get(1, "/a");
  Send(2, jute::Sasl{});
  EXPECT_FALSE(connection_.wants_input());
  EXPECT_EQ(connection_.TakeSaslToken(), "");
  EXPECT_EQ(connection_.TakeSaslToken(), std::nullopt);
  Answer(Node(5), 11);
  EXPECT_EQ(Receive().at(0).xid, 1);
  connection_.OnSaslStep({.outcome = Outcome::kContinue});
  EXPECT_TRUE(connection_.wants_input());
}

TEST_F(SaslConnection, AStepThatHangsDoesNotKeepTheSessionAlive) {
  Open();
  Send(1, jute::Sasl{});
  now_ = {std::chrono::seconds(15)};
  connection_.CheckDeadlines(now_);
  EXPECT_FALSE(connection_.TakeRenewal(now_));
  now_ = {std::chrono::seconds(30)};
  connection_.CheckDeadlines(now_);
  EXPECT_TRUE(connection_.ended());
  connection_.OnSaslStep({.outcome = Outcome::kAuthenticated, .user = "ada"});
  EXPECT_TRUE(Receive().empty());
}

TEST_F(SaslConnection, AFailureIsAnsweredCountedAndAudited) {
  Open();
  const Frame frame = Exchange({.outcome = Outcome::kFailed, .why = "the password is wrong"});
  EXPECT_EQ(frame.error, ErrorCode::kAuthFailed);
  EXPECT_EQ(frame.record, kNullToken);
  EXPECT_THAT(connection_.why(), testing::HasSubstr("the password is wrong"));
  EXPECT_EQ(answered_, std::vector<Reason>{Reason::kUnauthenticated});
  EXPECT_THAT(denied_, testing::ElementsAre(testing::StartsWith("zookeeper/sasl")));
}

TEST_F(SaslConnection, LimitsTheSizeOfAToken) {
  Open();
  Send(1, jute::Sasl{std::string(sasl::kTokenBytesMax, 't')});
  connection_.OnSaslStep({.outcome = Outcome::kContinue});
  Send(2, jute::Sasl{std::string(sasl::kTokenBytesMax + 1, 't')});
  const std::vector<Frame> frames = Receive();
  EXPECT_EQ(frames.at(0).error, ErrorCode::kOk);
  EXPECT_EQ(frames.at(1).error, ErrorCode::kAuthFailed);
}

TEST_F(SaslConnection, LimitsTheNumberOfIdentities) {
  Open();
  for (size_t i = 1; i <= model::kIdentitiesMax; ++i) {
    EXPECT_EQ(Exchange({.outcome = Outcome::kAuthenticated, .user = std::to_string(i)}).error,
              i < model::kIdentitiesMax ? ErrorCode::kOk : ErrorCode::kAuthFailed);
  }
}

class RequiredAuthentication : public SaslConnection {
 protected:
  RequiredAuthentication() : SaslConnection(&kAccess) {}

  static inline const frontend::AccessPolicy kAccess{.required_schemes = {"sasl", "x509"}};
};

TEST_F(RequiredAuthentication, RefusesRequestsOfOtherSchemes) {
  Open();
  Authenticate("digest", "ada:pw");
  EXPECT_EQ(Receive().at(0).error, ErrorCode::kOk);
  Get(4, "/a");
  const Frame frame = Receive().at(0);
  EXPECT_EQ(frame.xid, 4);
  EXPECT_EQ(frame.error, ErrorCode::kAuthenticationRequired);
  EXPECT_TRUE(asked_.empty());
  EXPECT_THAT(connection_.why(), testing::HasSubstr("sasl or x509"));
}

TEST_F(RequiredAuthentication, RefusesPingsDuringAnExchange) {
  Open();
  Exchange({.outcome = Outcome::kContinue});
  Send(jute::kPingXid, jute::Ping{});
  EXPECT_EQ(Receive().at(0).error, ErrorCode::kAuthenticationRequired);
}

TEST_F(RequiredAuthentication, HasItsOwnErrorForAFailure) {
  Open();
  EXPECT_EQ(Exchange({.outcome = Outcome::kFailed}).error, ErrorCode::kAuthenticationRequired);
}

TEST_F(RequiredAuthentication, IsMetBySasl) {
  Open();
  Exchange({.outcome = Outcome::kAuthenticated, .user = "ada"});
  EXPECT_EQ(IdentitiesOfARead().size(), 2U);
}

TEST_F(RequiredAuthentication, IsMetByACertificate) {
  connection_.AddIdentity({"x509", "CN=ada"});
  Open();
  EXPECT_EQ(IdentitiesOfARead().size(), 2U);
}

}  // namespace
}  // namespace pando::zookeeper
