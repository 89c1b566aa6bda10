#include "cli/subtree/rival_changes.h"

#include <algorithm>
#include <map>
#include <tuple>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "absl/strings/str_cat.h"
#include "base/hash.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/output/output.h"
#include "cli/subtree/changes.h"
#include "cli/subtree/command_session.h"
#include "model/path.h"

namespace pando::cli::subtree {
namespace {

constexpr int64_t kRivalHourMs = 3'600'000;
// An application goes on deleting over a weekend on which nobody notices the mistake.
constexpr int64_t kRivalOfApplicationMsMax = kRivalHourMs * 24 * 7;
constexpr int64_t kRivalOfPersonMsMax = kRivalHourMs * 24;
// An application that has overwritten a node this often does so as a routine.
constexpr int kRoutineWritesMin = 3;
constexpr size_t kOverwrittenPathsMax = 10'000;
constexpr size_t kRivalDeletionsShownMax = 3;

// RivalFinder gets the changes of a subtree, the newest first, and so a deleted node before its
// children. It knows paths by their hashes, to save memory.
class RivalFinder {
 public:
  RivalFinder(const std::string& top, const PastDeletion& last)
      : top_(top), last_(last), last_author_(AuthorKey(last.author.value_or(v1::Author()))) {}

  void Take(const v1::HistoryEntry& entry) {
    const v1::WatchEvent& event = entry.event();
    const v1::Author& author = entry.author();
    if (event.stat().ephemeral_owner() != 0 || (author.session_id() == 0 && !IsByHand(author)))
      return;
    if (event.kind() == v1::EVENT_KIND_DELETED) return TakeDeletion(entry);
    if (event.kind() == v1::EVENT_KIND_CREATED) {
      created_.insert(base::Hash64(event.path(), 0));
      if (!IsBulkCommand(author) || IsUndoCommand(author)) return;
    }
    if (event.revision() <= last_.after && (own_.by_hand || !IsByHand(author))) return;
    if (!IsByHand(author) && overwrites_.size() >= kOverwrittenPathsMax &&
        !overwrites_.contains(event.path()))
      return;
    Overwrite& overwrite = overwrites_[IsByHand(author) ? "" : event.path()];
    if (overwrite.count++ == 0) overwrite.newest = entry;
  }

  std::vector<std::string> Describe() const {
    std::vector<const Deleter*> rivals;
    for (const auto& [key, deleter] : others_) {
      if (IsRival(deleter)) rivals.push_back(&deleter);
    }
    std::sort(rivals.begin(), rivals.end(), [](const Deleter* a, const Deleter* b) {
      return std::tie(a->by_hand, a->size, a->time_ms) > std::tie(b->by_hand, b->size, b->time_ms);
    });
    rivals.resize(std::min(rivals.size(), kRivalDeletionsShownMax));
    std::vector<std::string> sentences;
    sentences.reserve(rivals.size() + 1);
    for (const Deleter* rival : rivals) {
      sentences.push_back(
          absl::StrCat("--deletion ", rival->revision, " brings back an earlier deletion of ",
                       NodesText(rival->size), ", such as ", base::Quoted(rival->example), ", at ",
                       TimeText(rival->time_ms), " by ", AuthorText(rival->author)));
    }
    const v1::HistoryEntry* write = RivalOverwrite();
    if (write == nullptr) return sentences;
    const v1::Author& author = write->author();
    sentences.push_back(absl::StrCat(
        IsBulkCommand(author) ? absl::StrCat("--changes session:", author.session_id())
                              : absl::StrCat("--only-node --to ", write->event().revision() - 1,
                                             ", with that node as PATH,"),
        " takes back a write to ", base::Quoted(write->event().path()), ", at ",
        TimeText(write->time_ms()), " by ", AuthorText(author)));
    return sentences;
  }

 private:
  // One author, with the largest of its deletions.
  struct Deleter {
    v1::Author author;
    bool by_hand = false;
    uint64_t size = 0;
    int64_t revision = 0;
    int64_t time_ms = 0;
    std::string example;
  };
  // One subtree, or all that a bulk command has deleted.
  struct Removal {
    const Deleter* by;
    int64_t revision;
    uint64_t missing = 0;  // This many of its nodes were not created again.
  };
  struct Overwrite {
    int count = 0;
    v1::HistoryEntry newest;
  };

  void TakeDeletion(const v1::HistoryEntry& entry) {
    const v1::WatchEvent& event = entry.event();
    const std::string key = AuthorKey(entry.author());
    const bool is_last = key == last_author_ && event.revision() > last_.after;
    Deleter& deleter = is_last ? own_ : others_[key];
    // No application deletes the very node that its user asks for as a routine.
    if (IsByHand(entry.author()) || event.path() == top_) deleter.by_hand = true;
    const uint64_t path = base::Hash64(event.path(), 0);
    const bool is_command = IsBulkCommand(entry.author());
    const uint64_t above =
        is_command ? base::Hash64(key, 0) : base::Hash64(model::ParentPath(event.path()), 0);
    const auto found = removal_of_.find(above);
    const bool goes_on = found != removal_of_.end() && removals_[found->second].by == &deleter;
    const size_t index = goes_on ? found->second : removals_.size();
    if (!goes_on) removals_.push_back({&deleter, event.revision()});
    removal_of_[is_command ? above : path] = index;
    Removal& removal = removals_[index];
    if ((!is_last && created_.contains(path)) || ++removal.missing <= deleter.size) return;
    deleter.size = removal.missing;
    if (deleter.revision == removal.revision) return;
    deleter.revision = removal.revision;
    deleter.author = entry.author();
    deleter.time_ms = entry.time_ms();
    deleter.example = event.path();
  }

  bool IsRival(const Deleter& other) const {
    if (other.size == 0) return false;
    if (!own_.by_hand) return true;
    // An interrupted command and its repetition are one mistake.
    if (IsBulkCommand(other.author) && last_.first_time_ms - other.time_ms < kRivalHourMs)
      return true;
    return other.by_hand ? other.size >= own_.size : other.size > own_.size;
  }

  // Returns the newest overwrite by hand, or else one that is no routine, or null.
  const v1::HistoryEntry* RivalOverwrite() const {
    for (const auto& [path, overwrite] : overwrites_) {
      const bool is_routine = overwrite.count >= kRoutineWritesMin ||
                              overwrite.newest.event().stat().create_revision() > last_.after;
      if (path.empty() || !is_routine || !own_.by_hand) return &overwrite.newest;
    }
    return nullptr;
  }

  const std::string& top_;
  const PastDeletion& last_;
  const std::string last_author_;
  Deleter own_;
  std::map<std::string, Deleter> others_;
  std::vector<Removal> removals_;
  absl::flat_hash_map<uint64_t, size_t> removal_of_;  // The key is a path or a bulk command.
  absl::flat_hash_set<uint64_t> created_;
  std::map<std::string, Overwrite> overwrites_;  // The key is the path, or "" for all by hand.
};

}  // namespace

absl::StatusOr<std::vector<std::string>> DescribeRivals(Connection* connection,
                                                        const std::string& top, bool recursive,
                                                        const PastDeletion& last) {
  v1::ListChangesRequest request;
  request.set_path(top);
  request.set_recursive(recursive);
  request.set_without_data(true);
  request.set_newest_first(true);
  request.set_allow_gaps(true);
  const int64_t reach_ms =
      last.author && IsByHand(*last.author) ? kRivalOfPersonMsMax : kRivalOfApplicationMsMax;
  request.set_since_ms(std::max<int64_t>(last.first_time_ms - reach_ms, 0));
  RivalFinder finder(top, last);
  const bool has_root = !connection->options().root.empty();
  const auto take = [&](const v1::HistoryEntry& entry) {
    if (has_root || !IsSystemPath(entry.event().path())) finder.Take(entry);
    return true;
  };
  PANDO_RETURN_IF_ERROR(ForEachChange(connection, request, take).status());
  return finder.Describe();
}

}  // namespace pando::cli::subtree
