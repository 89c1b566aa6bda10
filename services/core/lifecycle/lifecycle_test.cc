#include "lifecycle/lifecycle.h"

#include <gtest/gtest.h>

#include <chrono>

#include "absl/strings/str_cat.h"
#include "lifecycle/hello.h"

namespace pando::lifecycle {
namespace {

class LifecycleTest : public testing::Test {
 protected:
  using Phase = model::Phase;
  static constexpr model::ClusterId kCluster{0x1234'5678'9abc'def1};

  static model::Membership Servers(uint64_t count) {
    model::Membership list;
    for (uint64_t id = 1; id <= count; ++id) {
      list.members.push_back({.id = model::ServerId(id),
                              .storage = model::StorageId(100 + id),
                              .peer_address = absl::StrCat("host", id, ":1")});
    }
    return list;
  }
  static Flags FlagsOf(uint64_t founders) {
    return {.id = model::ServerId(1),
            .storage = model::StorageId(101),
            .initial_membership = Servers(founders),
            .needs_bootstrap = true,
            .cluster = kCluster};
  }
  static Lifecycle Start(uint64_t founders, const StoredFacts& stored) {
    return {FlagsOf(founders), stored, !stored.members.members.empty()};
  }
};

TEST_F(LifecycleTest, TheFirstPhaseFollowsFromTheFlagsAndTheData) {
  EXPECT_EQ(Start(3, {}).phase(), Phase::kEmpty);
  EXPECT_EQ(Start(0, {}).phase(), Phase::kJoining);
  EXPECT_EQ(Start(3, {.set_aside = kCluster}).phase(), Phase::kRepairing);
  EXPECT_EQ(Start(1, {.term = model::Term(2)}).phase(), Phase::kRepairing);
  EXPECT_EQ(Start(3, {.is_restored = true, .set_aside = kCluster}).phase(), Phase::kRestored);
  EXPECT_EQ(Start(3, {.cluster = kCluster, .members = Servers(3), .set_aside = kCluster}).phase(),
            Phase::kJoining);
}

TEST_F(LifecycleTest, AServerThatHasLostTheDataOfAnEnsembleNeverFormsOne) {
  Lifecycle life = Start(3, {});
  life.On(Event::kDataLost);
  EXPECT_NE(life.forming(), nullptr);
  life.On(Event::kEnsembleFound);
  life.PermitForming(base::kNever);
  EXPECT_FALSE(life.MayForm({}));
  EXPECT_TRUE(life.has_lost_data());
  life.On(Event::kAdmitted);
  life.On(Event::kDataLost);
  EXPECT_EQ(life.phase(), Phase::kMember);
}

TEST_F(LifecycleTest, OneOfSeveralRestoredServersGoesOnAloneOnlyOnACommand) {
  EXPECT_TRUE(Start(1, {.is_restored = true}).MayForm({}));
  EXPECT_TRUE(Start(3, {.is_restored = true, .knows_peers = true}).MayForm({}));
  Lifecycle alone = Start(1, {.is_restored = true, .knows_peers = true});
  EXPECT_FALSE(alone.MayForm({}));
  const base::Instant end{std::chrono::seconds(3)};
  alone.PermitForming(end);
  EXPECT_TRUE(alone.MayForm({}));
  EXPECT_FALSE(alone.MayForm(end));
}

}  // namespace

}  // namespace pando::lifecycle
