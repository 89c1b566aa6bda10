// Tests what holders believe, and which tokens are given out, when an ensemble is restored.
#include <cstdint>
#include <memory>
#include <vector>

#include "model/machine_version.h"
#include "sim/lock_client.h"
#include "sim/testing/small_ensemble.h"

namespace pando::sim {
namespace {

class RestoreTest : public EnsembleTest {
 protected:
  RestoreTest() {
    context_.schedule = &schedule_;
    context_.pick = [this] { return servers_.at(rng_.Between(1, 3)).get(); };
  }

  static base::WallTime AfterBackup(int64_t age_s) { return {1'800'000'000'000 + age_s * 1'000}; }
  // Starts a client that keeps the lock once it has it.
  void StartHolder() {
    const LockClient::Habits habits{.session_timeout = seconds(30),
                                    .holds_for_min = seconds(600),
                                    .holds_for_max = seconds(600)};
    clients_.push_back(std::make_shared<LockClient>(&context_, base::Rng(rng_.Next()), habits));
    clients_.back()->Start();
  }
  // Stops the servers and restores each, at the given number of seconds after the backup.
  void RestoreAll(const SimServer::Image& backup, const std::vector<int>& ages_s) {
    for (const auto& [id, server] : servers_) {
      if (server->running()) server->Kill();
      server->Restore(backup, AfterBackup(ages_s[id - 1]));
    }
  }
  // Returns the revision of a write to the ensemble, once all servers have applied it.
  model::Revision WriteToAll() {
    schedule_.RunFor(seconds(10));
    const std::optional<Reply> reply = Write(Leader(), "new");
    EXPECT_TRUE(reply && reply->ok());
    schedule_.RunFor(seconds(1));
    for (const auto& [id, server] : servers_) {
      EXPECT_EQ(ReplicaOf(id).machine().applied(), reply->revision) << "server " << id;
      EXPECT_EQ(server->gauges().not_serving, "") << "server " << id;
    }
    return reply->revision;
  }
  bool AnyHasRepairedItself() {
    return HasReported(1, "aside") || HasReported(2, "aside") || HasReported(3, "aside");
  }

  base::Rng rng_{7};
  ClientContext context_;
  std::vector<std::shared_ptr<LockClient>> clients_;
};

// A holder learns of the restore with its next heartbeat, and it sends one at least every 600 ms.
TEST_F(RestoreTest, HolderStopsBelievingOnceItReachesTheRestoredEnsemble) {
  StartThree();
  StartHolder();
  schedule_.RunFor(seconds(3));
  ASSERT_TRUE(clients_[0]->BelievesItHolds());
  RestoreAll(servers_.at(leader_)->TakeImage(), {1, 1, 1});
  StartAll();
  StartHolder();
  const model::SessionId old_session = clients_[0]->claim().session;
  while (!ReplicaOf(1).machine().cluster() && schedule_.Step(base::Instant{seconds(20)})) continue;
  schedule_.RunFor(milliseconds(700));
  EXPECT_NE(clients_[0]->claim().session, old_session);
  while (schedule_.Step(base::Instant{seconds(40)})) CheckOneHolder(clients_);
  EXPECT_EQ(clients_[0]->grants() + clients_[1]->grants(), 2U);
}

TEST_F(RestoreTest, SecondRestoreOfABackupBeginsAboveTheFirst) {
  StartThree();
  const SimServer::Image backup = servers_.at(leader_)->TakeImage();
  model::Revision last;
  // Each server in turn is the last one to be restored.
  for (const std::vector<int>& ages_s : {std::vector{10, 11, 12}, {31, 32, 30}, {52, 50, 51}}) {
    RestoreAll(backup, ages_s);
    StartAll();
    const model::Revision revision = WriteToAll();
    EXPECT_GT(revision, last + 1'000'000);
    last = revision;
  }
  EXPECT_FALSE(AnyHasRepairedItself());
}

TEST_F(RestoreTest, FirstLeaderWaitsForTheServerThatWasRestoredLast) {
  StartThree();
  RestoreAll(servers_.at(leader_)->TakeImage(), {10, 11, 12});
  StartAll();
  reported_.clear();
  while (!HasReported(1, "is formed") || !HasReported(2, "is formed")) {
    ASSERT_TRUE(schedule_.Step(base::Instant{seconds(20)}));
  }
  schedule_.RunFor(milliseconds(20));  // The servers write that to their disks.
  for (const auto& [id, server] : servers_) server->Kill();
  Start(1);
  Start(2);
  EXPECT_EQ(Leader(), 0U);
  EXPECT_TRUE(HasReported(1, "needs server 3") || HasReported(2, "needs server 3"));
  Start(3);
  WriteToAll();
  EXPECT_FALSE(AnyHasRepairedItself());
}

// This happens on Kubernetes, when a pod loses its volume while the chart still names the backup.
TEST_F(RestoreTest, ServerThatIsRestoredAgainTakesTheStateOfItsEnsemble) {
  StartThree();
  const SimServer::Image backup = servers_.at(leader_)->TakeImage();
  RestoreAll(backup, {10, 11, 12});
  StartAll();
  WriteToAll();
  const uint64_t late = Leader() % 3 + 1;
  servers_.at(late)->Kill();
  servers_.at(late)->Restore(backup, AfterBackup(100));
  Start(late);
  WriteToAll();
}

}  // namespace
}  // namespace pando::sim
