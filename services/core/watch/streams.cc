#include "watch/streams.h"

#include <algorithm>
#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/membership.h"
#include "acl/permission.h"
#include "base/check.h"
#include "model/mutant.h"
#include "model/path.h"

namespace pando::watch {
namespace {

using model::Reason;

// Every stream is checked for a progress mark in rounds of this length. A round is spread over
// parts, so that the marks of very many streams do not delay other work.
constexpr base::Duration kMarksInterval = std::chrono::seconds(1);
constexpr size_t kMarksParts = 20;
constexpr base::Duration kMarksStep = kMarksInterval / kMarksParts;
// The longest pause between two marks of a client's stream, in rounds, however many streams there
// are.
constexpr int kSilentRoundsMax = 10;
// The number of rounds before an unchanged mark is repeated, for a client that has session
// heartbeats.
constexpr int kSilentRoundsWithHeartbeats = 20;

model::Error NoLeader() {
  return {.reason = Reason::kNoLeader, .detail = "the server knows no leader"};
}

model::Error InvalidArgument(std::string detail) {
  return {.reason = Reason::kInvalidArgument, .detail = std::move(detail)};
}

model::Error TooManyMatches(model::Revision revision) {
  return {.reason = Reason::kCompacted,
          .detail = absl::StrCat("the changes of revision ", revision.value(),
                                 " match too many watches of this stream: read the state again"),
          .oldest = revision + 1};
}

bool AclAllows(const model::Acl& acl, const Stream& stream) {
  return acl::Allows(acl, model::kRead, stream.identities) ||
         stream.purpose == model::StreamPurpose::kWaiter;
}

// Ends the watch before the current batch.
void Deny(Watch& watch, uint32_t change_index, model::Error error) {
  if (watch.denial == nullptr) watch.denial = std::make_unique<model::Error>(std::move(error));
  watch.stream->has_denial = true;
  watch.stream->pending.EventFor(change_index);  // This makes the caller Write the stream.
}

// Called for a new child that the client may not read. An event without its data would look like
// that of a child with null data.
[[gnu::noinline]] void DenyHiddenData(Watch& watch, uint32_t change_index,
                                      const model::Change& change) {
  Deny(watch, change_index, model::HiddenChildError(change.path));
}

}  // namespace

Streams::Streams(Sink* sink, model::Revision applied, model::Revision oldest_change,
                 base::Duration no_leader_limit, Limits limits, const model::KeptHistory* kept)
    : sink_(sink),
      no_leader_limit_(no_leader_limit),
      limits_(limits),
      applied_(applied),
      stored_(applied),
      window_(applied, limits.window_bytes_max),
      last_acls_(applied + 1) {
  CHECK(sink != nullptr);
  CHECK(oldest_change <= applied + 1);
  CHECK(limits.refill_changes_per_tick >= 2);  // visiting a stream, and one change
  AddKept(oldest_change, kept);
}

Streams::~Streams() = default;

// --- The life cycle of a stream ---------------------------------------------------------------

model::Error Streams::Check(const std::vector<model::Identity>& identities,
                            const std::vector<model::WatchTarget>& targets,
                            model::Revision start_revision) const {
  if (targets.empty()) return InvalidArgument("a watch needs at least one target");
  if (targets.size() > model::kTargetsPerStreamMax) {
    return InvalidArgument(
        absl::StrCat("a watch has at most ", model::kTargetsPerStreamMax, " targets"));
  }
  for (const model::WatchTarget& target : targets) {
    if (const absl::Status status = model::ValidatePath(target.path); !status.ok()) {
      return {.reason = Reason::kInvalidPath,
              .path = target.path,
              .detail = std::string(status.message())};
    }
  }
  if (!start_revision || start_revision >= window_.run().from) return {};
  model::Revision first;
  for (const model::WatchTarget& target : targets) {
    first = std::max(first, OldestOf(target, identities));
  }
  return start_revision < first ? Compacted(first) : model::Error();
}

model::Error Streams::Open(model::StreamId id, model::SessionId session,
                           std::vector<model::Identity> identities, model::StreamPurpose purpose,
                           bool lags_until_started) {
  CHECK(id);
  // Refuse the stream at once. Tick would end it only after its first response, and the client
  // would take that response as a sign that the stream works.
  if (purpose == model::StreamPurpose::kClient && LacksLeaderForTooLong()) return NoLeader();
  const auto [place, added] =
      streams_.emplace(id, std::make_unique<Stream>(limits_.matches_per_revision_max));
  CHECK(added);
  Stream& stream = *place->second;
  stream.id = id;
  stream.session = session;
  stream.identities = std::move(identities);
  stream.purpose = purpose;
  if (stream.is_internal()) internal_.insert(id);
  if (session) {
    by_session_.emplace(session, id);
    Session& counts = sessions_[session];
    ++counts.streams;
    ++counts.lagging;  // every stream begins in kInitial, which counts as lagging
  }
  Advance(stream, applied_);
  if (!lags_until_started) SetPhase(stream, Phase::kLive);
  return {};
}

Watch& Streams::NewWatch(Stream& stream, model::WatchId id,
                         std::vector<model::WatchTarget> targets) {
  const auto [place, added] = stream.watches.emplace(id, std::make_unique<Watch>());
  CHECK(added);
  Watch& watch = *place->second;
  watch.stream = &stream;
  watch.id = id;
  watch.number = stream.next_number;
  watch.targets_left = targets.size();
  watch.targets.reserve(targets.size());
  for (model::WatchTarget& target : targets) {
    index_.Insert(target, {stream.id, stream.next_number++}, &watch);
    watch.targets.push_back({.watch = std::move(target)});
    if (!namespaces_->empty() && !stream.is_internal()) Tally(stream, &watch.targets.back());
  }
  sink_->SetWatchBytes(index_.bytes());
  stream.targets += targets.size();
  if (!stream.is_internal()) targets_ += targets.size();
  return watch;
}

size_t Streams::RemoveWatch(Stream& stream, model::WatchId id) {
  const size_t targets = Unindex(*stream.watches.at(id));
  Uncount(stream, targets);
  stream.watches.erase(id);
  return targets;
}

size_t Streams::Unindex(const Watch& watch) {
  for (size_t i = 0; i < watch.targets.size(); ++i) {
    const Watch::Target& target = watch.targets[i];
    if (target.ended) continue;
    index_.Erase(target.watch, {watch.stream->id, watch.number + i});
    if (target.space) Release(*watch.stream, target.space);
  }
  sink_->SetWatchBytes(index_.bytes());
  return watch.targets_left;
}

void Streams::Uncount(Stream& stream, size_t targets) {
  CHECK(stream.targets >= targets);
  stream.targets -= targets;
  if (!stream.is_internal()) targets_ -= targets;
}

void Streams::Close(model::StreamId id) {
  if (Stream* stream = Find(id); stream != nullptr) {
    const model::SessionId session = stream->session;
    Remove(*stream);
    RemoveFromSession(session);
  } else if (const auto ended = ended_.find(id); ended != ended_.end()) {
    RemoveFromSession(ended->second);
    ended_.erase(ended);
  }
}

void Streams::Shutdown() {
  shut_down_ = true;
  for (const auto& [id, stream] : streams_) {
    if (stream->phase == Phase::kLive && stream->last_sent < applied_) WriteMark(*stream);
  }
  EndAll({});
}

Stream* Streams::Find(model::StreamId id) {
  const auto found = streams_.find(id);
  return found == streams_.end() ? nullptr : found->second.get();
}

// What was written may still be on its way to the client, and a reply must not overtake it. The
// session therefore counts the stream until it is closed.
void Streams::End(Stream& stream, model::Error error) {
  const model::StreamId id = stream.id;
  if (stream.session) ended_.emplace(id, stream.session);
  Remove(stream);
  sink_->End(id, std::move(error));
  if (ended_.size() <= limits_.ended_streams_max) return;
  RemoveFromSession(ended_.begin()->second);
  ended_.erase(ended_.begin());
}

bool Streams::EndIfEmpty(Stream& stream) {
  if (!stream.watches.empty() || !stream.ends_when_empty) return false;
  End(stream, {});
  return true;
}

void Streams::EndAll(const model::Error& error) {
  while (!streams_.empty()) End(*streams_.begin()->second, error);
}

void Streams::Remove(Stream& stream) {
  SetPhase(stream, Phase::kLive);  // removes it from readers_ and from the lagging count
  if (stream.is_internal()) internal_.erase(stream.id);
  Uncount(stream, stream.targets);
  by_session_.erase({stream.session, stream.id});
  reports_.erase({stream.report_from, stream.id});
  stream.phase = Phase::kBlocked;  // so that Match passes over its watches
  const auto found = streams_.find(stream.id);
  removed_.push_back(std::move(found->second));
  streams_.erase(found);
}

void Streams::RemoveFromSession(model::SessionId id) {
  if (!id) return;
  const auto found = sessions_.find(id);
  CHECK(found != sessions_.end());
  if (--found->second.streams > 0) return;
  CHECK(found->second.lagging == 0);
  sessions_.erase(found);
}

void Streams::SetPhase(Stream& stream, Phase phase) {
  if (stream.phase == Phase::kReading) CHECK(readers_.erase({stream.cursor + 1, stream.id}) == 1);
  if (phase == Phase::kReading) readers_.emplace(stream.cursor + 1, stream.id);
  if (stream.session) {
    Session& session = sessions_.at(stream.session);
    if (stream.phase != Phase::kLive) --session.lagging;
    if (phase != Phase::kLive) ++session.lagging;
    CHECK(session.lagging <= session.streams);
  }
  stream.phase = phase;
}

void Streams::Advance(Stream& stream, model::Revision revision) {
  CHECK(stream.phase != Phase::kReading);  // readers_ is ordered by the cursor
  CHECK(revision >= stream.cursor);
  stream.cursor = revision;
}

// Writes a mark, unless the client knows the applied revision from an event or its initial state.
void Streams::BecomeLive(Stream& stream) {
  CHECK(stream.cursor == applied_);
  if (stream.last_sent < applied_ && !WriteMark(stream)) return;
  SetPhase(stream, Phase::kLive);
}

// --- Writing to a stream ----------------------------------------------------------------------

void Streams::Publish(model::Revision revision, std::shared_ptr<const model::ChangeBatch> batch) {
  CHECK(revision > applied_);
  applied_ = revision;
  window_.Append(revision, batch);
  window_.Trim(stored_);
  if (batch != nullptr) {
    if (matched_ != revision) Match(revision, batch);
    for (Stream* stream : touched_) Write(*stream, batch);
  }
  if (!reports_.empty()) WriteReports();
}

// Flattened, because its inner loop runs once for each watch that a change matches (tests/guard).
[[gnu::flatten]] void Streams::Match(model::Revision revision, const ChangeBatchPtr& batch) {
  matched_ = revision;
  touched_.clear();
  if (batch == nullptr) return;
  last_acls_.Add(*batch);
  for (uint32_t i = 0; i < batch->changes.size(); ++i) {
    FindTargets(batch->changes[i]);
    for (const TargetIndex::Targets* targets : found_) {
      for (const auto& [place, watch] : *targets) {
        Stream* const stream = watch->stream;
        if (stream->phase != Phase::kLive) continue;
        const bool first = stream->pending.empty();
        Select(*watch, place.target, i, batch->changes[i]);
        if (first && !stream->pending.empty()) touched_.push_back(stream);
      }
    }
  }
}

// Sets found_ to the targets of the change, which becomes the current one.
void Streams::FindTargets(const model::Change& change) {
  ++change_;
  guarded_ = (change.space || !namespaces_->empty()) && !Is(model::Mutant::kNamespaceEventLeaks);
  index_.Find(change, &found_);
}

// These two are about the current change, and keep the answer for the stream's other targets.
inline bool Streams::MayRead(Stream& stream, const model::Change& change) const {
  if (!stream.may_read) {
    stream.may_read = AclAllows(*change.acl, stream) &&
                      (!guarded_ || acl::MaySee(*namespaces_, change, stream.identities));
  }
  return *stream.may_read;
}

inline bool Streams::MayReadName(Stream& stream, const model::Change& change) const {
  if (!stream.may_read_parent) {
    stream.may_read_parent =
        AclAllows(*change.parent_acl, stream) &&
        (!guarded_ || acl::MaySeeName(*namespaces_, change, stream.identities));
  }
  return *stream.may_read_parent;
}

// Else the holder of a lock would never learn of its loss once an ACL hides the lock's node. The
// stream's session is only the client's word, so this tells little more than a Get would: when a
// node was deleted whose path and owner the client knows.
bool Streams::IsOwnNodeDeleted(const Stream& stream, const model::WatchTarget& target,
                               const model::Change& change) const {
  return change.kind == model::ChangeKind::kDeleted && stream.session &&
         change.stat.ephemeral_owner == stream.session && change.path == target.path &&
         (!guarded_ || acl::MaySee(*namespaces_, change, stream.identities));
}

// Called for a change that the client may not see by `target`. Denies the watch if the client would
// otherwise take its silence to mean that a node is unchanged. A node that the client has never
// seen below the target is merely left out, and namespaces are handled by SetNamespaces.
[[gnu::noinline]] void Streams::DenyIfHidden(Watch& watch, const model::WatchTarget& target,
                                             uint32_t change_index, const model::Change& change) {
  Stream& stream = *watch.stream;
  if (stream.purpose != model::StreamPurpose::kClient || watch.denial != nullptr) return;
  const bool of_children = target.kind == model::WatchTarget::Kind::kChildren;
  if (guarded_ && !(of_children ? acl::MaySeeName(*namespaces_, change, stream.identities)
                                : acl::MaySee(*namespaces_, change, stream.identities))) {
    return;
  }
  if (change.path == target.path) {
    if (stream.session && change.stat.ephemeral_owner == stream.session) return;
  } else if (!of_children && !AclAllows(*change.acl, stream)) {
    // The client could not read the node at this change. If it could, a later ACL hides the change.
    const std::shared_ptr<const model::Acl> before = change.previous_acl();
    if (before == nullptr || !AclAllows(*before, stream)) return;
  }
  Deny(watch, change_index,
       {.reason = Reason::kPermissionDenied,
        .path = of_children ? target.path : change.path,
        .detail = "the watch has ended, because an ACL hides this node from the caller"});
}

// Selects the current change for the stream's part of the current batch, if the client may see it
// by the target with this number.
void Streams::Select(Watch& watch, uint64_t number, uint32_t change_index,
                     const model::Change& change) {
  const auto index = static_cast<uint32_t>(number - watch.number);
  Watch::Target& target = watch.targets[index];
  if (target.ended || watch.after >= change.revision) return;
  Stream& stream = *watch.stream;
  if (std::exchange(stream.last_change, change_) != change_) {
    stream.may_read = stream.may_read_parent = std::nullopt;
  }
  // The parent's ACL decides who sees the names of children, the child's own ACL who sees its data.
  const bool is_readable = MayRead(stream, change);
  const bool visible = target.watch.kind == model::WatchTarget::Kind::kChildren
                           ? MayReadName(stream, change)
                           : is_readable;
  const bool is_own = !visible && IsOwnNodeDeleted(stream, target.watch, change);
  if (!visible && !is_own) return DenyIfHidden(watch, target.watch, change_index, change);
  if (!is_readable && target.watch.with_data && change.kind == model::ChangeKind::kCreated) {
    return DenyHiddenData(watch, change_index, change);
  }

  model::StreamBatch::Selected& event = stream.pending.EventFor(change_index);
  if (is_readable) {
    event.stat = model::VisibleStat::kAll;
    if (target.watch.with_data) event.with_data = true;
  } else if (is_own) {
    event.stat = model::VisibleStat::kOwner;
  }
  if (std::exchange(watch.last_change, change_) != change_) stream.pending.Add(watch.id);
  if (!target.watch.once) return;
  target.ended = true;
  stream.ending.emplace_back(&watch, index);
  if (--watch.targets_left == 0) stream.pending.End(watch.id);
}

Streams::WriteResult Streams::Write(Stream& stream, const ChangeBatchPtr& batch) {
  const model::Revision revision = batch->revision;
  CHECK(revision > stream.last_sent);
  CHECK(revision > stream.cursor);
  CHECK(!stream.pending.empty());
  // With a denial, the revision is written again after the review has ended the denied watches.
  model::WatchOutput* const output = stream.has_denial ? nullptr : stream.pending.Finish(batch);
  const bool sendable = output != nullptr;
  const bool taken = sendable && sink_->TryWrite(stream.id, std::move(*output));
  stream.pending.Clear();
  if (!taken) {
    for (const auto& [watch, index] : std::exchange(stream.ending, {})) {
      watch->targets[index].ended = false;
      ++watch->targets_left;
    }
    Advance(stream, revision - 1);
    SetPhase(stream, Phase::kBlocked);
    if (!sendable) {
      if (std::exchange(stream.has_denial, false)) {
        stream.reviewed = model::WatchId();
      } else {
        Lose(stream, TooManyMatches(revision));
      }
      ScheduleRefill(stream);  // no Drained follows
    }
    return WriteResult::kRefused;
  }
  Advance(stream, revision);
  stream.Sent(revision);
  if (stream.session) {
    Session& session = sessions_.at(stream.session);
    session.due = std::max(session.due, revision);
  }
  if (stream.ending.empty()) return WriteResult::kAccepted;
  RemoveEndingTargets(stream);
  return EndIfEmpty(stream) ? WriteResult::kEnded : WriteResult::kAccepted;
}

void Streams::RemoveEndingTargets(Stream& stream) {
  Uncount(stream, stream.ending.size());
  std::vector<model::WatchId> ended;
  for (const auto& [watch, index] : std::exchange(stream.ending, {})) {
    model::WatchTarget& target = watch->targets[index].watch;
    index_.Erase(target, {stream.id, watch->number + index});
    sink_->SetWatchBytes(index_.bytes());
    if (const model::NamespaceId space = watch->targets[index].space) Release(stream, space);
    std::string().swap(target.path);  // the limit of path bytes does not count it any more
    if (watch->targets_left == 0) ended.push_back(watch->id);
  }
  for (const model::WatchId id : ended) stream.watches.erase(id);
}

// Returns false if the mark was refused; the stream then lags.
bool Streams::WriteMark(Stream& stream) {
  CHECK(applied_ >= stream.last_sent);
  if (!sink_->TryWrite(stream.id, model::WatchProgress{applied_})) {
    SetPhase(stream, Phase::kBlocked);
    return false;
  }
  Advance(stream, applied_);
  stream.Sent(applied_);
  return true;
}

// Called for each stream once in each round. A client gets a mark even if the mark has not changed,
// because it could not otherwise tell a quiet stream from a dead one.
void Streams::WriteMarkIfDue(Stream& stream, int rounds_between_marks) {
  const bool is_live = stream.phase == Phase::kLive;
  const bool has_news = is_live && stream.cursor < applied_;
  if (stream.purpose != model::StreamPurpose::kClient) {
    if (has_news) WriteMark(stream);
    return;
  }
  if (stream.phase == Phase::kInitial || stream.phase == Phase::kBlocked) return;
  // The client packages keep one stream open for all the watches of a session. Such a stream gets
  // an unchanged mark only rarely: the session's heartbeats already detect a dead server, and an
  // idle program should not be woken every second.
  const bool has_heartbeats = stream.session && !stream.ends_when_empty;
  const int pause =
      has_heartbeats && !has_news ? kSilentRoundsWithHeartbeats : rounds_between_marks;
  ++stream.silent_rounds;
  // If the mark has advanced, the current round counts as silent, so that the client does not wait
  // an extra round for it.
  if (std::max(stream.silent_rounds, has_news ? 1 : 0) < pause) return;
  if (is_live) {
    WriteMark(stream);
  } else {
    sink_->Write(stream.id, model::WatchProgress{stream.cursor});
  }
  stream.silent_rounds = 0;
}

void Streams::WriteMarks(base::Instant now) {
  if (streams_.empty()) {
    marks_part_ = 0;
    marks_done_ = {};
    next_marks_ = now + kMarksStep;
    return;
  }
  for (size_t i = 0; i < kMarksParts && next_marks_ <= now; ++i) {
    WriteNextPartOfMarks();
    next_marks_ = next_marks_ + kMarksStep;
  }
  if (next_marks_ <= now) next_marks_ = now + kMarksStep;
}

void Streams::WriteNextPartOfMarks() {
  const size_t size = streams_.size();
  const bool last_part = marks_part_ + 1 == kMarksParts;
  size_t count =
      last_part ? size : size * (marks_part_ + 1) / kMarksParts - size * marks_part_ / kMarksParts;
  const auto rounds_between_marks = static_cast<int>(std::min<size_t>(
      (size + limits_.marks_per_second - 1) / limits_.marks_per_second, kSilentRoundsMax));
  for (auto it = streams_.upper_bound(marks_done_); it != streams_.end() && count > 0; --count) {
    Stream& stream = *it->second;
    marks_done_ = it->first;
    ++it;
    WriteMarkIfDue(stream, rounds_between_marks);
  }
  marks_part_ = last_part ? 0 : marks_part_ + 1;
  if (last_part) marks_done_ = {};
}

// --- Time and queries -------------------------------------------------------------------------

void Streams::SetLeader(bool known, base::Instant now) {
  if (known) {
    leaderless_since_.reset();
  } else if (leader_known_ || !leaderless_since_) {
    leaderless_since_ = now;
  }
  leader_known_ = known;
}

bool Streams::LacksLeaderForTooLong() const {
  return leaderless_since_ && now_ - *leaderless_since_ >= no_leader_limit_;
}

void Streams::Tick(base::Instant now) {
  CHECK(now >= now_);
  now_ = now;
  if (shut_down_) EndAll({});
  if (!leader_known_ && !leaderless_since_) leaderless_since_ = now;
  if (LacksLeaderForTooLong()) EndAll(NoLeader());
  if (last_acls_.bytes() != last_acl_bytes_) ChargeLastAcls();
  RefillFromDisk();
  RefillFromWindow();
  WriteMarks(now);
  if (!removed_.empty()) FreeRemoved();
}

base::Instant Streams::NextDeadline() const {
  if (!removed_.empty()) return now_;
  if (streams_.empty()) return base::kNever;
  if (shut_down_ || MustRefill()) return now_;
  if (leader_known_) return next_marks_;
  if (!leaderless_since_) return now_;
  return std::min(next_marks_, *leaderless_since_ + no_leader_limit_);
}

model::Revision Streams::ReplyBarrier(model::SessionId id) const {
  const auto found = sessions_.find(id);
  if (found == sessions_.end()) return {};
  return found->second.lagging > 0 ? applied_ : found->second.due;
}

}  // namespace pando::watch
