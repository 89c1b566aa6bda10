#include "raft/progress.h"

#include <chrono>

#include "gtest/gtest.h"
#include "model/limits.h"

namespace pando::raft {
namespace {

using model::Revision;
using State = Progress::State;

constexpr model::Term kBefore{1};

Progress::Position At(uint64_t index) { return {Revision(index), model::Term(2)}; }

Progress Replicating(uint64_t match) {
  Progress progress(Revision(match + 1));
  progress.Acknowledged(Revision(match));
  return progress;
}

TEST(Progress, SendsOneProbeUntilAcknowledged) {
  Progress progress(Revision(10));
  ASSERT_TRUE(progress.MaySend());
  progress.Sent(kBefore, At(12), 100, 1);
  EXPECT_FALSE(progress.MaySend());
  EXPECT_EQ(progress.next(), Revision(10));
  EXPECT_TRUE(progress.Acknowledged(Revision(12)));
  EXPECT_EQ(progress.state(), State::kReplicate);
  EXPECT_EQ(progress.match(), Revision(12));
  EXPECT_EQ(progress.next(), Revision(13));
}

// The follower may acknowledge earlier entries while it still writes those of the probe.
TEST(Progress, DoesNotResendProbeEntries) {
  Progress progress(Revision(10));
  progress.Sent(kBefore, At(12), model::kInFlightBytesMax, 1);
  EXPECT_TRUE(progress.Acknowledged(Revision(9)));
  EXPECT_EQ(progress.state(), State::kReplicate);
  EXPECT_EQ(progress.next(), Revision(13));
  EXPECT_FALSE(progress.MaySend());
  EXPECT_TRUE(progress.Acknowledged(Revision(12)));
  EXPECT_TRUE(progress.MaySend());
}

TEST(Progress, OlderAcknowledgementDoesNotCoverProbe) {
  Progress progress(Revision(10));
  progress.Sent(kBefore, At(12), 100, 1);
  EXPECT_TRUE(progress.Acknowledged(Revision(5)));
  EXPECT_EQ(progress.next(), Revision(6));
  progress.Refused(Revision(9), Revision(5));  // the reply to the probe
  EXPECT_EQ(progress.next(), Revision(6));
}

TEST(Progress, RepeatsProbeWithoutEntriesAfterLaterRound) {
  Progress progress(Revision(10));
  progress.Sent(kBefore, At(12), 100, 3);
  // A reply to a round that was sent before the probe.
  EXPECT_FALSE(progress.HeartbeatAcknowledged(3, Revision()));
  EXPECT_EQ(progress.HeartbeatAcknowledged(4, Revision()),
            (Progress::Position{Revision(9), kBefore}));
  EXPECT_FALSE(progress.MaySend());
}

TEST(Progress, PipelinesUpToMessageLimit) {
  Progress progress = Replicating(0);
  uint64_t last = 0;
  for (size_t i = 0; i < model::kInFlightMessagesMax; ++i) {
    ASSERT_TRUE(progress.MaySend()) << i;
    progress.Sent(kBefore, At(++last), 1, 1);
  }
  EXPECT_FALSE(progress.MaySend());
  progress.Acknowledged(Revision(1));
  EXPECT_TRUE(progress.MaySend());
  progress.Sent(kBefore, At(++last), 1, 1);
  EXPECT_FALSE(progress.MaySend());
  progress.Acknowledged(Revision(last));  // one acknowledgement for all
  for (size_t i = 0; i < model::kInFlightMessagesMax; ++i) progress.Sent(kBefore, At(++last), 1, 1);
  EXPECT_FALSE(progress.MaySend());
}

TEST(Progress, PipelinesUpToByteLimit) {
  Progress progress = Replicating(0);
  progress.Sent(kBefore, At(1), model::kInFlightBytesMax - 1, 1);
  ASSERT_TRUE(progress.MaySend());
  progress.Sent(kBefore, At(2), 1, 1);
  EXPECT_FALSE(progress.MaySend());
  progress.Acknowledged(Revision(1));
  EXPECT_TRUE(progress.MaySend());
}

TEST(Progress, EmptyMessagesDoNotCountTowardLimits) {
  Progress progress = Replicating(5);
  for (size_t i = 0; i < 2 * model::kInFlightMessagesMax; ++i) progress.Sent(kBefore, At(5), 0, 1);
  EXPECT_TRUE(progress.MaySend());
}

struct Refusal {
  const char* what;
  uint64_t match, previous, hint, next;
};

TEST(Progress, RefusalMovesNextToHint) {
  const Refusal cases[] = {
      {"follows the hint", 0, 9, 4, 5},
      {"never goes below the match", 6, 9, 4, 7},
      {"goes below the refused entry", 0, 9, 9, 9},
      {"ignores an old refusal", 9, 9, 4, 10},
  };
  for (const Refusal& c : cases) {
    Progress progress = Replicating(c.match);
    if (c.match < 9) progress.Sent(kBefore, At(12), 10, 1);
    progress.Refused(Revision(c.previous), Revision(c.hint));
    EXPECT_EQ(progress.next(), Revision(c.next)) << c.what;
  }
}

TEST(Progress, RepeatedRefusalMovesProbeOnce) {
  Progress progress(Revision(10));
  progress.Sent(kBefore, At(9), 0, 1);
  progress.Refused(Revision(9), Revision(5));
  progress.Sent(kBefore, At(5), 0, 1);
  progress.Refused(Revision(9), Revision(5));
  EXPECT_EQ(progress.next(), Revision(6));
  EXPECT_FALSE(progress.MaySend());
}

TEST(Progress, ResendsMissingEntriesOnlyOnceTheyAreKnownToBeLost) {
  Progress progress = Replicating(5);
  progress.Sent(kBefore, At(8), 100, 2);
  EXPECT_FALSE(progress.HeartbeatAcknowledged(2, Revision(5)));
  EXPECT_FALSE(progress.HeartbeatAcknowledged(3, Revision(8)));  // received, but not on disk yet
  EXPECT_EQ(progress.HeartbeatAcknowledged(4, Revision(7)), At(8));
  EXPECT_EQ(progress.next(), Revision(9));
  progress.Refused(Revision(8), Revision(7));
  EXPECT_EQ(progress.state(), State::kProbe);
  EXPECT_EQ(progress.next(), Revision(8));
}

TEST(Progress, WaitsForSnapshotUntilMatchAdvances) {
  Progress progress = Replicating(5);
  progress.WaitForSnapshot();
  EXPECT_FALSE(progress.MaySend());
  progress.Acknowledged(Revision(5));
  progress.Refused(Revision(9), Revision(7));
  EXPECT_FALSE(progress.HeartbeatAcknowledged(99, Revision(5)));
  EXPECT_EQ(progress.state(), State::kSnapshot);
  progress.Acknowledged(Revision(20));
  EXPECT_EQ(progress.state(), State::kProbe);
  EXPECT_EQ(progress.next(), Revision(21));
}

TEST(Progress, OlderAcknowledgementDoesNotLowerMatch) {
  Progress progress = Replicating(9);
  progress.Sent(kBefore, At(12), 100, 1);
  EXPECT_FALSE(progress.Acknowledged(Revision(3)));
  EXPECT_EQ(progress.match(), Revision(9));
  EXPECT_EQ(progress.next(), Revision(13));
}

TEST(Progress, RestartClearsInFlightButKeepsMatch) {
  Progress progress = Replicating(9);
  for (size_t i = 0; i < model::kInFlightMessagesMax; ++i) progress.Sent(kBefore, At(10 + i), 1, 1);
  progress.Restart(Revision(500));
  EXPECT_TRUE(progress.MaySend());
  EXPECT_EQ(progress.match(), Revision(9));
  EXPECT_EQ(progress.next(), Revision(500));
  progress.Sent(kBefore, At(499), 0, 1);
  progress.Acknowledged(Revision(9));
  EXPECT_EQ(progress.state(), State::kReplicate);
  EXPECT_TRUE(progress.MaySend());
}

TEST(Progress, HeartbeatReplyRevealsInstalledSnapshot) {
  Progress progress = Replicating(5);
  progress.WaitForSnapshot();
  // Not because of this snapshot, which is still being sent.
  EXPECT_FALSE(progress.HeartbeatAcknowledged(98, Revision(20)));
  EXPECT_EQ(progress.state(), State::kSnapshot);
  progress.SnapshotSent(base::Instant{std::chrono::seconds(60)});
  EXPECT_FALSE(progress.HeartbeatAcknowledged(99, Revision(20)));
  EXPECT_EQ(progress.state(), State::kProbe);
  EXPECT_EQ(progress.next(), Revision(21));
}

}  // namespace
}  // namespace pando::raft
