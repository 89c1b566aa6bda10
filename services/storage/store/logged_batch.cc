#include "store/logged_batch.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/hash/hash.h"
#include "model/limits.h"
#include "model/path.h"
#include "model/usage.h"

namespace pando::store {
namespace {

constexpr int64_t kMarkedAclVersion = -1;
constexpr size_t kSequenceDigits = 10;

bool IsDeletion(const model::Change& change) { return change.kind == model::ChangeKind::kDeleted; }

bool HasMark(const model::Change& change) {
  return change.stat.acl_version < 0 && IsDeletion(change);
}

// Turns an ACL version into the mark of a parent, and that back into the version.
int64_t FlipParentMark(int64_t acl_version) { return -2 - acl_version; }

size_t KeyOfJobs(std::string_view parent, const model::ChangeBatch& batch) {
  return absl::HashOf(parent, batch.author.session.value());
}

bool DeletesSequentialNode(const model::Change& change) {
  const std::string_view path = change.path;
  return IsDeletion(change) && !change.stat.ephemeral_owner && change.stat.acl_version == 0 &&
         path.size() > kSequenceDigits &&
         std::ranges::all_of(path.substr(path.size() - kSequenceDigits),
                             [](char c) { return c >= '0' && c <= '9'; });
}

// The commands of `pando` and the console end the names of their sessions like this
// (cli/connection/write_session.h).
bool IsPandoCommand(const model::Author& author) {
  return author.name.ends_with(" (bulk)") || author.name.ends_with(" (command)");
}

size_t DeletedBytesOf(const model::Change& change) {
  return IsDeletion(change) && change.previous ? model::DataBytes(change.previous->data.view()) : 0;
}

}  // namespace

void JobMarker::BeginWindow(const std::vector<io::StoreWrite>& window) {
  bool has_sequential_deletion = false;
  deleted_parents_.clear();
  bool is_first = true;
  for (const io::StoreWrite& write : window) {
    if (write.changes == nullptr) continue;
    if (std::exchange(is_first, false)) {
      const int64_t oldest_ms = write.changes->time.ms - kPauseMsMax;
      absl::erase_if(unmarked_jobs_, [&](const auto& job) { return job.second.ms < oldest_ms; });
    }
    for (const model::Change& change : write.changes->changes) {
      if (!IsDeletion(change)) continue;
      // A parent is deleted after its children, so no parent matters before the first job.
      if (!has_sequential_deletion) {
        has_sequential_deletion = DeletesSequentialNode(change);
      } else if (change.stat.children_version != 0) {
        deleted_parents_[change.path] = write.changes.get();
      }
    }
  }
}

bool JobMarker::IsUnfinishedJob(const model::ChangeBatch& batch,
                                const model::Change& change) const {
  if (IsPandoCommand(batch.author)) return true;
  const auto parent = deleted_parents_.find(model::ParentPath(change.path));
  return parent != deleted_parents_.end() && parent->second->revision >= batch.revision &&
         parent->second->author == batch.author;
}

bool JobMarker::FollowsUnmarkedJobs(const model::ChangeBatch& batch,
                                    const model::Change& change) const {
  // For any other deletion, an undo compares the parent's Stat with the history anyway.
  if (change.stat.children_revision != batch.revision) return false;
  base::WallTime last = unknown_until_;
  const auto found = unmarked_jobs_.find(KeyOfJobs(change.path, batch));
  if (found != unmarked_jobs_.end()) last.ms = std::max(last.ms, found->second.ms);
  return last.ms != 0 && batch.time.ms - last.ms <= kPauseMsMax;
}

BatchPointer JobMarker::Mark(const BatchPointer& batch) {
  std::shared_ptr<model::ChangeBatch> marked;
  for (size_t i = 0; i < batch->changes.size(); ++i) {
    const model::Change& change = batch->changes[i];
    if (!IsDeletion(change)) continue;
    int64_t mark = 0;
    if (FollowsUnmarkedJobs(*batch, change)) {
      mark = FlipParentMark(change.stat.acl_version);
    } else if (!DeletesSequentialNode(change)) {
      continue;
    } else if (IsUnfinishedJob(*batch, change)) {
      mark = kMarkedAclVersion;
    } else {
      unmarked_jobs_[KeyOfJobs(model::ParentPath(change.path), *batch)] = batch->time;
      continue;
    }
    if (marked == nullptr) marked = std::make_shared<model::ChangeBatch>(*batch);
    marked->changes[i].stat.acl_version = mark;
  }
  return marked == nullptr ? batch : marked;
}

BatchPointer WithoutMarks(const BatchPointer& batch) {
  if (std::ranges::none_of(batch->changes, HasMark)) return batch;
  auto plain = std::make_shared<model::ChangeBatch>(*batch);
  for (model::Change& change : plain->changes) {
    if (!HasMark(change)) continue;
    if (change.stat.acl_version == kMarkedAclVersion) {
      change.stat.acl_version = 0;
    } else {
      change.stat.acl_version = FlipParentMark(change.stat.acl_version);
      change.SetRare({.ttl_ms = change.ttl_ms(), .follows_deletions_of_children = true});
    }
  }
  return plain;
}

BatchPointer LimitDeletedBytes(const BatchPointer& batch, size_t bytes_max) {
  size_t bytes = 0;
  bool is_whole = true;
  for (const model::Change& change : batch->changes) {
    bytes += DeletedBytesOf(change);
    if (IsDeletion(change) && !change.previous) is_whole = false;
  }
  if (bytes <= model::kPreviousBytesMax || (is_whole && bytes <= bytes_max)) return batch;
  auto limited = std::make_shared<model::ChangeBatch>(*batch);
  std::vector<model::Change*> by_age;
  for (model::Change& change : limited->changes) {
    if (DeletedBytesOf(change) > 0) by_age.push_back(&change);
  }
  std::ranges::stable_sort(by_age, {},
                           [](const model::Change* one) { return one->stat.modify_revision; });
  size_t kept = 0;
  for (model::Change* change : by_age) {
    if (kept == 0 || kept + DeletedBytesOf(*change) <= model::kPreviousBytesMax) {
      kept += DeletedBytesOf(*change);
    } else {
      change->previous.reset();
    }
  }
  return limited;
}

}  // namespace pando::store
