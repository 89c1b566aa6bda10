#include <string>
#include <variant>
#include <vector>

#include "machine/testing/machine_fixture.h"
#include "model/limits.h"
#include "model/machine_version.h"

namespace pando::machine {
namespace {

using model::Reason;

std::string PathOf(size_t bytes) { return "/" + std::string(bytes - 1, 'p'); }

class LargeNodes : public MachineFixture {
 protected:
  void Upgrade(uint32_t version = model::kLargeNodesVersion) {
    Do(model::SetMachineVersion{version});
  }
  Reason Transact(std::vector<model::Operation> operations) {
    return Do(model::Transaction{.then_operations = std::move(operations)}).error.reason;
  }
};

TEST_F(LargeNodes, LimitsRiseWithTheVersion) {
  const std::string data(model::kValueBytesHardMax, 'd');
  Upgrade(model::kLargeNodesVersion - 1);
  EXPECT_EQ(Create(PathOf(4'096)), Reason::kOk);
  EXPECT_EQ(Create(PathOf(4'097)), Reason::kInvalidPath);
  EXPECT_EQ(Set("/", data.substr(0, 2 * model::kMiB + 1)), Reason::kTooLarge);

  Upgrade();
  EXPECT_EQ(Create(PathOf(model::kPathBytesMax + 1)), Reason::kInvalidPath);
  EXPECT_EQ(Create(PathOf(model::kPathBytesMax - 9), "", {.sequential = true}),
            Reason::kInvalidPath);
  EXPECT_EQ(Set("/", data + "d"), Reason::kTooLarge);
  EXPECT_EQ(Create(PathOf(model::kPathBytesMax), data), Reason::kOk);
  EXPECT_TRUE(Data(PathOf(model::kPathBytesMax)) == data);
}

TEST_F(LargeNodes, PathOfANamespaceStaysShort) {
  Upgrade();
  EXPECT_EQ(Do(model::CreateNamespace{PathOf(model::kRootBytesMax + 1)}).error.reason,
            Reason::kInvalidPath);
  EXPECT_TRUE(Do(model::CreateNamespace{PathOf(model::kRootBytesMax)}).ok());
}

TEST_F(LargeNodes, TransactionReadsALargeNodeOnlyAlone) {
  Upgrade();
  Create("/large", std::string(model::kTransactReadBytesMax + 1, 'd'));
  Create("/small", "d");
  Create("/empty");
  EXPECT_EQ(Transact({model::Get{"/large"}, model::Get{"/empty"}}), Reason::kOk);
  EXPECT_EQ(Transact({model::Get{"/large"}, model::Get{"/small"}}), Reason::kTooLarge);
  EXPECT_EQ(Transact({model::Get{"/small"}, model::Get{"/large"}}), Reason::kTooLarge);
}

TEST_F(LargeNodes, HistoryKeepsTheOldest128MiBThatACommandDeletes) {
  Upgrade();
  Create("/a");
  for (int i = 0; i < 8; ++i) Create("/a/" + std::to_string(i), std::string(16 * model::kMiB, 'd'));
  Create("/a/beyond", "d");
  Create("/a/empty");
  const Applied applied = Apply({.body = model::Delete{.path = "/a", .recursive = true}});
  ASSERT_EQ(applied.changes->changes.size(), 11u);
  for (const model::Change& change : applied.changes->changes)
    EXPECT_EQ(change.previous.has_value(), change.path != "/a/beyond") << change.path;
}

TEST_F(LargeNodes, HistoryKeepsALargeNodeThatHasGotAChild) {
  Upgrade();
  Create("/a", std::string(model::kPreviousBytesMax + 1, 'd'));
  Create("/a/newer", "d");
  const Applied applied = Apply({.body = model::Delete{.path = "/a", .recursive = true}});
  ASSERT_EQ(changes_, (Changes{"deleted /a/newer", "deleted /a"}));
  EXPECT_TRUE(applied.changes->changes[1].previous.has_value());
}

TEST_F(LargeNodes, LongPathOfAParentCountsForEachChild) {
  Upgrade();
  const std::string top = PathOf(60 * model::kKiB);
  Create(top);
  Create(top + "/first");
  const uint64_t before = machine_.counts().tree_bytes;
  Create(top + "/second");
  Set(top + "/second", "data");
  EXPECT_GT(machine_.counts().tree_bytes, before + 56 * model::kKiB);
  Delete(top + "/second");
  EXPECT_EQ(machine_.counts().tree_bytes, before);
}

TEST_F(LargeNodes, RecursiveRequestIsLimitedByItsPaths) {
  Upgrade();
  const std::string top = PathOf(model::kPathBytesMax - 16);
  const model::Create child{.path = top + "/n", .sequential = true};
  for (const uint32_t version : {model::kLargeNodesVersion, model::kNewestVersion}) {
    Do(model::SetMachineVersion{version});
    Create(top);
    ASSERT_EQ(Transact(std::vector<model::Operation>(
                  model::RecursivePathBytesMax(version) / model::kPathBytesMax, child)),
              Reason::kOk);
    EXPECT_EQ(Delete(top, {}, /*recursive=*/true), Reason::kTooLarge);
    EXPECT_EQ(Delete(top + "/n0000000000"), Reason::kOk);
    EXPECT_EQ(Delete(top, {}, /*recursive=*/true), Reason::kOk);
  }
}

}  // namespace
}  // namespace pando::machine
