#include "config/config_check.h"

#include <unistd.h>

#include <filesystem>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace pando::server {
namespace {

// Each test runs in an empty working directory of its own.
class AuditLogCheck : public testing::Test {
 protected:
  AuditLogCheck() {
    std::filesystem::create_directory(root_);
    std::filesystem::current_path(root_);
  }
  ~AuditLogCheck() override {
    std::filesystem::current_path(previous_);
    std::filesystem::remove_all(root_);
  }

  static std::string Verdict(const std::string& data_dir, const std::string& audit_log) {
    Config config;
    config.data_dir = data_dir;
    config.audit_log = audit_log;
    const absl::Status verdict = TryConfig(config);
    return verdict.ok() ? "usable" : static_cast<std::string>(verdict.message());
  }

  const std::filesystem::path previous_ = std::filesystem::current_path();
  const std::string root_ =
      std::filesystem::absolute(testing::TempDir() + "check_test_" + std::to_string(getpid()));
};

TEST_F(AuditLogCheck, RefusesMissingFolderWhoseNameStartsLikeTheDataDir) {
  EXPECT_THAT(Verdict("data", "data-logs/audit"), testing::HasSubstr("No such file"));
  std::filesystem::create_directory("data-logs");
  EXPECT_EQ(Verdict("data", "data-logs/audit"), "usable");
}

TEST_F(AuditLogCheck, AcceptsMissingDataDirHoweverItIsWritten) {
  EXPECT_EQ(Verdict("data", "data/audit"), "usable");
  EXPECT_EQ(Verdict("data/", "./data/audit"), "usable");
  EXPECT_EQ(Verdict("data", root_ + "/data/audit"), "usable");
  EXPECT_EQ(Verdict(root_ + "//data", "data/audit"), "usable");
}

TEST_F(AuditLogCheck, AcceptsMissingDataDirBehindSymbolicLink) {
  std::filesystem::create_directory("disk");
  std::filesystem::create_directory_symlink("disk", "to-disk");
  EXPECT_EQ(Verdict("disk/data", "to-disk/data/audit"), "usable");
  EXPECT_EQ(Verdict("to-disk/data", "disk/data/audit"), "usable");
  std::filesystem::create_directory_symlink("disk/data", "to-data");
  EXPECT_EQ(Verdict("disk/data", "to-data/audit"), "usable");
  EXPECT_THAT(Verdict("disk/other", "to-data/audit"), testing::HasSubstr("No such file"));
}

}  // namespace
}  // namespace pando::server
