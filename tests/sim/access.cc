#include "sim/access.h"

#include <iterator>

#include "base/check.h"
#include "codec/record.h"

namespace pando::sim {

const std::vector<std::string>& TenantTops() {
  static const std::vector<std::string> tops = {"/shared/a", "/shared/ab"};
  return tops;
}

const std::vector<std::string>& TenantPaths() {
  static const std::vector<std::string> paths = {"/shared/a",  "/shared/a/0",  "/shared/a/1",
                                                 "/shared/ab", "/shared/ab/0", "/shared/abc"};
  return paths;
}

const std::vector<model::Identity>& TenantIdentities() {
  static const std::vector<model::Identity> identities = {{"digest", "ann:1"}, {"digest", "bob:2"}};
  return identities;
}

void Access::Applied(const io::StoreWrite& write) {
  for (const model::RecordWrite& record : write.delta.Copy()) {
    if (!record.key.starts_with(codec::NamespaceKey("/"))) continue;
    ByKey& now = versions_.try_emplace(write.revision, versions_.rbegin()->second).first->second;
    now.erase(record.key);
    if (record.value) CHECK(codec::DecodeNamespace(record.key, *record.value, &now[record.key]));
  }
}

const model::Namespace* Access::NamespaceOf(const std::string& path,
                                            model::Revision revision) const {
  for (const auto& [key, space] : std::prev(versions_.upper_bound(revision))->second) {
    if (path == space.path || path.starts_with(space.path + "/")) return &space;
  }
  return nullptr;
}

model::NamespaceRole Access::RoleOf(const model::Identity& who, const std::string& path,
                                    model::Revision revision) const {
  const model::Namespace* space = NamespaceOf(path, revision);
  if (space == nullptr) return model::NamespaceRole::kAdmin;
  for (const model::NamespaceMember& member : space->members) {
    if (member.identity == who) return member.role;
  }
  return model::NamespaceRole::kNone;
}

// What has happened in a namespace stays in it, even after its removal.
bool Access::MaySee(const model::Identity& who, const model::Change& change,
                    model::Revision revision) const {
  const model::Namespace* then = NamespaceOf(change.path, change.revision - 1);
  // The removal of a namespace deletes its top node afterwards, but sets its ACL beforehand.
  const bool follows_removal = change.kind == model::ChangeKind::kDeleted &&
                               NamespaceOf(change.path, change.revision) == nullptr;
  if (then != nullptr && !follows_removal) {
    const model::Namespace* now = NamespaceOf(change.path, revision);
    if (now == nullptr || now->id != then->id) return false;
  }
  return MayEnter(who, change.path, revision);
}

std::vector<model::Revision> Access::Versions(model::Revision from, model::Revision through) const {
  std::vector<model::Revision> revisions = {from};
  for (auto next = versions_.upper_bound(from); next != versions_.end() && next->first <= through;
       ++next) {
    revisions.push_back(next->first);
  }
  return revisions;
}

}  // namespace pando::sim
