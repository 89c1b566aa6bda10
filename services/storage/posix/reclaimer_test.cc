#include "posix/reclaimer.h"

#include <fcntl.h>
#include <gtest/gtest.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <limits>
#include <string>
#include <thread>

#include "posix/testing/temp_dir.h"

namespace pando::posix {
namespace {

class ReclaimerTest : public ::testing::Test {
 protected:
  static constexpr off_t kStep = 4'096;
  static constexpr off_t kSize = 4 * kStep;
  static constexpr ReclaimerOptions kQuick = {
      .step_bytes = kStep, .pause = {}, .free_bytes_min = 0};

  // Returns a descriptor that shows the size of the new file, and does not count as a user.
  Descriptor Make(const std::string& name) {
    std::ofstream(temp_.path() + "/" + name) << std::string(kSize, 'x');
    return Descriptor(::openat(dir_.get(), name.c_str(), O_PATH | O_CLOEXEC));
  }
  static off_t SizeOf(const Descriptor& file) {
    struct stat info {};
    return ::fstat(file.get(), &info) == 0 ? info.st_size : -1;
  }
  static bool ShrinksTo(const Descriptor& file, off_t size) {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (SizeOf(file) != size && std::chrono::steady_clock::now() < deadline) {
      std::this_thread::yield();
    }
    return SizeOf(file) == size;
  }

  TempDir temp_;
  const Descriptor dir_{::open(temp_.path().c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
};

TEST_F(ReclaimerTest, NameGoesAtOnceAndTheBlocksStepByStep) {
  Reclaimer reclaimer(dir_.get(),
                      {.step_bytes = kStep, .pause = std::chrono::hours(1), .free_bytes_min = 0});
  const Descriptor file = Make("old");
  EXPECT_EQ(reclaimer.Delete("old"), 0);
  EXPECT_TRUE(std::filesystem::is_empty(temp_.path()));
  EXPECT_TRUE(ShrinksTo(file, kSize - kStep));
  EXPECT_EQ(reclaimer.Delete("old"), ENOENT);
}

TEST_F(ReclaimerTest, FileThatIsReadOrLinkedStaysWhole) {
  Reclaimer reclaimer(dir_.get(), kQuick);
  const Descriptor read = Make("read");
  const std::ifstream reader(temp_.path() + "/read");
  const Descriptor linked = Make("linked");
  std::filesystem::create_hard_link(temp_.path() + "/linked", temp_.path() + "/copy");
  const Descriptor last = Make("last");
  for (const char* name : {"read", "linked", "last"}) EXPECT_EQ(reclaimer.Delete(name), 0);
  ASSERT_TRUE(ShrinksTo(last, kStep));
  EXPECT_EQ(SizeOf(read), kSize);
  EXPECT_EQ(SizeOf(linked), kSize);
}

TEST_F(ReclaimerTest, KeepsNoFileOpenWhenSpaceIsShort) {
  Reclaimer reclaimer(dir_.get(), {.step_bytes = kStep,
                                   .pause = std::chrono::hours(1),
                                   .free_bytes_min = std::numeric_limits<uint64_t>::max()});
  static_cast<void>(Make("old"));
  EXPECT_EQ(reclaimer.Delete("old"), 0);
  for (const auto& open : std::filesystem::directory_iterator("/proc/self/fd")) {
    EXPECT_FALSE(std::filesystem::read_symlink(open).string().starts_with(temp_.path() + "/"));
  }
}

}  // namespace
}  // namespace pando::posix
