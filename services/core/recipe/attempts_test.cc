// Tests the attempts of one client, whose steps take effect in any order.
#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "base/rng.h"
#include "gtest/gtest.h"
#include "recipe/holder.h"
#include "recipe/testing/fixture.h"

namespace pando::recipe {
namespace {

class AttemptsTest : public RecipeTest {
 protected:
  std::unique_ptr<Caller> Finished(model::SessionId session, int64_t claim_id = 0) {
    std::unique_ptr<Caller> caller = Call(session, claim_id);
    Run(caller.get());
    return caller;
  }
  // Executes the caller's steps up to its next write, which stays on its way.
  void RunToWrite(Caller* caller) {
    while (!std::holds_alternative<Waiter::Write>(caller->step)) ASSERT_TRUE(Step(caller));
  }
  // Ends the wait of a call, as its deadline does.
  static void EndWait(Caller* caller, bool cancels) {
    caller->waiter.OnTimeout();
    if (cancels) caller->waiter.Cancel();
    if (caller->watch() != nullptr) caller->step = caller->waiter.OnDeleted();
  }
  // Resumes a hold until it waits. Returns how many entries that has added to the log.
  uint64_t WritesToResume(Holder holder) {
    const uint64_t before = revision_;
    Waiter::Step step = holder.Resume();
    while (!std::holds_alternative<Waiter::Watch>(step)) {
      if (const auto* write = std::get_if<Waiter::Write>(&step)) {
        step = holder.OnReply(Do(write->transaction, session_));
      } else if (const auto* read = std::get_if<Waiter::Read>(&step)) {
        step = holder.OnReply(Ask(read->query));
      } else {
        step = holder.OnReply(Renew(session_));
      }
    }
    return revision_ - before;
  }

  const model::SessionId session_ = Open();
};

TEST_F(AttemptsTest, LateJoinLeavesTheLockOfItsRetryAlone) {
  const auto late = Call(session_);
  RunToWrite(late.get());
  EndWait(late.get(), /*cancels=*/true);
  ASSERT_TRUE(Finished(session_)->holds());
  Run(late.get());
  EXPECT_FALSE(Finished(Open())->holds());
}

TEST_F(AttemptsTest, LateJoinLeavesTheWaitingRetryItsPlaceAndItsRightToLeave) {
  ASSERT_TRUE(Finished(Open())->holds());
  const auto late = Call(session_);
  RunToWrite(late.get());
  EndWait(late.get(), /*cancels=*/true);
  const auto retry = Finished(session_);
  Run(late.get());
  EXPECT_EQ(Places().size(), 2U);
  EndWait(retry.get(), /*cancels=*/false);
  Run(retry.get());
  EXPECT_EQ(Places().size(), 1U);
}

TEST_F(AttemptsTest, GrantDefeatsALeaveThatIsUnderWay) {
  for (const int64_t claim_id : {0, 1}) {
    const auto other = Finished(Open());
    const auto retry = Finished(session_, claim_id);
    const auto late = Finished(session_, claim_id);
    EndWait(late.get(), /*cancels=*/false);
    RunToWrite(late.get());
    ASSERT_TRUE(Unlock(other->done()->place.path, other->session).ok());
    Run(retry.get());
    ASSERT_TRUE(retry->holds());
    Run(late.get());
    ASSERT_EQ(Places().size(), 1U);
    ASSERT_TRUE(Unlock(retry->done()->place.path, session_).ok());
  }
}

TEST_F(AttemptsTest, RetryThatTimesOutLeavesThePlaceOfTheLostAttempt) {
  ASSERT_TRUE(Finished(Open())->holds());
  const auto lost = Finished(session_);
  const auto retry = Call(session_);
  retry->waiter.OnTimeout();
  Run(retry.get());
  EXPECT_EQ(retry->done()->error.reason, model::Reason::kTimeout);
  EXPECT_EQ(Places().size(), 1U);
}

TEST_F(AttemptsTest, RetryThatIsCancelledAtItsTurnLeaves) {
  const auto other = Finished(Open());
  const auto lost = Finished(session_);
  const auto retry = Finished(session_);
  ASSERT_TRUE(Unlock(other->done()->place.path, other->session).ok());
  EndWait(retry.get(), /*cancels=*/true);
  Run(retry.get());
  EXPECT_TRUE(Places().empty());
}

TEST_F(AttemptsTest, TimeoutBehindAContenderLeavesTheGrantedPlaceAlone) {
  const std::string contender = std::string(kName) + "/_c_1-lock-0000000001";
  const model::Create create{
      .path = contender, .kind = model::NodeKind::kEphemeral, .create_parents = true};
  ASSERT_TRUE(Do(create, Open()).ok());
  const auto first = Call(session_);
  while (Places().empty()) Step(first.get());
  const auto refused = Call(session_);
  RunToWrite(refused.get());
  Step(refused.get());
  refused->waiter.OnTimeout();
  RunToWrite(refused.get());
  ASSERT_TRUE(Do(model::Delete{contender}).ok());
  Run(first.get());
  ASSERT_TRUE(first->holds());
  Run(refused.get());
  EXPECT_EQ(Places().size(), 1U);
}

TEST_F(AttemptsTest, LateUnlockLeavesTheNextLockAlone) {
  const std::string path = Finished(session_)->done()->place.path;
  for (const bool retry_succeeds : {true, false}) {
    Releaser late_read(path, session_);
    const Releaser::Step read = late_read.Start();
    Releaser late_write(path, session_);
    const Releaser::Step write =
        late_write.OnReply(Ask(std::get<Releaser::Read>(late_write.Start()).query));
    late_read.Cancel();
    late_write.Cancel();
    ASSERT_TRUE(!retry_succeeds || Unlock(path, session_).ok());
    ASSERT_TRUE(Finished(session_)->holds());
    Finish(&late_read, read, session_);
    Finish(&late_write, write, session_);
    EXPECT_EQ(Places().size(), 1U);
  }
}

TEST_F(AttemptsTest, UnlockOutlastsAChangeOfTheData) {
  const std::string path = Finished(session_)->done()->place.path;
  Releaser releaser(path, session_);
  const Releaser::Step write =
      releaser.OnReply(Ask(std::get<Releaser::Read>(releaser.Start()).query));
  ASSERT_TRUE(Do(model::Set{path, "proclaimed"}).ok());
  EXPECT_TRUE(Finish(&releaser, write, session_).ok());
  EXPECT_TRUE(Places().empty());
}

TEST_F(AttemptsTest, ResumedHoldWritesOnlyIfItsPlaceIsMissing) {
  ASSERT_TRUE(Finished(Open())->holds());
  const Claim claim{.session = session_, .id = 1};
  const Holder of_lock(session_, {.path = PlacePath(kName, claim)},
                       Waiter(kName, claim, "", [](const auto& acl) { return acl; }), {});
  EXPECT_EQ(WritesToResume(of_lock), 1U);
  EXPECT_EQ(WritesToResume(of_lock), 0U);

  const model::Create node{.path = "/node", .kind = model::NodeKind::kEphemeral};
  ASSERT_TRUE(Do(node, Open()).ok());
  EXPECT_EQ(WritesToResume(Holder(session_, node, std::nullopt, {})), 0U);
}

// Four attempts of one claim run beside a holder who releases at some point.
TEST_F(AttemptsTest, GrantedPlaceOutlastsAllOtherAttemptsInAnyOrder) {
  int grants = 0;
  for (uint64_t seed = 1; seed <= 3'000; ++seed) {
    SCOPED_TRACE(seed);
    base::Rng rng(seed);
    const model::SessionId other = Open();
    const model::SessionId own = Open();
    const std::string others_place = Finished(other)->done()->place.path;
    std::vector<std::unique_ptr<Caller>> attempts;
    attempts.reserve(4);
    for (int i = 0; i < 4; ++i) attempts.push_back(Call(own, static_cast<int64_t>(seed % 2)));
    model::Revision granted;
    for (int step = 0; step < 80; ++step) {
      Caller* const attempt = attempts[rng.Below(attempts.size())].get();
      if (rng.Chance(50)) {
        ASSERT_TRUE(Unlock(others_place, other).ok());
      }
      if (attempt->done() != nullptr) continue;
      if (rng.Chance(100)) EndWait(attempt, rng.Chance(500));
      Step(attempt);
      if (attempt->holds()) granted = attempt->done()->place.token;
      if (!granted) continue;
      ASSERT_EQ(Places().size(), 1U);
      ASSERT_EQ(Places()[0].token, granted);
    }
    grants += granted ? 1 : 0;
    Do(model::ExpireSessions{{other, own}});
  }
  EXPECT_GT(grants, 1'000);
}

}  // namespace
}  // namespace pando::recipe
