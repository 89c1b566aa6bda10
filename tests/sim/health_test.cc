// The leader's verdicts on the members, slow disks, and reads after a start.
#include <optional>
#include <string>

#include "gmock/gmock.h"
#include "model/machine_version.h"
#include "sim/testing/small_ensemble.h"

namespace pando::sim {
namespace {

using model::Health;

class HealthTest : public EnsembleTest {
 protected:
  replica::Gauges GaugesOf(uint64_t id) { return servers_.at(id)->gauges(); }
  // The row of `member` in the status that server `asked` returns.
  model::EnsembleStatus::Member RowOf(uint64_t member, uint64_t asked) {
    const auto status =
        std::get<model::EnsembleStatus>(Call(asked, {.body = io::GetStatus{}})->result);
    return status.members.at(member - 1);
  }
  Health HealthOf(uint64_t member, uint64_t asked) { return RowOf(member, asked).health; }
  void SetSyncTime(uint64_t id, base::Duration time) { servers_.at(id)->SetDiskDelay(time, time); }
  // Sends a write to server `id` every 100 ms, without waiting for it.
  void WriteFor(uint64_t id, base::Duration time) {
    for (const base::Instant end = schedule_.now() + time; schedule_.now() < end;) {
      Ask(id, {.body = model::Command{.body = model::Set{"/", "x"}}});
      schedule_.RunFor(milliseconds(100));
    }
  }
  static io::Request Get() { return {.body = model::Query{.body = model::Get{"/"}}}; }
};

TEST_F(HealthTest, AllServersShowTheSameVerdictsAndCountLearnersApart) {
  StartThree();
  MakeJoiner(4);
  Start(4);
  schedule_.RunFor(seconds(2));
  servers_.at(other_)->Kill();
  schedule_.RunFor(milliseconds(100));
  for (const uint64_t id : {leader_, follower_, uint64_t{4}}) {
    EXPECT_EQ(GaugesOf(id).voters_healthy, 2u);
    EXPECT_EQ(GaugesOf(id).learners_healthy, 1u);
    EXPECT_EQ(GaugesOf(id).health, Health::kHealthy);
    EXPECT_EQ(HealthOf(other_, id), Health::kUnreachable);
  }
  servers_.at(leader_)->Kill();
  schedule_.RunFor(seconds(1));
  EXPECT_EQ(HealthOf(follower_, follower_), Health::kUnknown);
}

TEST_F(HealthTest, TheStatusShowsAChangedRoleBeforeTheMemberReportsIt) {
  using Role = io::ChangeMember::Role;
  StartThree();
  for (const Role role : {Role::kLearner, Role::kVoter}) {
    ASSERT_TRUE(Administer(leader_, io::ChangeMember{.id = ServerId(other_), .role = role})->ok());
    EXPECT_EQ(RowOf(other_, leader_).role,
              role == Role::kVoter ? raft::Role::kFollower : raft::Role::kLearner);
    schedule_.RunFor(seconds(1));
  }
}

TEST_F(HealthTest, AFollowerWhoseDiskHangsIsNotHealthyAndIsNamed) {
  StartThree();
  SetSyncTime(follower_, seconds(20));
  WriteFor(leader_, seconds(12));
  EXPECT_EQ(GaugesOf(leader_).members_reachable, 3u);
  EXPECT_EQ(GaugesOf(leader_).voters_healthy, 2u);
  EXPECT_EQ(HealthOf(follower_, other_), Health::kSlowDisk);
  EXPECT_THAT(GaugesOf(follower_).not_serving, testing::HasSubstr("disk"));
  EXPECT_GT(GaugesOf(follower_).disk_wait_ms, 10'000u);
  EXPECT_TRUE(HasReported(follower_, "the disk hangs"));
  EXPECT_TRUE(HasReported(leader_, "is not healthy: slow-disk"));

  SetSyncTime(follower_, milliseconds(1));
  WriteFor(leader_, seconds(10));
  EXPECT_EQ(GaugesOf(leader_).voters_healthy, 3u);
  EXPECT_EQ(GaugesOf(follower_).not_serving, "");
}

TEST_F(HealthTest, AFollowerThatTheLeaderCannotHearIsNotReady) {
  StartThree();
  network_.Block(ServerId(follower_), ServerId(leader_));
  schedule_.RunFor(seconds(3));
  EXPECT_THAT(GaugesOf(follower_).not_serving, testing::HasSubstr("leader does not hear"));
  EXPECT_EQ(Write(follower_, "x")->error.reason, model::Reason::kNoLeader);
  network_.UnblockAll();
  schedule_.RunFor(seconds(1));
  EXPECT_EQ(GaugesOf(follower_).not_serving, "");
}

TEST_F(HealthTest, AFollowerThatWasSuspendedKeepsItsClients) {
  StartThree();
  servers_.at(follower_)->Pause(seconds(3));
  for (const base::Instant end = schedule_.now() + seconds(6); schedule_.Step(end);) {
    ASSERT_EQ(GaugesOf(follower_).not_serving, "");
  }
  EXPECT_TRUE(HasReported(leader_, "is not healthy: unreachable"));
}

class SlowLeaderTest : public HealthTest, public testing::WithParamInterface<int> {};

TEST_P(SlowLeaderTest, HandsOverWithinSeconds) {
  StartThree();
  SetSyncTime(leader_, milliseconds(GetParam()));
  WriteFor(follower_, seconds(4));
  EXPECT_NE(Leader(), leader_);
  EXPECT_TRUE(HasReported(leader_, "its disk is much slower"));
}

TEST_P(SlowLeaderTest, StaysIfAllDisksAreAsSlow) {
  StartThree();
  const model::Term term = GaugesOf(leader_).term;
  for (const auto& [id, server] : servers_) SetSyncTime(id, milliseconds(GetParam()));
  WriteFor(follower_, seconds(20));
  EXPECT_EQ(GaugesOf(leader_).term, term);
}
INSTANTIATE_TEST_SUITE_P(MillisecondsPerSync, SlowLeaderTest, testing::Values(300, 4'000, 60'000));

// --- Reads after a start ------------------------------------------------------------------------

TEST_F(HealthTest, AReadWaitsUntilTheLogIsApplied) {
  options_.store.interval = seconds(60);
  StartThree();
  ASSERT_TRUE(Write(follower_, "acknowledged")->ok());
  for (const auto& [id, server] : servers_) server->Kill();
  StartAll();
  const std::optional<Reply> reply = Call(follower_, Get());
  ASSERT_TRUE(reply->ok()) << reply->error.detail;
  EXPECT_EQ(std::get<model::OperationResult>(reply->result).data, "acknowledged");
}

TEST_F(HealthTest, AReadWaitsUntilANewEnsembleHasARoot) {
  FormWithoutCommand();
  Make(1);
  Start(1);
  EXPECT_TRUE(Call(1, Get())->ok());
}

TEST_F(HealthTest, WithoutALeaderAServerReadsOnlyIfItsLogHasNoUnappliedWrite) {
  StartThree();
  ASSERT_TRUE(Write(follower_, "stored")->ok());
  schedule_.RunFor(seconds(2));
  servers_.at(other_)->Kill();
  servers_.at(follower_)->store()->SetFull(true);
  ASSERT_TRUE(Write(follower_, "only in the log")->ok());
  servers_.at(follower_)->Kill();
  servers_.at(leader_)->Kill();

  Start(follower_);
  EXPECT_EQ(Call(follower_, Get())->error.reason, model::Reason::kNoLeader);
  servers_.at(follower_)->Kill();
  Start(other_);
  EXPECT_EQ(std::get<model::OperationResult>(Call(other_, Get())->result).data, "stored");
}

}  // namespace
}  // namespace pando::sim
