#include "history/change_page.h"

#include <algorithm>
#include <utility>

#include "acl/membership.h"
#include "acl/oldest_kept.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "base/hash.h"
#include "base/wire.h"
#include "model/path.h"
#include "model/usage.h"
#include "model/watch.h"

namespace pando::history {
namespace {

// Revisions have 63 bits.
constexpr uint64_t kRevisionEnd = uint64_t{1} << 63;
// Each step backwards reads this much more than the one before, so that a short page is cheap.
constexpr size_t kPartGrowthBytes = 128 * model::kKiB;

uint32_t HashOfList(std::string_view path, bool recursive) {
  return static_cast<uint32_t>(base::Hash64(path, recursive ? 1 : 0));
}

// The change log's format 1 has no times, but the Stat of a write has.
base::WallTime TimeOf(const model::ChangeBatch& batch, const model::Change& change) {
  const bool is_write =
      change.kind == model::ChangeKind::kCreated || change.kind == model::ChangeKind::kDataChanged;
  return batch.time.ms == 0 && is_write ? change.stat.mtime : batch.time;
}

ChangePage::Entry UnreadableEntry(const model::Change& change, base::WallTime time) {
  return {.change = {.revision = change.revision, .kind = change.kind, .path = change.path},
          .time = time,
          .unreadable = true};
}

size_t BytesOfEntry(const ChangePage::Entry& entry) {
  size_t bytes =
      sizeof entry + entry.change.path.size() + model::DataBytes(entry.change.data.view());
  if (entry.author) bytes += entry.author->identities.size() + entry.author->name.size();
  if (!entry.previous) return bytes;
  const model::WalkResult::Node& node = entry.previous->node;
  return bytes + node.path.size() + model::DataBytes(node.data) + acl::BytesOf(node.acl) +
         node.acl.size() * sizeof(model::AclEntry);
}

}  // namespace

std::string EncodePosition(const PagePosition& position, std::string_view path, bool recursive) {
  std::string token;
  base::Writer writer(&token);
  writer.Fixed32(HashOfList(path, recursive));
  writer.Varint(position.through.value());
  writer.Varint(position.revision.value());
  writer.Varint(position.listed);
  if (position.newest_first) writer.Bool(true);
  return token;
}

std::optional<PagePosition> DecodePosition(std::string_view token, std::string_view path,
                                           bool recursive) {
  base::Reader reader(token);
  const uint32_t list = reader.Fixed32();
  PagePosition position{model::Revision(reader.Varint()), model::Revision(reader.Varint()),
                        reader.Varint()};
  position.newest_first = !reader.done();
  if (position.newest_first && !reader.Bool()) return std::nullopt;
  if (!reader.done() || list != HashOfList(path, recursive) || !position.revision ||
      position.revision > position.through || position.through.value() >= kRevisionEnd) {
    return std::nullopt;
  }
  return position;
}

ChangePage::ChangePage(Request request, std::vector<model::Identity> identities,
                       std::function<void()> done, PageLimits limits)
    : PathReader(request.path, std::move(identities),
                 request.position ? request.position->through : request.end, std::move(done)),
      request_(std::move(request)),
      limits_(limits),
      next_(request_.position ? request_.position->revision : model::Revision()),
      listed_(request_.position ? request_.position->listed : 0) {}

std::optional<PagePosition> ChangePage::next() const {
  if (IsListComplete()) return std::nullopt;
  return PagePosition{through(), next_, listed_, request_.newest_first};
}

bool ChangePage::IsListComplete() const {
  return request_.newest_first ? next_ < std::max(request_.start, oldest_) : next_ > through();
}

bool ChangePage::Advance(io::ChangeSource* source) {
  if (!next_) next_ = request_.newest_first ? through() : request_.start;
  NoteOldest(*source->kept(), *source);
  log_bytes_max_ = source->bytes_max();
  return request_.newest_first ? AdvanceBackwards(source) : AdvanceForwards(source);
}

bool ChangePage::AdvanceForwards(io::ChangeSource* source) {
  if (next_ < oldest_) {
    if (request_.position || request_.start) return FailCompacted(oldest_);
    // Nothing was promised yet, so the first page can begin again.
    next_ = oldest_;
    entries_.clear();
    bytes_ = 0;
  }
  if (IsListComplete()) return true;
  const io::ChangeSource::Found found = FindBetween(source, next_, through());
  // The store has dropped changes meanwhile. The next step deals with that.
  if (next_ < oldest_) return false;
  for (const auto& batch : found.batches) {
    if (!Add(*batch)) return true;
  }
  next_ = found.through + 1;
  listed_ = 0;
  return IsListComplete() || ++steps_ >= limits_.steps_max ||
         entries_.size() == limits_.entries_max;
}

bool ChangePage::AdvanceBackwards(io::ChangeSource* source) {
  if (request_.start && request_.start < oldest_) return FailCompacted(oldest_);
  if (IsListComplete()) return true;
  if (!part_ || part_->first < oldest_) {
    const size_t bytes = std::min(steps_ * kPartGrowthBytes, model::kChangesReadBytesMax);
    const model::Revision first =
        std::max({source->PartStart(next_, bytes), request_.start, oldest_});
    part_ = {.first = first, .unread = first};
  }
  Part& part = *part_;
  const io::ChangeSource::Found found = FindBetween(source, part.unread, next_);
  part.batches.insert(part.batches.end(), found.batches.begin(), found.batches.end());
  part.unread = found.through + 1;
  if (part.first < oldest_ || part.unread <= next_) return false;
  const bool has_room = std::all_of(part.batches.rbegin(), part.batches.rend(),
                                    [this](const auto& batch) { return Add(*batch); });
  if (has_room) {
    next_ = part.first - 1;
    listed_ = 0;
  }
  part_.reset();
  return !has_room || IsListComplete() || ++steps_ >= limits_.steps_max ||
         entries_.size() == limits_.entries_max;
}

io::ChangeSource::Found ChangePage::FindBetween(io::ChangeSource* source, model::Revision from,
                                                model::Revision last) {
  io::ChangeSource::Found found = Find(source, {.path = path(),
                                                .recursive = request_.recursive,
                                                .from = from,
                                                .through = last,
                                                .since = request_.since});
  NoteOldest(*found.kept, *source);
  return found;
}

model::Revision ChangePage::OldestShown() const {
  if (entries_.empty()) return {};
  return std::min(entries_.front().change.revision, entries_.back().change.revision);
}

model::Revision ChangePage::Oldest(const model::KeptHistory& kept) const {
  using Kind = model::WatchTarget::Kind;
  const model::WatchTarget target{path(), request_.recursive ? Kind::kSubtree : Kind::kNode};
  if (!request_.allow_gaps) return acl::OldestKept(kept, namespaces(), target, identities());
  return acl::OldestKept({.after = kept.after, .dropped = kept.dropped_deletions}, namespaces(),
                         target, identities());
}

// Removing entries does not move the position at which the next page starts. So if an ACL changes
// between two pages, no change is skipped or repeated.
void ChangePage::KeepOnly(const StillReadable& readable) {
  for (Entry& entry : std::exchange(entries_, {})) {
    const model::Change& change = entry.change;
    const bool has_only_name = entry.unreadable && change.kind != model::ChangeKind::kAclChanged;
    if (!has_only_name && readable(change.path, change.stat.create_revision)) {
      entries_.push_back(std::move(entry));
    } else if (entry.may_be_named && readable(model::ParentPath(change.path), change.revision)) {
      entries_.push_back(UnreadableEntry(change, entry.time));
    }
  }
}

void ChangePage::NoteOldest(const model::KeptHistory& kept, const io::ChangeSource& source) {
  const model::Revision oldest = Oldest(kept);
  if (std::exchange(oldest_, oldest) != oldest && oldest > model::Revision(1)) {
    oldest_time_ = source.MadeBy(oldest - 1);
  }
}

bool ChangePage::Add(const model::ChangeBatch& batch) {
  if (std::exchange(next_, batch.revision) != batch.revision) listed_ = 0;
  // Only changes that the caller may see are counted, so that a token tells nothing about others.
  uint64_t seen = 0;
  const size_t count = batch.changes.size();
  for (size_t i = 0; i < count; ++i) {
    const model::Change& change = batch.changes[request_.newest_first ? count - 1 - i : i];
    const base::WallTime time = TimeOf(batch, change);
    if (time.ms != 0 && time < request_.since) continue;
    if (!MayRead(change)) {
      if (!request_.with_previous) continue;
      if (IsOfRemovedNamespace(change) && acl::MayEnter(namespaces(), change.path, identities())) {
        Fail({.reason = model::Reason::kPermissionDenied,
              .path = path(),
              .detail = "only the superuser may read the history of a removed namespace",
              .about_namespace = true});
        return false;
      }
      if (!MayKnowName(change)) continue;
    }
    if (++seen <= listed_) continue;
    if (entries_.size() == limits_.entries_max) return false;
    Entry entry = EntryOf(batch, change);
    bytes_ += BytesOfEntry(entry);
    if (bytes_ > limits_.bytes_max && !entries_.empty()) return false;
    entries_.push_back(std::move(entry));
    listed_ = seen;
  }
  return true;
}

bool ChangePage::IsOfRemovedNamespace(const model::Change& change) const {
  return change.space && namespaces().Find(change.space) == nullptr;
}

bool ChangePage::MayKnowName(const model::Change& change) const {
  return (change.kind == model::ChangeKind::kCreated ||
          change.kind == model::ChangeKind::kDeleted) &&
         acl::MaySeeName(namespaces(), change, identities()) &&
         acl::Allows(*change.parent_acl, model::kRead, identities());
}

ChangePage::Entry ChangePage::EntryOf(const model::ChangeBatch& batch,
                                      const model::Change& change) const {
  Entry entry = UnreadableEntry(change, TimeOf(batch, change));
  entry.may_be_named = request_.with_previous && MayKnowName(change);
  entry.unreadable = !MayRead(change);
  if (entry.unreadable) return entry;
  entry.change.stat = change.stat;
  entry.change.SetRare({.follows_deletions_of_children = change.follows_deletions_of_children()});
  if (!request_.without_data) entry.change.data = change.data;
  if (batch.time.ms != 0) entry.author = batch.author;
  entry.namespace_removed = IsOfRemovedNamespace(change);
  if (!request_.with_previous || change.kind == model::ChangeKind::kCreated) return entry;
  entry.unreadable =
      change.previous_acl() && !acl::Allows(*change.previous_acl(), model::kRead, identities());
  if (entry.unreadable) return entry;
  PreviousNode& previous = entry.previous.emplace(NodeBefore(change));
  previous.node.acl = acl::RedactAcl(identities(), std::move(previous.node.acl));
  // A response has room for one value of any size, but not for two large ones.
  const size_t bytes = model::DataBytes(entry.change.data.view());
  const size_t previous_bytes = model::DataBytes(previous.node.data);
  if (bytes > 0 && previous_bytes > 0 && bytes + previous_bytes > model::kSmallValueBytesMax) {
    previous.node.data.reset();
    previous.data_omitted = true;
  }
  return entry;
}

}  // namespace pando::history
