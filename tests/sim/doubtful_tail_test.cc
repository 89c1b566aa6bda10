// Servers that start with a broken last batch in their logs (raft/doubtful_tail.h).
#include <cstdint>
#include <optional>
#include <string>

#include "gmock/gmock.h"
#include "model/machine_version.h"
#include "sim/testing/small_ensemble.h"

namespace pando::sim {
namespace {

class DoubtfulTailTest : public EnsembleTest {
 protected:
  DoubtfulTailTest() {
    options_.store.interval = seconds(600);  // the tree must not reveal the loss
  }

  // The value is long, so that the bit most likely flips in it, and not in the batch's header.
  void WriteLast(uint64_t id) { ASSERT_TRUE(Write(id, last_value_)->ok()); }
  void KillAndDamage(uint64_t id) {
    servers_.at(id)->Kill();
    ASSERT_TRUE(servers_.at(id)->DamageLastBatch());
  }
  // Only the leader's log keeps the last write. All servers are down afterwards.
  void LoseOneOfTwoCopies() {
    StartThree();
    servers_.at(other_)->Kill();
    WriteLast(leader_);
    servers_.at(leader_)->Kill();
    KillAndDamage(follower_);
  }
  std::string Read(uint64_t id) {
    const std::optional<Reply> reply = Call(id, {.body = model::Query{.body = model::Get{"/"}}});
    if (!reply || !reply->ok()) return "no answer";
    return std::get<model::OperationResult>(reply->result).data.Copy().value_or("");
  }
  // Expects that the running servers elect a leader, end their doubts, and have `value`.
  void ExpectRecovery(const std::string& value) {
    ASSERT_NE(Leader(), 0u);
    schedule_.RunFor(seconds(5));
    for (const auto& [id, server] : servers_) {
      if (!server->running()) continue;
      EXPECT_TRUE(Read(id) == value) << "server " << id;
      EXPECT_FALSE(ReplicaOf(id).raft().doubts_tail()) << "server " << id;
    }
  }

  const std::string last_value_ = std::string(3'000, 'v');
};

TEST_F(DoubtfulTailTest, AnAcknowledgedWriteSurvivesDamageToTheLastBatch) {
  LoseOneOfTwoCopies();
  Start(follower_);
  Start(other_);
  EXPECT_EQ(Leader(), 0u);
  EXPECT_TRUE(HasReported(follower_, "incomplete or damaged"));
  EXPECT_THAT(servers_.at(follower_)->gauges().not_serving, testing::HasSubstr("start all voters"));
  Start(leader_);
  ExpectRecovery(last_value_);
  EXPECT_TRUE(HasReported(follower_, "no longer in doubt"));
}

TEST_F(DoubtfulTailTest, AReplacedDirectoryDoesNotSpeakForItsMember) {
  StartThree();
  SimServer& repaired = *servers_.at(other_);
  const SimServer::Image replaced = repaired.TakeImage();
  repaired.Kill();
  repaired.Wipe();
  Start(other_);
  schedule_.RunFor(seconds(5));
  servers_.at(follower_)->Kill();
  WriteLast(leader_);
  const SimServer::Image current = repaired.TakeImage();
  KillAndDamage(leader_);
  repaired.Kill();
  repaired.StartFrom(replaced);
  Start(leader_);
  Start(follower_);
  EXPECT_EQ(Leader(), 0u);
  repaired.Kill();
  repaired.StartFrom(current);
  ExpectRecovery(last_value_);
}

TEST_F(DoubtfulTailTest, TheDoubtSurvivesRestartsUntilItIsResolved) {
  LoseOneOfTwoCopies();
  Start(other_);
  for (int start = 0; start < 3; ++start) {
    Start(follower_);
    EXPECT_EQ(Leader(), 0u);
    servers_.at(follower_)->LosePower();
  }
  Start(follower_);
  Start(leader_);
  ExpectRecovery(last_value_);
  servers_.at(follower_)->LosePower();
  Start(follower_);
  EXPECT_FALSE(ReplicaOf(follower_).raft().doubts_tail());
}

TEST_F(DoubtfulTailTest, ALeaderThatHasKeptRunningIsElectedAgainWithoutTheThirdServer) {
  StartThree();
  servers_.at(other_)->Kill();
  WriteLast(leader_);
  KillAndDamage(follower_);
  schedule_.RunFor(seconds(2));
  Start(follower_);
  ExpectRecovery(last_value_);
}

TEST_F(DoubtfulTailTest, AServerThatHasGoneOnInALaterTermIsElectedWithoutTheThirdServer) {
  StartThree();
  WriteLast(leader_);
  KillAndDamage(leader_);
  ASSERT_TRUE(Write(follower_, "later")->ok());
  schedule_.RunFor(seconds(1));
  servers_.at(follower_)->Kill();
  servers_.at(other_)->Kill();
  Start(leader_);
  Start(other_);
  ExpectRecovery("later");
}

class AllTailsTest : public DoubtfulTailTest, public testing::WithParamInterface<uint64_t> {};

TEST_P(AllTailsTest, AnEnsembleRecoversByItselfIfEveryLogIsTorn) {
  Make(GetParam());
  StartAll();
  ASSERT_TRUE(Write(Leader(), "before")->ok());
  schedule_.RunFor(seconds(2));
  WriteLast(Leader());
  schedule_.RunFor(milliseconds(10));
  for (const auto& [id, server] : servers_) KillAndDamage(id);
  StartAll();
  ExpectRecovery("before");
}
INSTANTIATE_TEST_SUITE_P(Sizes, AllTailsTest, testing::Values(1, 2, 3, 5));

}  // namespace
}  // namespace pando::sim
