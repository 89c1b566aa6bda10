#include "base/ring_buffer.h"

#include <deque>
#include <memory>

#include "base/rng.h"
#include "gtest/gtest.h"

namespace pando::base {
namespace {

TEST(RingBuffer, BehavesLikeADequeWhileItGrowsWrapsAndEmpties) {
  Rng rng(1);
  RingBuffer<std::unique_ptr<uint64_t>> ring;
  std::deque<uint64_t> deque;
  for (int step = 0; step < 60'000; ++step) {
    const bool growing = step / 10'000 % 2 == 0;
    if (deque.empty() || rng.Chance(growing ? 600 : 300)) {
      deque.push_back(*ring.emplace_back(std::make_unique<uint64_t>(rng.Next())));
    } else {
      ASSERT_EQ(*ring[0], deque.front());
      ring.pop_front();
      deque.pop_front();
    }
    ASSERT_EQ(ring.size(), deque.size());
    if (deque.empty()) continue;
    const size_t index = rng.Below(deque.size());
    ASSERT_EQ(*ring[index], deque[index]);
  }
}

TEST(RingBuffer, DestroysAnElementWhenItIsRemoved) {
  const auto element = std::make_shared<int>();
  RingBuffer<std::shared_ptr<int>> ring;
  ring.emplace_back(element);
  ring.pop_front();
  EXPECT_EQ(element.use_count(), 1);
}

}  // namespace
}  // namespace pando::base
