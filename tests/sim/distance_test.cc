// Servers that are far apart, or connected by narrow links.
#include <algorithm>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "gtest/gtest.h"
#include "sim/testing/small_ensemble.h"

namespace pando::sim {
namespace {

// The parameters are the number of servers, and the round trip between them in milliseconds.
class FarApartTest : public EnsembleTest,
                     public testing::WithParamInterface<std::tuple<uint64_t, int>> {};

TEST_P(FarApartTest, AKilledLeaderCostsOneTermAndAFewRoundTrips) {
  const auto [size, round_trip_ms] = GetParam();
  const base::Duration one_way = milliseconds(round_trip_ms) / 2;
  network_.SetFaults({.delay_min = one_way, .delay_max = one_way + milliseconds(1)});
  Make(size);
  StartAll();
  std::vector<uint64_t> terms;
  for (int kill = 0; kill < 40; ++kill) {
    schedule_.RunFor(seconds(3));
    const uint64_t leader = Leader();
    const uint64_t survivor = leader % size + 1;
    const model::Term before = ReplicaOf(leader).raft().term();
    const base::Instant killed = schedule_.now();
    servers_.at(leader)->Kill();
    ASSERT_TRUE(Write(survivor, "x")->ok());
    // The break, the pre-vote, the vote, the heartbeat, the forwarding and two commits.
    EXPECT_LT(schedule_.now() - killed, 18 * one_way + milliseconds(100));
    terms.push_back(ReplicaOf(survivor).raft().term() - before);
    Start(leader);
  }
  std::sort(terms.begin(), terms.end());
  EXPECT_EQ(terms[terms.size() * 9 / 10], 1u);
  EXPECT_LE(terms.back(), 2u);
}
INSTANTIATE_TEST_SUITE_P(SizesAndDistances, FarApartTest,
                         testing::Combine(testing::Values(3, 5), testing::Values(1, 20, 100)));

TEST_F(EnsembleTest, ALargeWriteCrossesANarrowLinkOnceAndCostsNoTerm) {
  constexpr uint64_t kBytes = 1'000'000;
  options_.stall_timeout = seconds(60);
  StartThree();
  const model::Term term = ReplicaOf(leader_).raft().term();
  const model::SessionId session = OpenSession(follower_);
  network_.SetFaults({.bulk_bytes_per_second = kBytes / 8});
  const uint64_t before = network_.totals().bulk_bytes;
  const model::Revision applied = ReplicaOf(follower_).machine().applied();
  Ask(leader_, {.body = model::Command{.body = model::Set{"/", std::string(kBytes, 'x')}}});
  for (int i = 0; i < 10; ++i) {
    schedule_.RunFor(seconds(1));
    ASSERT_TRUE(KeepAlive(follower_, session)->ok());
  }
  EXPECT_GT(ReplicaOf(follower_).machine().applied(), applied);
  EXPECT_EQ(ReplicaOf(follower_).raft().term(), term);
  EXPECT_LT(network_.totals().bulk_bytes - before, 3 * kBytes);
}

TEST_F(EnsembleTest, AForwardedWriteIsNotRepeatedWhileItWaitsForANarrowLink) {
  constexpr uint64_t kBytes = 1'000'000;
  StartThree();
  network_.SetFaults({.bulk_bytes_per_second = kBytes / 8});
  const uint64_t before = network_.totals().bulk_bytes;
  Ask(follower_, {.body = model::Command{.body = model::Set{"/", std::string(kBytes, 'x')}}});
  schedule_.RunFor(seconds(7));
  EXPECT_LT(network_.totals().bulk_bytes - before, 2 * kBytes);
}

}  // namespace
}  // namespace pando::sim
