#include "cli/subtree/walk_entry.h"

#include "cli/output/acl_text.h"
#include "cli/output/output.h"
#include "cli/subtree/counters.h"

namespace pando::cli::subtree {

Node NodeOf(const std::string& top, const v1::WalkEntry& entry) {
  Node node = NodeOf(entry.stat());
  node.path = RelativePath(top, entry.path());
  node.data = DataOf(entry);
  node.acl = ToModel(entry.acl());
  node.ttl_ms = entry.ttl_ms();
  if (node.is_ephemeral()) return node;
  if (entry.kind() == v1::NODE_KIND_PERSISTENT) node.kind = model::NodeKind::kPersistent;
  if (entry.kind() == v1::NODE_KIND_CONTAINER) node.kind = model::NodeKind::kContainer;
  if (entry.kind() == v1::NODE_KIND_TTL) node.kind = model::NodeKind::kTtl;
  return node;
}

Node NodeOf(const v1::Stat& stat) {
  Node node;
  if (stat.ephemeral_owner() != 0) node.kind = model::NodeKind::kEphemeral;
  node.version = stat.version();
  node.acl_version = stat.acl_version();
  node.next_sequence = CountersOf(stat).next_sequence;
  node.ctime_ms = stat.ctime_ms();
  node.mtime_ms = stat.mtime_ms();
  node.data_length = stat.data_length();
  node.children_count = stat.children_count();
  node.create_revision = stat.create_revision();
  node.modify_revision = stat.modify_revision();
  node.children_revision = stat.children_revision();
  node.owner = stat.ephemeral_owner();
  return node;
}

v1::WalkEntry EntryOf(const std::string& top, const Node& node) {
  v1::WalkEntry entry;
  entry.set_path(AbsolutePath(top, node.path));
  if (node.data) entry.set_data(*node.data);
  v1::Stat& stat = *entry.mutable_stat();
  stat.set_create_revision(node.create_revision);
  stat.set_modify_revision(node.modify_revision);
  stat.set_children_revision(node.children_revision);
  stat.set_ctime_ms(node.ctime_ms);
  stat.set_mtime_ms(node.mtime_ms);
  stat.set_version(node.version);
  stat.set_acl_version(node.acl_version);
  stat.set_data_length(node.data_length);
  stat.set_children_count(node.children_count);
  stat.set_ephemeral_owner(node.owner);
  if (node.children_revision != 0)
    stat.set_children_version(2 * node.next_sequence - node.children_count);
  return entry;
}

}  // namespace pando::cli::subtree
