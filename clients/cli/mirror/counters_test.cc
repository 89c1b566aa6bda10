#include "cli/subtree/counters.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <limits>

#include "cli/copy/node_plan.h"

namespace pando::cli {
namespace {

// Returns the Stat that ZooKeeper sends.
model::Stat StatAfter(int64_t creates, int64_t children) {
  return {.children_version = static_cast<int32_t>(2 * creates - children),
          .children_count = children};
}

TEST(Counters, TheNextSequenceNumberIsTheNumberOfCreates) {
  constexpr int64_t kLast = std::numeric_limits<int32_t>::max();
  for (const int64_t creates : {int64_t{3}, int64_t{200}, kLast / 2, kLast / 2 + 2, kLast}) {
    for (const int64_t children : {0, 1, 3}) {
      EXPECT_EQ(CountersOfZooKeeper(StatAfter(creates, children)).next_sequence, creates);
    }
  }
  // The root, whose child /zookeeper was never created.
  EXPECT_EQ(CountersOfZooKeeper(StatAfter(0, 1)).next_sequence, 0);
}

TEST(Counters, AWrappedVersionIsAboveAllOthers) {
  EXPECT_EQ(CountersOfZooKeeper({.version = std::numeric_limits<int32_t>::min()}).version,
            int64_t{1} << 31);
}

TEST(Counters, ADifferenceNamesBothSides) {
  EXPECT_EQ(DescribeDifference({7, 1, 5}, {2, 1, 9}),
            "its version is 2 in the target and 7 in the source, its next sequence number is 9 in "
            "the target and 5 in the source");
}

class RevisedWrite : public ::testing::Test {
 protected:
  const Write write_{.path = "/a",
                     .data = "new",
                     .acl = model::OpenAcl(),
                     .sets_data = true,
                     .before = {3, 0, 5},
                     .after = {9, 0, 5}};

  Write After(const char* data, const Counters& counters) const {
    return Revised(write_, subtree::Node{.data = data,
                                         .acl = model::OpenAcl(),
                                         .version = counters.version,
                                         .acl_version = counters.acl_version,
                                         .next_sequence = counters.next_sequence});
  }
};

TEST_F(RevisedWrite, NothingIsLeftOfAnAppliedWrite) {
  const Write left = After("new", {9, 0, 6});
  EXPECT_FALSE(left.sets_data);
  EXPECT_EQ(left.before, left.after);
}

TEST_F(RevisedWrite, APartlyAppliedWriteGoesOn) {
  const Write left = After("new", {6, 0, 5});
  EXPECT_FALSE(left.sets_data);
  EXPECT_EQ(left.before.version, 6);
  EXPECT_EQ(left.after, write_.after);
}

TEST_F(RevisedWrite, ForeignDataIsOverwritten) {
  const Write left = After("theirs", {20, 0, 5});
  EXPECT_TRUE(left.sets_data);
  EXPECT_EQ(left.after.version, 21);
}

TEST_F(RevisedWrite, AMissingNodeIsCreated) {
  const Write left = Revised(write_, std::nullopt);
  EXPECT_TRUE(left.is_new);
  EXPECT_EQ(left.after, write_.after);
}

}  // namespace
}  // namespace pando::cli
