#include "posix/uncached_disk.h"

#include <memory>
#include <string>

#include "base/rng.h"
#include "gtest/gtest.h"
#include "posix/testing/temp_dir.h"

namespace pando::posix {
namespace {

TEST(UncachedDisk, ReadsAnyRangeUntilItIsCancelled) {
  const TempDir temp;
  const std::unique_ptr<PosixDisk> disk =
      PosixDisk::Open(temp.path(), PosixDisk::IfMissing::kFail, 0).value();
  base::Rng rng(1);
  std::string bytes(700'001, '\0');
  for (char& byte : bytes) byte = static_cast<char>(rng.Next());
  ASSERT_EQ(io::ReplaceFile(disk.get(), "f", bytes), absl::OkStatus());
  size_t paced = 0;
  bool goes_on = true;
  UncachedDisk uncached(disk.get(), [&](size_t read) {
    paced += read;
    return goes_on;
  });
  EXPECT_EQ(io::ReadFile(&uncached, "f").value(), bytes);
  EXPECT_EQ(paced, bytes.size());

  const std::unique_ptr<io::File> file = uncached.Open("f", io::OpenMode::kRead).value();
  for (int i = 0; i < 50; ++i) {
    const size_t offset = rng.Below(bytes.size());
    const size_t size = rng.Below(400'000);
    std::string read = "before";
    ASSERT_EQ(file->ReadAt(offset, size, &read), absl::OkStatus());
    ASSERT_TRUE(read == "before" + bytes.substr(offset, size)) << offset << " " << size;
  }
  goes_on = false;
  EXPECT_TRUE(absl::IsCancelled(io::ReadFile(&uncached, "f").status()));
  EXPECT_TRUE(absl::IsNotFound(io::ReadFile(&uncached, "missing").status()));
  EXPECT_TRUE(absl::IsUnimplemented(uncached.Open("f", io::OpenMode::kReadWrite).status()));
}

}  // namespace
}  // namespace pando::posix
