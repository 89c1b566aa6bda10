#include "cli/subtree/past_deletion.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/output/output.h"
#include "cli/subtree/changes.h"
#include "cli/subtree/command_session.h"
#include "cli/subtree/counters.h"
#include "cli/subtree/namespaces.h"
#include "cli/subtree/past_tree.h"
#include "cli/subtree/walk_entry.h"
#include "model/path.h"

namespace pando::cli::subtree {
namespace {

// Requests of one author that follow each other this closely are one deletion.
constexpr int64_t kDeletionPauseMsMax = 2'000;
// A deletion that goes on to delete a node's parent may pause this long, as during a failover.
constexpr int64_t kPauseBeforeParentMsMax = 60'000;

bool IsDeletionOfLastingNode(const v1::HistoryEntry& entry) {
  return entry.event().kind() == v1::EVENT_KIND_DELETED &&
         entry.event().stat().ephemeral_owner() == 0;
}

// The history hides the author of a change whose node this client may not read.
bool MayBeBy(const v1::HistoryEntry& entry, const std::optional<v1::Author>& author) {
  return !author || !entry.has_author() || AuthorKey(entry.author()) == AuthorKey(*author);
}

v1::ListChangesRequest RequestForDeletions(const std::string& top, bool recursive) {
  v1::ListChangesRequest request;
  request.set_path(top);
  request.set_recursive(recursive);
  request.set_without_data(true);
  request.set_with_previous(true);
  request.set_allow_gaps(true);
  return request;
}

// DeletionFinder gets the changes of a subtree, the newest first, and follows the last deletion
// back to its first request.
//
// Invariant: `deletion_.through` is 0 until a deletion is seen. From then on, `deletion_` covers
// all requests of it that were seen.
class DeletionFinder {
 public:
  explicit DeletionFinder(std::string top) : top_(std::move(top)) {}

  // Returns false if no earlier change can be a part of the deletion.
  bool Take(const v1::HistoryEntry& entry) {
    const v1::WatchEvent& event = entry.event();
    const bool is_found = deletion_.through != 0;
    const bool is_command = deletion_.author && IsBulkCommand(*deletion_.author);
    if (is_command && event.revision() < deletion_.author->session_id()) return false;
    const int64_t pause_ms = is_command ? 0 : deletion_.first_time_ms - entry.time_ms();
    if (is_found && pause_ms > kPauseBeforeParentMsMax) return false;
    if (is_found && event.kind() == v1::EVENT_KIND_CREATED && deleted_.contains(event.path())) {
      if (MayBeBy(entry, deletion_.author)) recreated_.insert(event.path());
      return event.path() != top_;
    }
    if (!IsDeletionOfLastingNode(entry) || IsExpiry(entry) || !MayBeBy(entry, deletion_.author))
      return true;
    // The author has brought this node back since, so it was deleted on another occasion.
    if (recreated_.contains(event.path())) {
      deletion_.after = std::clamp(event.revision(), deletion_.after, deletion_.through - 1);
      return false;
    }
    const auto parent = deleted_.find(model::ParentPath(event.path()));
    if (!is_found || pause_ms <= kDeletionPauseMsMax ||
        (parent != deleted_.end() && !parent->second.with_children)) {
      if (parent != deleted_.end() && parent->second.revision == event.revision())
        parent->second.with_children = true;
      Add(entry);
    } else {
      deletion_.earlier_after = event.revision() - 1;
    }
    return true;
  }

  const PastDeletion& deletion() const { return deletion_; }

 private:
  struct Deleted {
    int64_t revision = 0;
    bool with_children = false;  // one request has deleted both, so it needed no earlier ones
  };

  void Add(const v1::HistoryEntry& entry) {
    const int64_t revision = entry.event().revision();
    if (deletion_.through == 0) {
      deletion_.through = revision;
      deletion_.last_time_ms = entry.time_ms();
    }
    if (!deletion_.author && entry.has_author()) deletion_.author = entry.author();
    deletion_.after = revision - 1;
    deletion_.first_time_ms = entry.time_ms();
    deletion_.earlier_after = 0;
    deleted_.try_emplace(entry.event().path(), Deleted{revision});
  }

  const std::string top_;
  PastDeletion deletion_;
  std::map<std::string, Deleted, std::less<>> deleted_;
  std::set<std::string> recreated_;  // the deleted nodes that the author itself had created
};

// DeletedNodesReader collects the nodes of a deletion from the changes since it began.
//
// Invariant: each path of `highest_` has one node, either in `found_` or in `incomplete_`. If a
// path was deleted several times, that is the first one.
class DeletedNodesReader {
 public:
  DeletedNodesReader(Connection* connection, const std::string& top, bool recursive,
                     PastDeletion deletion)
      : connection_(connection),
        top_(top),
        request_(RequestForDeletions(top, recursive)),
        deletion_(std::move(deletion)) {}

  absl::Status Read(const ReadOptions& options, SortedTree* tree) {
    PANDO_RETURN_IF_ERROR(ReadLaterChanges());
    PANDO_RETURN_IF_ERROR(ReadOmittedData());
    absl::StatusOr<Origin> origin = ReadOrigin(connection_, top_);
    if (!origin.ok()) return origin.status();
    tree->top = top_;
    tree->revision = deletion_.after;
    tree->origin = *std::move(origin);
    removed_namespaces_.AddTo(&tree->origin);
    return ForEachNode(&found_, [&](Node node) {
      const Counters& highest = highest_.at(node.path);
      node.later_version_max = highest.version;
      node.next_sequence = highest.next_sequence;
      return TakeNode(std::move(node), nullptr, options, tree);
    });
  }

 private:
  absl::Status ReadLaterChanges() {
    v1::ListChangesRequest request = request_;
    request.set_start_revision(deletion_.after + 1);
    const auto take = [this](const v1::HistoryEntry& entry) -> absl::StatusOr<bool> {
      const v1::WatchEvent& event = entry.event();
      const std::string path = RelativePath(top_, event.path());
      if (!highest_.contains(path)) {
        if (!IsToComeBack(entry, path)) return true;
        PANDO_RETURN_IF_ERROR(Add(entry, path));
      }
      Counters& highest = highest_[path];
      highest.version = std::max(highest.version, event.stat().version());
      highest.next_sequence =
          std::max(highest.next_sequence, CountersOf(event.stat()).next_sequence);
      return true;
    };
    return ExplainCompacted(*connection_, ForEachChange(connection_, request, take).status());
  }

  bool IsToComeBack(const v1::HistoryEntry& entry, const std::string& path) const {
    if (!IsDeletionOfLastingNode(entry)) return false;
    if (connection_->options().root.empty() && IsSystemPath(entry.event().path())) return false;
    const bool is_in_time = deletion_.through == 0 || entry.event().revision() <= deletion_.through;
    if (is_in_time && !IsExpiry(entry) && MayBeBy(entry, deletion_.author)) return true;
    const auto below = highest_.lower_bound(path + "/");
    return below != highest_.end() && IsBelow(below->first, path);
  }

  absl::Status Add(const v1::HistoryEntry& entry, const std::string& path) {
    if (path.empty() && deletion_.through == 0) deletion_.through = entry.event().revision();
    if (entry.unreadable()) return found_.Add(UnreadableNode(path, /*lost=*/false));
    removed_namespaces_.Note(entry);
    Node node = NodeOf(top_, entry.previous());
    if (!entry.previous_data_omitted()) return found_.Add(node);
    newest_omitted_ = std::max(newest_omitted_, node.modify_revision);
    incomplete_.emplace(path, std::move(node));
    return absl::OkStatus();
  }

  // A request that has deleted more than the history keeps of one lacks some data. The change that
  // has written that data has it, if it is still kept.
  absl::Status ReadOmittedData() {
    if (incomplete_.empty()) return absl::OkStatus();
    v1::ListChangesRequest request = request_;
    request.set_without_data(false);
    request.set_with_previous(false);
    request.set_newest_first(true);
    request.set_end_revision(newest_omitted_);
    const auto take = [this](const v1::HistoryEntry& entry) -> absl::StatusOr<bool> {
      const v1::WatchEvent& event = entry.event();
      const auto found = incomplete_.find(RelativePath(top_, event.path()));
      if (found == incomplete_.end() || event.kind() == v1::EVENT_KIND_DELETED ||
          event.stat().modify_revision() != found->second.modify_revision ||
          static_cast<int64_t>(event.data().size()) != found->second.data_length) {
        return true;
      }
      removed_namespaces_.Note(entry);
      found->second.data = DataOf(event);
      PANDO_RETURN_IF_ERROR(found_.Add(found->second));
      incomplete_.erase(found);
      return !incomplete_.empty();
    };
    PANDO_RETURN_IF_ERROR(ForEachChange(connection_, request, take).status());
    for (const auto& [path, node] : incomplete_) {
      PANDO_RETURN_IF_ERROR(found_.Add(UnreadableNode(path, /*lost=*/true)));
    }
    return absl::OkStatus();
  }

  Connection* const connection_;
  const std::string top_;
  const v1::ListChangesRequest request_;
  PastDeletion deletion_;
  // The highest counters that each deleted path has had since, by its relative path.
  std::map<std::string, Counters> highest_;
  SortedTree found_;
  std::map<std::string, Node> incomplete_;  // the nodes whose data is not found yet
  int64_t newest_omitted_ = 0;              // the newest revision that has written one of them
  RemovedNamespaces removed_namespaces_;
};

}  // namespace

absl::StatusOr<PastDeletion> FindLastDeletion(Connection* connection, const std::string& top,
                                              bool recursive, int64_t end_revision) {
  v1::ListChangesRequest request = RequestForDeletions(top, recursive);
  request.set_newest_first(true);
  request.set_end_revision(end_revision);
  DeletionFinder finder(top);
  const bool has_root = !connection->options().root.empty();
  bool goes_on = true;
  const absl::StatusOr<HistoryStart> start =
      ForEachChange(connection, request, [&](const v1::HistoryEntry& entry) {
        if (has_root || !IsSystemPath(entry.event().path())) goes_on = finder.Take(entry);
        return goes_on;
      });
  if (!start.ok()) return start.status();
  PastDeletion deletion = finder.deletion();
  if (deletion.through == 0) {
    return absl::FailedPreconditionError(absl::StrCat(
        "the history has no deletion at ", recursive ? "or below " : "", top,
        start->time_ms != 0 ? " since about " + TimeText(start->time_ms) : "",
        "; --to or --backup takes back other changes, and `pando history -r` lists them"));
  }
  if (deletion.author && IsBulkCommand(*deletion.author)) {
    deletion.may_be_cut_off = deletion.author->session_id() + 1 < start->revision;
    return deletion;
  }
  const bool may_have_more_requests =
      deletion.through > deletion.after + 1 || deletion.through == start->revision;
  deletion.may_be_cut_off = goes_on && start->time_ms != 0 && may_have_more_requests &&
                            deletion.first_time_ms - start->time_ms <= kDeletionPauseMsMax;
  return deletion;
}

absl::Status ReadDeletedNodes(Connection* connection, const std::string& top, bool recursive,
                              const PastDeletion& deletion, const ReadOptions& options,
                              SortedTree* tree) {
  return DeletedNodesReader(connection, top, recursive, deletion).Read(options, tree);
}

}  // namespace pando::cli::subtree
