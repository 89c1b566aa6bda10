#include "net/trials.h"

#include <gtest/gtest.h>

#include <chrono>
#include <cstdint>
#include <optional>

namespace pando::net {
namespace {

constexpr base::Duration kTrialStep = std::chrono::milliseconds(1);

TEST(Trials, FloodDisplacesOnlyItsOwnAddress) {
  Trials trials(3);
  const base::Instant now;
  EXPECT_EQ(trials.Begin(1, "administrator", now), std::nullopt);
  EXPECT_EQ(trials.Begin(2, "flood", now), std::nullopt);
  EXPECT_EQ(trials.Begin(3, "flood", now), std::nullopt);
  for (uint64_t id = 4; id < 100; ++id) EXPECT_EQ(trials.Begin(id, "flood", now), id - 2);
  EXPECT_TRUE(trials.End(1));
  EXPECT_FALSE(trials.End(2));
}

TEST(Trials, PortPausesUntilTheNextToGoHasHadItsGrace) {
  const ConnectionLimit full(0);
  Trials trials(2);
  const base::Instant start;
  EXPECT_EQ(trials.Begin(1, "a", start), std::nullopt);
  EXPECT_EQ(trials.Pause(full, start), base::Duration(0));
  EXPECT_EQ(trials.Begin(2, "a", start + kTrialStep), std::nullopt);
  EXPECT_EQ(trials.Pause(full, start + kTrialStep), Trials::kGrace - kTrialStep);
  EXPECT_EQ(trials.Pause(full, start + 2 * Trials::kGrace), base::Duration(0));
  EXPECT_TRUE(trials.End(2));
  EXPECT_EQ(trials.Pause(full, start + kTrialStep), base::Duration(0));
}

TEST(Trials, PortWithRoomDoesNotPauseForAnAddressAtItsLimit) {
  const ConnectionLimit port(2, {.per_address = 1});
  const ConnectionLimit::Slot first = port.TryAcquire("flood");
  Trials trials(1);
  const base::Instant now;
  EXPECT_EQ(trials.Begin(1, "flood", now), std::nullopt);
  EXPECT_EQ(trials.Pause(port, now), base::Duration(0));
  const ConnectionLimit::Slot last = port.TryAcquire("other");
  EXPECT_EQ(trials.Pause(port, now), Trials::kGrace);
}

TEST(Trials, TrialEndsAtItsTimeout) {
  Trials trials(2);
  const base::Instant start;
  EXPECT_EQ(trials.Begin(1, "a", start), std::nullopt);
  EXPECT_EQ(trials.TakeExpired(start + Trials::kTimeout - kTrialStep), std::nullopt);
  EXPECT_EQ(trials.TakeExpired(start + Trials::kTimeout), 1u);
  EXPECT_EQ(trials.TakeExpired(start + Trials::kTimeout), std::nullopt);
}

}  // namespace
}  // namespace pando::net
