// Streams: the watch streams of this server, the newest changes in memory, and a cursor per stream.
//
// Every watch gets exactly the committed changes that match its targets, from its start on: each
// once and in order, or the error COMPACTED. Publish writes to live streams. A stream whose Outbox
// is full lags: nothing is buffered for it. When it drains, it is refilled from its cursor on, with
// changes from the window in memory or, if they are older, from the change log on disk.
//
// A client's stream is never silent for long, unless its Outbox is full or it waits for its first
// watch: it gets a progress mark about once a second, even if no revision was published. The pause
// grows to at most ten seconds with the number of streams (Limits::marks_per_second). A stream that
// has a session and does not end with its watches gets the same mark again only after 20 seconds.
//
// A stream has any number of watches, which are added and cancelled while it is open. They share
// the cursor: a watch that starts in the past moves it back, and the others get nothing until it
// has reached them again.
//
// A client gets no change that the present namespaces hide from it, however old the change is. A
// watch with a target in a namespace ends with PERMISSION_DENIED once its client is not a member.
// A lagging stream also gets no change that the node's later ACL hides (acl/past_access.h), and its
// watch ends before such a change.
//
// A client is told when its watch stops following a node. The watch ends with PERMISSION_DENIED
// before the revision at which an ACL or a namespace hides a node that it was following, and with
// COMPACTED if a namespace shows it nodes that it has not followed.
//
// Owned by the replica; core thread only, except for Match. The Sink is called from within calls to
// this class and must not call it back. Work that the call itself does not bound is done by Tick in
// parts; until it is finished, NextDeadline returns the present.
#ifndef PANDO_WATCH_STREAMS_H_
#define PANDO_WATCH_STREAMS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/btree_set.h"
#include "absl/container/flat_hash_map.h"
#include "base/time.h"
#include "model/change.h"
#include "model/ids.h"
#include "model/inspection.h"
#include "model/kept_history.h"
#include "model/last_acls.h"
#include "model/limits.h"
#include "model/namespace.h"
#include "model/reply.h"
#include "model/watch.h"
#include "model/watch_output.h"
#include "watch/change_run.h"
#include "watch/stream.h"
#include "watch/target_index.h"

namespace pando::watch {

struct Limits {
  // The most streams that are remembered after they have ended, until their ports close them.
  size_t ended_streams_max = 100'000;
  size_t window_bytes_max = model::kChangeWindowBytesMax;
  // Limit of changes that one Tick examines for lagging streams, in the window and in the change
  // log each.
  size_t refill_changes_per_tick = 4'096;
  // Limit of the watch ids in the events of one revision for one stream (PendingEvents). Beyond it,
  // the stream's watches end with COMPACTED, so that their client reads the state again.
  size_t matches_per_revision_max = 4'000'000;
  // The approximate limit on the progress marks per second of all streams together. With more
  // streams than this, each stream gets a mark less often than once a second.
  size_t marks_per_second = 4'000;
};

class Streams {
 public:
  class Sink {
   public:
    virtual ~Sink() = default;
    // Returns false if the Outbox is full: nothing was taken, and Drained follows when there is
    // space.
    virtual bool TryWrite(model::StreamId stream, model::WatchOutput&& output) = 0;
    // Always takes the output. Returns false if the Outbox is full now; Drained follows.
    virtual bool Write(model::StreamId stream, model::WatchOutput output) = 0;
    // The client of the stream waits for its progress to reach `revision`.
    virtual void Hurry(model::StreamId /*stream*/, model::Revision /*revision*/) {}
    // The last call for this stream. kOk: its last watch has ended after EndWhenEmpty, or the
    // server is shutting down.
    virtual void End(model::StreamId stream, model::Error error) = 0;
    // Answered by ChangesRead. At most one is in flight.
    virtual void ReadChanges(model::Revision from) = 0;
    // Returns the ACL that a node has now, or null if there is no such node.
    virtual const model::Acl* PresentAcl(std::string_view /*path*/) { return nullptr; }
    // Returns true if a node is at `path`, and was there before the applied revision.
    virtual bool HasOlderNode(std::string_view /*path*/) { return false; }
    // Count the targets in a namespace, as io::SharedNamespaces does.
    virtual model::Error TryAddWatches(const model::Namespace& /*space*/, int64_t /*count*/) {
      return {};
    }
    virtual void AddWatches(model::NamespaceId /*space*/, int64_t /*count*/) {}
    // Returns true if the server has the memory for targets of `bytes` more.
    virtual bool HasMemoryForWatches(size_t /*bytes*/) { return true; }
    // The targets of all streams now take `bytes`.
    virtual void SetWatchBytes(size_t /*bytes*/) {}
    // Reports that the ACLs of deleted nodes take `bytes`. Returns false if that is too much
    // memory.
    virtual bool SetLastAclBytes(size_t /*bytes*/) { return true; }
  };

  // `sink` must outlive this object. The state is at revision `applied`, and the change log on disk
  // holds every change in [oldest_change, applied]. Here and below, `kept` says how much further
  // back the changes of each namespace reach; null: none do.
  Streams(Sink* sink, model::Revision applied, model::Revision oldest_change,
          base::Duration no_leader_limit, Limits limits = {},
          const model::KeptHistory* kept = nullptr);
  ~Streams();

  // Adds a stream without watches, and writes nothing yet. Its id must never have been used before,
  // and `session` may be none. Errors: NO_LEADER for a client's stream.
  [[nodiscard]] model::Error Open(model::StreamId stream, model::SessionId session,
                                  std::vector<model::Identity> identities,
                                  model::StreamPurpose purpose = model::StreamPurpose::kClient,
                                  bool lags_until_started = false);
  // The client has closed the stream. If Streams ended it, call this when the client has received
  // everything: until then ReplyBarrier includes the stream. Unknown streams are ignored.
  void Close(model::StreamId stream);

  // Returns the error with which AddWatch would refuse a watch: INVALID_PATH; INVALID_ARGUMENT for
  // no target or more than kTargetsPerStreamMax; OVERLOADED; COMPACTED with Error.oldest.
  [[nodiscard]] model::Error CheckWatch(model::StreamId stream,
                                        const std::vector<model::WatchTarget>& targets,
                                        model::Revision start_revision) const;
  // Returns QUOTA_EXCEEDED if a namespace cannot have these targets as well.
  [[nodiscard]] model::Error CheckQuota(model::StreamId stream,
                                        const std::vector<model::WatchTarget>& targets);
  // The next six REQUIRE a stream that has neither ended nor been closed. They write
  // to a full Outbox too, so the caller must wait for room.
  bool HasWatch(model::StreamId stream, model::WatchId watch) const;
  // Writes WatchStarted, or WatchEnded if the watch is refused. `start_revision` is inclusive and
  // may be in the future; none means from the next change on. REQUIRES: !HasWatch, and the client
  // is a member of the namespaces of the targets.
  void AddWatch(model::StreamId stream, model::WatchId watch,
                std::vector<model::WatchTarget> targets, model::Revision start_revision);
  // Writes WatchEnded, unless the watch is unknown. Returns how many targets it had.
  size_t CancelWatch(model::StreamId stream, model::WatchId watch);
  // Writes the stream's progress as soon as it has reached `revision`, which may be none.
  void Report(model::StreamId stream, model::Revision revision);
  // Ends the stream with kOk once it has no watch. No watch may be added or cancelled afterwards.
  void EndWhenEmpty(model::StreamId stream);
  void Abort(model::StreamId stream, model::Error error);

  // Publishes the changes of the next revision, or null if it has none. REQUIRES: revisions
  // strictly increase.
  void Publish(model::Revision revision, std::shared_ptr<const model::ChangeBatch> batch);
  // Does the part of Publish whose cost grows with the changes, in advance. It does not call the
  // Sink, so another thread may do it. REQUIRES: the next call is that Publish.
  void Match(model::Revision revision, const ChangeBatchPtr& batch);

  // Called before the Publish of the revision that has changed them, which must not have had a
  // Match; or after Restart.
  void SetNamespaces(std::shared_ptr<const model::Namespaces> namespaces);
  // Writes a progress mark to the internal streams that are live.
  void MarkInternal();

  // The stream's Outbox may have space again. Only a hint: superfluous calls and unknown streams
  // are ignored.
  void Drained(model::StreamId stream);

  // Answers Sink::ReadChanges with all changes in [from, through]; with none if `through` is below
  // `from`.
  void ChangesRead(model::Revision from, model::Revision through, model::Revision oldest_change,
                   std::vector<std::shared_ptr<const model::ChangeBatch>> batches,
                   const model::KeptHistory* kept = nullptr);
  // The change log on disk holds every change of [oldest_change, revision].
  void Stored(model::Revision revision, model::Revision oldest_change,
              const model::KeptHistory* kept = nullptr);

  // The state was replaced by that of `revision`, and the changes in between are not known. Watches
  // that need them end with COMPACTED.
  void Restart(model::Revision revision);

  // Until the first call, no leader is known.
  void SetLeader(bool known, base::Instant now);
  // Ends every stream with kOk, including those added later. A stream that is up to date first gets
  // a progress mark, so that its client can resume on another server from this server's last
  // revision.
  void Shutdown();

  // Refills lagging streams, writes progress marks, and ends all streams if there has been no
  // leader for too long.
  void Tick(base::Instant now);
  // The latest time by which Tick must be called.
  base::Instant NextDeadline() const;

  // A reply to the session must not overtake its events up to this revision: that of the newest
  // event written to one of its streams, or the applied revision while one of them lags or is being
  // sent its initial state. None if the session has no streams or they had no events. Events of a
  // closed stream may count until the session's last stream is closed.
  model::Revision ReplyBarrier(model::SessionId session) const;
  // Returns the same for a reply that is being sent, and hurries the session's streams.
  model::Revision BeforeReply(model::SessionId session);

  // Both take time linear in the number of streams. REQUIRES: the filter's path is valid or empty.
  model::InspectedWatches Inspect(const model::WatchFilter& filter) const;
  absl::btree_map<model::SessionId, int64_t> TargetsBySession() const;

  // The newest changes, up to the applied revision.
  const ChangeRun& recent_changes() const { return window_.run(); }

  // The readers of the history also use these ACLs, and add those that they read from the change
  // log.
  model::LastAcls& last_acls() { return last_acls_; }

  // These two do not count internal streams.
  size_t size() const { return streams_.size() - internal_.size(); }
  size_t targets() const { return targets_; }
  // The streams that the last published changes were for.
  size_t last_fan_out() const { return touched_.size(); }
  // An estimate from above of the watches that one change matches.
  size_t fan_out() const { return std::max(size(), index_.duplicates()); }

 private:
  struct Session {
    size_t streams = 0;  // not closed, including those that Streams ended
    size_t lagging = 0;
    model::Revision due;      // revision of the newest event written
    model::Revision hurried;  // the last barrier that its streams were told
  };
  enum class WriteResult { kAccepted, kRefused, kEnded };
  // kCaughtUp: the whole run was written; kStopped: the stream waits for more than budget, or has
  // ended.
  enum class RefillResult { kCaughtUp, kBudgetExhausted, kStopped };

  // streams.cc: the life cycle of a stream
  model::Error Check(const std::vector<model::Identity>& identities,
                     const std::vector<model::WatchTarget>& targets,
                     model::Revision start_revision) const;
  Watch& NewWatch(Stream& stream, model::WatchId id, std::vector<model::WatchTarget> targets);
  // Both return the number of targets that the watch had left.
  size_t RemoveWatch(Stream& stream, model::WatchId id);
  size_t Unindex(const Watch& watch);
  void Uncount(Stream& stream, size_t targets);
  Stream* Find(model::StreamId id);
  void End(Stream& stream, model::Error error);
  // Returns true if the stream has ended.
  bool EndIfEmpty(Stream& stream);
  void EndAll(const model::Error& error);
  void Remove(Stream& stream);
  void RemoveFromSession(model::SessionId session);
  void SetPhase(Stream& stream, Phase phase);
  void Advance(Stream& stream, model::Revision revision);
  void BecomeLive(Stream& stream);
  bool LacksLeaderForTooLong() const;

  // streams.cc: writing to a stream
  void FindTargets(const model::Change& change);
  bool MayRead(Stream& stream, const model::Change& change) const;
  bool MayReadName(Stream& stream, const model::Change& change) const;
  bool IsOwnNodeDeleted(const Stream& stream, const model::WatchTarget& target,
                        const model::Change& change) const;
  void DenyIfHidden(Watch& watch, const model::WatchTarget& target, uint32_t change_index,
                    const model::Change& change);
  void Select(Watch& watch, uint64_t target, uint32_t change_index, const model::Change& change);
  WriteResult Write(Stream& stream, const ChangeBatchPtr& batch);
  void RemoveEndingTargets(Stream& stream);
  bool WriteMark(Stream& stream);
  void WriteMarkIfDue(Stream& stream, int rounds_between_marks);
  void WriteMarks(base::Instant now);
  void WriteNextPartOfMarks();

  // multiplexed.cc
  void Rewind(Stream& stream, model::Revision revision);
  void WriteReports();
  RefillResult EndLostWatches(Stream& stream, size_t* budget);
  void FreeRemoved();

  // namespaces.cc
  // Counts the targets of a watch that is about to be added with the Sink: all or none.
  model::Error Reserve(const Stream& stream, const std::vector<model::WatchTarget>& targets);
  void Tally(const Stream& stream, Watch::Target* target);
  // Undoes both for one target.
  void Release(const Stream& stream, model::NamespaceId space);
  // A namespace has changed from `before` to `after`, either of which is null if it does not exist.
  // If that hides its nodes from a watch of a subtree above it, or shows them, no event tells the
  // client. So this gives the watch a denial, and adds its stream to `affected`.
  void EndWatchesAbove(const model::Namespace* before, const model::Namespace* after,
                       absl::btree_set<model::StreamId>* affected);
  // Ends the watches that cannot go on, and counts the others for their present namespaces.
  void Review(Stream& stream);
  RefillResult ReviewWatches(Stream& stream, size_t* budget);
  // Returns the error with which the watch must end.
  model::Error ReviewWatch(const Stream& stream, Watch& watch);

  // kept_changes.cc
  void AddKept(model::Revision oldest_change, const model::KeptHistory* kept);
  // The oldest revision from which any watch can start, and from which this one can.
  model::Revision oldest() const;
  model::Revision OldestOf(const model::WatchTarget& target,
                           const std::vector<model::Identity>& identities) const;
  model::Revision OldestOf(const Watch& watch) const;
  static model::Error Compacted(model::Revision oldest);
  // Returns COMPACTED if a watch of a lagging stream needs changes that are lost.
  model::Error CheckKept(const Watch& watch) const;
  // Returns false if the stream is not in Phase::kReading any more, because it is reviewed.
  bool MayRefillFromDisk(Stream& stream);

  // refill.cc
  // The stream cannot be sent the changes before error.oldest.
  void Lose(Stream& stream, model::Error error);
  void ScheduleRefill(Stream& stream);
  void RefillFromDisk();
  void ChargeLastAcls();
  void RefillFromWindow();
  RefillResult RefillStream(Stream& stream, const ChangeRun& run, size_t* budget);
  void ApplyLaterAcls(Stream& stream, const model::Change& change);
  bool ChunkIsWanted() const;
  bool MustRefill() const;

  Sink* const sink_;
  const base::Duration no_leader_limit_;
  const Limits limits_;

  model::Revision applied_;
  model::Revision stored_;
  model::KeptHistory kept_;
  uint64_t kept_version_ = 1;  // rises whenever a result of OldestOf may
  ChangeWindow window_;
  model::LastAcls last_acls_;
  uint64_t last_acls_version_ = 0;  // kept_version_ when last_acls_ was last trimmed
  size_t last_acl_bytes_ = 0;       // the size of last_acls_ that was last reported to the Sink

  absl::btree_map<model::StreamId, std::unique_ptr<Stream>> streams_;
  absl::flat_hash_map<model::SessionId, Session> sessions_;
  // Streams that were ended but not closed. Beyond their limit, the oldest are forgotten.
  absl::btree_map<model::StreamId, model::SessionId> ended_;
  // Streams that are gone, and whose watches are still in the index.
  std::deque<std::unique_ptr<Stream>> removed_;
  // Streams that have a session.
  absl::btree_set<std::pair<model::SessionId, model::StreamId>> by_session_;
  // Streams by their Stream::report_from.
  absl::btree_set<std::pair<model::Revision, model::StreamId>> reports_;
  TargetIndex index_;
  size_t targets_ = 0;  // of clients' streams; without those that have ended
  absl::btree_set<model::StreamId> internal_;

  std::shared_ptr<const model::Namespaces> namespaces_ = std::make_shared<model::Namespaces>();
  // The number of a stream's targets in a namespace, where it has any.
  absl::btree_map<std::pair<model::NamespaceId, model::StreamId>, int64_t> tallies_;

  // Streams in Phase::kQueued; may include closed ones.
  std::deque<model::StreamId> queue_;
  // Streams in Phase::kReading, ordered by the next revision that they need.
  absl::btree_set<std::pair<model::Revision, model::StreamId>> readers_;
  std::optional<model::Revision> reading_;  // in flight
  ChangeRun chunk_;                         // the result of the last read
  bool chunk_has_gaps_ = false;             // it may lack the changes of some shares

  bool leader_known_ = false;
  std::optional<base::Instant> leaderless_since_;
  bool shut_down_ = false;
  base::Instant now_;  // of the last Tick
  base::Instant next_marks_;
  size_t marks_part_ = 0;
  model::StreamId marks_done_;  // the last stream visited in this round

  // Buffers reused between calls.
  std::vector<const TargetIndex::Targets*> found_;
  std::vector<Stream*> touched_;  // by the changes of matched_
  model::Revision matched_;
  uint64_t change_ = 0;   // counts the calls of FindTargets
  bool guarded_ = false;  // a namespace may hide the current change
};

}  // namespace pando::watch

#endif  // PANDO_WATCH_STREAMS_H_
