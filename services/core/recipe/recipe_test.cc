// Tests queues of exclusive places without claim ids.
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "base/rng.h"
#include "gtest/gtest.h"
#include "model/limits.h"
#include "recipe/queue.h"
#include "recipe/testing/fixture.h"
#include "recipe/waiter.h"

namespace pando::recipe {
namespace {

using model::Reason;

TEST_F(RecipeTest, LockPassesToTheNextWaiter) {
  const auto ann = Call(Open());
  const auto bob = Call(Open());
  Run(ann.get());
  Run(bob.get());
  ASSERT_NE(ann->done(), nullptr);
  EXPECT_TRUE(ann->done()->error.ok());
  ASSERT_NE(bob->watch(), nullptr);
  EXPECT_EQ(bob->watch()->targets[0].path, ann->done()->place.path);
  EXPECT_EQ(Places().size(), 2u);
  EXPECT_EQ(Places()[0].session, ann->session);
  EXPECT_EQ(Places()[0].data, "who");

  EXPECT_TRUE(Unlock(ann->done()->place.path, ann->session).ok());
  Run(bob.get());
  ASSERT_NE(bob->done(), nullptr);
  EXPECT_GT(bob->done()->place.token, ann->done()->place.token);
}

TEST_F(RecipeTest, AclOfPlaceIsDerivedFromThatOfTheQueue) {
  const model::Acl acl = {{model::kCreate, {"world", "anyone"}}};
  ASSERT_TRUE(Do(model::Create{.path = kName, .acl = acl, .create_parents = true}).ok());
  const auto ann = Call(Open());
  EXPECT_TRUE(std::get<Waiter::Read>(ann->step).linearizable);
  Run(ann.get());
  ASSERT_TRUE(ann->done()->error.ok());
  EXPECT_EQ(machine_.Query({.body = model::Get{ann->done()->place.path}}).error.reason,
            Reason::kPermissionDenied);
}

TEST_F(RecipeTest, RepeatedCallKeepsPlaceAndToken) {
  const auto ann = Call(Open());
  Run(ann.get());
  const auto again = Call(ann->session);
  Run(again.get());
  ASSERT_NE(again->done(), nullptr);
  EXPECT_EQ(again->done()->place.token, ann->done()->place.token);
  EXPECT_EQ(Places().size(), 1u);
}

TEST_F(RecipeTest, HurryLeavesUnlessAtTheHead) {
  const auto ann = Call(Open());
  ann->waiter.OnTimeout();
  Run(ann.get());
  EXPECT_TRUE(ann->done()->error.ok());
  const auto bob = Call(Open());
  bob->waiter.OnTimeout();
  Run(bob.get());
  ASSERT_NE(bob->done(), nullptr);
  EXPECT_EQ(bob->done()->error.reason, Reason::kTimeout);
  EXPECT_EQ(Places().size(), 1u);
}

TEST_F(RecipeTest, GiveUpLeavesEvenFromTheHead) {
  const auto ann = Call(Open());
  ann->waiter.Cancel();
  Run(ann.get());
  EXPECT_EQ(ann->done()->error.reason, Reason::kTimeout);
  EXPECT_TRUE(Places().empty());
}

// TIMEOUT would tell the caller that it has left the queue.
TEST_F(RecipeTest, TimedOutStepIsReportedAsNoLeader) {
  const auto ann = Call(Open());
  Run(ann.get());
  const auto bob = Call(Open());
  bob->waiter.OnTimeout();
  model::Reply late = model::Reply::Failure({.reason = Reason::kTimeout, .maybe_applied = true});
  while (bob->done() == nullptr && Places().size() < 2) Step(bob.get());
  Step(bob.get());
  ASSERT_TRUE(std::holds_alternative<Waiter::Write>(bob->step)) << "it leaves the queue";
  bob->step = bob->waiter.OnReply(late);
  EXPECT_EQ(bob->done()->error.reason, Reason::kNoLeader);
  EXPECT_TRUE(bob->done()->error.maybe_applied);
}

// Happens when a client repeats its call on another server while the first server still waits.
TEST_F(RecipeTest, TimeoutDoesNotAffectARepeatedCall) {
  const auto ann = Call(Open());
  Run(ann.get());
  const auto bob = Call(Open());
  Run(bob.get());
  const auto again = Call(bob->session);
  Run(again.get());
  bob->waiter.OnTimeout();
  bob->step = bob->waiter.OnDeleted();
  Run(bob.get());
  EXPECT_EQ(bob->done()->error.reason, Reason::kTimeout);
  EXPECT_EQ(Places().size(), 2u);
  EXPECT_TRUE(Unlock(ann->done()->place.path, ann->session).ok());
  Run(again.get());
  EXPECT_TRUE(again->done()->error.ok());
}

TEST_F(RecipeTest, ClosingASessionReleasesItsPlace) {
  const auto ann = Call(Open());
  const auto bob = Call(Open());
  const auto cid = Call(Open());
  for (const auto& caller : {ann.get(), bob.get(), cid.get()}) Run(caller);
  Do(model::CloseSession{bob->session}, bob->session);
  Run(cid.get());
  ASSERT_NE(cid->watch(), nullptr) << "ann still holds the lock";
  EXPECT_EQ(cid->watch()->targets[0].path, ann->done()->place.path);
  Run(bob.get());
  EXPECT_EQ(bob->done()->error.reason, Reason::kSessionExpired);
  Do(model::CloseSession{ann->session}, ann->session);
  Run(cid.get());
  EXPECT_TRUE(cid->done()->error.ok());
}

TEST_F(RecipeTest, OnlyTheOwningSessionCanUnlock) {
  const auto ann = Call(Open());
  Run(ann.get());
  const std::string path = ann->done()->place.path;
  EXPECT_EQ(Unlock(path, Open()).reason, Reason::kPermissionDenied);
  EXPECT_EQ(Places().size(), 1u);
  EXPECT_TRUE(Unlock(path, ann->session).ok());
  EXPECT_TRUE(Unlock(path, ann->session).ok()) << "unlocking again succeeds";
}

TEST_F(RecipeTest, RejoinsADeletedQueue) {
  const auto ann = Call(Open());
  const auto bob = Call(Open());
  Run(ann.get());
  Run(bob.get());
  Do(model::Delete{.path = kName, .recursive = true});
  Run(bob.get());
  ASSERT_NE(bob->done(), nullptr);
  EXPECT_TRUE(bob->done()->error.ok());
}

TEST_F(RecipeTest, ListingIncludesOnlyRequestedData) {
  const std::string data(model::kPlacesShownBytesMax / 2, 'x');
  static constexpr size_t kPlaces = 12;
  for (size_t i = 0; i < kPlaces; ++i) {
    const model::SessionId session = Open();
    Do(Join(kName, {.session = session}, data, {}), session);
  }
  const auto with_data = [this](Listing::Data wanted) {
    size_t count = 0;
    const std::vector<Place> places = Places(wanted);
    EXPECT_EQ(places.size(), kPlaces);
    while (count < places.size() && places[count].data) ++count;
    for (size_t i = count; i < places.size(); ++i) EXPECT_FALSE(places[i].data) << i;
    return count;
  };
  EXPECT_EQ(with_data(Listing::Data::kNone), 0u);
  EXPECT_EQ(with_data(Listing::Data::kOfHead), 1u);
  EXPECT_EQ(with_data(Listing::Data::kOfFirst), 3u) << "the head, and up to the limit";
}

TEST_F(RecipeTest, ListingOmitsHeadThatLeaves) {
  const auto ann = Call(Open());
  const auto bob = Call(Open());
  Run(ann.get());
  Run(bob.get());
  Listing listing(kName, Listing::Data::kOfHead);
  EXPECT_FALSE(listing.Add(machine_.Query({.body = listing.NextPage()})));
  EXPECT_TRUE(Unlock(ann->done()->place.path, ann->session).ok());
  while (!listing.Add(machine_.Query({.body = listing.NextPage()}))) continue;
  const std::vector<Place> places = listing.TakePlaces();
  ASSERT_EQ(places.size(), 1u);
  EXPECT_EQ(places[0].session, bob->session);
  EXPECT_EQ(places[0].data, "who");
}

TEST_F(RecipeTest, IgnoresNodesWithoutOwner) {
  Do(model::Create{.path = std::string(kName) + "/session-0", .create_parents = true});
  Do(model::Create{.path = std::string(kName) + "/other"});
  const auto ann = Call(Open());
  Run(ann.get());
  ASSERT_NE(ann->done(), nullptr);
  EXPECT_TRUE(ann->done()->error.ok());
}

// In any order of steps, at most one caller holds the lock, tokens only increase, and every caller
// gets its turn.
TEST_F(RecipeTest, OnlyOneCallerHoldsTheLock) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    base::Rng rng(seed);
    std::map<uint64_t, std::unique_ptr<Caller>> callers;
    std::optional<uint64_t> holder;
    model::Revision last_token;
    int turns = 0;
    for (uint64_t i = 0; i < 6; ++i) callers[i] = Call(Open());
    for (int step = 0; step < 2'000 && turns < 30; ++step) {
      const uint64_t i = rng.Below(6);
      Caller* caller = callers[i].get();
      const Waiter::Done* done = caller->done();
      if (done == nullptr) {
        Step(caller);
        done = caller->done();
        if (done == nullptr) continue;
        ASSERT_TRUE(done->error.ok());
        ASSERT_FALSE(holder) << "two callers hold the lock";
        ASSERT_GT(done->place.token, last_token);
        last_token = done->place.token;
        holder = i;
        ++turns;
      } else if (holder == i && rng.Chance(300)) {
        if (rng.Chance(500)) {
          ASSERT_TRUE(Unlock(done->place.path, caller->session).ok());
        } else {
          Do(model::CloseSession{caller->session}, caller->session);
        }
        holder.reset();
        callers[i] = Call(Open());
      }
    }
    EXPECT_EQ(turns, 30);
    for (const auto& [i, caller] : callers)
      Do(model::CloseSession{caller->session}, caller->session);
  }
}

}  // namespace
}  // namespace pando::recipe
