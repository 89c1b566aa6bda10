#include "model/lineage.h"

#include <gtest/gtest.h>

#include <cstdint>

#include "base/rng.h"

namespace pando::model {
namespace {

TEST(Lineage, RestoresAreRecognizedInOneDirection) {
  base::Rng rng(1);
  const auto restore = [&](ClusterId from) {
    const uint64_t origin = OriginOf(from, rng.Next());
    return NewClusterId(origin, rng.Next());
  };
  for (int i = 0; i < 1'000; ++i) {
    const ClusterId first = NewClusterId(0, i == 0 ? UINT64_MAX : rng.Next());
    const ClusterId second = restore(first);
    EXPECT_TRUE(IsRestoredFrom(second, first));
    EXPECT_TRUE(IsRestoredFrom(restore(second), first));
    EXPECT_TRUE(IsRestoredFrom(restore(first), second));
    EXPECT_FALSE(IsRestoredFrom(first, second));
    EXPECT_FALSE(IsRestoredFrom(restore(NewClusterId(0, rng.Next())), first));
  }
}

TEST(Lineage, ClientsCanFollowEachOfManyRestores) {
  base::Rng rng(1);
  const ClusterId named = NewClusterId(0, rng.Next());
  ClusterId last = named;
  for (int i = 0; i < 300; ++i) {
    const ClusterId next = NewClusterId(named, OriginOf(last, rng.Next()), rng.Next());
    ASSERT_TRUE(IsRestoredFrom(next, last)) << "restore " << i;
    ASSERT_TRUE(IsOrReplaces(next, named)) << "restore " << i;
    last = next;
  }
}

}  // namespace
}  // namespace pando::model
