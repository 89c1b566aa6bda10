#include "cli/copy/past_acls.h"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "acl/permission.h"
#include "base/status.h"
#include "cli/output/acl_text.h"
#include "cli/subtree/changes.h"
#include "cli/subtree/sorted_tree.h"
#include "model/path.h"

namespace pando::cli {
namespace {

// Returns true if `acl` lets somebody read whom `later` does not.
bool HasMoreReaders(const model::Acl& acl, const model::Acl& later) {
  return subtree::AclsDiffer(acl, later) && std::ranges::any_of(acl, [&](const auto& entry) {
           return (entry.permissions & ~acl::Granted(later, {entry.identity}) & model::kRead) != 0;
         });
}

// What the history knows of the ACLs that were changed after a revision, by the nodes' paths.
struct AclHistory {
  std::map<std::string, model::Acl> first;  // These are the ACLs before the first change.
  std::map<std::string, model::Acl> last;   // These are the ACLs with which nodes were deleted.
  bool is_complete = true;
};

absl::Status AddAclHistory(Connection* origin, const std::string& path, bool recursive,
                           int64_t revision, AclHistory* history) {
  const auto take = [&](const v1::HistoryEntry& entry) {
    const v1::WatchEvent& event = entry.event();
    if (event.revision() <= revision || !entry.has_previous()) return true;
    if (event.kind() == v1::EVENT_KIND_ACL_CHANGED) {
      history->first.emplace(event.path(), ToModel(entry.previous().acl()));
    } else if (event.kind() == v1::EVENT_KIND_DELETED && event.stat().acl_version() > 0) {
      history->last.emplace(event.path(), ToModel(entry.previous().acl()));
    }
    return true;
  };
  v1::ListChangesRequest request = subtree::RequestForChanges(path, recursive);
  request.set_start_revision(revision + 1);
  absl::Status read = subtree::ForEachChange(origin, request, take).status();
  if (read.ok() || origin->refusal().reason.empty()) return read;
  history->is_complete = false;
  request.set_start_revision(0);
  request.set_allow_gaps(true);
  read = subtree::ForEachChange(origin, request, take).status();
  return origin->refusal().reason.empty() ? read : absl::OkStatus();
}

struct Ancestor {
  std::string path;
  subtree::Node now;
  model::Acl past_acl;  // It is empty if the source does not have it.
};

// Returns the nearest ancestor of `path` that exists.
absl::StatusOr<Ancestor> ReadNearestAncestor(Connection* origin, std::string path) {
  v1::GetAclRequest request;
  v1::GetAclResponse response;
  absl::Status read;
  do {
    path = std::string(model::ParentPath(path));
    request.set_path(path);
    read = origin->Call(CallKind::kRead, &v1::TreeService::Stub::GetAcl, request, &response);
  } while (path != "/" && origin->refusal().reason == "NO_NODE");
  if (!read.ok() && origin->refusal().reason.empty()) return read;
  Ancestor ancestor{.path = path};
  ancestor.now.acl = ToModel(response.acl());
  ancestor.now.acl_version = response.stat().acl_version();
  ancestor.now.unreadable = origin->refusal().reason == "PERMISSION_DENIED";
  return ancestor;
}

// Visits the nodes of the source and of the present subtree in order, and finds one that was
// closed.
class ClosedNodeFinder {
 public:
  ClosedNodeFinder(Connection* origin, int64_t revision, const CopyPlan& plan)
      : origin_(origin), revision_(revision), plan_(plan) {}

  absl::Status Visit(const subtree::Node* past, const subtree::Node* now) {
    if (!closed_.empty()) return absl::OkStatus();
    const std::string path = subtree::AbsolutePath(top(), (past != nullptr ? past : now)->path);
    while (!ancestors_.empty() && !model::IsWithin(path, ancestors_.back().path))
      ancestors_.pop_back();
    const bool is_copied = past != nullptr && !past->acl.empty();
    if (now == nullptr) return is_copied ? VisitGone(path, past->acl) : absl::OkStatus();
    if (is_copied && plan_.purpose != CopyPurpose::kUndo &&
        (now->unreadable || HasMoreReaders(past->acl, now->acl))) {
      closed_ = path;
    }
    ancestors_.push_back({path, *now, is_copied ? past->acl : model::Acl()});
    return absl::OkStatus();
  }

  // Returns the path of the first node that was closed, or "".
  const std::string& closed() const { return closed_; }

 private:
  const std::string& top() const { return plan_.source.top; }

  absl::Status VisitGone(const std::string& path, const model::Acl& acl) {
    if (ancestors_.empty()) {
      absl::StatusOr<Ancestor> above = ReadNearestAncestor(origin_, path);
      if (!above.ok()) return above.status();
      above_ = above->path;
      ancestors_.push_back(*std::move(above));
    }
    const Ancestor& ancestor = ancestors_.back();
    const bool is_below_tighter =
        ancestor.now.acl_version > 0 && HasMoreReaders(acl, ancestor.now.acl);
    // An undo of deletions gives each node its last ACL.
    if (!is_below_tighter && plan_.options.scope == CopyScope::kMissing) return absl::OkStatus();
    PANDO_RETURN_IF_ERROR(ReadHistoryOnce());
    const auto last = history_->last.find(path);
    if (plan_.options.scope != CopyScope::kMissing && last != history_->last.end() &&
        HasMoreReaders(acl, last->second)) {
      closed_ = path;
    } else if (is_below_tighter ? HasLostReaders(ancestor)
                                : ancestor.now.unreadable && plan_.purpose != CopyPurpose::kUndo) {
      closed_ = ancestor.path;
    }
    return absl::OkStatus();
  }

  bool HasLostReaders(const Ancestor& ancestor) const {
    if (const auto first = history_->first.find(ancestor.path); first != history_->first.end())
      return HasMoreReaders(first->second, ancestor.now.acl);
    if (!ancestor.past_acl.empty()) return HasMoreReaders(ancestor.past_acl, ancestor.now.acl);
    return !history_->is_complete;
  }

  absl::Status ReadHistoryOnce() {
    if (history_) return absl::OkStatus();
    history_.emplace();
    if (!above_.empty())
      PANDO_RETURN_IF_ERROR(AddAclHistory(origin_, above_, false, revision_, &*history_));
    return AddAclHistory(origin_, top(), /*recursive=*/true, revision_, &*history_);
  }

  Connection* const origin_;
  const int64_t revision_;
  const CopyPlan& plan_;
  std::vector<Ancestor> ancestors_;  // These are the existing ones of the last path.
  std::string above_;                // This is the nearest ancestor, if the top node is gone.
  std::optional<AclHistory> history_;
  std::string closed_;
};

}  // namespace

absl::Status JudgePastAcls(Connection* origin, int64_t revision, CopyPlan* plan) {
  const bool is_undo = plan->purpose == CopyPurpose::kUndo;
  if (plan->options.no_acls || plan->taken_back || (is_undo && plan->counts.created == 0))
    return absl::OkStatus();
  const bool is_one_node = is_undo ? plan->options.only_top : plan->source.nodes.size() == 1;
  subtree::SortedTree present;
  const absl::Status read = subtree::ReadTree(origin, plan->source.top,
                                              {.with_acl = true,
                                               .depth_max = is_one_node ? 1 : 0,
                                               .with_unreadable = true,
                                               .may_be_missing = true,
                                               .show_progress = plan->options.show_progress},
                                              &present);
  if (!read.ok() && origin->refusal().reason != "PERMISSION_DENIED") return read;
  ClosedNodeFinder finder(origin, revision, *plan);
  if (read.ok()) {
    PANDO_RETURN_IF_ERROR(subtree::ForEachPair(
        &plan->source, &present, [&](const subtree::Node* past, const subtree::Node* now) {
          return finder.Visit(past, now);
        }));
  }
  const std::string& closed = read.ok() ? finder.closed() : plan->source.top;
  if (closed.empty()) return absl::OkStatus();
  plan->warnings.push_back(absl::StrCat("the nodes get their ACLs of that time, but ", closed,
                                        " has lost readers since"));
  plan->concerns.emplace_back(Risk::kSurprise, "it opens what has been closed since");
  return absl::OkStatus();
}

}  // namespace pando::cli
