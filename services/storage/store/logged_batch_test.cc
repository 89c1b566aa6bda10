#include "store/logged_batch.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "codec/change.h"
#include "model/limits.h"
#include "store/testing/window.h"

namespace pando::store {
namespace {

constexpr char kQueuedJob[] = "/queue/job-0000000007";

// Returns a write that deletes `paths`, each with `bytes` of data.
io::StoreWrite DeletionBy(const std::string& author, uint64_t revision,
                          const std::vector<std::string>& paths, size_t bytes = 1) {
  auto batch = std::make_shared<model::ChangeBatch>(*BatchOf(revision));
  batch->author.name = author;
  model::Change change = batch->changes.front();
  change.kind = model::ChangeKind::kDeleted;
  change.data = {};
  change.previous = {model::SharedBytes(std::string(bytes, 'd')), {}, {}};
  batch->changes.clear();
  for (const std::string& path : paths) {
    change.path = path;
    change.stat.children_version = path == "/queue" ? 2 : 0;
    batch->changes.push_back(change);
  }
  return {.revision = R(revision), .changes = batch};
}

// Returns true if all changes of the window's first batch are logged in the highest tier.
bool OutlastsFinishedJobs(const std::vector<io::StoreWrite>& window) {
  JobMarker marker;
  marker.BeginWindow(window);
  const BatchPointer marked = marker.Mark(window.front().changes);
  EXPECT_EQ(WithoutMarks(marked)->changes.front().stat,
            window.front().changes->changes.front().stat);
  std::string bytes;
  return codec::EncodeChanges({marked}, {}, &bytes).shares.front().tier == codec::Tier::kDeletion;
}

TEST(LoggedBatch, AJobIsKeptIfItsDeleterAlsoDeletesItsParent) {
  const io::StoreWrite job = DeletionBy("worker", 1, {kQueuedJob});
  EXPECT_TRUE(OutlastsFinishedJobs({DeletionBy("worker", 1, {kQueuedJob, "/queue"})}));
  EXPECT_TRUE(OutlastsFinishedJobs({job, DeletionBy("worker", 2, {"/queue"})}));
  EXPECT_FALSE(OutlastsFinishedJobs({job, DeletionBy("another", 2, {"/queue"})}));
  EXPECT_FALSE(OutlastsFinishedJobs({job}));
}

TEST(LoggedBatch, AJobIsKeptIfACommandDeletesIt) {
  EXPECT_TRUE(OutlastsFinishedJobs({DeletionBy("pando rm (bulk)", 1, {kQueuedJob})}));
  EXPECT_TRUE(OutlastsFinishedJobs({DeletionBy("pando rm (command)", 1, {kQueuedJob})}));
}

// Logs a deletion in a window of its own. Returns true if its last change says that it may follow
// deletions of children.
bool IsLoggedAsSequel(JobMarker* marker, uint64_t session, int64_t time_ms,
                      const std::vector<std::string>& paths) {
  auto batch = std::make_shared<model::ChangeBatch>(*DeletionBy("", 9, paths).changes);
  batch->author.session = model::SessionId(session);
  batch->time.ms = time_ms;
  if (paths.size() > 1) {
    batch->changes.back().stat.children_revision = batch->revision;
    batch->changes.back().stat.acl_version = 3;
  }
  const std::vector<io::StoreWrite> window = {{.revision = batch->revision, .changes = batch}};
  marker->BeginWindow(window);
  const BatchPointer read = WithoutMarks(marker->Mark(batch));
  EXPECT_EQ(read->changes.back().stat, batch->changes.back().stat);
  return read->changes.back().follows_deletions_of_children();
}

TEST(LoggedBatch, AParentSaysThatItsDeleterHasJustDeletedJobs) {
  JobMarker marker;
  EXPECT_FALSE(IsLoggedAsSequel(&marker, 1, 100'000, {kQueuedJob}));
  EXPECT_FALSE(IsLoggedAsSequel(&marker, 2, 101'000, {kQueuedJob, "/queue"}));
  EXPECT_TRUE(IsLoggedAsSequel(&marker, 1, 102'000, {kQueuedJob, "/queue"}));
  EXPECT_FALSE(IsLoggedAsSequel(&marker, 1, 106'000, {kQueuedJob, "/queue"}));
}

TEST(LoggedBatch, AfterARestartAnyDeleterMayJustHaveDeletedJobs) {
  JobMarker marker(base::WallTime{100'000});
  EXPECT_TRUE(IsLoggedAsSequel(&marker, 1, 102'000, {kQueuedJob, "/queue"}));
  EXPECT_FALSE(IsLoggedAsSequel(&marker, 1, 106'000, {kQueuedJob, "/queue"}));
}

TEST(LoggedBatch, DeletedDataIsKeptUpToItsLimit) {
  const BatchPointer batch = DeletionBy("", 1, {"/a", "/b"}, model::kPreviousBytesMax).changes;
  EXPECT_EQ(LimitDeletedBytes(batch, 2 * model::kPreviousBytesMax), batch);
  const BatchPointer limited = LimitDeletedBytes(batch, 2 * model::kPreviousBytesMax - 1);
  EXPECT_TRUE(limited->changes[0].previous.has_value());
  EXPECT_FALSE(limited->changes[1].previous.has_value());
}

TEST(LoggedBatch, OneDeletedValueOfAnySizeIsKept) {
  const BatchPointer batch = DeletionBy("", 1, {"/a"}, model::kPreviousBytesMax + 1).changes;
  EXPECT_TRUE(LimitDeletedBytes(batch, 0)->changes[0].previous.has_value());
}

}  // namespace
}  // namespace pando::store
