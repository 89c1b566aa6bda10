#include "process/memory_limit.h"

#include <sys/resource.h>
#include <unistd.h>

#include <filesystem>
#include <fstream>
#include <string>

#include "gtest/gtest.h"

namespace pando::server {
namespace {

class CgroupTest : public testing::Test {
 protected:
  ~CgroupTest() override { std::filesystem::remove_all(root_); }

  void Write(const std::string& path, const std::string& text) {
    std::filesystem::create_directories(std::filesystem::path(root_ + path).parent_path());
    std::ofstream(root_ + path) << text << "\n";
  }

  const std::string root_ = testing::TempDir() + "cgroup_test_" + std::to_string(getpid());
};

TEST_F(CgroupTest, Version2TakesTheSmallestOfAllParents) {
  EXPECT_EQ(CgroupMemoryLimit(root_), std::nullopt);
  Write("/proc/self/mountinfo", "30 23 0:26 / /c\\040g rw shared:4 - cgroup2 cgroup2 rw");
  Write("/proc/self/cgroup", "0::/system.slice/pandod.service");
  Write("/c g/system.slice/pandod.service/memory.max", "max");
  Write("/c g/user.slice/memory.max", "1");
  EXPECT_EQ(CgroupMemoryLimit(root_), std::nullopt);
  Write("/c g/system.slice/memory.max", "3000");
  EXPECT_EQ(CgroupMemoryLimit(root_), 3000U);
  Write("/c g/system.slice/pandod.service/memory.high", "2000");
  EXPECT_EQ(CgroupMemoryLimit(root_), 2000U);
  Write("/c g/memory.max", "1000");
  EXPECT_EQ(CgroupMemoryLimit(root_), 1000U);
}

TEST_F(CgroupTest, Version1InAContainer) {
  Write("/proc/self/mountinfo",
        "35 30 0:29 /docker/1f /cg/cpu ro - cgroup cgroup rw,cpu\n"
        "36 30 0:30 /docker/1f /cg/memory ro - cgroup cgroup rw,memory");
  Write("/proc/self/cgroup", "3:cpu:/docker/1f/other\n2:memory:/docker/1f/app\n0::/");
  Write("/cg/memory/memory.limit_in_bytes", "5000");
  Write("/cg/memory/other/memory.limit_in_bytes", "1");
  Write("/cg/memory/app/memory.limit_in_bytes", "9223372036854771712");
  EXPECT_EQ(CgroupMemoryLimit(root_), 5000U);
  Write("/cg/memory/app/memory.limit_in_bytes", "4000");
  EXPECT_EQ(CgroupMemoryLimit(root_), 4000U);
}

TEST(TreeLimit, DerivedLimitFollowsTheResourceLimit) {
  constexpr uint64_t kRoom = uint64_t{400} << 20;
  TreeLimit fixed(7, /*derived=*/false);
  TreeLimit derived(7, /*derived=*/true);
  derived.Update({}, 0);
  const uint64_t before = derived.bytes();
  EXPECT_GT(before, kRoom / 4);

  uint64_t data_pages = 0;
  std::ifstream statm("/proc/self/statm");
  for (int field = 0; field < 6; ++field) statm >> data_pages;
  rlimit saved{};
  ASSERT_EQ(getrlimit(RLIMIT_DATA, &saved), 0);
  const rlimit lower{data_pages * static_cast<uint64_t>(getpagesize()) + kRoom, saved.rlim_max};
  ASSERT_EQ(setrlimit(RLIMIT_DATA, &lower), 0);
  derived.Update({std::chrono::milliseconds(999)}, 0);
  EXPECT_EQ(derived.bytes(), before);
  derived.Update({std::chrono::seconds(1)}, 0);
  fixed.Update({std::chrono::seconds(1)}, 0);
  ASSERT_EQ(setrlimit(RLIMIT_DATA, &saved), 0);
  EXPECT_GT(derived.bytes(), kRoom / 5);
  EXPECT_LT(derived.bytes(), kRoom / 3);
  EXPECT_EQ(fixed.bytes(), 7U);
}

}  // namespace
}  // namespace pando::server
