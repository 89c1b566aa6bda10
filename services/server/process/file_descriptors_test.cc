#include "process/file_descriptors.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <utility>
#include <vector>

namespace pando::server {
namespace {

// Returns how many connections all ports accept together.
size_t ConnectionsOfFullServer(const DescriptorBudget& budget) {
  std::vector<frontend::ConnectionLimit::Slot> slots;
  for (const frontend::ConnectionLimit& port : {budget.grpc, budget.zookeeper}) {
    while (auto slot = port.TryAcquire()) slots.push_back(std::move(slot));
    while (auto slot = port.TryAcquireReserve()) slots.push_back(std::move(slot));
  }
  return slots.size() + budget.peer_connections_max + budget.http_connections_max +
         2 * (frontend::kOverflowConnectionsMax + budget.grpc.clients().provisional);
}

TEST(DescriptorBudget, FullPortsLeaveRoomForFiles) {
  for (const uint64_t descriptors : {448u, 512u, 1'024u, 4'096u, 20'000u, 65'536u}) {
    EXPECT_LE(ConnectionsOfFullServer(DivideDescriptors(descriptors, 1'000'000)) + 224, descriptors)
        << descriptors;
  }
  EXPECT_LE(ConnectionsOfFullServer(DivideDescriptors(128, 10'000)), 64u);
}

TEST(DescriptorBudget, ReserveHasDescriptorsOfItsOwn) {
  for (const uint64_t descriptors : {448u, 1'024u, 65'536u}) {
    const DescriptorBudget budget = DivideDescriptors(descriptors, 1'000'000, {.reserve = 16});
    EXPECT_LE(ConnectionsOfFullServer(budget) + 224, descriptors);
    EXPECT_TRUE(budget.grpc.TryAcquireReserve());
    EXPECT_GT(budget.zookeeper.clients().provisional, 0u);
  }
}

TEST(DescriptorBudget, LimitOfTheSystemdUnitAllowsTheDefaults) {
  const DescriptorBudget budget = DivideDescriptors(65'536, 10'000);
  EXPECT_EQ(ConnectionsOfFullServer(budget), 20'000u + 2'000u + 64u + 8u);
}

TEST(DescriptorBudget, EveryPortHasRoomUnderAnyLimit) {
  const DescriptorBudget budget = DivideDescriptors(16, 10'000);
  std::vector<frontend::ConnectionLimit::Slot> slots;
  while (auto slot = budget.zookeeper.TryAcquire()) slots.push_back(std::move(slot));
  EXPECT_FALSE(slots.empty());
  EXPECT_TRUE(budget.grpc.TryAcquire());
  EXPECT_GT(budget.peer_connections_max, 0u);
  EXPECT_GT(budget.http_connections_max, 0u);
}

}  // namespace
}  // namespace pando::server
