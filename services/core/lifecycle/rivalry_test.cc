#include "lifecycle/rivalry.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "base/rng.h"
#include "model/lineage.h"

namespace pando::lifecycle {
namespace {

// The ensemble `old_` has the servers 1 to 3, with the storage ids 101 to 103. A command has made
// `successor_` of server 1, whose log ended at revision 50. `facts_` are those of server 2.
class RivalryTest : public testing::Test {
 protected:
  using enum Rivalry;
  static constexpr model::ClusterId kOld{0x1234'5678'9abc'def1};
  static constexpr uint64_t kFounded = 777;

  static model::LogPosition At(uint64_t term, uint64_t revision) {
    return {model::Term(term), model::Revision(revision)};
  }
  static model::WriteNumber Write(uint64_t start, uint64_t number) {
    return {model::StartCount(start), model::SourceNumber(number)};
  }
  static model::Membership Three() {
    model::Membership list;
    for (uint64_t id = 1; id <= 3; ++id) {
      list.members.push_back({.id = model::ServerId(id),
                              .storage = model::StorageId(100 + id),
                              .role = model::Member::Role::kVoter,
                              .peer_address = absl::StrCat("host", id, ":1")});
    }
    return list;
  }
  static model::EnsembleSummary SuccessorOf(uint64_t source, uint64_t random) {
    const model::Predecessor replaced{.cluster = kOld,
                                      .founded = kFounded,
                                      .members = Three(),
                                      .traces = {3,
                                                 {.start = model::StartCount(9),
                                                  .written = Write(9, 30),
                                                  .applied = model::Revision(45)}},
                                      .given_up = At(3, 50),
                                      .source = model::StorageId(100 + source),
                                      .source_start = model::StartCount(9),
                                      .source_end = At(3, 50)};
    return {.lineage = {model::NewClusterId(model::OriginOf(kOld, random), random), {replaced}},
            .founded = kFounded,
            .voters = 1,
            .has_leader = true};
  }
  Rivalry Judge() const { return JudgeRival(old_, facts_, successor_); }

  model::EnsembleSummary old_{
      .lineage = {kOld}, .founded = kFounded, .voters = 3, .has_leader = true, .has_writes = true};
  model::EnsembleSummary successor_ = SuccessorOf(1, 4);
  OwnFacts facts_{.storage = model::StorageId(102),
                  .members = Three(),
                  .is_member = true,
                  .log_end = At(4, 52),
                  .last_write = At(3, 50)};
};

TEST_F(RivalryTest, AServerYieldsOnlyWithTheDataThatTheCommandHasGivenUp) {
  EXPECT_EQ(Judge(), kYield);
  facts_.last_write = At(2, 60);  // A later leader has overwritten this entry.
  EXPECT_EQ(Judge(), kYield);
  facts_.last_write = At(3, 51);
  EXPECT_EQ(Judge(), kStop);
  facts_.last_write = At(4, 40);
  EXPECT_EQ(Judge(), kStop);
  EXPECT_EQ(JudgeRival(successor_, {.is_member = true}, old_), kGoOn);
}

TEST_F(RivalryTest, AnOldVolumeKeepsAWriteFromAStartThatTheCommandHasNotSeen) {
  facts_.last_write = At(2, 20);
  facts_.logged_writes[facts_.storage] = Write(9, 31);
  EXPECT_EQ(Judge(), kYield);
  facts_.logged_writes[facts_.storage] = Write(10, 1);
  EXPECT_EQ(Judge(), kStop);
}

TEST_F(RivalryTest, AnOldVolumeKeepsItsDataWhateverItsClockSays) {
  facts_.last_write = facts_.log_end = At(2, 44);
  facts_.applied_writes[facts_.storage] = Write(8, 1);
  EXPECT_EQ(Judge(), kStop);
}

TEST_F(RivalryTest, AnAppliedWriteThatTheSourceLacksIsKeptAlsoIfCopiesHaveHeldAnElection) {
  facts_.last_write = At(2, 49);
  facts_.applied_writes[facts_.storage] = Write(9, 30);
  EXPECT_EQ(Judge(), kYield);
  facts_.applied_writes[facts_.storage] = Write(9, 31);
  EXPECT_EQ(Judge(), kStop);
}

TEST_F(RivalryTest, ACopyOfADirectoryThatTheCommandHasSetAsideKeepsItsData) {
  successor_.lineage.predecessors[0].members.members[1].storage = {};
  EXPECT_EQ(Judge(), kStop);
}

TEST_F(RivalryTest, EachSignThatTheOriginalHasGoneOnExposesACopy) {
  const OwnFacts plain = facts_;
  const model::StorageId source(101);
  facts_.storage = source;
  EXPECT_EQ(Judge(), kExposeCopy);
  facts_ = plain;
  facts_.positions = {{source, model::StartCount(9), model::Revision(50)}};
  facts_.connected = {{source, model::StartCount(9), {}}};
  EXPECT_EQ(Judge(), kYield);
  facts_.connected[0].start = model::StartCount(8);
  EXPECT_EQ(Judge(), kExposeCopy);
  facts_.connected.clear();
  facts_.positions[0].revision = model::Revision(51);
  EXPECT_EQ(Judge(), kExposeCopy);
  facts_.positions = {{source, model::StartCount(10), model::Revision(50)}};
  EXPECT_EQ(Judge(), kExposeCopy);
  facts_ = plain;
  facts_.members.members[0].storage = model::StorageId(201);
  EXPECT_EQ(Judge(), kExposeCopy);
}

TEST_F(RivalryTest, AnExposedCopyStopsOnlyForAnEnsembleWithALeader) {
  old_.exposed_copy = successor_.lineage.cluster;
  EXPECT_EQ(JudgeRival(successor_, {}, old_), kStop);
  old_.has_leader = false;
  EXPECT_EQ(JudgeRival(successor_, {}, old_), kGoOn);
  successor_.lineage.stopped_for = kOld;
  EXPECT_EQ(Judge(), kGoOn);
}

TEST_F(RivalryTest, AnOldVolumeThatLeadsByItselfStopsForASuccessorOfSeveralVoters) {
  old_.voters = 1;
  old_.exposed_copy = successor_.lineage.cluster;
  facts_.storage = model::StorageId(101);
  successor_.voters = 2;
  EXPECT_EQ(Judge(), kStop);
  EXPECT_EQ(JudgeRival(successor_, {.is_member = true}, old_), kGoOn);
}

TEST_F(RivalryTest, AnotherFoundingWithTheSameIdIsUnrelated) {
  ++old_.founded;
  EXPECT_EQ(Judge(), kUnrelated);
  EXPECT_EQ(JudgeRival(successor_, {.is_member = true}, old_), kUnrelated);
}

TEST_F(RivalryTest, AnEnsembleThatMerelyHasTheBackupIsUnrelated) {
  successor_.lineage.predecessors.clear();
  for (const uint64_t voters : {1U, 3U, 5U}) {
    successor_.voters = voters;
    EXPECT_EQ(Judge(), kUnrelated);
    EXPECT_EQ(JudgeRival(successor_, {.is_member = true}, old_), kUnrelated);
    EXPECT_EQ(JudgeRival(SuccessorOf(2, 2), {.is_member = true}, successor_), kUnrelated);
  }
}

TEST_F(RivalryTest, AnEarlierRehearsalStopsForALaterRecoveryOnAnotherServer) {
  model::EnsembleSummary later = SuccessorOf(2, 2);
  later.lineage.predecessors[0].given_up = At(3, 60);
  successor_.has_writes = true;
  const OwnFacts written{.is_member = true, .last_write = At(103, 9'000)};
  EXPECT_EQ(JudgeRival(successor_, written, later), kStop);
  EXPECT_EQ(JudgeRival(later, written, successor_), kGoOn);
}

TEST_F(RivalryTest, ARehearsalWithALongerLogStopsForASuccessorOfMoreVoters) {
  model::EnsembleSummary rehearsal = SuccessorOf(1, 2);
  rehearsal.lineage.predecessors[0].given_up = At(4, 51);
  rehearsal.lineage.predecessors[0].source_end = At(4, 51);
  successor_.voters = 3;
  EXPECT_EQ(JudgeRival(successor_, {.is_member = true}, rehearsal), kGoOn);
  EXPECT_EQ(JudgeRival(rehearsal, {.is_member = true}, successor_), kStop);
}

TEST_F(RivalryTest, OfTwoSuccessorsTheSmallerOneYieldsOnlyWithoutWrites) {
  model::EnsembleSummary repeated = SuccessorOf(2, 2);
  repeated.voters = 2;
  EXPECT_EQ(JudgeRival(successor_, {.is_member = true}, repeated), kYield);
  EXPECT_EQ(JudgeRival(successor_, {.is_member = true, .last_write = At(103, 9'000)}, repeated),
            kStop);
  EXPECT_EQ(JudgeRival(repeated, {.is_member = true}, successor_), kGoOn);
  repeated.has_leader = false;
  EXPECT_EQ(JudgeRival(successor_, {.is_member = true}, repeated), kGoOn);
}

TEST_F(RivalryTest, AnExposedCopyDoesNotJoinALaterSuccessorOfItsOriginal) {
  successor_.lineage.stopped_for = kOld;
  model::EnsembleSummary later = SuccessorOf(2, 2);
  later.voters = 2;
  EXPECT_EQ(JudgeRival(successor_, {.is_member = true}, later), kStop);
}

TEST_F(RivalryTest, OfAnyTwoSuccessorsOfOneEnsembleExactlyOneGoesOn) {
  base::Rng rng(1);
  const auto draw = [&] {
    model::EnsembleSummary one = SuccessorOf(rng.Between(1, 3), rng.Next());
    one.lineage.predecessors[0].given_up = At(3, rng.Between(49, 51));
    one.voters = rng.Between(1, 3);
    one.has_writes = rng.Chance(500);
    return one;
  };
  for (int i = 0; i < 1'000; ++i) {
    const model::EnsembleSummary a = draw();
    const model::EnsembleSummary b = draw();
    EXPECT_NE(JudgeRival(a, {.is_member = true}, b) == kGoOn,
              JudgeRival(b, {.is_member = true}, a) == kGoOn);
  }
}

TEST_F(RivalryTest, RemovedMembersAreCalledOnlyIfTheyCouldServe) {
  model::Membership members = Three();
  members.members.pop_back();
  EXPECT_THAT(AddressesToWarn(successor_.lineage, members), testing::IsEmpty());
  members.members.pop_back();
  EXPECT_THAT(AddressesToWarn(successor_.lineage, members),
              testing::ElementsAre("host2:1", "host3:1"));
  successor_.lineage.predecessors[0].members.members[1].peer_address.clear();
  EXPECT_THAT(AddressesToWarn(successor_.lineage, members), testing::IsEmpty());
}

}  // namespace
}  // namespace pando::lifecycle
