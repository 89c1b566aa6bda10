// TreeReserve is the room beyond the limit of the tree. Each tenant has an equal share of it, which
// no other tenant can use up. So when one application has filled the tree, the others can still
// take locks and make small writes.
//
//   0 ───────────── 1/2 ────────── 3/4 ────────── 1   of a tenant's share
//   any write of a namespace
//   ephemeral nodes and containers, which locks are made of
//   changes of ACLs
//
// A tenant's use of its share is the memory by which its commands have grown the tree beyond the
// limit, whichever server admitted them. It is forgotten once the tree is within its limit again.
//
// The reserve is not replicated: it only decides which commands this server admits. A server that
// starts with a full tree gives every tenant a whole share again.
//
// Owned by the replica; core thread only.
#ifndef PANDO_ADMISSION_TREE_RESERVE_H_
#define PANDO_ADMISSION_TREE_RESERVE_H_

#include <cstdint>
#include <deque>
#include <optional>

#include "absl/container/btree_map.h"
#include "machine/machine.h"
#include "model/change.h"
#include "model/command.h"
#include "model/ids.h"

namespace pando::admission {

// Returns the sum of all tenants' shares for a tree that is limited to `tree_bytes_max`.
constexpr uint64_t ReserveBytes(uint64_t tree_bytes_max) { return tree_bytes_max / 8; }

class TreeReserve {
 public:
  // Returns the tenant whose share has room for `command`, which adds `growth` bytes. Returns none
  // if it has no room, or if the command adds to several tenants.
  std::optional<model::NamespaceId> TenantWithRoom(const model::Command& command, uint64_t growth,
                                                   const machine::Machine& machine,
                                                   uint64_t tree_bytes_max) const;

  // Counts a command for which TenantWithRoom has returned `tenant`, until it is applied.
  void OnNumbered(model::NamespaceId tenant, model::SourceNumber number, uint64_t growth);
  // The commands below `first_pending` are applied.
  void ForgetApplied(model::SourceNumber first_pending) {
    while (!numbered_.empty() && numbered_.front().number < first_pending) ForgetOldest();
  }

  // Called after each entry that `machine` has applied. `changes` is null if it has made none. A
  // `tree_bytes_max` of 0 means no limit.
  void OnApplied(const machine::Machine& machine, const model::ChangeBatch* changes,
                 uint64_t tree_bytes_max);
  // Called when the state of `machine` has not come about by the entries of OnApplied.
  void Reset(const machine::Machine& machine);

 private:
  struct Numbered {
    model::SourceNumber number;
    model::NamespaceId tenant;
    int64_t growth;
  };

  void ForgetOldest();

  // The use of a tenant is negative if it has freed more than it has added.
  absl::btree_map<model::NamespaceId, int64_t> applied_bytes_;
  absl::btree_map<model::NamespaceId, int64_t> numbered_bytes_;  // These are sums of `numbered_`.
  std::deque<Numbered> numbered_;
  // The memory of the state without its sessions, after the last entry. It is none before the
  // first.
  std::optional<int64_t> node_bytes_;
};

}  // namespace pando::admission

#endif  // PANDO_ADMISSION_TREE_RESERVE_H_
