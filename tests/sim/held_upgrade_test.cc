// Upgrades that are held until an administrator declares them final
// (replica/members/upgrade_hold.h).
#include <cstdint>
#include <string>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "model/machine_version.h"
#include "sim/testing/small_ensemble.h"

namespace pando::sim {
namespace {

class HeldUpgradeTest : public EnsembleTest {
 protected:
  static constexpr uint32_t kOld = model::kOldestServedVersion;
  static constexpr uint32_t kNew = model::kNewestVersion;

  HeldUpgradeTest() { options_.machine_version_max = kOld; }

  void Restart(uint64_t id, uint32_t version) {
    SimServer& server = *servers_.at(id);
    if (server.running()) server.Kill();
    server.SetMachineVersion(version);
    Start(id);
    schedule_.RunFor(seconds(3));
  }
  void RestartAll(uint32_t version) {
    for (const auto& [id, server] : servers_) Restart(id, version);
  }
  model::Error Submit(uint64_t id, model::CommandBody body) {
    model::Command command;
    command.body = std::move(body);
    return Call(id, {.body = std::move(command)}).value().error;
  }
  model::Error Finalize(uint64_t id) { return Submit(id, model::SetMachineVersion{}); }
  uint32_t Version() { return ReplicaOf(Leader()).machine().version(); }
};

TEST_F(HeldUpgradeTest, ItIsHeldWhoeverLeadsAndAlsoWhileAMemberIsDown) {
  StartThree();
  RestartAll(kNew);
  for (const uint64_t id : {1U, 2U, 3U}) {
    ASSERT_TRUE(Administer(id, io::TransferLeadership{ServerId(id)})->ok());
    schedule_.RunFor(seconds(3));
    EXPECT_EQ(Version(), kOld) << id;
  }
  servers_.at(1)->Kill();
  for (const uint64_t id : {2U, 3U}) Restart(id, kNew);
  EXPECT_EQ(Version(), kOld);
}

// A leader trusts the membership, even about its own binary.
TEST_F(HeldUpgradeTest, TheMembershipShowsNoNewerVersionOfAnyMember) {
  StartThree();
  RestartAll(kNew);
  options_.machine_version_max = kNew;
  MakeJoiner(4);
  Start(4);
  schedule_.RunFor(seconds(3));
  const model::Membership members = ReplicaOf(Leader()).raft().membership();
  EXPECT_EQ(members.members.size(), 4U);
  for (const model::Member& member : members.members) EXPECT_EQ(member.version_max, kOld);

  const model::Revision changed = ReplicaOf(Leader()).raft().membership_index();
  schedule_.RunFor(seconds(5));
  EXPECT_EQ(ReplicaOf(Leader()).raft().membership_index(), changed);
}

TEST_F(HeldUpgradeTest, AllServersCanGoBackAtOnce) {
  StartThree();
  RestartAll(kNew);
  for (const auto& [id, server] : servers_) server->Kill();
  RestartAll(kOld);
  for (const auto& [id, server] : servers_) ASSERT_EQ(server->stop_reason(), "");
  EXPECT_TRUE(Write(1, "a")->ok());
  EXPECT_EQ(Version(), kOld);
}

TEST_F(HeldUpgradeTest, AFollowerDeclaresItFinalAndTheNextOneIsHeldAgain) {
  StartThree();
  RestartAll(kNew);
  EXPECT_EQ(Version(), kOld);
  const uint64_t follower = Leader() % 3 + 1;
  EXPECT_TRUE(Finalize(follower).ok());
  EXPECT_EQ(ReplicaOf(follower).machine().version(), kNew);
  RestartAll(kNew + 1);
  EXPECT_EQ(Version(), kNew);
}

TEST_F(HeldUpgradeTest, ItCannotBecomeFinalWhileAMemberIsOld) {
  StartThree();
  for (const uint64_t id : {1U, 2U}) Restart(id, kNew);
  for (const uint64_t id : {1U, 3U}) {
    EXPECT_THAT(Finalize(id).detail, testing::HasSubstr("member 3 supports only version 14"));
  }
  EXPECT_EQ(Version(), kOld);
}

TEST_F(HeldUpgradeTest, ItCannotBecomeFinalWhileAMemberIsSilent) {
  StartThree();
  RestartAll(kNew);
  servers_.at(3)->Pause(seconds(5));
  schedule_.RunFor(seconds(3));
  EXPECT_THAT(Finalize(1).detail, testing::HasSubstr("member 3 is not connected"));
  servers_.at(3)->Kill();
  schedule_.RunFor(seconds(3));
  EXPECT_THAT(Finalize(1).detail, testing::HasSubstr("member 3 is not connected"));
  EXPECT_EQ(Version(), kOld);
  ASSERT_TRUE(Administer(1, io::RemoveMember{ServerId(3)})->ok());
  EXPECT_TRUE(Finalize(1).ok());
  EXPECT_EQ(Version(), kNew);
}

TEST_F(HeldUpgradeTest, TheCommandCanBeRepeatedWhileAMemberIsDown) {
  StartThree();
  RestartAll(kNew);
  ASSERT_TRUE(Finalize(1).ok());
  servers_.at(3)->Kill();
  schedule_.RunFor(seconds(3));
  EXPECT_TRUE(Finalize(1).ok());
}

// Without members, no member would stand in the way of the command.
TEST_F(HeldUpgradeTest, AServerThatHasYetToJoinRefusesTheCommand) {
  StartThree();
  options_.machine_version_max = kNew;
  MakeJoiner(4);
  Start(4);
  EXPECT_FALSE(Finalize(4).ok());
  schedule_.RunFor(seconds(5));
  EXPECT_EQ(Version(), kOld);
}

TEST_F(HeldUpgradeTest, ANewEnsembleBeginsWithTheNewestVersion) {
  options_.machine_version_max = kNew;
  StartThree();
  EXPECT_EQ(Version(), kNew);
}

TEST_F(HeldUpgradeTest, ItOutlastsAMemberThatHasNeverLeftTheFirstVersionOfATakeover) {
  options_.machine_version_max = model::kMoveVersion;
  StartThree();
  // Release 0.6.0 leaves the ensemble at the takeover's version while a member is missing.
  for (const auto& [id, server] : servers_) {
    server->Kill();
    server->SetVersionFloor(model::kMoveVersion);
  }
  for (const uint64_t id : {1U, 2U}) Restart(id, kOld);
  schedule_.RunFor(seconds(30));
  ASSERT_EQ(ReplicaOf(Leader()).raft().membership().members.at(0).version_max, kOld);
  for (const uint64_t id : {1U, 2U}) {
    servers_.at(id)->Kill();
    servers_.at(id)->SetVersionFloor(kOld);
  }
  for (const uint64_t id : {1U, 2U}) Restart(id, kNew);
  schedule_.RunFor(seconds(30));
  ASSERT_TRUE(Administer(1, io::RemoveMember{ServerId(3)})->ok());
  schedule_.RunFor(seconds(3));
  EXPECT_EQ(Version(), kOld);
}

TEST_F(HeldUpgradeTest, TheFirstVersionOfATakeoverIsNotHeld) {
  options_.machine_version_max = model::kMoveVersion;
  StartThree();
  for (const auto& [id, server] : servers_) server->Kill();
  RestartAll(kNew);
  schedule_.RunFor(seconds(3));
  EXPECT_EQ(Version(), kNew);
}

// --- The floor (replica/members/version_floor.h) ----------------------------------------------

class VersionFloorTest : public HeldUpgradeTest {
 protected:
  static constexpr uint32_t kBelowFloor = model::kOwnedTopNodeVersion;

  VersionFloorTest() { options_.machine_version_max = kBelowFloor; }

  std::string StopReason(uint64_t id) { return servers_.at(id)->stop_reason(); }
  void KillAll() {
    for (const auto& [id, server] : servers_) server->Kill();
  }
  // Leaves three servers of release 0.6.0 that hold the ensemble below the floor. The simulated
  // servers have today's code, so only their options make them behave like that release.
  void HoldBelowFloor() {
    StartThree();
    KillAll();
    for (const auto& [id, server] : servers_) server->SetVersionFloor(kBelowFloor);
    RestartAll(kOld);
    ASSERT_EQ(Version(), kBelowFloor);
  }
  void Upgrade(uint64_t id) {
    servers_.at(id)->SetVersionFloor(kOld);
    Restart(id, kNew);
  }
};

TEST_F(VersionFloorTest, OldDataIsRaisedBeforeItIsServedEvenWithAMemberDown) {
  StartThree();
  ASSERT_TRUE(Write(1, "old")->ok());
  KillAll();
  for (const uint64_t id : {1U, 2U}) {
    servers_.at(id)->SetMachineVersion(kNew);
    Start(id);
  }
  const auto early = Ask(1, {.body = model::Command{.body = model::CreateNamespace{"/shop"}}});
  while (!*early || !servers_.at(2)->gauges().not_serving.empty()) {
    ASSERT_TRUE(schedule_.Step(schedule_.now() + seconds(5)));
    const replica::Gauges gauges = servers_.at(2)->gauges();
    ASSERT_TRUE(!gauges.not_serving.empty() || gauges.machine_version == kOld);
  }
  EXPECT_TRUE((*early)->ok());
  const Reply root = *Call(2, {.body = model::Query{.body = model::Get{"/"}}});
  EXPECT_EQ(std::get<model::OperationResult>(root.result).data, "old");

  Restart(3, kBelowFloor);
  EXPECT_THAT(StopReason(3), testing::HasSubstr("runs a release before 0.6.0: upgrade it"));
  EXPECT_EQ(StopReason(1) + StopReason(2), "");
}

TEST_F(VersionFloorTest, ANewServerStopsBesideAnOldReleaseWhichCanGoOn) {
  StartThree();
  for (const uint64_t id : {follower_, leader_}) {
    Restart(id, kNew);
    EXPECT_THAT(StopReason(id), testing::HasSubstr("First upgrade all servers to 0.6.0"));
    Restart(id, kBelowFloor);
    EXPECT_TRUE(Write(id, "a")->ok());
    EXPECT_EQ(Version(), kBelowFloor);
  }
}

TEST_F(VersionFloorTest, ANewServerStopsUntilTheUpgradeToTheLastReleaseIsFinal) {
  HoldBelowFloor();
  Upgrade(1);
  EXPECT_THAT(StopReason(1), testing::HasSubstr("the upgrade to it is not final"));
  EXPECT_EQ(Version(), kBelowFloor);

  servers_.at(1)->SetVersionFloor(kBelowFloor);
  Restart(1, kOld);
  ASSERT_TRUE(Finalize(2).ok());
  Upgrade(1);  // Its stored tree does not have the new version yet.
  EXPECT_TRUE(Write(1, "a")->ok());
  EXPECT_EQ(Version(), kOld);
}

TEST_F(VersionFloorTest, ANewLeaderDoesNotEndTheHoldOfTheLastRelease) {
  HoldBelowFloor();
  for (int round = 0; round < 10; ++round) {
    KillAll();
    for (const uint64_t id : {2U, 3U}) Start(id);
    Upgrade(1);
    schedule_.RunFor(seconds(3));
    ASSERT_FALSE(servers_.at(1)->running());
    ASSERT_EQ(Version(), kBelowFloor);
    servers_.at(1)->SetVersionFloor(kBelowFloor);
    Restart(1, kOld);
  }
}

}  // namespace
}  // namespace pando::sim
