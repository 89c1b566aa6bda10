#include "store/state_writer.h"

#include <gtest/gtest.h>

#include "absl/strings/str_cat.h"
#include "store/testing/crash_disk.h"

namespace pando::store {
namespace {

class StateWriterTest : public ::testing::Test {
 protected:
  // Four of these records fill a batch.
  absl::StatusOr<State> Build(int records, bool first_write_fails) {
    StateOptions options;
    options.changes.wall_clock = [] { return base::WallTime(); };
    const auto writer =
        StateWriter::Create(&disk_, absl::StrCat("state-", records), mark_, options);
    if (!writer.ok()) return writer.status();
    if (first_write_fails) disk_.FailNextSync(".log");
    for (int i = 0; i < records; ++i) {
      PANDO_RETURN_IF_ERROR((*writer)->Add(absl::StrCat(100 + i), value_));
    }
    return (*writer)->Finish();
  }

  CrashDisk disk_;
  const io::StateMark mark_{model::Revision(9), model::Term(1), 7};
  const std::string value_ = std::string(size_t{1} << 20, 'x');
};

TEST_F(StateWriterTest, HasAllBatchesWhenItIsFinished) {
  const absl::StatusOr<State> state = Build(/*records=*/13, /*first_write_fails=*/false);
  ASSERT_EQ(state.status(), absl::OkStatus());
  EXPECT_EQ(state->tree->mark(), mark_);
  int records = 0;
  const absl::Status loaded = state->tree->Load([&](std::string_view key, std::string_view value) {
    EXPECT_EQ(key, absl::StrCat(100 + records++));
    EXPECT_TRUE(value == value_);
    return absl::OkStatus();
  });
  EXPECT_EQ(loaded, absl::OkStatus());
  EXPECT_EQ(records, 13);
}

TEST_F(StateWriterTest, ReportsAFailedBatchAlthoughTheNextOnesWouldSucceed) {
  for (const int records : {5, 9}) {
    EXPECT_TRUE(absl::IsResourceExhausted(Build(records, /*first_write_fails=*/true).status()))
        << records;
  }
}

}  // namespace
}  // namespace pando::store
