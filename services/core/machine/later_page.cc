#include "machine/later_page.h"

#include <algorithm>
#include <map>
#include <optional>
#include <ranges>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/membership.h"
#include "acl/permission.h"
#include "model/limits.h"
#include "model/path.h"
#include "model/usage.h"

namespace pando::machine {
namespace {

// A child that has changed since the first page. Its changes are undone from the newest to the
// oldest, so that it ends up as it was at that page.
struct PastChild {
  bool exists = false;
  // The caller may read the child with each ACL that it has had since, as for any past change.
  bool is_readable = true;
  bool knows_data = true;
  bool knows_stat = true;
  model::ListResult::Child row;  // It has a Stat, whether the list asks for that or not.

  void UndoOwnChange(const model::Change& change);
  void UndoChangeOfItsChildren(const model::Change& change);
};

void PastChild::UndoOwnChange(const model::Change& change) {
  exists = change.kind != model::ChangeKind::kCreated;
  if (!exists) return;
  row.stat = change.stat;
  knows_stat = change.kind == model::ChangeKind::kDeleted || !change.has_imported_stat;
  if (change.kind == model::ChangeKind::kAclChanged) {
    --row.stat->acl_version;
    return;
  }
  knows_data = change.previous.has_value();
  if (knows_data) row.data = change.previous->data;
  if (change.kind == model::ChangeKind::kDeleted) {
    row.is_numbered_by_zookeeper_client = false;
    return;
  }
  --row.stat->version;
  knows_stat = knows_stat && knows_data;
  if (!knows_data) return;
  row.stat->modify_revision = change.previous->modify_revision;
  row.stat->mtime = change.previous->mtime;
  row.stat->data_length = static_cast<int64_t>(model::DataBytes(row.data.view()));
}

void PastChild::UndoChangeOfItsChildren(const model::Change& change) {
  if (!row.stat) return;
  row.stat->children_count += change.kind == model::ChangeKind::kCreated ? -1 : 1;
  --row.stat->children_version;
  row.stat->children_revision =
      std::max(change.parent_children_revision(), row.stat->create_revision);
}

// PageRewinder finds the children that have changed, and merges them with the present ones.
class PageRewinder {
 public:
  PageRewinder(const State& state, const Permissions& permissions, const model::List& list,
               RowOfNode row_of)
      : state_(state), permissions_(permissions), list_(list), row_of_(row_of) {}

  // Returns false if the caller was not allowed to list the parent at the time of the change.
  bool Undo(const model::Change& change) {
    std::string_view name = change.path;
    if (!name.starts_with(above_names_)) return true;
    name.remove_prefix(above_names_.size());
    const size_t slash = name.find('/');
    const bool is_own = slash == std::string_view::npos;
    const bool adds_or_removes =
        change.kind == model::ChangeKind::kCreated || change.kind == model::ChangeKind::kDeleted;
    const bool matters = is_own ? adds_or_removes || list_.with_stat || list_.with_data
                                : adds_or_removes && list_.with_stat && slash == name.rfind('/');
    name = name.substr(0, slash);
    if (!matters || name <= list_.after || !name.starts_with(list_.prefix)) return true;
    PastChild& child = Find(name);
    if (!is_own) {
      child.UndoChangeOfItsChildren(change);
      return true;
    }
    child.UndoOwnChange(change);
    const auto& identities = permissions_.identities();
    child.is_readable = child.is_readable && Allows(change.acl.get()) &&
                        Allows(change.previous_acl().get()) &&
                        acl::MaySee(*state_.namespaces(), change, identities);
    return Allows(change.parent_acl.get()) &&
           acl::MaySeeName(*state_.namespaces(), change, identities);
  }

  model::Reply Page(const tree::Node& parent) {
    auto past = changed_.begin();
    if (const tree::Directory* directory = parent.directory()) {
      const tree::Children& children = directory->children();
      for (auto child = list_.after < list_.prefix ? children.lower_bound(list_.prefix)
                                                   : children.upper_bound(list_.after);
           child != children.end() && !is_full_; ++child) {
        const std::string_view name = child->node->name();
        if (!name.starts_with(list_.prefix)) break;
        bool has_changed = false;
        for (; past != changed_.end() && past->first <= name; ++past) {
          has_changed = past->first == name;
          AddPast(std::move(past->second));
        }
        if (!has_changed) Add(row_of_(*child->node));
      }
    }
    for (; past != changed_.end(); ++past) AddPast(std::move(past->second));
    if (!is_complete_) return model::Reply::Failure(ListChanged(list_));
    if (is_full_) page_.next_after = page_.children.back().name;
    return {.result = std::move(page_)};
  }

 private:
  bool Allows(const model::Acl* acl) const {
    return acl == nullptr || acl::Allows(*acl, model::kRead, permissions_.identities());
  }

  PastChild& Find(std::string_view name) {
    const auto [place, is_new] = changed_.try_emplace(name);
    PastChild& child = place->second;
    if (!is_new) return child;
    child.row.name = name;
    if (const tree::Node* node = state_.tree().Find(model::JoinPath(list_.path, name))) {
      child.exists = true;
      child.row = row_of_(*node);
      child.is_readable = child.row.stat.has_value();
    }
    return child;
  }

  void AddPast(PastChild child) {
    if (!child.exists || is_full_) return;
    if (!child.is_readable)
      return Add({.name = std::move(child.row.name), .is_refused = list_.needs_every_child});
    Add(std::move(child.row));
    const bool lacks =
        (list_.with_stat && !child.knows_stat) || (list_.with_data && !child.knows_data);
    if (lacks && !is_full_) is_complete_ = false;
  }

  // A page has the same limits as a page of the present children.
  void Add(model::ListResult::Child row) {
    if (!list_.with_stat) row.stat.reset();
    if (!list_.with_data) row.data = {};
    bytes_ += row.name.size() + (list_.with_stat ? sizeof(model::Stat) : 0) +
              model::DataBytes(row.data.view());
    const size_t count = page_.children.size();
    is_full_ =
        is_full_ || count == PageSizeOf(list_) || (count > 0 && bytes_ > model::kListPageBytesMax);
    if (!is_full_) page_.children.push_back(std::move(row));
  }

  const State& state_;
  const Permissions& permissions_;
  const model::List& list_;
  const RowOfNode row_of_;
  const std::string above_names_ = list_.path == "/" ? "/" : list_.path + "/";
  std::map<std::string_view, PastChild> changed_;  // The names are parts of the changes' paths.
  model::ListResult page_;
  size_t bytes_ = 0;
  bool is_full_ = false;  // A child has not fitted, so another page follows.
  bool is_complete_ = true;
};

}  // namespace

model::Reply RewindPage(const State& state, const Permissions& permissions, const model::List& list,
                        const tree::Node& parent, RowOfNode row_of,
                        std::span<const model::ChangeBatch* const> changes) {
  PageRewinder rewinder(state, permissions, list, row_of);
  for (const model::ChangeBatch* batch : std::views::reverse(changes)) {
    for (const model::Change& change : std::views::reverse(batch->changes)) {
      if (!rewinder.Undo(change)) return model::Reply::Failure(ListChanged(list));
    }
  }
  return rewinder.Page(parent);
}

// No revision tells when an ACL was set, so only a child whose ACL was never set counts as
// unchanged.
bool IsUnchangedSince(const model::ListResult& page, model::Revision revision) {
  return std::ranges::all_of(page.children, [revision](const model::ListResult::Child& child) {
    return !child.stat ||
           (child.stat->modify_revision <= revision && child.stat->children_revision <= revision &&
            child.stat->acl_version == 0);
  });
}

model::Error ListChanged(const model::List& list) {
  return {.reason = model::Reason::kCompacted,
          .path = list.path,
          .detail = absl::StrCat("the server cannot tell what the children were at revision ",
                                 list.first_page->revision.value(),
                                 ", when the list began: list them again from the first page")};
}

}  // namespace pando::machine
