#include "frontend/connection_limit.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <thread>
#include <utility>
#include <vector>

namespace pando::frontend {
namespace {

using testing::HasSubstr;

std::vector<ConnectionLimit::Slot> TakeAll(const ConnectionLimit& limit) {
  std::vector<ConnectionLimit::Slot> slots;
  while (ConnectionLimit::Slot slot = limit.TryAcquire()) slots.push_back(std::move(slot));
  return slots;
}

TEST(ConnectionLimit, ClosedConnectionMakesRoom) {
  const ConnectionLimit limit(3);
  auto slots = TakeAll(limit);
  EXPECT_EQ(slots.size(), 3u);
  EXPECT_THAT(limit.WhyFull(), HasSubstr("3 connections (--max-connections)"));
  slots.pop_back();
  EXPECT_EQ(TakeAll(limit).size(), 1u);
}

TEST(ConnectionLimit, FullPortLeavesAnEighthToTheOther) {
  const auto [one, other] = ConnectionLimit::Share(10'000, 80);
  auto first = TakeAll(one);
  const auto second = TakeAll(other);
  EXPECT_EQ(first.size(), 70u);
  EXPECT_EQ(second.size(), 10u);
  EXPECT_THAT(other.WhyFull(), HasSubstr("ulimit -n"));
  first.clear();
  EXPECT_EQ(TakeAll(other).size(), 60u);
}

TEST(ConnectionLimit, EachPortHasItsOwnLimitIfDescriptorsSuffice) {
  const auto [one, other] = ConnectionLimit::Share(5, 80);
  const auto first = TakeAll(one);
  EXPECT_EQ(first.size(), 5u);
  EXPECT_EQ(TakeAll(other).size(), 5u);
  EXPECT_THAT(one.WhyFull(), HasSubstr("--max-connections"));
}

TEST(ConnectionLimit, AddressHasOneLimitOnBothPorts) {
  const auto [one, other] = ConnectionLimit::Share(100, 800, {.per_address = 2});
  auto first = one.TryAcquire("10.0.0.1");
  const auto second = other.TryAcquire("10.0.0.1");
  EXPECT_TRUE(first && second);
  EXPECT_FALSE(one.TryAcquire("10.0.0.1"));
  EXPECT_TRUE(one.IsAtLimit("10.0.0.1"));
  EXPECT_THAT(one.WhyFull("10.0.0.1"), HasSubstr("2 connections (--max-connections-per-address)"));
  EXPECT_TRUE(one.TryAcquire("10.0.0.2"));
  first.reset();
  EXPECT_TRUE(other.TryAcquire("10.0.0.1"));
}

TEST(ConnectionLimit, IdentityHasOneLimitOnBothPorts) {
  const auto [one, other] = ConnectionLimit::Share(100, 800, {.per_identity = 1});
  auto first = one.TryAcquireIdentity("sasl:ann");
  EXPECT_TRUE(first);
  EXPECT_FALSE(other.TryAcquireIdentity("sasl:ann"));
  EXPECT_TRUE(other.TryAcquireIdentity("sasl:bob"));
  first.reset();
  EXPECT_TRUE(other.TryAcquireIdentity("sasl:ann"));
}

TEST(ConnectionLimit, ReserveIsBeyondEveryOtherLimit) {
  const auto [one, other] = ConnectionLimit::Share(100, 8, {.reserve = 1, .provisional = 1});
  const auto all = std::pair(TakeAll(one), TakeAll(other));
  auto reserved = one.TryAcquireReserve();
  EXPECT_TRUE(reserved);
  EXPECT_FALSE(one.TryAcquireReserve());
  EXPECT_TRUE(other.TryAcquireReserve());
  reserved.reset();
  EXPECT_FALSE(one.TryAcquire());
  EXPECT_TRUE(one.TryAcquireReserve());
}

TEST(ConnectionLimit, ConcurrentPortsStayWithinTheDescriptors) {
  const auto limits = ConnectionLimit::Share(100'000, 8'000);
  std::vector<ConnectionLimit::Slot> first;
  std::thread thread([&] { first = TakeAll(limits.first); });
  const auto second = TakeAll(limits.second);
  thread.join();
  EXPECT_EQ(first.size() + second.size(), 8'000u);
}

}  // namespace
}  // namespace pando::frontend
