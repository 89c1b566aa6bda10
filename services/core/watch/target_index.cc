#include "watch/target_index.h"

#include "base/check.h"
#include "base/status.h"
#include "model/memory.h"
#include "model/path.h"

namespace pando::watch {

size_t TargetIndex::BytesOf(const model::WatchTarget& target) {
  constexpr size_t kBytesWithoutPath = 256;
  return kBytesWithoutPath + 2 * model::StringHeapBytes(target.path.size());
}

void TargetIndex::Insert(const model::WatchTarget& target, Place place, Watch* watch) {
  ByPath& by_path = OfKind(target.kind);
  Targets& targets = by_path.shards[ShardOf(HashOf(target.path))][target.path];
  if (targets.empty()) {
    ++by_path.paths;
    by_path.lengths.Add(target.path);
  }
  const bool added = targets.emplace(place, watch).second;
  CHECK(added);
  ++size_;
  bytes_ += BytesOf(target);
}

void TargetIndex::Erase(const model::WatchTarget& target, Place place) {
  ByPath& by_path = OfKind(target.kind);
  Shard& shard = by_path.shards[ShardOf(HashOf(target.path))];
  const auto found = shard.find(target.path);
  CHECK(found != shard.end());
  CHECK(found->second.erase(place) == 1);
  --size_;
  bytes_ -= BytesOf(target);
  if (!found->second.empty()) return;
  shard.erase(found);
  if (shard.empty()) shard.rehash(0);  // frees its memory
  --by_path.paths;
  by_path.lengths.Remove(target.path);
}

void TargetIndex::Find(const model::Change& change, std::vector<const Targets*>* found) const {
  found->clear();
  if (nodes_.lengths.MayHave(change.path)) FindAt(nodes_, change.path, found);
  const bool of_children =
      change.kind == model::ChangeKind::kCreated || change.kind == model::ChangeKind::kDeleted;
  // The root is not a child, although ParentPath returns the root for it.
  if (of_children && children_.paths > 0 && change.path != "/") {
    const std::string_view parent = model::ParentPath(change.path);
    if (children_.lengths.MayHave(parent)) FindAt(children_, parent, found);
  }
  subtrees_.lengths.ForEachEnclosing(change.path,
                                     [&](std::string_view top) { FindAt(subtrees_, top, found); });
}

void TargetIndex::FindWatchersOf(const std::string& path,
                                 std::vector<const Targets*>* found) const {
  Find({.kind = model::ChangeKind::kCreated, .path = path}, found);
  FindAt(children_, path, found);
}

size_t TargetIndex::HashOf(std::string_view path) { return Shard::hasher()(base::View(path)); }

TargetIndex::ByPath& TargetIndex::OfKind(model::WatchTarget::Kind kind) {
  switch (kind) {
    case model::WatchTarget::Kind::kNode:
      return nodes_;
    case model::WatchTarget::Kind::kChildren:
      return children_;
    case model::WatchTarget::Kind::kSubtree:
      return subtrees_;
  }
  CHECK(false);
  return nodes_;
}

void TargetIndex::FindAt(const ByPath& by_path, std::string_view path,
                         std::vector<const Targets*>* found) {
  const Shard& shard = by_path.shards[ShardOf(HashOf(path))];
  const auto at = shard.find(base::View(path));
  if (at != shard.end()) found->push_back(&at->second);
}

}  // namespace pando::watch
