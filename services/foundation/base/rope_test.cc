#include "base/rope.h"

#include <gtest/gtest.h>

#include <array>
#include <memory>
#include <string>
#include <vector>

#include "base/rng.h"

namespace pando::base {
namespace {

TEST(Rope, HasTheBytesOfAStringHoweverItIsBuiltAndRead) {
  for (uint64_t seed = 1; seed <= 200; ++seed) {
    SCOPED_TRACE(seed);
    Rng rng(seed);
    Rope rope;
    std::string expected;
    std::vector<std::weak_ptr<const std::string>> blocks;
    for (char letter = 'a'; letter < 'k'; ++letter) {
      const Rope::Mark mark = rope.end();
      const size_t bytes = rng.Next() % 2 == 0 ? rng.Next() % 3 : kSharedBytesMin;
      const auto block = std::make_shared<const std::string>(bytes, letter);
      blocks.push_back(block);
      rope.Append(*block, block);
      if (rng.Next() % 3 == 0) rope.KeepUntilSent(block);
      const std::string length(rng.Next() % 2, '#');
      rope.Insert(mark, length);
      if (rng.Next() % 4 == 0) {
        ASSERT_EQ(rope.Split(mark).Flatten(), length + *block);
      } else {
        expected += length + *block;
      }
    }
    ASSERT_EQ(rope.size(), expected.size());
    ASSERT_EQ(rope.Flatten(), expected);
    RopeReader reader;
    reader.Take(&rope);
    std::string sent;
    while (!reader.done()) {
      std::array<std::string_view, 3> pieces;
      std::string offered;
      for (const std::string_view piece : std::span(pieces).first(reader.Peek(pieces)))
        offered += piece;
      if (rng.Next() % 2 == 0) offered.resize(1 + rng.Next() % offered.size());
      sent += offered;
      reader.Skip(offered.size());
    }
    ASSERT_EQ(sent, expected);
    for (const auto& block : blocks) ASSERT_TRUE(block.expired());
  }
}

TEST(Rope, KeepsALargeBlockUntilItsLastByteIsSent) {
  const auto block = std::make_shared<const std::string>(kSharedBytesMin, 'x');
  Rope rope;
  rope.Append(*block, block);
  rope.text()->append("end");
  RopeReader reader;
  reader.Take(&rope);
  reader.Skip(kSharedBytesMin - 1);
  EXPECT_EQ(block.use_count(), 2);
  reader.Skip(1);
  EXPECT_EQ(block.use_count(), 1);
}

}  // namespace

}  // namespace pando::base
