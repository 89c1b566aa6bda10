#include "lifecycle/lifecycle.h"

#include <gtest/gtest.h>

#include <chrono>

#include "absl/strings/str_cat.h"
#include "lifecycle/hello.h"
#include "model/lineage.h"

namespace pando::lifecycle {
namespace {

class LifecycleTest : public testing::Test {
 protected:
  using Phase = model::Phase;
  using Kind = Verdict::Kind;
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
  // This is server 2 with a new data directory, in an ensemble with `origin`.
  static io::PeerHello RestoredHello(uint64_t origin) {
    return {.id = model::ServerId(2),
            .storage = model::StorageId(7),
            .cluster = model::NewClusterId(origin, 99),
            .origin = origin,
            .last = model::Revision(2'000),
            .self = Servers(2).members[1]};
  }
  static Kind Judge(const Caller& caller) {
    const Flags flags = FlagsOf(3);
    const model::Membership members = Servers(3);
    return JudgeHello({.flags = flags,
                       .members = members,
                       .cluster = kCluster,
                       .last = model::Revision(1'000)},
                      Guesses({}, {}), caller)
        .kind;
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
  life.On(Event::kSeated);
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

TEST_F(LifecycleTest, EverySuccessorInTheLineIsRecognisedButNoOfflineRestore) {
  io::PeerHello next = RestoredHello(model::OriginOfSuccessor(kCluster, 0));
  EXPECT_EQ(Judge({next}), Kind::kSuccessor);
  EXPECT_EQ(Judge({RestoredHello(model::OriginOfSuccessor(next.cluster, next.origin))}),
            Kind::kSuccessor);
  next.cluster = {};
  EXPECT_EQ(Judge({next}), Kind::kSuccessor);
  EXPECT_EQ(Judge({RestoredHello(model::OriginOf(kCluster, 4711))}), Kind::kOtherEnsemble);
}

TEST_F(LifecycleTest, OfTwoSuccessorsTheLaterOnePrevailsWhateverItsId) {
  const Flags flags = FlagsOf(3);
  const model::Membership members = Servers(3);
  const uint64_t first = model::OriginOfSuccessor(kCluster, 0);
  const uint64_t second = model::OriginOfSuccessor(model::NewClusterId(first, 5), first);
  for (const uint64_t own : {first, second}) {
    const Standing self{.flags = flags,
                        .members = members,
                        .cluster = model::NewClusterId(own, 5),
                        .origin = {own, /*is_restored=*/true},
                        .last_term = model::Term(5'000)};
    for (io::PeerHello other : {RestoredHello(first), RestoredHello(second)}) {
      other.term = model::Term(4'000);
      EXPECT_EQ(JudgeHello(self, Guesses({}, {}), {other}).kind, Kind::kRefused);
      other.term = model::Term(6'000);
      EXPECT_EQ(JudgeHello(self, Guesses({}, {}), {other}).kind, Kind::kSuccessor);
    }
  }
}

TEST_F(LifecycleTest, ASuccessorOnACopyReplacesNothing) {
  const io::PeerHello next = RestoredHello(model::OriginOfSuccessor(kCluster, 0));
  const io::PeerHello member{.id = model::ServerId(2), .storage = model::StorageId(102)};
  EXPECT_EQ(Judge({next, &member}), Kind::kRefused);
  EXPECT_EQ(Judge({next, &member, /*connected_is_silent=*/true}), Kind::kSuccessor);
  io::PeerHello elsewhere = next;
  elsewhere.self.peer_address = "staging:1";
  EXPECT_EQ(Judge({elsewhere}), Kind::kRefused);
  io::PeerHello overruled = next;
  overruled.last = model::Revision(999);
  EXPECT_EQ(Judge({overruled}), Kind::kRefused);
}

}  // namespace

}  // namespace pando::lifecycle
