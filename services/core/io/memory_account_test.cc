#include "io/memory_account.h"

#include <gtest/gtest.h>

#include <list>
#include <memory>
#include <optional>

#include "io/memory_queue.h"

namespace pando::io {
namespace {

class MemoryAccountTest : public testing::Test {
 protected:
  static constexpr Tenant kFirst = model::NamespaceId(1);
  static constexpr Tenant kSecond = model::NamespaceId(2);

  size_t Fill(Charge* charge) {
    while (account_->HasRoom(MemoryUse::kReplies, charge->tenant())) charge->Add(1);
    return charge->bytes();
  }

  const std::shared_ptr<MemoryAccount> account_ =
      std::make_shared<MemoryAccount>(MemoryLimits{.lasting = 200, .buffer = 100});
};

TEST_F(MemoryAccountTest, ATenantTakesAsMuchAsItLeavesFree) {
  Charge first(account_, MemoryUse::kReplies, kFirst);
  Charge second(account_, MemoryUse::kReplies, kSecond);
  Charge nobody(account_, MemoryUse::kReplies);
  EXPECT_EQ(Fill(&first), 50u);
  EXPECT_TRUE(first.IsShort());
  EXPECT_FALSE(second.IsShort());
  EXPECT_EQ(Fill(&second), 25u);
  EXPECT_EQ(Fill(&nobody), 25u);
}

TEST_F(MemoryAccountTest, TheUsesShareATotalButCannotStopEachOther) {
  const size_t guaranteed = account_->limits().guaranteed();
  std::list<Charge> all;
  size_t sum = 0;
  for (const MemoryUse use :
       {MemoryUse::kStreams, MemoryUse::kReplies, MemoryUse::kWatches, MemoryUse::kFrames,
        MemoryUse::kRequests, MemoryUse::kTlsRecords, MemoryUse::kDeletedAcls, MemoryUse::kParts}) {
    Charge& charge = all.emplace_back(account_, use);
    while (charge.HasRoom()) charge.Add(1);
    EXPECT_GE(charge.bytes(), guaranteed);
    sum += charge.bytes();
  }
  EXPECT_EQ(all.front().bytes(), 200u);
  EXPECT_EQ(sum + guaranteed, account_->limits().total());
  Charge connections(account_, MemoryUse::kConnections);
  while (connections.HasRoom()) connections.Add(1);
  EXPECT_EQ(connections.bytes(), 100u);
}

TEST_F(MemoryAccountTest, ALightLoadOvertakesWhileTheReserveLasts) {
  MemoryQueue<int> queue(account_, MemoryUse::kReplies, /*leaves_reserve=*/true);
  Charge heavy(account_, MemoryUse::kReplies, {}, 80);
  queue.Add({}, 1);
  EXPECT_TRUE(queue.MustWait({}, kLightLoadBytesMax + 1));
  EXPECT_FALSE(queue.MustWait({}, kLightLoadBytesMax));
  heavy.Set(100);
  EXPECT_TRUE(queue.MustWait({}, 1));
}

TEST_F(MemoryAccountTest, ASharedBlockCountsOnceUntilItsLastChargeEnds) {
  std::optional<Charge> first(std::in_place, account_, MemoryUse::kReplies, kFirst, 1);
  std::optional<Charge> second(std::in_place, account_, MemoryUse::kReplies, kSecond, 2);
  first->AddShared(this, 40);
  second->AddShared(this, 40);
  EXPECT_EQ(account_->bytes(MemoryUse::kReplies), 43u);
  first.reset();
  EXPECT_EQ(account_->bytes(MemoryUse::kReplies), 42u);
  second.reset();
  Charge again(account_, MemoryUse::kReplies, kFirst);
  EXPECT_EQ(Fill(&again), 50u);
}

TEST(MemoryAccount, ConnectionsThatTakeTheTotalLeaveAnotherTenantRoomForAFewCalls) {
  const auto account = std::make_shared<MemoryAccount>(MemoryLimits{.lasting = 960, .buffer = 480});
  const Tenant busy = model::NamespaceId(1);
  const Tenant quiet = model::NamespaceId(2);
  const Charge busy_calls(account, MemoryUse::kStreams, busy, 240);
  Charge connections(account, MemoryUse::kConnections);
  while (connections.HasRoom()) connections.Add(1);
  EXPECT_FALSE(busy_calls.HasRoom());
  Charge quiet_calls(account, MemoryUse::kStreams, quiet);
  while (quiet_calls.HasRoom()) quiet_calls.Add(1);
  EXPECT_EQ(quiet_calls.bytes(), account->limits().lasting / 128);
}

TEST_F(MemoryAccountTest, WaitersKeepTheirOrderAndDoNotHoldUpAnotherTenant) {
  MemoryQueue<int> queue(account_, MemoryUse::kReplies);
  Charge first(account_, MemoryUse::kReplies, kFirst, 50);
  queue.Add(kFirst, 1);
  queue.Add(kFirst, 2);
  queue.Add(kSecond, 3);
  EXPECT_EQ(queue.TakeReady(), 3);
  EXPECT_EQ(queue.TakeReady(), std::nullopt);
  first.Set(0);
  EXPECT_TRUE(queue.MustWait(kFirst));
  queue.Add(kSecond, 4);
  for (const int next : {1, 4, 2}) EXPECT_EQ(queue.TakeReady(), next);
  EXPECT_TRUE(queue.empty());
}

TEST(MemoryAccount, IncompleteMessagesBorrowFromWhatTheTreeAndTheLastingUsesLeave) {
  constexpr size_t kMiB = model::kMiB;
  const auto account = std::make_shared<MemoryAccount>(MemoryLimits::For(96 * kMiB, 96 * kMiB));
  EXPECT_EQ(account->RoomForIncompleteMessages(), 72 * kMiB);
  account->SetTreeBytes(96 * kMiB);
  EXPECT_EQ(account->RoomForIncompleteMessages(), 24 * kMiB);
  // An operator may allow a larger tree than the memory suggests.
  account->SetTreeBytes(200 * kMiB);
  EXPECT_EQ(account->RoomForIncompleteMessages(), 24 * kMiB);

  const Charge watches(account, MemoryUse::kWatches, {}, 48 * kMiB);
  EXPECT_EQ(account->RoomForIncompleteMessages(), 12 * kMiB);
  const Charge streams(account, MemoryUse::kStreams, {}, 96 * kMiB);
  EXPECT_EQ(account->RoomForIncompleteMessages(), 6 * kMiB);
}

TEST(MemoryLimits, FollowTheMemoryAndASmallTree) {
  constexpr size_t kMiB = model::kMiB;
  EXPECT_EQ(MemoryLimits::For(96 * kMiB, 96 * kMiB).total(), 144 * kMiB);
  EXPECT_EQ(MemoryLimits::For(4096 * kMiB, 4096 * kMiB).buffer, 256 * kMiB);
  EXPECT_EQ(MemoryLimits::For(4096 * kMiB, kMiB).buffer, 32 * kMiB);
  EXPECT_EQ(MemoryLimits::For(4096 * kMiB, kMiB).lasting, 2304 * kMiB);
}

}  // namespace

}  // namespace pando::io
