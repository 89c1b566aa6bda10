#include "cli/subtree/command_changes.h"

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/subtree/changes.h"

namespace pando::cli::subtree {

absl::StatusOr<RevisionRange> ParseRevisionRange(const std::string& text) {
  const size_t dots = text.find("..");
  RevisionRange range;
  // The state before the first revision must have a revision, too.
  if (dots != std::string::npos && absl::SimpleAtoi(text.substr(0, dots), &range.first) &&
      range.first > 1) {
    const std::string last = text.substr(dots + 2);
    if (last.empty() || (absl::SimpleAtoi(last, &range.last) && range.last >= range.first))
      return range;
  }
  return absl::InvalidArgumentError(
      "give two ascending revisions from 2 on, as in 120..135, or only the first, as in 120..");
}

std::string RevisionRangeText(const RevisionRange& range) {
  return absl::StrCat(range.first, "..", range.last == 0 ? "" : absl::StrCat(range.last));
}

bool CommandChanges::IsToBeTakenBack(const std::string& path, const Node* present) const {
  const auto found = changes_.find(path);
  if (present != nullptr) {
    if (found == changes_.end() || found->second.deletes) return false;
    const Change& change = found->second;
    if (present->unreadable) return change.is_unreadable;
    return present->modify_revision <= change.revision &&
           present->acl_version <= change.acl_version;
  }
  if (found != changes_.end() && found->second.deletes) return true;
  for (auto below = changes_.lower_bound(path + "/");
       below != changes_.end() && IsBelow(below->first, path); ++below) {
    if (below->second.deletes) return true;
  }
  return false;
}

absl::StatusOr<std::optional<v1::Author>> AuthorAt(Connection* connection, int64_t revision) {
  v1::ListChangesRequest request;
  request.set_path("/");
  request.set_recursive(true);
  request.set_without_data(true);
  request.set_newest_first(true);
  request.set_end_revision(revision);
  request.set_page_size(1);
  request.set_start_revision(revision);
  std::optional<v1::Author> author;
  const absl::Status read =
      ForEachChange(connection, request, [&author](const v1::HistoryEntry& entry) {
        if (entry.has_author() && entry.author().session_id() == 0) author = entry.author();
        return false;
      }).status();
  // The history of a namespace may reach further back than that of the whole tree.
  if (!read.ok() && connection->refusal().reason != "COMPACTED") return read;
  return author;
}

bool MayBeOfCommand(const v1::HistoryEntry& entry, const std::optional<v1::Author>& author) {
  // The history hides the author of a change whose node this client may not read.
  if (!entry.has_author()) return true;
  if (entry.author().session_id() != 0 || entry.event().stat().ephemeral_owner() != 0 ||
      IsExpiry(entry)) {
    return false;
  }
  return !author || entry.author().identities() == author->identities();
}

absl::Status ForEachChangeOfCommand(Connection* connection, const std::string& top,
                                    const RevisionRange& range,
                                    const std::function<void(const v1::HistoryEntry&)>& take) {
  absl::StatusOr<std::optional<v1::Author>> author = std::optional<v1::Author>();
  if (range.last != 0) author = AuthorAt(connection, range.last);
  if (!author.ok()) return author.status();
  v1::ListChangesRequest request;
  request.set_path(top);
  request.set_recursive(true);
  request.set_without_data(true);
  request.set_with_previous(true);
  request.set_start_revision(range.first);
  request.set_end_revision(range.last);
  const auto filter = [&](const v1::HistoryEntry& entry) {
    if (MayBeOfCommand(entry, *author)) take(entry);
    return true;
  };
  return ExplainCompacted(*connection, ForEachChange(connection, request, filter).status());
}

absl::StatusOr<CommandChanges> ReadCommandChanges(Connection* connection, const std::string& top,
                                                  const RevisionRange& range) {
  CommandChanges changes(range);
  PANDO_RETURN_IF_ERROR(
      ForEachChangeOfCommand(connection, top, range, [&](const v1::HistoryEntry& entry) {
        const v1::WatchEvent& event = entry.event();
        changes.Add(RelativePath(top, event.path()),
                    {.revision = event.revision(),
                     .acl_version = event.stat().acl_version(),
                     .deletes = event.kind() == v1::EVENT_KIND_DELETED,
                     .is_unreadable = !entry.has_author()});
      }));
  return changes;
}

}  // namespace pando::cli::subtree
