// What a new leader must handle correctly from before its term.
#include <chrono>
#include <memory>
#include <optional>
#include <utility>

#include "gtest/gtest.h"
#include "sim/testing/small_ensemble.h"

namespace pando::sim {
namespace {

io::Request Set(const std::string& data) {
  io::Request request;
  request.body = model::Command{.body = model::Set{"/", data}};
  return request;
}

// Receives a snapshot from one server's store and passes it to another's.
class SnapshotPipe : public io::ScanSink {
 public:
  explicit SnapshotPipe(SimStore* to) : to_(to) {}
  void Begin(const io::StateMark& mark) override { receiver_ = *to_->Receive(mark); }
  io::TakeResult Take(model::Revision, const std::vector<model::RecordWrite>& records) override {
    EXPECT_TRUE(receiver_->Take(records).ok());
    return io::TakeResult::kAccepted;
  }
  void Finish(model::Revision, absl::Status status) override {
    EXPECT_TRUE(status.ok());
    EXPECT_TRUE(receiver_->Finish().ok());
    receiver_.reset();
    done_ = true;
  }
  bool done() const { return done_; }

 private:
  SimStore* const to_;
  std::unique_ptr<io::SnapshotReceiver> receiver_;
  bool done_ = false;
};

class NewLeaderTest : public EnsembleTest {};

// A leader that steps down drops a follower's write, is elected again, and receives the follower's
// next write before the follower repeats the first. If it took that for the follower's oldest, the
// machine would refuse this write and all later ones.
class Reelection : public EnsembleTest {
 public:
  void TestBody() override {}
  // Returns false if another server was elected.
  bool Run(base::Duration offset) {
    StartThree();
    schedule_.RunFor(offset);
    const ServerId leader(leader_);
    network_.Block(ServerId(follower_), leader);
    network_.Block(ServerId(other_), leader);
    if (!Until([&] { return !Leads(leader_); })) return false;
    network_.UnblockAll();
    schedule_.RunFor(milliseconds(2));
    const auto dropped = Ask(follower_, Set("dropped"));
    schedule_.RunFor(milliseconds(3));
    if (ReplicaOf(follower_).raft().leader() != leader) return false;
    network_.Block(ServerId(follower_), leader);  // delays the next write
    network_.Block(leader, ServerId(follower_));
    const auto next = Ask(follower_, Set("next"));
    Until([&] { return Leads(leader_) || Leads(follower_) || Leads(other_); });
    if (!Leads(leader_)) return false;
    schedule_.RunFor(milliseconds(2));
    network_.Unblock(ServerId(follower_), leader);
    schedule_.RunFor(milliseconds(2));
    network_.UnblockAll();
    schedule_.RunFor(seconds(10));
    EXPECT_TRUE(*dropped && (*dropped)->ok());
    EXPECT_TRUE(*next && (*next)->ok());
    return true;
  }

 private:
  bool Leads(uint64_t id) { return ReplicaOf(id).raft().role() == raft::Role::kLeader; }
  template <class Condition>
  bool Until(Condition condition) {
    const base::Instant end = schedule_.now() + seconds(3);
    while (!condition()) {
      if (!schedule_.Step(end)) return false;
    }
    return true;
  }
};

TEST(ReelectionTest, ForwardsOldestWriteFirst) {
  int reelections = 0;
  for (int offset = 0; offset < 700 && reelections < 3; offset += 7) {
    reelections += Reelection().Run(milliseconds(offset));
  }
  EXPECT_EQ(reelections, 3);
}

// The follower has the complete log and lacks only the applied state, so it may lead before its
// snapshot is installed. The snapshot then has sessions that it had not heard of.
TEST_F(NewLeaderTest, ExpiresSessionsFromInstalledSnapshot) {
  StartThree();
  SimServer& follower = *servers_.at(follower_);
  follower.SetDiskDelay(milliseconds(400));
  schedule_.RunFor(milliseconds(50));
  const model::SessionId session = OpenSession(leader_);
  const auto pipe = std::make_shared<SnapshotPipe>(follower.store());
  servers_.at(leader_)->store()->StartScan({.ranges = {}, .sink = pipe, .for_member = true});
  while (!pipe->done()) schedule_.Step(schedule_.now() + seconds(1));
  ASSERT_LT(ReplicaOf(follower_).machine().applied().value(), session.value());
  schedule_.RunFor(milliseconds(1));
  follower.store()->SetFull(true);  // the installation takes until there is room
  follower.SetDiskDelay(milliseconds(1));
  Administer(leader_, io::TransferLeadership{ServerId(follower_)});
  ASSERT_EQ(Leader(), follower_);
  follower.store()->SetFull(false);
  schedule_.RunFor(seconds(1));
  ASSERT_TRUE(HasReported(follower_, "installed a snapshot"));
  EXPECT_TRUE(KeepAlive(follower_, session)->ok());
  schedule_.RunFor(seconds(10));
  EXPECT_EQ(ReplicaOf(follower_).machine().FindSession(session), nullptr);
}

TEST_F(NewLeaderTest, DoesNotAppendLargeWritesThatItsLogHasAlready) {
  StartThree();
  servers_.at(other_)->Kill();
  const raft::Raft& raft = ReplicaOf(leader_).raft();
  const model::Revision before = raft.last_index();
  const model::Term term = raft.term();
  network_.Block(ServerId(leader_), ServerId(follower_));
  const std::string large(1'000'000, 'x');
  const auto answers = {Ask(leader_, Set(large)), Ask(follower_, Set(large)),
                        Ask(follower_, Set(large))};
  schedule_.RunFor(milliseconds(900));
  ASSERT_EQ(raft.last_index(), before + answers.size());
  network_.UnblockAll();
  schedule_.RunFor(seconds(3));
  for (const auto& answer : answers) EXPECT_TRUE(*answer && (*answer)->ok());
  ASSERT_EQ(raft.term(), term + 1);
  EXPECT_EQ(raft.last_index(), before + answers.size() + 1) << "a term begins with one entry";
}

TEST_F(NewLeaderTest, GetsLargeWritesThatWereLostWithTheOldLeader) {
  StartThree();
  CutOff(leader_);
  const std::string large(1'000'000, 'x');
  const auto answers = {Ask(follower_, Set(large)), Ask(follower_, Set(large)),
                        Ask(other_, Set(large)), Ask(other_, Set(large))};
  schedule_.RunFor(milliseconds(10));
  servers_.at(leader_)->Kill();
  schedule_.RunFor(milliseconds(900));
  for (const auto& answer : answers) EXPECT_TRUE(*answer && (*answer)->ok());
}

// The ensemble's time never goes back, but it goes on.
TEST_F(NewLeaderTest, DeletesTtlNodesAfterClockMovesBack) {
  StartThree();
  servers_.at(leader_)->MoveWallClock(std::chrono::hours(24));
  ASSERT_TRUE(Write(leader_, "a day ahead")->ok());
  servers_.at(leader_)->MoveWallClock(-std::chrono::hours(24));
  io::Request create;
  create.body = model::Command{
      .body = model::Create{.path = "/short", .kind = model::NodeKind::kTtl, .ttl_ms = 1'000}};
  ASSERT_TRUE(Call(leader_, std::move(create))->ok());
  ASSERT_TRUE(ReplicaOf(leader_).machine().Has("/short"));
  schedule_.RunFor(seconds(5));
  EXPECT_FALSE(ReplicaOf(leader_).machine().Has("/short"));
}

}  // namespace
}  // namespace pando::sim
