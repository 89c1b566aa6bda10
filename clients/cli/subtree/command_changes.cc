#include "cli/subtree/command_changes.h"

#include <algorithm>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/subtree/changes.h"
#include "cli/subtree/command_session.h"

namespace pando::cli::subtree {

v1::ListChangesRequest ChangeSelector::Request(const std::string& top) const {
  v1::ListChangesRequest request = RequestForChanges(top, /*recursive=*/true);
  request.set_start_revision(first);
  request.set_end_revision(last);
  return request;
}

bool ChangeSelector::Selects(const v1::HistoryEntry& entry) const {
  const v1::WatchEvent& event = entry.event();
  if (event.stat().ephemeral_owner() != 0 && event.kind() != v1::EVENT_KIND_ACL_CHANGED)
    return false;
  const v1::Author& author = entry.author();
  if (session != 0) return author.session_id() == session;
  return author.session_id() == 0 ? !IsExpiry(entry) : IsCommand(author);
}

absl::StatusOr<ChangeSelector> ParseChangeSelector(const std::string& text) {
  constexpr std::string_view kSession = "session:";
  if (int64_t id = 0; text.starts_with(kSession) &&
                      absl::SimpleAtoi(text.substr(kSession.size()), &id) && id > 0 &&
                      id < INT64_MAX) {
    return ChangeSelector::OfSession(id);
  }
  const size_t dots = text.find("..");
  ChangeSelector range;
  // `first` must be at least 2, because the undo goes back to the revision before it.
  if (dots != std::string::npos && absl::SimpleAtoi(text.substr(0, dots), &range.first) &&
      range.first > 1) {
    const std::string last = text.substr(dots + 2);
    if (last.empty() || (absl::SimpleAtoi(last, &range.last) && range.last >= range.first))
      return range;
  }
  return absl::InvalidArgumentError(
      "give a session, as in session:120, or two ascending revisions from 2 on, as in 120..135, or "
      "only the first, as in 120..");
}

std::string ChangeSelectorText(const ChangeSelector& selector) {
  if (selector.session != 0) return absl::StrCat("session:", selector.session);
  return absl::StrCat(selector.first, "..", selector.last == 0 ? "" : absl::StrCat(selector.last));
}

bool CommandChanges::HasDeleted(const std::string& path) const {
  const auto found = last_changes.find(path);
  return found != last_changes.end() && found->second.deletes;
}

bool CommandChanges::IsAclToBeTakenBack(const Node& present) const {
  const auto found = last_changes.find(present.path);
  return found != last_changes.end() && found->second.is_only_of_acl && !present.unreadable &&
         present.create_revision <= found->second.revision &&
         present.acl_version <= found->second.acl_version;
}

bool CommandChanges::IsToBeTakenBack(const std::string& path, const Node* present) const {
  if (HasDeleted(path))
    return present == nullptr || (present->is_blank() && present->next_sequence > 0);
  if (present != nullptr) {
    const auto found = last_changes.find(path);
    if (found == last_changes.end()) return false;
    const Change& change = found->second;
    if (present->unreadable) return change.is_unreadable;
    return present->modify_revision <= change.revision &&
           present->acl_version <= change.acl_version;
  }
  for (auto below = last_changes.lower_bound(path + "/");
       below != last_changes.end() && IsBelow(below->first, path); ++below) {
    if (below->second.deletes) return true;
  }
  return false;
}

absl::StatusOr<CommandChanges> ReadCommandChanges(Connection* connection, const std::string& top,
                                                  const ChangeSelector& selector) {
  CommandChanges changes;
  std::set<std::pair<std::string, v1::EventKind>> of_others;
  // The history hides the author of a change whose node this client may not read. Such a change is
  // attributed to the command, unless it is later than the command's last known write.
  std::vector<std::pair<std::string, CommandChanges::Change>> hidden;
  const auto take = [&](const v1::HistoryEntry& entry) {
    const v1::WatchEvent& event = entry.event();
    if (entry.has_author() && !selector.Selects(entry)) {
      of_others.emplace(event.path(), event.kind());
      return true;
    }
    const auto follows = [&](v1::EventKind kind) {
      return of_others.contains({event.path(), kind});
    };
    CommandChanges::Change change{.revision = event.revision(),
                                  .acl_version = event.stat().acl_version(),
                                  .deletes = event.kind() == v1::EVENT_KIND_DELETED,
                                  .is_unreadable = !entry.has_author()};
    if (change.is_unreadable) {
      hidden.emplace_back(RelativePath(top, event.path()), change);
      return true;
    }
    const auto [last, is_first] = changes.last_changes.try_emplace(RelativePath(top, event.path()));
    change.is_only_of_acl =
        event.kind() == v1::EVENT_KIND_ACL_CHANGED && (is_first || last->second.is_only_of_acl);
    if (follows(v1::EVENT_KIND_ACL_CHANGED) ||
        (!change.is_only_of_acl && follows(v1::EVENT_KIND_DATA_CHANGED)))
      changes.contested = event.path();
    last->second = change;
    // Going back would delete a node that another client created while the command ran. With this
    // revision, the node counts as written again, and is kept.
    if (!change.deletes && follows(v1::EVENT_KIND_CREATED)) last->second.revision = 0;
    if (changes.first_revision == 0) changes.first_revision = change.revision;
    if (std::exchange(changes.last_revision, change.revision) != change.revision)
      changes.authors.insert(AuthorKey(entry.author()));
    changes.only_deletes = changes.only_deletes && change.deletes;
    changes.is_of_rm = IsCommand(entry.author()) && entry.author().name().starts_with("pando rm ");
    return true;
  };
  v1::ListChangesRequest request = selector.Request(top);
  request.set_allow_gaps(true);
  PANDO_RETURN_IF_ERROR(
      ExplainCompacted(*connection, ForEachChange(connection, request, take).status()));
  const int64_t end = std::max(selector.last, changes.last_revision);
  for (const auto& [path, change] : hidden) {
    if (end != 0 && change.revision > end) break;
    CommandChanges::Change& last = changes.last_changes[path];
    if (change.revision >= last.revision) last = change;
  }
  return changes;
}

}  // namespace pando::cli::subtree
