#include <gtest/gtest.h>

#include <optional>
#include <variant>

#include "zookeeper/testing/connection_fixture.h"

namespace pando::zookeeper {
namespace {

using IdentificationTest = ConnectionTest;

TEST_F(IdentificationTest, NoAnswerWaitsForIt) {
  Open();
  EXPECT_FALSE(connection_.TakeIdentification(now_));
  Authenticate("digest", "ann:secret");
  Get(1, "/a");
  const std::optional<io::Request> request = connection_.TakeIdentification(now_);
  ASSERT_TRUE(request);
  const auto& command = std::get<model::Command>(request->body);
  EXPECT_TRUE(std::holds_alternative<model::IdentifySession>(command.body));
  EXPECT_EQ(command.identities.back().id, acl::DigestOf("ann:secret"));
  EXPECT_EQ(asked_.size(), 1u);
  Answer(Node(5), 11);
  EXPECT_EQ(Receive().size(), 2u);
}

TEST_F(IdentificationTest, OneIsInFlightAndKnownIdentitiesNeedNone) {
  Open();
  Authenticate("digest", "ann:secret");
  EXPECT_TRUE(connection_.TakeIdentification(now_));
  Authenticate("digest", "bob:secret");
  EXPECT_FALSE(connection_.TakeIdentification(now_));
  connection_.OnIdentified({});
  EXPECT_TRUE(connection_.TakeIdentification(now_));
  connection_.OnIdentified({});
  Authenticate("digest", "ann:secret");
  EXPECT_FALSE(connection_.TakeIdentification(now_));
}

TEST_F(IdentificationTest, WithoutALeaderItIsRepeatedAfterTheNextRenewal) {
  Open();
  Authenticate("digest", "ann:secret");
  EXPECT_TRUE(connection_.TakeIdentification(now_));
  connection_.OnIdentified(model::Reply::Failure({.reason = Reason::kNoLeader}));
  EXPECT_FALSE(connection_.ended());
  EXPECT_FALSE(connection_.TakeIdentification(now_));
  Send(jute::kPingXid, jute::Ping{});
  ASSERT_TRUE(connection_.TakeRenewal(now_));
  connection_.OnRenewal(
      {.result = model::SessionResult{.attachment = model::Attachment(10), .time_left_ms = 30'000}},
      now_);
  EXPECT_TRUE(connection_.TakeIdentification(now_));
}

}  // namespace
}  // namespace pando::zookeeper
