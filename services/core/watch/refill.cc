// Lagging streams: how they get from their cursor, through the change log on disk and the window,
// to live.
#include <algorithm>
#include <utility>
#include <vector>

#include "acl/past_access.h"
#include "base/check.h"
#include "model/mutant.h"
#include "model/path.h"
#include "watch/streams.h"

namespace pando::watch {
namespace {

// So many targets that match a change cost as much of the budget as the change itself.
constexpr size_t kTargetsPerChange = 8;

// Returns the number of the stream's first target that has not had `revision` before a rewind.
uint64_t FirstTargetNeeding(Stream& stream, model::Revision revision) {
  stream.rewinds.Pass(revision - 1);
  return stream.rewinds.first_behind();
}

}  // namespace

void Streams::Drained(model::StreamId id) {
  Stream* stream = Find(id);
  if (stream != nullptr && stream->phase == Phase::kBlocked) ScheduleRefill(*stream);
}

void Streams::Stored(model::Revision revision, model::Revision oldest_change,
                     const model::KeptHistory* kept) {
  CHECK(revision <= applied_);
  stored_ = std::max(stored_, revision);
  AddKept(oldest_change, kept);
  window_.Trim(stored_);
  window_.DropThrough(std::min(stored_, kept_.expired));
}

void Streams::Restart(model::Revision revision) {
  CHECK(revision > applied_);
  applied_ = stored_ = revision;
  AddKept(revision + 1, nullptr);
  window_.Restart(revision);
  last_acls_.Restart();
  chunk_ = {};
  std::vector<Stream*> cut_off;
  for (const auto& [id, stream] : streams_) {
    // A stream in kInitial has no watch that could lose anything.
    if (stream->phase != Phase::kInitial && stream->cursor < revision) {
      cut_off.push_back(stream.get());
    }
  }
  if (Is(model::Mutant::kEventsSkipped)) return;
  for (Stream* stream : cut_off) Lose(*stream, Compacted(oldest()));
}

void Streams::Lose(Stream& stream, model::Error error) {
  // An internal stream ends in this very turn. Its port orders replies by what the stream has
  // delivered, and would otherwise send some that overtake the lost changes.
  if (stream.is_internal()) return End(stream, std::move(error));
  stream.loss = {.error = std::make_shared<model::Error>(std::move(error))};
  if (stream.phase == Phase::kLive || stream.phase == Phase::kReading) ScheduleRefill(stream);
}

void Streams::ChangesRead(model::Revision from, model::Revision through,
                          model::Revision oldest_change, std::vector<ChangeBatchPtr> batches,
                          const model::KeptHistory* kept) {
  CHECK(reading_ == from);
  reading_.reset();
  AddKept(oldest_change, kept);
  last_acls_.AddRead(from, through, batches);
  if (through < from) {
    CHECK(batches.empty());
    // The requested changes are below the window. If the change log has none of them but does not
    // report them as trimmed either, it has lost them. COMPACTED is better than a gap or an endless
    // retry.
    const model::Revision first = kept == nullptr ? oldest_change : kept->after + 1;
    if (first <= from) AddKept(window_.run().from, nullptr);
    return;
  }
  CHECK(through <= applied_);
  // These changes cannot be judged before the later deletions are known, so they are read again.
  // Meanwhile an empty chunk at their place lets the other streams have their turns.
  if (from < last_acls_.known_from()) {
    chunk_ = {through + 1, through};
    return;
  }
  chunk_ = {from, through};
  chunk_has_gaps_ = kept != nullptr && from < kept->oldest();
  model::Revision last = from - 1;
  for (ChangeBatchPtr& batch : batches) {
    CHECK(batch->revision > last);
    last = batch->revision;
    chunk_.batches.push_back(std::move(batch));
  }
  CHECK(last <= through);
}

// Queues a stream that is not blocked for its next refill.
void Streams::ScheduleRefill(Stream& stream) {
  CHECK(stream.cursor <= applied_);
  if (stream.cursor + 1 < window_.run().from && !stream.loss && !stream.reviewed) {
    SetPhase(stream, Phase::kReading);
  } else {
    SetPhase(stream, Phase::kQueued);
    queue_.push_back(stream.id);
  }
}

// At most one read is in flight, and the next one starts only when no stream needs the last chunk
// any more: all streams that need the same changes share one read.
void Streams::RefillFromDisk() {
  size_t budget = limits_.refill_changes_per_tick;
  while (ChunkIsWanted()) {
    if (budget == 0) return;
    Stream& stream = *Find(readers_.lower_bound({chunk_.from, {}})->second);
    if (!MayRefillFromDisk(stream)) continue;
    SetPhase(stream, Phase::kQueued);
    if (RefillStream(stream, chunk_, &budget) != RefillResult::kStopped) ScheduleRefill(stream);
  }
  while (!readers_.empty() && readers_.begin()->first < oldest()) {
    Stream& stream = *Find(readers_.begin()->second);
    Lose(stream, Compacted(oldest()));
  }
  if (reading_) return;
  // No change from the log may stay in memory once the ACL that protects it is forgotten.
  if (std::exchange(last_acls_version_, kept_version_) != kept_version_ &&
      last_acls_.Forget(kept_, window_.run().from)) {
    chunk_ = {};
  }
  if (readers_.empty()) return;
  // Read in ascending order, then start from the lowest again, so that every stream gets its turn.
  auto next = readers_.lower_bound({chunk_.through + 1, {}});
  if (next == readers_.end()) next = readers_.begin();
  reading_ = last_acls_.NextToRead(next->first);
  sink_->ReadChanges(*reading_);
}

// Without memory for the ACLs of deleted nodes, the older half is forgotten. The changes that they
// have protected then count as lost, so that nobody sees them who should not.
void Streams::ChargeLastAcls() {
  if (!sink_->SetLastAclBytes(last_acls_.bytes())) {
    if (const model::Revision through = last_acls_.ForgetOlderHalf(window_.run().from)) {
      AddKept(through + 1, nullptr);
      chunk_ = {};
      (void)sink_->SetLastAclBytes(last_acls_.bytes());
    }
  }
  last_acl_bytes_ = last_acls_.bytes();
}

void Streams::RefillFromWindow() {
  size_t budget = limits_.refill_changes_per_tick;
  for (size_t left = queue_.size(); left > 0 && budget > 0; --left) {
    Stream* stream = Find(queue_.front());
    queue_.pop_front();
    if (stream == nullptr) continue;
    CHECK(stream->phase == Phase::kQueued);
    if (stream->reviewed) {
      if (ReviewWatches(*stream, &budget) != RefillResult::kStopped) ScheduleRefill(*stream);
      continue;
    }
    if (stream->loss) {
      if (EndLostWatches(*stream, &budget) != RefillResult::kStopped) ScheduleRefill(*stream);
      continue;
    }
    if (stream->cursor + 1 < window_.run().from) {
      ScheduleRefill(*stream);  // the window was trimmed past it
      continue;
    }
    switch (RefillStream(*stream, window_.run(), &budget)) {
      case RefillResult::kCaughtUp:
        BecomeLive(*stream);
        break;
      case RefillResult::kBudgetExhausted:
        ScheduleRefill(*stream);
        break;
      case RefillResult::kStopped:
        break;
    }
  }
}

// Writes the changes in `run` above the stream's cursor. Visiting a stream costs one unit of the
// budget, and so does each change, so that the work is bounded for any number of streams.
Streams::RefillResult Streams::RefillStream(Stream& stream, const ChangeRun& run, size_t* budget) {
  CHECK(run.from <= stream.cursor + 1);
  CHECK(stream.cursor <= run.through);
  CHECK(*budget > 0);
  --*budget;
  for (size_t i = run.FirstFrom(stream.cursor + 1); i < run.batches.size(); ++i) {
    if (*budget == 0) return RefillResult::kBudgetExhausted;
    const ChangeBatchPtr& batch = run.batches[i];
    const TargetIndex::Place first{stream.id, FirstTargetNeeding(stream, batch->revision)};
    size_t visited = 0;
    for (uint32_t c = 0; c < batch->changes.size(); ++c) {
      FindTargets(batch->changes[c]);
      for (const TargetIndex::Targets* targets : found_) {
        for (auto it = targets->lower_bound(first);
             it != targets->end() && it->first.stream == stream.id; ++it, ++visited) {
          if (stream.last_change != change_) ApplyLaterAcls(stream, batch->changes[c]);
          Select(*it->second, it->first.target, c, batch->changes[c]);
        }
      }
    }
    *budget -= std::min(*budget, batch->changes.size() + visited / kTargetsPerChange);
    if (stream.pending.empty()) {
      Advance(stream, batch->revision);
    } else if (Write(stream, batch) != WriteResult::kAccepted) {
      return RefillResult::kStopped;
    }
  }
  Advance(stream, run.through);
  return RefillResult::kCaughtUp;
}

// Settles what the stream may no longer read of the current change, before Select decides the rest.
void Streams::ApplyLaterAcls(Stream& stream, const model::Change& change) {
  stream.last_change = change_;
  stream.may_read = stream.may_read_parent = std::nullopt;
  if (stream.purpose != model::StreamPurpose::kClient) return;
  const auto present_acl = [this](std::string_view path) { return sink_->PresentAcl(path); };
  const auto may_still_read = [&](std::string_view path, model::Revision revision) {
    return acl::MayStillRead(present_acl, last_acls_, path, revision, stream.identities);
  };
  // A deletion has the node's last ACL and no data. A new node at its path must not hide it, or the
  // client would keep the old one.
  const bool is_deletion = change.kind == model::ChangeKind::kDeleted;
  if (!is_deletion && !may_still_read(change.path, change.stat.create_revision)) {
    stream.may_read = false;
  }
  if ((is_deletion || change.kind == model::ChangeKind::kCreated) &&
      !may_still_read(model::ParentPath(change.path), change.revision)) {
    stream.may_read_parent = false;
  }
}

bool Streams::ChunkIsWanted() const {
  const auto first = readers_.lower_bound({chunk_.from, {}});
  return first != readers_.end() && chunk_.Holds(first->first);
}

bool Streams::MustRefill() const {
  return !queue_.empty() || ChunkIsWanted() || (!readers_.empty() && !reading_);
}

}  // namespace pando::watch
