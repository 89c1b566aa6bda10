#include "cli/subtree/past_deletion.h"

#include <algorithm>
#include <map>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "base/hash.h"
#include "base/status.h"
#include "cli/subtree/changes.h"
#include "cli/subtree/command_session.h"
#include "cli/subtree/counters.h"
#include "cli/subtree/deletion_gaps.h"
#include "cli/subtree/namespaces.h"
#include "cli/subtree/past_tree.h"
#include "cli/subtree/walk_entry.h"
#include "model/path.h"

namespace pando::cli::subtree {
namespace {

// Requests of one session that follow each other this closely are one deletion.
constexpr int64_t kDeletionPauseMsMax = 2'000;

bool IsDeletionOfLastingNode(const v1::HistoryEntry& entry) {
  return entry.event().kind() == v1::EVENT_KIND_DELETED &&
         entry.event().stat().ephemeral_owner() == 0;
}

// The history hides the author of a change whose node this client may not read.
bool MayBeBy(const v1::HistoryEntry& entry, const PastDeletion& deletion) {
  return deletion.authors.empty() || !entry.has_author() ||
         deletion.authors.contains(AuthorKey(entry.author()));
}

// A change without a session may be a command's too, because the servers may have refused it one.
bool MayBeByCommand(const v1::HistoryEntry& entry) {
  return entry.has_author() && (entry.author().session_id() == 0 || IsCommand(entry.author()));
}

bool IsSameProgram(const v1::Author& a, const v1::Author& b) {
  return a.identities() == b.identities() && a.name() == b.name();
}

v1::ListChangesRequest RequestForDeletions(const std::string& top, bool recursive) {
  v1::ListChangesRequest request = RequestForChanges(top, recursive);
  request.set_allow_gaps(true);
  return request;
}

// DeletionFinder is given the changes of a subtree, newest first, and traces each deletion back to
// its first request. It stores hashes instead of paths, to save memory.
class DeletionFinder {
 public:
  explicit DeletionFinder(std::string top) : top_(std::move(top)) {}

  void Take(const v1::HistoryEntry& entry) {
    const v1::WatchEvent& event = entry.event();
    if (event.stat().ephemeral_owner() != 0 || IsExpiry(entry)) return;
    Future& future = futures_[base::Hash64(event.path(), 0)];
    if (event.kind() == v1::EVENT_KIND_DELETED) return TakeDeletion(entry, &future);
    if (!future.deletion) TakeWrite(entry);
    if (entry.author().name() == absl::StrCat("pando undo", base::View(kPlanMark)))
      future.undo_session = entry.author().session_id();
    if (event.kind() != v1::EVENT_KIND_CREATED) return;
    future.creator = base::Hash64(AuthorKey(entry.author()), 0);
    future.is_created_by_plan = IsBulkCommand(entry.author());
    if (event.path() != top_ || !future.deletion) return;
    // The top node was created here, so all older changes belong to an earlier subtree of that
    // name.
    first_open_ = found_.deletions.size();
    top_deletion_.reset();
    is_top_deletion_recursive_ = false;
  }

  // Returns true if `entry` and the changes before it can be no part of the last deletion.
  bool IsBeforeLastDeletion(const v1::HistoryEntry& entry) const {
    if (found_.deletions.empty()) return false;
    const PastDeletion& last = found_.deletions.front();
    if (IsCommand(last.author) && entry.event().revision() > last.author.session_id()) return false;
    return last.first_time_ms - entry.time_ms() > kPauseBeforeParentMsMax;
  }

  UndoCandidates Finish(const HistoryStart& start) && {
    found_.history_start_ms = start.time_ms;
    // An undo that has brought nodes back is not a candidate, so that repeating it is not refused
    // as ambiguous.
    std::erase_if(found_.writes, [this](const v1::HistoryEntry& write) {
      return restorers_.contains(write.author().session_id());
    });
    if (found_.deletions.empty()) return std::move(found_);
    const auto is_restored = [](const PastDeletion& one) { return one.missing == 0; };
    found_.deletions.erase(
        std::remove_if(found_.deletions.begin() + 1, found_.deletions.end(), is_restored),
        found_.deletions.end());
    return std::move(found_);
  }

 private:
  // What happened to a path later than the change that is being processed.
  struct Future {
    std::optional<size_t> deletion;  // the index of the path's next deletion
    int64_t deleted_at = 0;          // the revision of that deletion
    // that request also deleted its children, so it continues no earlier one
    bool with_children = false;
    uint64_t creator = 0;  // the hashed AuthorKey of its next creation, or 0
    bool is_created_by_plan = false;
    // The session of an undo that wrote the path before its next deletion, or 0.
    int64_t undo_session = 0;
  };

  void TakeWrite(const v1::HistoryEntry& entry) {
    const v1::Author& author = entry.author();
    if (!MayBeByCommand(entry) || entry.event().revision() < writes_from_) return;
    if (entry.event().kind() == v1::EVENT_KIND_CREATED && !IsBulkCommand(author)) return;
    if (writers_.insert(author.session_id()).second) found_.writes.push_back(entry);
  }

  void TakeDeletion(const v1::HistoryEntry& entry, Future* future) {
    const v1::WatchEvent& event = entry.event();
    const v1::Author& author = entry.author();
    const std::string key = AuthorKey(author);
    const bool is_recreated_by_author = future->creator == base::Hash64(key, 0);
    const auto above = futures_.find(base::Hash64(model::ParentPath(event.path()), 0));
    Future* const parent = above == futures_.end() ? nullptr : &above->second;
    std::optional<size_t> index = DeletionOf(entry, parent);
    if (index && index == future->deletion && is_recreated_by_author) {
      // The author re-created the node between the two requests, so they are separate deletions.
      PastDeletion& later = found_.deletions[*index];
      later.after = std::clamp(event.revision(), later.after, later.through - 1);
      index.reset();
    }
    if (!index && IsOutdated(entry)) return;
    if (!index) {
      index = found_.deletions.size();
      found_.deletions.push_back({.through = event.revision(), .last_time_ms = entry.time_ms()});
    }
    PastDeletion& deletion = found_.deletions[*index];
    if (entry.has_author()) {
      if (deletion.authors.empty()) deletion.author = author;
      deletion.authors.insert(key);
      oldest_of_[key] = *index;
    }
    previous_ = index;
    deletion.after = event.revision() - 1;
    deletion.first_time_ms = entry.time_ms();
    const bool is_back = (is_recreated_by_author && author.session_id() != 0) ||
                         future->is_created_by_plan || future->undo_session != 0;
    if (!is_back && deletion.missing++ == 0) deletion.example = event.path();
    if (future->undo_session != 0 && future->undo_session != author.session_id())
      restorers_.insert(future->undo_session);
    if (parent != nullptr && parent->deleted_at == event.revision()) parent->with_children = true;
    *future = {.deletion = index, .deleted_at = event.revision()};
    if (index == top_deletion_) is_top_deletion_recursive_ = true;
    if (event.path() == top_) top_deletion_ = index;
    if (IsCommand(author)) writes_from_ = std::max(writes_from_, author.session_id());
    if (event.path() == top_ && writes_from_ == 0) writes_from_ = event.revision();
  }

  // Returns the index of the later deletion that `entry` is a part of, if there is one.
  std::optional<size_t> DeletionOf(const v1::HistoryEntry& entry, const Future* parent) const {
    const v1::Author& author = entry.author();
    const auto own = oldest_of_.find(AuthorKey(author));
    const bool has_own = entry.has_author() && own != oldest_of_.end();
    for (const std::optional<size_t>& index : {has_own ? std::optional(own->second) : previous_,
                                               parent ? parent->deletion : std::nullopt}) {
      if (!index || *index < first_open_) continue;
      const PastDeletion& later = found_.deletions[*index];
      const int64_t pause_ms = later.first_time_ms - entry.time_ms();
      const bool empties_parent = parent != nullptr && parent->deletion == index &&
                                  !parent->with_children && pause_ms <= kPauseBeforeParentMsMax;
      if (MayBeBy(entry, later)) {
        const v1::Author& known = entry.has_author() ? author : later.author;
        const bool is_in_command = IsCommand(known) && !later.authors.empty() &&
                                   entry.event().revision() > known.session_id();
        // Requests without a session are not joined by time, because several programs may send them
        // from one address.
        const bool follows = entry.has_author() && author.session_id() == 0
                                 ? entry.event().revision() > later.after
                                 : pause_ms <= kDeletionPauseMsMax;
        if (is_in_command || follows || empties_parent) return index;
      } else if (empties_parent && IsCommand(author) && !IsBulkCommand(author) &&
                 author.identities() == later.author.identities()) {
        // Two kinds of command span several sessions: `rm` without -r is run once for each node of
        // a subtree, and the last request of `namespace rm -r` is logged without its session.
        if (author.name() == later.author.name() || later.author.session_id() == 0) return index;
      }
    }
    return std::nullopt;
  }

  // Returns true if `entry` is not worth offering, because the whole subtree was deleted later and
  // the user most likely means that. The exceptions are requests that may be the interrupted start
  // of the same deletion: those without a session, of a bulk command, or of the same program.
  bool IsOutdated(const v1::HistoryEntry& entry) const {
    return top_deletion_ && is_top_deletion_recursive_ && entry.author().session_id() != 0 &&
           !IsBulkCommand(entry.author()) &&
           !IsSameProgram(entry.author(), found_.deletions[*top_deletion_].author);
  }

  const std::string top_;
  UndoCandidates found_;
  size_t first_open_ = 0;  // The deletions before this index are complete.
  absl::flat_hash_map<std::string, size_t> oldest_of_;  // each author's oldest deletion so far
  std::optional<size_t> previous_;                      // the deletion of the last change taken
  absl::flat_hash_map<uint64_t, Future> futures_;
  std::optional<size_t> top_deletion_;      // the next deletion of the topmost node
  bool is_top_deletion_recursive_ = false;  // That deletion has also deleted other nodes.
  // Writes before this revision are no candidates, because a command has deleted nodes since.
  int64_t writes_from_ = 0;
  std::set<int64_t> writers_;    // the sessions of `found_.writes`
  std::set<int64_t> restorers_;  // the sessions of the undos that have brought nodes back
};

// DeletedNodesReader collects the nodes of a deletion from the changes since it began.
//
// Invariant: each path of `highest_` has exactly one node, either in `found_` or in `incomplete_`.
// If a path was deleted several times, that is the node of the first deletion.
class DeletedNodesReader {
 public:
  DeletedNodesReader(Connection* connection, const std::string& top, bool recursive,
                     PastDeletion deletion)
      : connection_(connection),
        top_(top),
        request_(RequestForDeletions(top, recursive)),
        is_open_(deletion.through == 0),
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

  // REQUIRES: Read has succeeded.
  absl::StatusOr<std::vector<DeletionGap>> FindGaps() const {
    return FindDeletionGaps(connection_, top_, deletion_, is_open_, known_);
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
        if (IsOfDeletion(entry)) known_.Add(entry);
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

  bool IsOfDeletion(const v1::HistoryEntry& entry) const {
    const bool is_in_time = deletion_.through == 0 || entry.event().revision() <= deletion_.through;
    return is_in_time && !IsExpiry(entry) && MayBeBy(entry, deletion_);
  }

  bool IsToComeBack(const v1::HistoryEntry& entry, const std::string& path) const {
    if (!IsDeletionOfLastingNode(entry)) return false;
    if (connection_->options().root.empty() && IsSystemPath(entry.event().path())) return false;
    if (IsOfDeletion(entry)) return true;
    const auto below = highest_.lower_bound(path + "/");
    return below != highest_.end() && IsBelow(below->first, path);
  }

  absl::Status Add(const v1::HistoryEntry& entry, const std::string& path) {
    if (path.empty() && deletion_.through == 0) deletion_.through = entry.event().revision();
    if (entry.unreadable()) return found_.Add({.path = path, .unreadable = true});
    removed_namespaces_.Note(entry);
    Node node = NodeOf(top_, entry.previous());
    if (!entry.previous_data_omitted()) return found_.Add(node);
    newest_omitted_ = std::max(newest_omitted_, node.modify_revision);
    incomplete_.emplace(path, std::move(node));
    return absl::OkStatus();
  }

  // If one request deleted more data than the history keeps of a request, some nodes lack their
  // data. It is then taken from the change that wrote it, if the history still has that change.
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
      PANDO_RETURN_IF_ERROR(found_.Add({.path = path, .unreadable = true, .lost = true}));
    }
    return absl::OkStatus();
  }

  Connection* const connection_;
  const std::string top_;
  const v1::ListChangesRequest request_;
  const bool is_open_;  // All that was deleted after a revision is wanted.
  PastDeletion deletion_;
  KnownRequests known_;
  // The highest counters that each deleted path has had since, by its relative path.
  std::map<std::string, Counters> highest_;
  SortedTree found_;
  std::map<std::string, Node> incomplete_;  // the nodes whose data is not found yet
  int64_t newest_omitted_ = 0;              // the newest revision that has written one of them
  RemovedNamespaces removed_namespaces_;
};

}  // namespace

absl::StatusOr<UndoCandidates> FindDeletions(Connection* connection, const std::string& top,
                                             bool recursive, int64_t end_revision, bool only_last) {
  v1::ListChangesRequest request = RequestForDeletions(top, recursive);
  request.set_newest_first(true);
  request.set_end_revision(end_revision);
  DeletionFinder finder(top);
  const bool has_root = !connection->options().root.empty();
  const absl::StatusOr<HistoryStart> start =
      ForEachChange(connection, request, [&](const v1::HistoryEntry& entry) {
        if (only_last && finder.IsBeforeLastDeletion(entry)) return false;
        if (has_root || !IsSystemPath(entry.event().path())) finder.Take(entry);
        return true;
      });
  if (!start.ok()) return start.status();
  UndoCandidates found = std::move(finder).Finish(*start);
  if (only_last) {
    found.deletions.resize(std::min<size_t>(found.deletions.size(), 1));
    found.writes.clear();
  }
  return found;
}

absl::Status ReadDeletedNodes(Connection* connection, const std::string& top, bool recursive,
                              const PastDeletion& deletion, const ReadOptions& options,
                              SortedTree* tree, std::vector<DeletionGap>* gaps) {
  DeletedNodesReader reader(connection, top, recursive, deletion);
  PANDO_RETURN_IF_ERROR(reader.Read(options, tree));
  // The gaps are looked for afterwards, so that they include what the log has dropped meanwhile.
  if (!recursive) return absl::OkStatus();
  absl::StatusOr<std::vector<DeletionGap>> found = reader.FindGaps();
  if (!found.ok()) return found.status();
  *gaps = *std::move(found);
  return absl::OkStatus();
}

}  // namespace pando::cli::subtree
