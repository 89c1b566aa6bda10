#include "frontend/gate.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace pando::frontend {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Pair;
using Eviction = Gate::Eviction;

constexpr base::Duration kMoment = std::chrono::milliseconds(1);

// A port that closes whatever its gate evicts.
struct GatedPort {
  GatedPort(size_t connections_max, const ClientLimits& clients)
      : limit(connections_max, clients) {}

  bool Accept(const std::string& host) {
    ++last;
    return permits.emplace(last, gate.Accept(last, host, now)).first->second.has_slot();
  }
  void Wait(base::Duration time) {
    now = now + time;
    gate.Expire(now);
  }

  ConnectionLimit limit;
  base::Instant now;
  ConnectionId last;
  std::map<ConnectionId, Permit> permits;
  std::vector<std::pair<uint64_t, Eviction>> evicted;
  Gate gate{&limit, Gate::kGrace, [this](ConnectionId id, Eviction why) {
              permits.erase(id);
              evicted.emplace_back(id.value(), why);
            }};
};

TEST(Gate, FloodDisplacesOnlyItsOwnAddress) {
  GatedPort port(0, {.reserve = 1, .provisional = 3});
  port.Accept("administrator");
  for (int i = 0; i < 4; ++i) port.Accept("flood");
  EXPECT_THAT(port.evicted,
              ElementsAre(Pair(2, Eviction::kProvisional), Pair(3, Eviction::kProvisional)));
}

TEST(Gate, FullPortPausesUntilTheNextToGoHasHadItsGrace) {
  GatedPort port(0, {.reserve = 1, .provisional = 2});
  port.Accept("a");
  EXPECT_EQ(port.gate.Pause(port.now), base::Duration(0));
  port.Wait(kMoment);
  port.Accept("a");
  EXPECT_EQ(port.gate.Pause(port.now), Gate::kGrace - kMoment);
  EXPECT_EQ(port.gate.Pause(port.now + Gate::kGrace), base::Duration(0));
  port.gate.EndProvisional(port.last);
  EXPECT_EQ(port.gate.Pause(port.now), base::Duration(0));
}

TEST(Gate, AddressAtItsLimitNeitherPausesThePortNorEvictsOthers) {
  GatedPort port(2, {.per_address = 1, .reserve = 1, .provisional = 1});
  port.Accept("flood");
  port.Wait(Gate::kGrace);
  EXPECT_FALSE(port.Accept("flood"));
  EXPECT_EQ(port.gate.Pause(port.now), base::Duration(0));
  EXPECT_TRUE(port.Accept("other"));
  EXPECT_EQ(port.gate.Pause(port.now), Gate::kGrace);
  EXPECT_THAT(port.evicted, IsEmpty());
}

TEST(Gate, SilentConnectionGivesUpItsSlotAfterItsGrace) {
  GatedPort port(2, {.reserve = 1, .provisional = 4});
  port.Accept("speaks");
  port.gate.EndSilence(port.last);
  port.Accept("silent");
  EXPECT_FALSE(port.Accept("early"));
  port.Wait(Gate::kGrace);
  EXPECT_TRUE(port.Accept("late"));
  EXPECT_THAT(port.evicted, ElementsAre(Pair(2, Eviction::kSlotNeeded)));
}

TEST(Gate, SilentAndProvisionalConnectionsTimeOut) {
  GatedPort port(1, {.reserve = 1, .provisional = 4});
  port.Accept("a");
  port.Accept("b");
  port.Wait(Gate::kTimeout - kMoment);
  EXPECT_THAT(port.evicted, IsEmpty());
  port.Wait(kMoment);
  EXPECT_THAT(port.evicted,
              ElementsAre(Pair(2, Eviction::kProvisional), Pair(1, Eviction::kSilent)));
}

TEST(Gate, PortWithoutReserveKeepsFewConnectionsBrieflyAndNeverPauses) {
  GatedPort port(0, {});
  for (int i = 0; i < 10; ++i) port.Accept("a");
  EXPECT_EQ(port.permits.size(), kOverflowConnectionsMax);
  EXPECT_EQ(port.gate.Pause(port.now), base::Duration(0));
  port.Wait(Gate::kTimeoutWithoutReserve);
  EXPECT_THAT(port.permits, IsEmpty());
}

}  // namespace
}  // namespace pando::frontend
