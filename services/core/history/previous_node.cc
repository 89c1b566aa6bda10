#include "history/previous_node.h"

#include <cstdint>
#include <utility>

#include "base/check.h"
#include "model/usage.h"

namespace pando::history {

PreviousNode NodeBefore(const model::Change& change) {
  CHECK(change.kind != model::ChangeKind::kCreated);
  model::WalkResult::Node node{.path = change.path,
                               .stat = change.stat,
                               .kind = change.node_kind,
                               .ttl_ms = change.ttl_ms()};
  if (change.kind == model::ChangeKind::kAclChanged) {
    --node.stat.acl_version;
    node.data = change.data.Copy();
    if (change.previous_acl()) node.acl = *change.previous_acl();
    // Of several such changes at one revision, only the last has the data.
    return {std::move(node), !change.data && change.stat.data_length > 0};
  }
  node.acl = *change.acl;
  if (change.previous) node.data = change.previous->data.Copy();
  if (change.kind == model::ChangeKind::kDataChanged) {
    // An ImportStat that changes only a time is reported as a set, even at version 0.
    if (node.stat.version > 0) --node.stat.version;
    node.stat.data_length = static_cast<int64_t>(model::DataBytes(node.data));
    node.stat.modify_revision =
        change.previous ? change.previous->modify_revision : model::Revision();
    node.stat.mtime = change.previous ? change.previous->mtime : base::WallTime();
  }
  return {std::move(node), !change.previous};
}

}  // namespace pando::history
