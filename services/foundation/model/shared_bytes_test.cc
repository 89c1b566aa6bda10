#include "model/shared_bytes.h"

#include <string>

#include "gtest/gtest.h"

namespace pando::model {
namespace {

TEST(SharedBytes, EachOfTwoCopiesOutlivesTheOtherAndItsOriginal) {
  const NodeBytes values[] = {std::nullopt, "", "a", std::string(1'000, 'b')};
  for (const NodeBytes& first : values) {
    for (const NodeBytes& second : values) {
      const SharedBytes kept_first = SharedBytes::CopyBoth(NodeBytes(first), second).first;
      const SharedBytes kept_second = SharedBytes::CopyBoth(first, NodeBytes(second)).second;
      EXPECT_EQ(kept_first.Copy(), first);
      EXPECT_EQ(kept_second.Copy(), second);
      EXPECT_EQ(kept_first == kept_second, first == second);
    }
  }
}

}  // namespace
}  // namespace pando::model
