#include "cli/subtree/spool.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/rng.h"
#include "cli/subtree/path_order.h"

namespace pando::cli::subtree {
namespace {

using Records = std::vector<std::pair<std::string, std::string>>;

Records ReadAllRecords(Spool* spool) {
  Records records;
  Spool::Reader reader(spool);
  while (reader.Next()) records.emplace_back(reader.path(), reader.value());
  EXPECT_EQ(reader.status(), absl::OkStatus());
  return records;
}

TEST(Spool, SortsLikePathBeforeWhereverItsRunsEnd) {
  constexpr const char* kNames[] = {"/a", "/a-b", "/a b", "/b", "/\u00e4", "/!"};
  for (uint64_t seed = 0; seed < 60; ++seed) {
    SCOPED_TRACE(absl::StrCat("seed ", seed));
    base::Rng rng(seed);
    Spool spool(seed % 3 == 0 ? Spool::kRunBytes : rng.Between(1, 3'000));
    Records expected;
    // Records may be added after a reader has finished.
    for (int round = 0; round < 2; ++round) {
      for (uint64_t i = rng.Between(0, 100); i > 0; --i) {
        std::string path;
        for (uint64_t depth = rng.Between(0, 3); depth > 0; --depth)
          path += kNames[rng.Between(0, 5)];
        const std::string padding(rng.Chance(20) ? 70'000 : 0, '\0');
        expected.emplace_back(path, absl::StrCat(padding, expected.size()));
        ASSERT_EQ(spool.Add(path, expected.back().second), absl::OkStatus());
      }
      std::stable_sort(expected.begin(), expected.end(),
                       [](const auto& a, const auto& b) { return PathBefore(a.first, b.first); });
      ASSERT_TRUE(ReadAllRecords(&spool) == expected);
    }
  }
}

}  // namespace
}  // namespace pando::cli::subtree
