#include "migration/records.h"

#include <algorithm>
#include <span>
#include <string>

#include "acl/digest.h"
#include "acl/session_password.h"
#include "base/prefetch.h"
#include "codec/move.h"
#include "model/limits.h"
#include "model/machine_version.h"

namespace pando::migration {
namespace {

constexpr auto kTtlMask = static_cast<uint64_t>(model::kTtlMsMax);

constexpr size_t kPrefetchDistance = 4;  // in nodes
constexpr size_t kPrefetchedBytes = 128;

model::Revision RevisionOf(Zxid zxid) { return model::Revision(static_cast<uint64_t>(zxid)); }

// ZooKeeper's counters wrap to negative numbers. Pando's go on, and its port shows their low bits.
int64_t Unwrapped(int32_t counter) { return static_cast<uint32_t>(counter); }

}  // namespace

// ZooKeeper decides by its settings, which are not in its files. The session table tells as much:
// only ephemeral nodes of server 255 look like TTL nodes, and those of server 128 like the TTL
// nodes of ZooKeeper 3.5.3.
model::NodeKind KindOf(uint64_t owner, const DataTree::Sessions& sessions) {
  if (owner == 0) return model::NodeKind::kPersistent;
  if (owner == kContainerOwner) return model::NodeKind::kContainer;
  const uint64_t tag = owner & ~kTtlMask;
  const bool like_ttl = tag == kTtlOwnerBits || tag == kContainerOwner;
  return like_ttl && !sessions.contains(owner) ? model::NodeKind::kTtl
                                               : model::NodeKind::kEphemeral;
}

Records::Records(const DataTree& tree, model::Revision revision, int64_t time_ms,
                 const model::Move& move)
    : tree_(tree),
      revision_(revision),
      time_ms_(time_ms),
      move_(move),
      acl_ids_(tree.acls().size()) {
  std::vector<std::string_view> parents;
  parents.reserve(tree.children().size());
  for (const auto& [parent, children] : tree.children()) parents.emplace_back(parent);
  std::sort(parents.begin(), parents.end());

  std::string path;
  codec::AclId acls = 0;
  const auto complete = [&](Entry* entry) {
    path = entry->parent;
    if (!entry->name.empty()) path.append("/").append(entry->name);
    const auto children = tree.children().find(path);
    if (children != tree.children().end()) entry->children = std::ssize(children->second);
    if (path.size() > model::PathBytesMax(version_) ||
        (entry->node->data && entry->node->data->size() > model::ValueBytesMax(version_))) {
      version_ = model::kLargeNodesVersion;
    }
    const AclIndex acl = entry->node->acl;
    if (acl != kOpenAclIndex && acl_ids_[acl] == 0) acl_ids_[acl] = ++acls;
  };
  entries_.reserve(tree.nodes());
  complete(&entries_.emplace_back(Entry{.node = &tree.root()}));
  for (const std::string_view parent : parents) {
    const size_t first = entries_.size();
    for (const auto& [name, node] : tree.children().at(base::View(parent))) {
      entries_.push_back({.parent = parent, .name = name, .node = &node});
    }
    const std::span<Entry> siblings = std::span(entries_).subspan(first);
    std::ranges::sort(siblings, {}, &Entry::name);
    for (Entry& entry : siblings) complete(&entry);
  }
}

absl::Status Records::ForEach(const Visitor& visit) const {
  std::vector<std::pair<codec::AclId, size_t>> acls;
  for (size_t index = 0; index < acl_ids_.size(); ++index) {
    if (acl_ids_[index] != 0) acls.emplace_back(acl_ids_[index], index);
  }
  std::sort(acls.begin(), acls.end());
  for (const auto& [id, index] : acls) {
    PANDO_RETURN_IF_ERROR(visit(codec::AclKey(id), codec::EncodeAcl(tree_.acls()[index])));
  }
  PANDO_RETURN_IF_ERROR(visit(codec::ScalarKey(codec::kMoveScalar), codec::EncodeMove(move_)));
  PANDO_RETURN_IF_ERROR(visit(codec::ScalarKey(codec::kStampScalar),
                              codec::EncodeNumber(static_cast<uint64_t>(time_ms_))));
  PANDO_RETURN_IF_ERROR(
      visit(codec::ScalarKey(codec::kVersionScalar), codec::EncodeNumber(version_)));
  std::string path;
  for (size_t i = 0; i < entries_.size(); ++i) {
    // The nodes lie all over the memory, and waiting for them would take most of the time.
    if (i + 2 * kPrefetchDistance < entries_.size()) {
      base::Prefetch(entries_[i + 2 * kPrefetchDistance].node, kPrefetchedBytes);
      const Entry& soon = entries_[i + kPrefetchDistance];
      base::Prefetch(soon.name.data(), kPrefetchedBytes);
      if (soon.node->data) base::Prefetch(soon.node->data->data(), kPrefetchedBytes);
    }
    const Entry& entry = entries_[i];
    path.assign(entry.parent).append("/").append(entry.name);
    PANDO_RETURN_IF_ERROR(VisitNode(path, entry, visit));
  }
  for (const auto& [id, timeout_ms] : tree_.sessions()) {
    const codec::SessionRecord session{
        .timeout_ms = std::max<int64_t>(timeout_ms, model::kSessionTimeoutMsHardMin),
        .token_hash = acl::Sha256(acl::SessionPassword(id)),
        .attachment = model::Attachment(revision_.value())};
    PANDO_RETURN_IF_ERROR(
        visit(codec::SessionKey(model::SessionId(id)), codec::EncodeSession(session)));
  }
  return absl::OkStatus();
}

absl::Status Records::VisitNode(std::string_view path, const Entry& entry,
                                const Visitor& visit) const {
  const Node& node = *entry.node;
  codec::NodeRecord record;
  // ZooKeeper ignores the root's owner.
  if (path != "/") record.kind = KindOf(node.owner, tree_.sessions());
  record.create_revision = RevisionOf(node.czxid);
  record.modify_revision = RevisionOf(node.mzxid);
  record.ctime.ms = node.ctime_ms;
  record.mtime.ms = node.mtime_ms;
  record.version = Unwrapped(node.version);
  // /zookeeper/config begins with -1.
  record.acl_version = node.acl_version == -1 ? -1 : Unwrapped(node.acl_version);
  if (record.kind == model::NodeKind::kEphemeral) record.owner = model::SessionId(node.owner);
  if (record.kind == model::NodeKind::kTtl) {
    record.ttl_ms = static_cast<int64_t>(node.owner & kTtlMask);
  }
  record.acl = acl_ids_[node.acl];
  if (node.data) record.data = *node.data;
  PANDO_RETURN_IF_ERROR(visit(codec::NodeKey(path), codec::EncodeNode(record)));
  if (entry.children == 0 && node.creates == 0 && node.pzxid == node.czxid) return absl::OkStatus();
  // ZooKeeper stores no deletes either: it derives the cversion of its Stat in the same way.
  const codec::DirectoryRecord directory{.children_revision = RevisionOf(node.pzxid),
                                         .creates = Unwrapped(node.creates),
                                         .deletes = Unwrapped(node.creates) - entry.children};
  return visit(codec::DirectoryKey(path), codec::EncodeDirectory(directory));
}

}  // namespace pando::migration
