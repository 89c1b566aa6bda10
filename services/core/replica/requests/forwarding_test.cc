#include "replica/requests/forwarding.h"

#include <chrono>
#include <memory>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "replica/testing/part_fixture.h"

namespace pando::replica {
namespace {

class ForwardingTest : public PartTest {
 protected:
  struct Caller : io::ReplySink {
    void Deliver(std::vector<io::Completion>) override {}
  };

  ForwardingTest() : PartTest(3) { Follow(2); }

  model::Command Add(base::Instant deadline = base::kNever) {
    PendingCommand pending;
    pending.command.body = model::Set{"/", "x"};
    pending.responder = ctx_->lanes.Expect(std::make_shared<Caller>(), 0, {});
    pending.deadline = deadline;
    return forwarding_.pending().Add(std::move(pending))->command;
  }
  // Returns the number of commands that go to the leader after `time` has passed.
  size_t SentAfter(base::Duration time) {
    Pass(time);
    forwarding_.Send();
    size_t commands = 0;
    for (const io::Forward& forward : TakeSent<io::Forward>()) commands += forward.commands.size();
    return commands;
  }

  Forwarding forwarding_{*ctx_};
};

TEST_F(ForwardingTest, RepeatsCommandsAtGrowingIntervalsUntilTheyAreApplied) {
  const model::Command first = Add();
  Add();
  EXPECT_EQ(SentAfter({}), 2u);
  EXPECT_EQ(SentAfter(std::chrono::milliseconds(999)), 0u);
  EXPECT_EQ(SentAfter(std::chrono::milliseconds(1)), 2u);
  EXPECT_EQ(SentAfter(std::chrono::seconds(1)), 0u);
  forwarding_.OnApplied(first, {});
  EXPECT_EQ(ctx_->lanes.outstanding(), 1u);
  EXPECT_EQ(SentAfter(std::chrono::seconds(1)), 1u);
}

TEST_F(ForwardingTest, NextLeaderGetsThemAtOnce) {
  Add();
  EXPECT_EQ(SentAfter({}), 1u);
  forwarding_.OnRoleChange();
  EXPECT_EQ(SentAfter({}), 1u);
}

TEST_F(ForwardingTest, OnlyAnExpiredCommandThatWasSentMayBeApplied) {
  Add(ctx_->now());
  SentAfter({});
  Add(ctx_->now());
  forwarding_.RefuseExpired();
  const std::vector<io::Egress::Batch> batches = ctx_->lanes.TakeBatches();
  ASSERT_EQ(batches.size(), 2u);
  EXPECT_TRUE(batches[0].completions.at(0).reply.error.maybe_applied);
  EXPECT_FALSE(batches[1].completions.at(0).reply.error.maybe_applied);
  EXPECT_EQ(forwarding_.pending().size(), 2u) << "their numbers must be used up";
}

TEST_F(ForwardingTest, StopsIfACommandOfThisSourceCameFromElsewhere) {
  model::Command command = Add();
  ++command.number;
  forwarding_.OnApplied(command, {});
  EXPECT_NE(stop_reason_.find("copy of this data directory"), std::string::npos);
}

}  // namespace
}  // namespace pando::replica
