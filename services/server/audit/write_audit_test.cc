#include "audit/write_audit.h"

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include <chrono>
#include <cstdint>
#include <fstream>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace pando::server {
namespace {

class WriteAuditTest : public testing::Test {
 protected:
  static constexpr base::Duration kPatience = std::chrono::minutes(1);

  ~WriteAuditTest() override { unlink(path_.c_str()); }

  std::shared_ptr<AuditLog> OpenLog() { return *AuditLog::Open(path_); }
  static std::shared_ptr<const model::ChangeBatch> Batch(uint64_t revision, std::string path) {
    auto batch = std::make_shared<model::ChangeBatch>();
    batch->revision = model::Revision(revision);
    batch->time = {1'777'000'000'000};
    batch->author = {.identities = "digest:ann", .session = model::SessionId(3), .name = "shop"};
    model::Change& change = batch->changes.emplace_back();
    change.kind = model::ChangeKind::kDataChanged;
    change.path = std::move(path);
    change.data = "secret";
    return batch;
  }
  static std::vector<std::string> LinesOf(std::ifstream file) {
    std::vector<std::string> lines;
    for (std::string line; std::getline(file, line);) lines.push_back(line);
    return lines;
  }

  const std::string path_ = absl::StrCat(testing::TempDir(), "write_audit_test_", getpid());
};

TEST_F(WriteAuditTest, LineSaysWhoChangedWhatWithoutTheData) {
  WriteAudit(OpenLog(), WriteAudit::kQueueBytesMax, kPatience).Add(Batch(7, "/a\"\nb"));
  EXPECT_THAT(LinesOf(std::ifstream(path_)),
              testing::ElementsAre(
                  R"({"time":"2026-04-24T03:06:40.000Z","severity":"INFO","event":"write",)"
                  R"("operation":"set","path":"/a\"\nb","revision":7,"caller":"digest:ann",)"
                  R"("session":3,"client":"shop"})"));
}

TEST_F(WriteAuditTest, StalledFileDelaysNothingAndEveryGapIsNamed) {
  constexpr uint64_t kWrites = 5'000;  // far more than the pipe and the queue hold
  ASSERT_EQ(mkfifo(path_.c_str(), 0600), 0);
  const int idle_reader = open(path_.c_str(), O_RDONLY | O_NONBLOCK);
  auto audit = std::make_unique<WriteAudit>(OpenLog(), 10'000, kPatience);
  for (uint64_t revision = 1; revision <= kWrites; ++revision) audit->Add(Batch(revision, "/a"));

  std::vector<std::string> lines;
  std::thread reader(
      [&, file = std::ifstream(path_)]() mutable { lines = LinesOf(std::move(file)); });
  audit.reset();
  reader.join();
  close(idle_reader);

  EXPECT_LT(lines.size(), kWrites);
  uint64_t next = 1;
  for (const std::string& line : lines) {
    ASSERT_THAT(line, testing::HasSubstr(absl::StrCat("revision\":", next, ",")));
    const bool gap = absl::StrContains(line, "writes left out");
    next = (gap ? std::stoull(line.substr(line.rfind(':') + 1)) : next) + 1;
  }
  EXPECT_EQ(next, kWrites + 1);
}

}  // namespace
}  // namespace pando::server
