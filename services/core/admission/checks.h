// Admission: the checks before a command gets its number. They refuse commands that would cost all
// servers too much, or that would remove nodes which ZooKeeper's clients need. The machine does not
// repeat them: it applies whatever is committed.
#ifndef PANDO_ADMISSION_CHECKS_H_
#define PANDO_ADMISSION_CHECKS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <variant>

#include "admission/tree_reserve.h"
#include "machine/machine.h"
#include "model/command.h"
#include "model/reply.h"

namespace pando::admission {

// The limit on Machine::Counts::tree_bytes.
struct TreeBudget {
  uint64_t bytes_max = 0;       // 0: no limit
  uint64_t reserved_bytes = 0;  // the growth of the commands that are admitted and not yet applied
  // The size of the tree when the limit was set. It exceeds `bytes_max` if the limit was lowered
  // below the tree's size.
  uint64_t initial_bytes = 0;
  const TreeReserve* reserve = nullptr;  // null: no tenant has room beyond the limit
};

// What the caller of Admit needs to know about an admitted command. Admit collects these facts in
// the same pass over the operations in which it checks them.
struct Admitted {
  uint64_t growth = 0;  // The caller reserves this much of the tree until the command is applied.
  size_t bytes = 0;     // This is about the command's size in memory.
  // If the growth takes a tenant's share of the TreeReserve, this is that tenant.
  std::optional<model::NamespaceId> reserve_of;
  bool returns_data = false;  // The reply may carry data of nodes.
  bool may_repeat_acl_entries = false;
  bool changes_admin_record = false;
  bool has_only_sets = true;
};

// Returns OK, or why `command` is refused in the present state of `machine`. Fills in `*admitted`,
// unless it is null. Takes time linear in the size of the command.
model::Error Admit(const model::Command& command, size_t value_bytes_max,
                   const machine::Machine& machine, TreeBudget budget = {},
                   Admitted* admitted = nullptr);

// Checks a command that changes one of the records of model/admin_records.h. The caller must be the
// superuser, or have the permission ADMIN in `administrators`. Without this check, any client could
// silence the alert about backups. An ACL on the record's node would not prevent that, because the
// parent's ACL decides who may create or delete the node.
model::Error CheckAdminRecord(const model::Command& command, const model::Acl& administrators);

// Returns true for what clients need in order to connect, to free space and to shut others out: the
// commands of sessions, deletes, changes of ACLs, and transactions that write nothing else. Also
// for a revoke, a withdrawal and the removal of a namespace.
bool IsAcceptedOnFullDisk(const model::CommandBody& body);

// Keeps the repetitions in ACLs out of the log. Does not change what the command does.
void DropRepeatedAclEntries(model::CommandBody* body);

// Returns true for the commands that ClampSessionTimeout or SessionLimits concern.
inline bool IsAboutSession(const model::CommandBody& body) {
  return std::holds_alternative<model::OpenSession>(body) ||
         std::holds_alternative<model::IdentifySession>(body) ||
         std::holds_alternative<model::ReattachSession>(body) ||
         std::holds_alternative<model::ExpireSessions>(body);
}

// Changes the timeout that `body` asks for to the nearest one that a session can have.
void ClampSessionTimeout(model::CommandBody* body);

// ZooKeeper's clients know only the low 32 bits of a version. Extends the versions that `body`
// expects to 64 bits: to the value with these low bits that is nearest to the node's version in
// `machine`.
void WidenVersions(model::CommandBody* body, const machine::Machine& machine);

}  // namespace pando::admission

#endif  // PANDO_ADMISSION_CHECKS_H_
