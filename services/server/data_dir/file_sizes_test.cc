#include "data_dir/file_sizes.h"

#include <array>
#include <cstdint>

#include "data_dir/testing/folder_fixture.h"

namespace pando::server {
namespace {

using model::kMiB;

class FileSizesTest : public FolderFixture {
 protected:
  // These are the sizes of a segment, of the log and of the change log, in MiB.
  using Sizes = std::array<uint64_t, 3>;
  // This is what the volume holds, in MiB. The reserve and the tree take another 44.
  struct Volume {
    uint64_t available = 0;
    uint64_t log = 0;
    uint64_t changes = 0;
  };

  FileSizesTest() {
    Configure({64, 256, 512});
    config_.fitted = {.wal_segment = true, .snapshot_wal = true, .changes = true};
  }

  void Configure(const Sizes& sizes) {
    config_.wal.segment_bytes = sizes[0] * kMiB;
    config_.store.snapshots.wal_bytes = sizes[1] * kMiB;
    config_.store.states.changes.bytes_max = sizes[2] * kMiB;
  }
  static Sizes InMiB(const FileSizes& sizes) {
    return {sizes.wal_segment_bytes / kMiB, sizes.snapshot_wal_bytes / kMiB,
            sizes.changes_bytes / kMiB};
  }
  Sizes Fit(const Volume& volume) const {
    return InMiB(FitFileSizes(
        config_, {.space = {.available_bytes = volume.available * kMiB, .reserve_bytes = 32 * kMiB},
                  .log_bytes = volume.log * kMiB,
                  .changes_bytes = volume.changes * kMiB,
                  .tree_bytes = 12 * kMiB}));
  }

  Config config_;
};

TEST_F(FileSizesTest, LogAndChangeLogGetAQuarterOfTheBudgetEach) {
  EXPECT_EQ(Fit({.available = 100'000}), (Sizes{64, 256, 512}));
  EXPECT_EQ(Fit({.available = 44 + 512}), (Sizes{16, 128, 128}));
  EXPECT_EQ(Fit({.available = 44 + 508}), (Sizes{8, 127, 127}));
}

TEST_F(FileSizesTest, SizesStayWhileTheFilesGrowWithinThem) {
  EXPECT_EQ(Fit({.available = 300}), (Sizes{8, 64, 64}));
  EXPECT_EQ(Fit({.available = 172, .log = 64, .changes = 64}), (Sizes{8, 64, 64}));
}

TEST_F(FileSizesTest, ChangeLogYieldsToALogAboveItsShare) {
  EXPECT_EQ(Fit({.available = 100, .log = 200}), (Sizes{8, 64, 28}));
}

TEST_F(FileSizesTest, FullVolumeGetsTheSmallestSizesButNoneIsRaised) {
  EXPECT_EQ(Fit({.available = 0}), (Sizes{4, 4, 1}));
  Configure({1, 2, 512});
  EXPECT_EQ(Fit({.available = 0}), (Sizes{1, 2, 1}));
}

TEST_F(FileSizesTest, GivenSizeStaysAndItsFilesAreNoRoom) {
  config_.fitted.changes = false;
  EXPECT_EQ(Fit({.available = 200, .changes = 100}), (Sizes{4, 39, 512}));
  config_.fitted = {};
  EXPECT_EQ(Fit({.available = 0}), (Sizes{64, 256, 512}));
}

TEST_F(FileSizesTest, DirectoryIsMeasuredIfTheBoundOfTheTreeDoesNotFit) {
  constexpr uint64_t kMoreThanAnyVolume = uint64_t{1} << 60;
  Configure({4, 8, 2});
  EXPECT_EQ(InMiB(MeasureFileSizes(config_, *Disk("data"), "state-1", kMoreThanAnyVolume).value()),
            (Sizes{4, 8, 2}));
  const auto full =
      posix::PosixDisk::Open(Path("data"), posix::PosixDisk::IfMissing::kFail, kMoreThanAnyVolume);
  EXPECT_EQ(InMiB(MeasureFileSizes(config_, *full.value(), "state-1", 0).value()),
            (Sizes{4, 4, 1}));
}

TEST_F(FileSizesTest, FourWriteBuffersFitIntoAnEighthOfTheVolume) {
  const auto disk = Disk("data");
  size_t small = 1024;
  size_t huge = size_t{1} << 58;
  FitWriteBuffer(*disk, &small);
  FitWriteBuffer(*disk, &huge);
  EXPECT_EQ(small, 1024U);
  EXPECT_EQ(huge, disk->MeasureSpace().value().volume_bytes / 32);
}

TEST_F(FileSizesTest, WarningComesAtATenthOfTheVolumeOrAtTheSizeOfTheLogs) {
  const auto warning = [&](uint64_t volume) {
    return DiskWarningBytes(config_, {.reserve_bytes = 100 * kMiB, .volume_bytes = volume * kMiB});
  };
  EXPECT_EQ(warning(50), 0U);
  EXPECT_EQ(warning(1'100), 100 * kMiB);
  EXPECT_EQ(warning(100'000), (64 + 256 + 512) * kMiB);
}

}  // namespace
}  // namespace pando::server
