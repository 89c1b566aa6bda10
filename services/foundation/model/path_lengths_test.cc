#include "model/path_lengths.h"

#include <string>
#include <string_view>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace pando::model {
namespace {

std::vector<std::string> Enclosing(const PathLengths& lengths, std::string_view path) {
  std::vector<std::string> visited;
  lengths.ForEachEnclosing(path, [&](std::string_view top) { visited.emplace_back(top); });
  return visited;
}

TEST(PathLengths, KeepsALengthUntilItsLastPathIsRemoved) {
  PathLengths lengths;
  for (const char* path : {"/a", "/long", "/b"}) lengths.Add(path);
  EXPECT_FALSE(lengths.MayHave("/ab"));
  lengths.Remove("/a");
  EXPECT_TRUE(lengths.MayHave("/b"));
  lengths.Remove("/b");
  EXPECT_FALSE(lengths.MayHave("/b"));
  EXPECT_TRUE(lengths.MayHave("/long"));
}

TEST(PathLengths, VisitsOnlyAncestorsOfAKnownLength) {
  PathLengths lengths;
  for (const char* path : {"", "/", "/xy", "/x/y", "/x/y/z/w", "/longer/than/all"})
    lengths.Add(path);
  EXPECT_THAT(Enclosing(lengths, "/a/b/c/d"), testing::ElementsAre("/a/b/c/d", "/a/b", "/"));
  EXPECT_THAT(Enclosing(lengths, "/abcd/e"), testing::ElementsAre("/"));
  EXPECT_THAT(Enclosing(lengths, "/"), testing::ElementsAre("/"));
}

}  // namespace
}  // namespace pando::model
