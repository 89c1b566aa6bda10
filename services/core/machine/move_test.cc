// What a machine does differently once its data has come from ZooKeeper.
#include "codec/move.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <utility>

#include "acl/digest.h"
#include "acl/session_password.h"
#include "machine/first_revision.h"
#include "machine/testing/machine_fixture.h"
#include "model/machine_version.h"
#include "model/sequence.h"

namespace pando::machine {
namespace {

using model::Reason;

class MoveTest : public MachineFixture {
 protected:
  MoveTest() { Do(model::SetMachineVersion{model::kMoveVersion}); }

  // Makes all that has been written so far ZooKeeper's data, and restores it.
  void Move(model::Move move = {}) {
    move.last_zxid = model::Revision(revision_);
    records_[codec::ScalarKey(codec::kMoveScalar)] = codec::EncodeMove(move);
    std::destroy_at(&machine_);
    std::construct_at(&machine_);
    uint64_t digest = 0;
    for (const auto& [key, value] : records_) {
      ASSERT_TRUE(machine_.Load(key, value).ok());
      digest += codec::RecordDigest(key, value);
    }
    ASSERT_TRUE(machine_.FinishLoad(move.last_zxid, digest).ok());
    Restore();
  }
  void Restore() { Check(machine_.ResetForNewEnsemble(model::Revision(revision_ += 100), 1)); }
  // Returns the name of a ZooKeeper client's next sequential node, or the error.
  std::string Next(const std::string& prefix) {
    const Reason reason = Create(prefix, "", {.sequential = true, .sequence_is_int32 = true});
    return reason == Reason::kOk ? created_ : model::ReasonName(reason);
  }
  void SetQuota(const std::string& top, int nodes) {
    Create("/zookeeper/quota" + top + "/zookeeper_limits",
           "count=-1,bytes=-1=;countHardLimit=" + std::to_string(nodes), {.create_parents = true});
  }
  bool OpensWithDerivedToken(model::Protocol protocol) {
    const auto opened = std::get<model::SessionResult>(
        Do(model::OpenSession{10'000, std::string(32, 't'), protocol}).result);
    EXPECT_EQ(machine_.FindSession(opened.session)->record.token_hash,
              opened.derived_token ? acl::Sha256(acl::SessionPassword(opened.session.value()))
                                   : std::string(32, 't'));
    return opened.derived_token;
  }
};

TEST_F(MoveTest, LacksOnlyTheZxidsBeforeItsFirstRestore) {
  const model::Revision last(revision_);
  Move();
  Restore();
  EXPECT_FALSE(machine_.move()->Lacks(last));
  EXPECT_TRUE(machine_.move()->Lacks(last + 1));
  EXPECT_TRUE(machine_.move()->Lacks(last + 99));
  EXPECT_FALSE(machine_.move()->Lacks(last + 100));
}

TEST_F(MoveTest, RestoresFollowTheClockAlsoAboveAHighZxid) {
  revision_ = uint64_t{1} << 60;
  Create("/old", "");
  Move();
  const base::WallTime now{1'800'000'000'000};
  const model::Revision first = FirstRevisionOfRestore(machine_, {}, now);
  EXPECT_GT(first, machine_.applied());
  EXPECT_EQ(FirstRevisionOfRestore(machine_, first + 5, {now.ms + 1}), first + 1'000);
}

TEST_F(MoveTest, ZooKeeperClientsGetDerivedPasswordsUntilItIsFinal) {
  EXPECT_FALSE(OpensWithDerivedToken(model::Protocol::kZooKeeper));
  Move({.reversible = true});
  EXPECT_TRUE(OpensWithDerivedToken(model::Protocol::kZooKeeper));
  EXPECT_FALSE(OpensWithDerivedToken(model::Protocol::kGrpc));
  Do(model::FinalizeMove{});
  EXPECT_FALSE(OpensWithDerivedToken(model::Protocol::kZooKeeper));
}

TEST_F(MoveTest, QuotasStayUnenforcedUntilTheOperatorSaysOtherwise) {
  Create("/jobs");
  SetQuota("/jobs", 1);
  EXPECT_TRUE(Do(model::Create{.path = "/jobs/a"}).error.by_quota_node);
  Move();
  EXPECT_EQ(Create("/jobs/a"), Reason::kOk);
  Do(model::FinalizeMove{});
  EXPECT_EQ(Create("/jobs/b"), Reason::kOk);
  Do(model::FinalizeMove{.enforce_quotas = true});
  EXPECT_EQ(Create("/jobs/c"), Reason::kQuotaExceeded);
}

TEST_F(MoveTest, WithEnforceQuotaOnlyTheNearestQuotaCounts) {
  Create("/a/b", "", {.create_parents = true});
  SetQuota("/a", 2);
  SetQuota("/a/b", 2);
  Move({.quotas = model::Move::Quotas::kNearest});
  EXPECT_EQ(Create("/a/x"), Reason::kQuotaExceeded);
  EXPECT_EQ(Create("/a/b/x"), Reason::kOk);
  EXPECT_EQ(Create("/a/b/y"), Reason::kQuotaExceeded);
}

TEST_F(MoveTest, AWrappedCounterGoesOnThroughZero) {
  Create("/q", "", {.creates_min = uint32_t{0xffff'fffe}});
  Move();
  EXPECT_EQ(Next("/q/n"), "/q/n-000000002");
  EXPECT_EQ(Next("/q/n"), "/q/n-000000001");
  EXPECT_EQ(Next("/q/n"), "/q/n0000000000");
}

TEST_F(MoveTest, OnlyZooKeepersOwnNodesRepeatTheirLastNumber) {
  Create("/old", "", {.creates_min = model::kSequenceInt32Max});
  Move();
  EXPECT_EQ(Next("/old/a"), "/old/a2147483647");
  EXPECT_EQ(Next("/old/b"), "/old/b2147483647");
  EXPECT_EQ(Next("/old/b"), "NODE_EXISTS");
  EXPECT_EQ(StatOf("/old").children_count, 2);
  Create("/new", "", {.creates_min = model::kSequenceInt32Max});
  EXPECT_EQ(Next("/new/a"), "/new/a2147483647");
  EXPECT_EQ(Next("/new/b"), "QUOTA_EXCEEDED");
}

TEST_F(MoveTest, ANodeIsListedFromThreeQuartersOfItsNumbersUntilItIsDeleted) {
  Create("/q", "", {.creates_min = model::kSequenceHighMin - 1});
  Do(model::Transaction{.then_operations = {model::Create{.path = "/q/a"}, model::Check{"/gone"}}});
  EXPECT_THAT(machine_.HighSequences(), testing::IsEmpty());
  Create("/q/a");
  EXPECT_THAT(machine_.HighSequences(),
              testing::ElementsAre(model::HighSequence{"/q", model::kSequenceHighMin}));
  Delete("/q", {}, /*recursive=*/true);
  EXPECT_EQ(machine_.counts().high_sequence, 0u);
}

TEST_F(MoveTest, TheHighestSequencesAreListed) {
  for (int64_t i = 0; i <= int64_t{model::kHighSequencesListedMax}; ++i) {
    Create("/q" + std::to_string(i), "", {.creates_min = model::kSequenceHighMin + i});
  }
  EXPECT_EQ(machine_.HighSequences().size(), model::kHighSequencesListedMax);
  EXPECT_EQ(machine_.HighSequences().back().path, "/q1");
}

}  // namespace
}  // namespace pando::machine
