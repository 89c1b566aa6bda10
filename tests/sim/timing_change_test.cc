// Tests what holders believe while the servers' election timeouts differ.
#include <cstdint>
#include <memory>
#include <vector>

#include "model/machine_version.h"
#include "sim/lock_client.h"
#include "sim/testing/small_ensemble.h"

namespace pando::sim {
namespace {

class TimingChangeTest : public EnsembleTest {
 protected:
  // Starts three servers with a long election timeout, and lowers that of the two followers.
  TimingChangeTest() {
    options_.raft.election_min = seconds(3);
    options_.raft.election_max = seconds(6);
    StartThree();
    for (const uint64_t id : {follower_, other_}) {
      servers_.at(id)->Kill();
      servers_.at(id)->SetTiming({});
      Start(id);
      schedule_.RunFor(seconds(1));
    }
  }

  // Starts a client that reaches only this server, and keeps the lock once it has it.
  void StartHolder(ClientContext* context, uint64_t server) {
    context->schedule = &schedule_;
    context->pick = [this, server] { return servers_.at(server).get(); };
    const LockClient::Habits habits{.holds_for_min = seconds(600), .holds_for_max = seconds(600)};
    clients_.push_back(std::make_shared<LockClient>(context, base::Rng(server), habits));
    clients_.back()->Start();
    schedule_.RunFor(seconds(2));
  }
  void RunWithOneHolder(base::Duration duration) {
    const base::Instant end = schedule_.now() + duration;
    while (schedule_.Step(end)) CheckOneHolder(clients_);
  }

  ClientContext at_leader_;
  ClientContext at_follower_;
  std::vector<std::shared_ptr<LockClient>> clients_;
};

TEST_F(TimingChangeTest, SuccessorWaitsAsLongAsTheDeposedLeaderPromises) {
  ASSERT_EQ(Leader(), leader_);
  StartHolder(&at_leader_, leader_);
  StartHolder(&at_follower_, follower_);
  ASSERT_TRUE(clients_[0]->BelievesItHolds());
  CutOff(leader_);
  RunWithOneHolder(seconds(20));
  EXPECT_TRUE(clients_[1]->BelievesItHolds());
  EXPECT_EQ(ReplicaOf(follower_).machine().lease_grace_ms(), 800U);
}

}  // namespace
}  // namespace pando::sim
