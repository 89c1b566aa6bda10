#include "model/delta.h"

#include <utility>

#include "base/rng.h"
#include "gtest/gtest.h"

namespace pando::model {
namespace {

TEST(Delta, KeepsWritesOfAnySizeInOrderAlsoInCopies) {
  base::Rng rng(1);
  const auto any_bytes = [&rng] {
    return std::string(rng.Below(uint64_t{1} << rng.Below(18)), static_cast<char>(rng.Next()));
  };
  for (int round = 0; round < 300; ++round) {
    Delta delta;
    std::vector<RecordWrite> writes;
    size_t bytes = 0;
    for (uint64_t left = rng.Below(12); left > 0; --left) {
      RecordWrite& write = writes.emplace_back(RecordWrite{any_bytes(), std::nullopt});
      if (rng.Chance(700)) write.value = any_bytes();
      bytes += write.bytes();
      delta.Add(write.key, write.value);
      if (rng.Chance(200)) delta = Delta(std::as_const(delta));
    }
    ASSERT_TRUE(delta.Copy() == writes) << "round " << round;
    EXPECT_EQ(delta.size(), writes.size());
    EXPECT_EQ(delta.bytes(), bytes);
  }
}

TEST(Delta, WritesStayInPlaceWhileOthersAreAdded) {
  Delta delta;
  std::vector<const char*> keys;
  for (size_t i = 0; i < 10'000; ++i) keys.push_back(delta.Append(i % 50, std::nullopt));
  std::vector<const char*> visited;
  delta.ForEach([&](const RecordView& write) { visited.push_back(write.key.data()); });
  EXPECT_TRUE(visited == keys);
}

}  // namespace
}  // namespace pando::model
