#include "cli/subtree/deletion_gaps.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "base/status.h"
#include "cli/subtree/changes.h"
#include "cli/subtree/command_session.h"
#include "cli/subtree/walk_entry.h"
#include "model/path.h"

namespace pando::cli::subtree {
namespace {

// Returns how far back the history of `path` is complete, or with `of_deletions` how far back it
// has the deletions that it keeps longest.
absl::StatusOr<HistoryStart> StartOfHistory(Connection* connection, const std::string& path,
                                            bool recursive, bool of_deletions) {
  v1::ListChangesRequest request;
  request.set_path(path);
  request.set_recursive(recursive);
  request.set_allow_gaps(of_deletions);
  // With this range, the server does not read its log.
  request.set_end_revision(1);
  return ForEachChange(connection, request, [](const v1::HistoryEntry&) { return false; });
}

absl::StatusOr<std::optional<v1::HistoryEntry>> FirstEntryOf(Connection* connection,
                                                             v1::ListChangesRequest request) {
  request.set_page_size(1);
  std::optional<v1::HistoryEntry> first;
  const auto take = [&first](const v1::HistoryEntry& entry) {
    first = entry;
    return false;
  };
  PANDO_RETURN_IF_ERROR(ForEachChange(connection, request, take).status());
  return first;
}

// Returns the newest revision up to `end` that the history shows to be older than `time_ms`, or 0.
absl::StatusOr<int64_t> RevisionOlderThan(Connection* connection, int64_t time_ms, int64_t end) {
  v1::ListChangesRequest request = RequestForChanges("/", /*recursive=*/true);
  request.set_with_previous(false);
  request.set_allow_gaps(true);
  request.set_since_ms(time_ms);
  request.set_end_revision(end);
  const auto later = FirstEntryOf(connection, request);
  if (!later.ok()) return later.status();
  if (later->has_value()) end = (*later)->event().revision() - 1;
  if (end == 0) return int64_t{0};
  request.set_since_ms(0);
  request.set_end_revision(end);
  request.set_newest_first(true);
  const auto earlier = FirstEntryOf(connection, request);
  if (!earlier.ok()) return earlier.status();
  const bool is_older =
      earlier->has_value() && (*earlier)->time_ms() != 0 && (*earlier)->time_ms() < time_ms;
  return is_older ? (*earlier)->event().revision() : int64_t{0};
}

// ChildCounter compares each parent's count of deleted children with the history.
class ChildCounter {
 public:
  // All requests of the deletion have revisions above `earliest`. A parent whose last children went
  // at the revision `whole_request` is checked only if its deleter had deleted others just before.
  ChildCounter(Connection* connection, const PastDeletion& deletion, int64_t earliest,
               int64_t whole_request, bool is_of_commands)
      : connection_(connection),
        deletion_(deletion),
        earliest_(earliest),
        whole_request_(whole_request),
        is_of_commands_(is_of_commands) {}

  absl::StatusOr<std::vector<DeletionGap>> Run(const std::string& top) && {
    SortedTree present;
    PANDO_RETURN_IF_ERROR(
        ReadTree(connection_, top, {.may_be_missing = true, .show_progress = false}, &present));
    v1::ListChangesRequest request = RequestForChanges(top, /*recursive=*/true);
    request.set_allow_gaps(true);
    // The count of a present node must not include later deletions than its Stat does.
    if (present.nodes.size() > 0) request.set_end_revision(present.revision);
    const auto take = [&](const v1::HistoryEntry& entry) {
      const v1::WatchEvent& event = entry.event();
      if (event.kind() != v1::EVENT_KIND_DELETED) return true;
      const bool is_whole = event.stat().children_revision() == whole_request_ &&
                            !entry.follows_deletions_of_children();
      if (event.revision() > deletion_.after && !is_whole)
        Compare(event.path(), NodeOf(event.stat()));
      logged_.erase(event.path());
      ++logged_[std::string(model::ParentPath(event.path()))];
      return true;
    };
    PANDO_RETURN_IF_ERROR(ForEachChange(connection_, request, take).status());
    PANDO_RETURN_IF_ERROR(ForEachNode(&present, [&](const Node& node) {
      if (node.children_revision != whole_request_) Compare(AbsolutePath(top, node.path), node);
      return absl::OkStatus();
    }));
    return Confirm();
  }

 private:
  struct Suspect {
    DeletionGap gap;
    int64_t create_revision = 0;
  };

  void Compare(const std::string& path, const Node& parent) {
    if (parent.children_revision <= earliest_ ||
        (deletion_.through != 0 && parent.create_revision > deletion_.through))
      return;
    const auto logged = logged_.find(path);
    const int64_t lacking = parent.next_sequence - parent.children_count -
                            (logged == logged_.end() ? 0 : logged->second);
    if (lacking > 0)
      suspects_.push_back({{path, static_cast<uint64_t>(lacking)}, parent.create_revision});
  }

  // The history of a subtree is also shortened by its busy nodes, which costs no deletion that an
  // undo needs. That of a single parent is not, unless the parent is busy itself.
  absl::StatusOr<std::vector<DeletionGap>> Confirm() {
    std::vector<DeletionGap> gaps;
    for (Suspect& suspect : suspects_) {
      const absl::StatusOr<HistoryStart> start =
          StartOfHistory(connection_, suspect.gap.parent, /*recursive=*/false, is_of_commands_);
      if (!start.ok()) return start.status();
      if (start->revision > std::max(earliest_, suspect.create_revision) + 1)
        gaps.push_back(std::move(suspect.gap));
    }
    return gaps;
  }

  Connection* const connection_;
  const PastDeletion& deletion_;
  const int64_t earliest_;
  const int64_t whole_request_;
  const bool is_of_commands_;
  // For each parent, the number of its children's deletions in the history so far.
  absl::flat_hash_map<std::string, int64_t> logged_;
  std::vector<Suspect> suspects_;
};

}  // namespace

void KnownRequests::Add(const v1::HistoryEntry& entry) {
  const v1::WatchEvent& event = entry.event();
  if (first_revision == 0) {
    first_revision = event.revision();
    first_time_ms = entry.time_ms();
  }
  last_revision = event.revision();
  if (event.stat().children_revision() == event.revision()) has_subtree = true;
  if (!entry.has_author()) return;
  // The last request of `namespace rm -r` is logged without its session.
  if (entry.author().session_id() == 0 && are_of_commands && oldest_session != INT64_MAX) return;
  oldest_session = std::min(oldest_session, entry.author().session_id());
  if (!IsCommand(entry.author())) are_of_commands = false;
}

absl::StatusOr<std::vector<DeletionGap>> FindDeletionGaps(Connection* connection,
                                                          const std::string& top,
                                                          const PastDeletion& deletion,
                                                          bool is_open,
                                                          const KnownRequests& known) {
  const std::vector<DeletionGap> none;
  const bool is_of_commands = !is_open && known.are_of_commands;
  // The log keeps a request that deletes a subtree as a whole. But its client may have emptied a
  // part of the subtree just before, node by node.
  const bool is_one_subtree =
      known.has_subtree && known.first_revision == known.last_revision && !is_of_commands;
  if (is_one_subtree && is_open && deletion.through == deletion.after + 1) return none;
  const int64_t whole_request = is_one_subtree && !is_open ? known.last_revision : 0;
  const absl::StatusOr<HistoryStart> start =
      StartOfHistory(connection, top, /*recursive=*/true, is_of_commands);
  if (!start.ok()) return start.status();
  // The id of a session is the revision that has opened it.
  int64_t earliest = is_open ? deletion.after : std::min(deletion.after, known.oldest_session);
  if (start->revision <= earliest + 1) return none;
  if (!is_open && !is_of_commands) {
    const int64_t earliest_ms = known.first_time_ms - kPauseBeforeParentMsMax;
    if (start->time_ms < earliest_ms) return none;
    const absl::StatusOr<int64_t> older =
        RevisionOlderThan(connection, earliest_ms, known.first_revision);
    if (!older.ok() && connection->refusal().reason.empty()) return older.status();
    earliest = std::max(earliest, older.value_or(0));
  }
  return ChildCounter(connection, deletion, earliest, whole_request, is_of_commands).Run(top);
}

}  // namespace pando::cli::subtree
