// Applier: gives committed entries to the machine, and their effects to the store, the watches and
// the waiting callers.
//
// Invariant: `committed_bytes_` is the size of the entries in `committed_`. If `long_command_` is
// set, it is the command of the first of them.
//
// Owned by the replica; core thread only.
#ifndef PANDO_REPLICA_APPLIER_H_
#define PANDO_REPLICA_APPLIER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <vector>

#include "machine/machine.h"
#include "model/command.h"
#include "model/entry.h"
#include "model/ids.h"
#include "raft/raft.h"
#include "replica/context.h"
#include "replica/jobs.h"
#include "replica/leadership.h"
#include "replica/members/digest_check.h"
#include "replica/members/peer_directory.h"
#include "replica/requests/forwarding.h"
#include "replica/requests/read_path.h"
#include "replica/sessions/sessions.h"
#include "replica/snapshots.h"
#include "replica/storage.h"

namespace pando::replica {

class Applier {
 public:
  // The other parts of the replica that are told of applied entries.
  struct Parts {
    Storage& storage;
    Snapshots& snapshots;
    DigestCheck& digests;
    PeerDirectory& peers;
    Sessions& sessions;
    Forwarding& forwarding;
    ReadPath& reads;
    const std::unique_ptr<Leadership>& leadership;
  };

  Applier(Context& ctx, Jobs& jobs, Parts parts) : ctx_(ctx), jobs_(jobs), parts_(parts) {}

  void Add(raft::EntryRef committed);
  // Applies entries while the turn's budget lasts, up to the first one that is a job for the
  // worker.
  void ApplyCommitted();
  // Has the worker apply the next entry. REQUIRES: NeedsJob().
  void StartJob();
  // Called after a snapshot was installed. Drops the committed entries that the snapshot includes.
  void OnInstalled();
  void UpdateRefusals() { parts_.storage.UpdateRefusals(committed_bytes_, parts_.digests.split()); }

  bool MayApply() const {
    return !committed_.empty() && !parts_.snapshots.installing() && !parts_.storage.Stalled();
  }
  bool NeedsJob() const { return long_command_ != nullptr && MayApply(); }
  // Returns the lane of this server's oldest pending command if a read of that lane is in the
  // ReadQueue, and otherwise none. That read must run before the next entry is applied: the entry
  // may be this command, which is behind the read in the lane and must not be visible to it.
  model::LaneId LaneReadingFirst() const;

 private:
  uint64_t CostOf(const model::Command& command) const;
  bool ApplyNext();
  raft::EntryRef TakeNextEntry();
  void Finish(const model::Entry& entry, machine::Applied&& applied, const model::Command* command);
  void ChargeNamespace(const model::Command& command, const model::Reply& reply, bool has_changes);
  void OnMachineVersion(model::Revision revision, uint32_t version);
  void OnMembershipApplied(model::Revision revision);

  Context& ctx_;
  Jobs& jobs_;
  const Parts parts_;
  // The entries that are committed and not applied yet, oldest first.
  std::deque<raft::EntryRef> committed_;
  size_t committed_bytes_ = 0;
  // Each entry is decoded into this command, which reuses the memory of the previous one.
  model::Command command_;
  // The next command, if it is too long for the core and waits for the worker.
  std::unique_ptr<model::Command> long_command_;
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_APPLIER_H_
