#include "model/changed_paths.h"

#include <gtest/gtest.h>

#include <map>
#include <string>

#include "base/rng.h"
#include "model/path.h"

namespace pando::model {
namespace {

TEST(ChangedPaths, ManySimilarPathsSpareTheOthers) {
  ChangedPaths paths;
  paths.Add("/app", Revision(1));
  for (int i = 0; i < 1000; ++i) paths.Add("/app/state-" + std::to_string(i), Revision(2));
  EXPECT_EQ(paths.Newest("/app", /*recursive=*/false), Revision(1));
  EXPECT_EQ(paths.Newest("/app"), Revision(2));
  EXPECT_EQ(paths.Newest("/app/settings"), Revision());
  EXPECT_EQ(paths.Newest("/ap"), Revision());
}

TEST(ChangedPaths, StaysSmallAndMissesNoChange) {
  for (uint64_t seed = 1; seed <= 50; ++seed) {
    base::Rng rng(seed);
    ChangedPaths all;
    ChangedPaths other;
    std::map<std::string, Revision> newest;
    for (uint64_t revision = 1; revision <= 3 * seed; ++revision) {
      std::string path;
      for (uint64_t depth = rng.Between(1, 3); depth > 0; --depth)
        path += "/" + std::to_string(rng.Below(13));
      (rng.Chance(500) ? all : other).Add(path, newest[path] = Revision(revision));
    }
    all.Add(other);
    ASSERT_LE(all.entries().size(), ChangedPaths::kEntriesMax);
    for (const auto& [path, revision] : newest) {
      ASSERT_GE(all.Newest(path, /*recursive=*/false), revision) << seed << path;
      ASSERT_GE(all.Newest(ParentPath(path)), revision) << seed << path;
    }
  }
}

}  // namespace
}  // namespace pando::model
