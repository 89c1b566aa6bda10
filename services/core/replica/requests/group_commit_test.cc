#include "replica/requests/group_commit.h"

#include <chrono>

#include "gtest/gtest.h"

namespace pando::replica {
namespace {

class GroupCommitTest : public testing::Test {
 protected:
  void Propose() { group_.Proposed(now_, ++last_); }
  void CommitAfter(base::Duration time) {
    now_ = now_ + time;
    committed_ = last_;
    EXPECT_FALSE(Waits());
  }
  bool Waits(size_t commands = 1, size_t bytes = 1) {
    return group_.Waits(now_, committed_, commands, bytes);
  }

  GroupCommit group_;
  base::Instant now_;
  model::Revision last_;
  model::Revision committed_;
};

TEST_F(GroupCommitTest, SmallBatchesWaitForAQuickCommit) {
  Propose();
  CommitAfter(GroupCommit::kRoundMax);
  Propose();
  EXPECT_TRUE(Waits(GroupCommit::kCommandsMax - 1, GroupCommit::kBytesMax - 1));
  EXPECT_FALSE(Waits(GroupCommit::kCommandsMax, 1));
  EXPECT_FALSE(Waits(1, GroupCommit::kBytesMax));
  now_ = now_ + GroupCommit::kRoundMax;
  EXPECT_FALSE(Waits());
}

TEST_F(GroupCommitTest, NothingWaitsWhileCommitsAreSlow) {
  Propose();
  CommitAfter(2 * GroupCommit::kRoundMax);
  Propose();
  EXPECT_FALSE(Waits());
  // Under load there is always a batch in flight, and commits are measured all the same.
  committed_ = last_;
  Propose();
  EXPECT_TRUE(Waits());
}

}  // namespace
}  // namespace pando::replica
