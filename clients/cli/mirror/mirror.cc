#include "cli/mirror/mirror.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "cli/copy/node_plan.h"
#include "cli/subtree/node.h"
#include "model/path.h"

namespace pando::cli {
namespace {

// Limits for pending writes. Above them, the source gets no more questions.
constexpr size_t kWritesMax = 4'096;
constexpr uint64_t kWriteBytesMax = 16 << 20;

NodeVersion VersionOf(const subtree::Node& node) {
  return {node.create_revision, node.modify_revision, node.acl_version};
}

}  // namespace

Mirror::Mirror(MirrorOptions options, const Inventory& target) : options_(std::move(options)) {
  for (const auto& [path, print] : target) {
    Entry& entry = entries_[path];
    entry.at_target = true;
    entry.extra = true;
    entry.inherited = true;
    entry.print = print;
  }
}

// --- The source -------------------------------------------------------------------------------

void Mirror::Connected() {
  CHECK(!connected_);
  connected_ = true;
  const EntryIterator top = entries_.try_emplace(options_.top).first;
  if (!started_) StartScanning(&top->second);
  started_ = true;
  Schedule(top, kCheck, /*urgent=*/false);
  RecheckAll();
}

void Mirror::Lost() {
  if (!connected_) return;
  connected_ = false;
  sync_asked_ = false;
  asked_ = 0;
  // Their needs are not restored, because Connected checks all nodes.
  for (EntryIterator at = entries_.begin(); at != entries_.end(); ++at) {
    if (at->second.phase == Phase::kAsked) Push(at, /*urgent=*/false);
  }
}

void Mirror::Changed(const std::string& path) {
  if (closed_ || subtree::IsSystemPath(path) || !model::IsWithin(path, options_.top)) return;
  Schedule(entries_.try_emplace(path).first, kRead, /*urgent=*/true);
  if (path == options_.top) return;
  // A child that is gone before it is read has taken a sequence number all the same.
  const EntryIterator parent = entries_.find(model::ParentPath(path));
  if (parent == entries_.end()) return;
  const CopyState state = parent->second.copy_state;
  if (state == CopyState::kCopied || state == CopyState::kUnknown) {
    Schedule(parent, kCount, /*urgent=*/true);
  }
}

std::optional<Question> Mirror::NextQuestion() {
  if (!connected_ || asked_ >= options_.questions_max) return std::nullopt;
  if (writes_.size() >= kWritesMax || write_bytes_ >= kWriteBytesMax) return std::nullopt;
  if (finishing_ && !closed_ && !sync_asked_) {
    sync_asked_ = true;
    ++asked_;
    return Question{Question::Kind::kSync, options_.top};
  }
  const EntryIterator at = PopQueued();
  if (at == entries_.end()) return std::nullopt;
  Entry& entry = at->second;
  Question question{Question::Kind::kNode, at->first};
  if ((entry.needs & kRead) != 0 || entry.copy_state != CopyState::kCopied) {
    entry.needs = 0;  // reading the node shows whether its children have changed
  } else if ((entry.needs & kCheck) != 0) {
    question.kind = Question::Kind::kStat;
    entry.needs &= kList;
  } else {
    question.kind = entry.needs == kCount ? Question::Kind::kCounter : Question::Kind::kChildren;
    entry.needs = 0;
  }
  entry.phase = Phase::kAsked;
  ++asked_;
  return question;
}

void Mirror::Answered(const Question& question, Answer answer) {
  CHECK(asked_ > 0);
  --asked_;
  if (question.kind == Question::Kind::kSync) {
    closed_ = true;
    RecheckAll();
    return;
  }
  const EntryIterator at = entries_.find(question.path);
  CHECK(at != entries_.end());
  CHECK(at->second.phase == Phase::kAsked);
  // Otherwise the node was deleted with its parent after the question. If the parent is created
  // again, its children are listed.
  if (at->second.writes == 0) Take(question.kind, at, std::move(answer));
  Settle(at);
}

void Mirror::Take(Question::Kind kind, EntryIterator at, Answer answer) {
  if (answer.outcome == Answer::Outcome::kNoNode) return TakeAbsence(at);
  if (answer.outcome == Answer::Outcome::kDenied) {
    at->second.copy_state = CopyState::kDenied;
  } else if (kind == Question::Kind::kNode) {
    TakeNode(at, std::move(answer));
  } else if (kind == Question::Kind::kStat) {
    TakeStat(at, answer);
  } else if (TakeCounter(at, answer) && kind == Question::Kind::kChildren) {
    TakeChildren(at, answer);
  }
}

void Mirror::TakeNode(EntryIterator at, Answer answer) {
  const bool is_top = at->first == options_.top;
  if (is_top) top_seen_ = true;
  if (answer.node.is_ephemeral()) {
    if (!IsKept(at->second)) RemoveSubtree(at->first);
    at->second.copy_state = CopyState::kEphemeral;
    return;
  }
  const int64_t created = at->second.version.created;
  if (created != 0 && created != answer.node.create_revision && at->first != "/")
    return Replace(at);
  if (is_top || HasParent(at)) Put(at, std::move(answer.node));
}

bool Mirror::HasParent(EntryIterator at) {
  const EntryIterator parent =
      entries_.try_emplace(std::string(model::ParentPath(at->first))).first;
  Entry& entry = parent->second;
  const bool is_there = entry.at_target && !entry.extra && entry.copy_state != CopyState::kUnknown;
  if (is_there) return true;
  at->second.copy_state = CopyState::kUnknown;
  if (entry.copy_state != CopyState::kUnknown) return false;  // the parent's subtree is left out
  Schedule(parent, kRead, /*urgent=*/true);
  return false;
}

void Mirror::Put(EntryIterator at, subtree::Node node) {
  Entry& entry = at->second;
  node.path = at->first;
  NormalizeRoot(node.path, &node.data);
  const Fingerprint print = FingerprintOf(node.data, node.acl);
  Write write;
  write.is_new = !entry.at_target;
  write.sets_data = write.is_new || print.data != entry.print.data;
  write.sets_acl = write.is_new || print.acl != entry.print.acl;
  write.before = entry.print.counters;
  // Later, the sequence number may count children that are newer than this answer.
  if (entry.extra && AnyAbove(write.Unraised(), CountersOf(node)) && MayReplace(at))
    return Replace(at);

  entry.copy_state = CopyState::kCopied;
  entry.masked = subtree::HidesHashes(node.acl);
  entry.extra = false;
  entry.stuck = false;
  entry.at_target = true;
  entry.version = VersionOf(node);
  entry.counters = CountersOf(node);
  entry.counted = node.children_revision;
  if (node.children_count == 0) entry.listed = node.children_revision;
  ListIfChanged(at, node.children_revision);

  // A new node starts with the numbers of its deleted children. The others follow with them.
  node.next_sequence = write.is_new ? node.next_sequence - node.children_count : 0;
  write = PlanWrite(std::move(write), std::move(node), options_.raise_max);
  entry.print = {print.data, print.acl, write.after, print.data_bytes};
  if (!write.is_new && write.after == write.before) return;
  if (Entry* parent = write.is_new ? ParentOf(at) : nullptr) {
    ++parent->print.counters.next_sequence;
    if (entry.version.created > parent->counted) ++parent->counters.next_sequence;
  }
  EnqueueWrite(at, std::move(write));
}

bool Mirror::TakeCounter(EntryIterator at, const Answer& answer) {
  Entry& entry = at->second;
  if (answer.node.create_revision != entry.version.created) {
    entry.needs |= kRead;
    return false;
  }
  entry.counters.next_sequence = answer.node.next_sequence;
  entry.counted = answer.node.children_revision;
  entry.stuck = false;
  return true;
}

void Mirror::TakeStat(EntryIterator at, const Answer& answer) {
  if (TakeCounter(at, answer) && VersionOf(answer.node) == at->second.version) {
    ListIfChanged(at, answer.node.children_revision);
  } else {
    at->second.needs |= kRead;
  }
}

void Mirror::ListIfChanged(EntryIterator at, int64_t children_changed) {
  if (children_changed != at->second.listed) at->second.needs |= kList;
}

void Mirror::TakeChildren(EntryIterator at, const Answer& answer) {
  at->second.listed = answer.node.children_revision;
  for (const std::string& name : answer.names) {
    std::string path = model::JoinPath(at->first, name);
    if (subtree::IsSystemPath(path)) continue;
    const EntryIterator child = entries_.try_emplace(std::move(path)).first;
    Entry& entry = child->second;
    if (entry.copy_state == CopyState::kCopied || entry.copy_state == CopyState::kEphemeral)
      continue;
    if (scan_left_ > 0) StartScanning(&entry);
    Schedule(child, kRead, /*urgent=*/false);
  }
}

void Mirror::TakeAbsence(EntryIterator at) {
  if (at->first == options_.top && !top_seen_) top_is_missing_ = true;
  if (IsKept(at->second)) {
    at->second.copy_state = CopyState::kUnknown;
  } else {
    RemoveSubtree(at->first);
  }
}

// --- The target -------------------------------------------------------------------------------

void Mirror::Count(EntryIterator at) {
  Entry& entry = at->second;
  // Otherwise it may have children that the mirror does not know of.
  if (entry.copy_state != CopyState::kCopied || (entry.needs & ~kCount) != 0) return;
  Counters& target = entry.print.counters;
  if (target.next_sequence == entry.counters.next_sequence || entry.stuck) return;
  const auto found = busy_children_.find(at->first);
  const int64_t busy = found == busy_children_.end() ? 0 : found->second;
  if (target.next_sequence > entry.counters.next_sequence) {
    if (busy == 0 && entry.needs == 0 && MayReplace(at)) Replace(at);
    return;
  }
  Write write = PlanWrite({.kind = Write::Kind::kCount, .before = target},
                          {.path = at->first, .next_sequence = entry.counters.next_sequence - busy},
                          options_.raise_max);
  target = write.after;
  if (write.after != write.before) EnqueueWrite(at, std::move(write));
}

Mirror::Entry* Mirror::ParentOf(EntryIterator at) {
  if (at->first == options_.top) return nullptr;
  const EntryIterator parent = entries_.find(model::ParentPath(at->first));
  return parent == entries_.end() ? nullptr : &parent->second;
}

bool Mirror::MayReplace(EntryIterator at) const {
  return options_.replace_ahead && at->second.inherited && at->first != "/";
}

void Mirror::Replace(EntryIterator at) {
  if (options_.replace_ahead) at->second.extra = false;
  RemoveSubtree(at->first);
  at->second.needs |= kRead | kReplace;
  if (scan_left_ > 0) StartScanning(&at->second);
}

void Mirror::RemoveSubtree(const std::string& path) {
  std::vector<EntryIterator> doomed;
  for (EntryIterator at = entries_.lower_bound(path);
       at != entries_.end() && model::IsWithin(at->first, path); ++at) {
    doomed.push_back(at);
    at->second.copy_state = CopyState::kUnknown;
  }
  // Deletes descendants first. A node that is kept also keeps its ancestors.
  std::string kept;
  for (auto it = doomed.rbegin(); it != doomed.rend(); ++it) {
    const EntryIterator at = *it;
    Entry& entry = at->second;
    entry.masked = false;
    entry.inherited = false;
    entry.listed = 0;
    entry.version = {};
    const bool holds_kept = !kept.empty() && model::IsWithin(kept, at->first);
    if (entry.at_target && (IsKept(entry) || holds_kept)) {
      entry.extra = true;
      kept = at->first;
    } else if (entry.at_target) {
      entry.at_target = false;
      entry.extra = false;
      Write write;
      write.kind = Write::Kind::kRemove;
      write.path = at->first;
      write.before = std::exchange(entry.print, {}).counters;
      EnqueueWrite(at, std::move(write));
    }
    if (at->first == path) continue;  // the caller settles it
    if (entry.phase == Phase::kResting) {
      entry.phase = Phase::kWriting;
      Wake(at);
    }
    if (entry.phase == Phase::kWriting) Settle(at);
  }
}

void Mirror::EnqueueWrite(EntryIterator at, Write write) {
  ++at->second.writes;
  write.number = ++last_write_;
  if (write.is_new) at->second.created_by = write.number;
  write_bytes_ += write.bytes();
  writes_.push_back(std::move(write));
}

std::optional<Write> Mirror::NextWrite() {
  if (writes_.empty()) return std::nullopt;
  Write write = std::move(writes_.front());
  writes_.pop_front();
  write_bytes_ -= write.bytes();
  return write;
}

Mirror::EntryIterator Mirror::EndWrite(const Write& write) {
  const EntryIterator at = entries_.find(write.path);
  CHECK(at != entries_.end());
  CHECK(at->second.writes > 0);
  --at->second.writes;
  return at;
}

void Mirror::Written(const Write& write, const std::string& refusal) {
  if (refusal.empty()) return WrittenWith(write, write.after, "");
  if (write.kind == Write::Kind::kCount) return WrittenWith(write, write.before, refusal);
  const EntryIterator at = EndWrite(write);
  Entry& entry = at->second;
  refusals_[write.path] = refusal;
  entry.copy_state = CopyState::kRefused;
  Entry* parent = write.is_new ? ParentOf(at) : nullptr;
  if (parent != nullptr && parent->at_target && parent->created_by < write.number) {
    --parent->print.counters.next_sequence;
  }
  // A refused create leaves no node, and a refused update or delete leaves the old one. The next
  // attempt writes the whole node.
  const bool is_update = write.kind == Write::Kind::kPut && !write.is_new;
  Counters counters = write.before;
  if (is_update && entry.at_target) counters.next_sequence = entry.print.counters.next_sequence;
  entry.at_target = !write.is_new;
  entry.print = {.counters = counters};
  entry.needs &= static_cast<uint8_t>(~kList);
  if (entry.phase == Phase::kWriting) Settle(at);
}

void Mirror::WrittenWith(const Write& write, const Counters& reached, const std::string& obstacle) {
  const EntryIterator at = EndWrite(write);
  Entry& entry = at->second;
  if (write.kind == Write::Kind::kRemove) {
    ++counts_.removed;
    obstacles_.erase(write.path);
  } else if (write.kind == Write::Kind::kPut) {
    ++(write.is_new ? counts_.created : counts_.updated);
    if (write.sets_data) counts_.bytes += write.bytes();
  }
  // Its removal may have been refused before this write was reported.
  if (entry.copy_state != CopyState::kRefused) refusals_.erase(write.path);
  if (entry.at_target && write.kind != Write::Kind::kRemove && reached != write.after) {
    Counters& counters = entry.print.counters;
    counters.version = reached.version;
    counters.acl_version = reached.acl_version;
    counters.next_sequence += reached.next_sequence - write.after.next_sequence;
    entry.stuck = !obstacle.empty();
    if (entry.stuck) obstacles_[write.path] = obstacle;
  }
  if (entry.phase == Phase::kWriting) Settle(at);
}

// --- Progress ---------------------------------------------------------------------------------

void Mirror::RecheckSome(size_t nodes) {
  if (!connected_ || entries_.empty()) return;
  EntryIterator at = entries_.upper_bound(rechecked_);
  for (size_t i = 0; i < nodes && i < entries_.size(); ++i, ++at) {
    if (at == entries_.end()) at = entries_.begin();
    rechecked_ = at->first;
    Schedule(at, kCheck, /*urgent=*/false);
  }
}

void Mirror::RecheckAll() {
  for (EntryIterator at = entries_.begin(); at != entries_.end(); ++at)
    Schedule(at, kCheck, /*urgent=*/false);
}

void Mirror::Finish() { finishing_ = true; }

void Mirror::StartScanning(Entry* entry) {
  if (entry->scanning) return;
  entry->scanning = true;
  ++scan_left_;
}

void Mirror::Schedule(EntryIterator at, uint8_t needs, bool urgent) {
  Entry& entry = at->second;
  entry.needs |= needs;
  if (entry.phase == Phase::kResting) {
    Wake(at);
    Push(at, urgent);
  } else if (entry.phase == Phase::kQueued && urgent && !entry.in_urgent_queue) {
    Push(at, urgent);
  }
}

void Mirror::Push(EntryIterator at, bool urgent) {
  at->second.phase = Phase::kQueued;
  if (urgent) at->second.in_urgent_queue = true;
  (urgent ? urgent_ : queue_).push_back(at->first);
}

// A node that became urgent is in both queues. The second entry is ignored.
Mirror::EntryIterator Mirror::PopQueued() {
  while (!urgent_.empty() || !queue_.empty()) {
    std::deque<std::string>& from = urgent_.empty() ? queue_ : urgent_;
    const EntryIterator at = entries_.find(from.front());
    from.pop_front();
    if (at == entries_.end() || at->second.phase != Phase::kQueued) continue;
    at->second.in_urgent_queue = false;
    return at;
  }
  return entries_.end();
}

void Mirror::Settle(EntryIterator at) {
  Entry& entry = at->second;
  if (entry.writes == 0) Count(at);
  if (entry.writes > 0) {
    entry.phase = Phase::kWriting;
    return;
  }
  if (entry.scanning && (entry.needs & (kList | kReplace)) == 0) {
    entry.scanning = false;
    --scan_left_;
  }
  if (entry.needs != 0) {
    Push(at, /*urgent=*/true);
    return;
  }
  Rest(at);
}

void Mirror::Wake(EntryIterator at) {
  ++busy_;
  if (at->first != options_.top) ++busy_children_[std::string(model::ParentPath(at->first))];
}

void Mirror::Rest(EntryIterator at) {
  Entry& entry = at->second;
  entry.phase = Phase::kResting;
  --busy_;
  EntryIterator parent = entries_.end();
  if (at->first != options_.top) {
    const auto siblings = busy_children_.find(model::ParentPath(at->first));
    CHECK(siblings != busy_children_.end());
    if (--siblings->second == 0) {
      parent = entries_.find(siblings->first);
      busy_children_.erase(siblings);
    }
  }
  if (!entry.at_target && entry.copy_state == CopyState::kUnknown) entries_.erase(at);
  if (parent == entries_.end() || parent->second.phase != Phase::kResting ||
      parent->second.copy_state != CopyState::kCopied) {
    return;
  }
  // Its counter can now be made exact.
  Wake(parent);
  Settle(parent);
}

Inventory Mirror::Copied() const {
  Inventory inventory;
  for (const auto& [path, entry] : entries_) {
    if (entry.copy_state != CopyState::kCopied) continue;
    inventory.emplace_hint(
        inventory.end(), path,
        Fingerprint{entry.print.data, entry.print.acl, entry.counters, entry.print.data_bytes});
  }
  return inventory;
}

Mirror::LeftOut Mirror::Miscounted(const std::string& path, const Entry& entry) const {
  const std::string difference = DescribeDifference(entry.counters, entry.print.counters);
  if (!AnyAbove(entry.counters, entry.print.counters)) {
    return {path, difference, LeftOut::Kind::kAhead};
  }
  const auto obstacle = obstacles_.find(path);
  return {path, absl::StrCat("copied, but ", difference, ": ",
                             obstacle != obstacles_.end()
                                 ? obstacle->second
                                 : absl::StrCat("that takes more than ", options_.raise_max,
                                                " writes (--max-repeats)"))};
}

void Mirror::ForEachLeftOut(const std::function<void(const LeftOut&)>& tell) const {
  for (const auto& [path, entry] : entries_) {
    if (entry.copy_state == CopyState::kEphemeral) {
      tell({path, "ephemeral: it belongs to a session", LeftOut::Kind::kEphemeral});
    } else if (entry.copy_state == CopyState::kDenied) {
      tell({path, "its ACL does not let this client read it, so its subtree is missing"});
    } else if (entry.copy_state == CopyState::kRefused) {
      tell({path, refusals_.at(path)});
    } else if (entry.masked) {
      tell({path, "its ACL was copied without hashes, which require ADMIN permission"});
    } else if (entry.copy_state == CopyState::kCopied && entry.counters != entry.print.counters) {
      tell(Miscounted(path, entry));
    }
  }
}

}  // namespace pando::cli
