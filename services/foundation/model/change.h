// Change: one mutation of one node, as reported to watches.
#ifndef PANDO_MODEL_CHANGE_H_
#define PANDO_MODEL_CHANGE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "base/time.h"
#include "model/acl.h"
#include "model/ids.h"
#include "model/node.h"
#include "model/shared_bytes.h"
#include "model/usage.h"

namespace pando::model {

enum class ChangeKind : uint8_t { kCreated = 1, kDeleted = 2, kDataChanged = 3, kAclChanged = 4 };

struct Change {
  Revision revision;
  ChangeKind kind = ChangeKind::kCreated;
  // This and `rare` are absent in a change that was logged before format 3.
  std::optional<NodeKind> node_kind = std::nullopt;
  // An ImportStat has set the Stat, so the Stat before the change cannot be derived from it. The
  // change log does not keep this field.
  bool has_imported_stat = false;
  // By how much parent_children_revision() is below `revision`, if that fits, and otherwise 0.
  // These four bytes would be padding, whereas a whole revision would make every change larger.
  uint32_t parent_children_age = 0;
  std::string path;
  Stat stat;         // after the change; for kDeleted, the node's last state
  SharedBytes data;  // after the change; null for kDeleted
  // The ACLs as of this revision. An event is delivered only to clients that may READ the node, or,
  // for a watch of children, its parent. Shared, because most nodes have one of few ACLs. Never
  // null.
  std::shared_ptr<const Acl> acl;
  std::shared_ptr<const Acl> parent_acl;
  // The node's namespace at this revision, or none. acl/membership.h says who may see the change.
  NamespaceId space;

  // The node before a change of its data or its deletion, so that the history can show a value that
  // was written before the change log begins. Absent once a command has kept kPreviousBytesMax,
  // or for a deletion 128 MiB.
  struct Previous {
    SharedBytes data;
    Revision modify_revision;
    base::WallTime mtime;
  };
  std::optional<Previous> previous;

  // What an undo needs, and few changes have. The others save its memory.
  struct Rare {
    std::shared_ptr<const Acl> previous_acl;  // only for kAclChanged
    int64_t ttl_ms = 0;
    Revision parent_children_revision = {};  // only if parent_children_age cannot express it
    // Only a deletion from the change log has this. See store/logged_batch.h.
    bool follows_deletions_of_children = false;
  };
  std::shared_ptr<const Rare> rare = nullptr;

  std::shared_ptr<const Acl> previous_acl() const { return rare ? rare->previous_acl : nullptr; }
  int64_t ttl_ms() const { return rare ? rare->ttl_ms : 0; }
  bool follows_deletions_of_children() const { return rare && rare->follows_deletions_of_children; }
  void SetRare(Rare fields) {
    const bool any = fields.previous_acl != nullptr || fields.ttl_ms != 0 ||
                     fields.follows_deletions_of_children;
    rare = any ? std::make_shared<const Rare>(std::move(fields)) : nullptr;
  }

  // For a creation or a deletion, the parent's children_revision before it. It is none if the
  // parent never had a child, or has gained or lost one earlier in this revision. The change log
  // does not keep it.
  Revision parent_children_revision() const {
    if (parent_children_age != 0) return revision - parent_children_age;
    return rare ? rare->parent_children_revision : Revision();
  }
  void SetParentChildrenRevision(Revision before) {
    if (!before) return;
    const uint64_t age = revision.value() - before.value();
    if (std::in_range<uint32_t>(age)) {
      parent_children_age = static_cast<uint32_t>(age);
    } else {
      rare = std::make_shared<const Rare>(Rare{previous_acl(), ttl_ms(), before});
    }
  }

  // The memory charged to a window or an Outbox.
  size_t bytes() const {
    return sizeof(Change) + path.size() + DataBytes(data.view()) +
           (previous ? DataBytes(previous->data.view()) : 0);
  }
};

// Most commands make one change, which then needs no allocation of its own.
using ChangeList = absl::InlinedVector<Change, 1>;

// Who made the changes of a revision. All empty if the ensemble did: it ended a session, or deleted
// a container or a TTL node.
struct Author {
  std::string identities;  // as by acl::Describe: "ip:10.0.0.7 digest:ann"
  SessionId session;
  std::string name;  // of the session's client
  friend bool operator==(const Author&, const Author&) = default;
};

// All changes of one revision, in order. Immutable, and therefore thread-safe. Shared by the
// window, the Outboxes of streams and the change log's writer.
struct ChangeBatch {
  Revision revision;
  ChangeList changes;
  base::WallTime time;  // by the leader's clock; 0: unknown
  Author author;

  size_t bytes() const {
    size_t sum =
        sizeof(ChangeBatch) - sizeof(Change) + author.identities.size() + author.name.size();
    for (const Change& change : changes) sum += change.bytes();
    return sum;
  }
};

}  // namespace pando::model

#endif  // PANDO_MODEL_CHANGE_H_
