// Compares docs/limits.md with the constants that it names.
#include "model/limits.h"

#include <cstdint>
#include <fstream>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "model/memory.h"

namespace pando::model {
namespace {

#define PANDO_LIMIT(name) {#name, static_cast<uint64_t>(name)}
const std::map<std::string, uint64_t> kDocumented = {PANDO_LIMIT(kAclBytesMax),
                                                     PANDO_LIMIT(kAclEntriesMax),
                                                     PANDO_LIMIT(kAddressBytesMax),
                                                     PANDO_LIMIT(kClientNameBytesMax),
                                                     PANDO_LIMIT(kInspectedMax),
                                                     PANDO_LIMIT(kInspectedBytesMax),
                                                     PANDO_LIMIT(kNamespacesMax),
                                                     PANDO_LIMIT(kPreviousBytesMax),
                                                     PANDO_LIMIT(kCommandBytesMax),
                                                     PANDO_LIMIT(kCreatesMinMax),
                                                     PANDO_LIMIT(kEphemeralsPerSessionMax),
                                                     PANDO_LIMIT(kIdentitiesMax),
                                                     PANDO_LIMIT(kIdentityBytesMax),
                                                     PANDO_LIMIT(kImportedTimeMsMax),
                                                     PANDO_LIMIT(kInboxRequestBytesMax),
                                                     PANDO_LIMIT(kInboxRequestsMax),
                                                     PANDO_LIMIT(kKeptDataBytesMax),
                                                     PANDO_LIMIT(kKeptDataOfAllBytesMax),
                                                     PANDO_LIMIT(kKeptDataOfSessionBytesMax),
                                                     PANDO_LIMIT(kKeptRepliesMax),
                                                     PANDO_LIMIT(kKeptReplyBytesMax),
                                                     PANDO_LIMIT(kLaneOutstandingMax),
                                                     PANDO_LIMIT(kListPageBytesMax),
                                                     PANDO_LIMIT(kListPageDefault),
                                                     PANDO_LIMIT(kListPageMax),
                                                     PANDO_LIMIT(kMembersMax),
                                                     PANDO_LIMIT(kMinRevisionWaitMsMax),
                                                     PANDO_LIMIT(kOutboxBytesMax),
                                                     PANDO_LIMIT(kPathBytesMax),
                                                     PANDO_LIMIT(kPathDepthMax),
                                                     PANDO_LIMIT(kPipelineOperationsPerMessageMax),
                                                     PANDO_LIMIT(kPlaceDataBytesMax),
                                                     PANDO_LIMIT(kPlacesShownBytesMax),
                                                     PANDO_LIMIT(kPlacesAheadMax),
                                                     PANDO_LIMIT(kPlacesShownMax),
                                                     PANDO_LIMIT(kRecursiveNodesMax),
                                                     PANDO_LIMIT(kRecursivePathBytesMax),
                                                     PANDO_LIMIT(kRootBytesMax),
                                                     PANDO_LIMIT(kRewrittenBytesMax),
                                                     PANDO_LIMIT(kStandInBytesMax),
                                                     PANDO_LIMIT(kScanMsMax),
                                                     PANDO_LIMIT(kScansMax),
                                                     PANDO_LIMIT(kScansQueuedMax),
                                                     PANDO_LIMIT(kSessionTimeoutMsHardMax),
                                                     PANDO_LIMIT(kSessionTimeoutMsHardMin),
                                                     PANDO_LIMIT(kSessionTimeoutMsMax),
                                                     PANDO_LIMIT(kSessionTimeoutMsMin),
                                                     PANDO_LIMIT(kSessionsMax),
                                                     PANDO_LIMIT(kTargetsPerStreamMax),
                                                     PANDO_LIMIT(kTransactComparesMax),
                                                     PANDO_LIMIT(kTransactOperationsMax),
                                                     PANDO_LIMIT(kTransactReadBytesMax),

                                                     PANDO_LIMIT(kTtlMsMax),
                                                     PANDO_LIMIT(kUnstoredBytesMax),
                                                     PANDO_LIMIT(kValueBytesDefault),
                                                     PANDO_LIMIT(kValueBytesHardMax),
                                                     PANDO_LIMIT(kVotersMax)};
#undef PANDO_LIMIT

// "4 KiB" is 4096; "5 s" is 5000, as durations are in ms.
uint64_t ParseValue(const std::string& text) {
  const std::pair<std::string, std::string> parts =
      absl::StrSplit(absl::StrReplaceAll(text, {{",", ""}}), ' ');
  const std::map<std::string, uint64_t> units = {
      {"", 1}, {"KiB", kKiB}, {"MiB", kMiB}, {"s", 1'000}};
  uint64_t number = 0;
  EXPECT_TRUE(absl::SimpleAtoi(parts.first, &number)) << text;
  return number * units.at(parts.second);
}

TEST(Limits, PageHasTheValuesOfTheConstants) {
  const std::string testdata = PANDO_TESTDATA;
  std::ifstream page(testdata.substr(0, testdata.rfind("services/")) + "docs/limits.md");
  std::set<std::string> found;
  for (std::string line; std::getline(page, line);) {
    const std::vector<std::string> cells = absl::StrSplit(line, " | ");
    if (cells.size() != 4) continue;
    for (const absl::string_view quoted : absl::StrSplit(cells[3], '`')) {
      if (!absl::StartsWith(quoted, "k")) continue;
      const std::string name(quoted);
      ASSERT_TRUE(kDocumented.contains(name)) << name << " is missing in this test";
      EXPECT_EQ(ParseValue(cells[1]), kDocumented.at(name)) << line;
      found.insert(name);
    }
  }
  for (const auto& [name, value] : kDocumented) EXPECT_TRUE(found.contains(name)) << name;
}

TEST(Limits, TreeLeavesRoomForASecondTreeAndBuffers) {
  EXPECT_EQ(DefaultTreeBytesMax(128 * kMiB), 8 * kMiB);
  EXPECT_EQ(DefaultTreeBytesMax(200 * kMiB), 20 * kMiB);
  EXPECT_EQ(DefaultTreeBytesMax(400 * kMiB), 100 * kMiB);
  EXPECT_EQ(DefaultTreeBytesMax(2'048 * kMiB), 512 * kMiB);
  EXPECT_EQ(DefaultTreeBytesMax(9'216 * kMiB), 4'096 * kMiB);
  EXPECT_EQ(BufferBytesMax(256 * kMiB, 0), 256 * kMiB);
  EXPECT_EQ(BufferBytesMax(256 * kMiB, kMiB), 16 * kMiB);
  EXPECT_EQ(BufferBytesMax(256 * kMiB, 512 * kMiB), 128 * kMiB);
  EXPECT_EQ(BufferBytesMax(256 * kMiB, 4'096 * kMiB), 256 * kMiB);
}

TEST(Limits, HeapBytesAreTheSizeClassesOfJemalloc) {
  const std::map<size_t, size_t> classes = {{17, 32},   {128, 128},     {129, 160},
                                            {257, 320}, {4'097, 5'120}, {kMiB + 1, 1'280 * kKiB}};
  for (const auto& [asked, taken] : classes) EXPECT_EQ(HeapBytes(asked), taken);
}

}  // namespace
}  // namespace pando::model
