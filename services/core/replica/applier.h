// Applier: gives committed entries to the machine, and their effects to the store, the watches and
// the waiting callers.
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
#include "replica/digest_check.h"
#include "replica/forwarding.h"
#include "replica/jobs.h"
#include "replica/leadership.h"
#include "replica/peer_directory.h"
#include "replica/read_path.h"
#include "replica/sessions.h"
#include "replica/snapshots.h"
#include "replica/storage.h"

namespace pando::replica {

class Applier {
 public:
  // Those who learn of applied entries.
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
  // REQUIRES: NeedsJob().
  void StartJob();
  // Drops the entries that the new state has.
  void OnInstalled();
  void UpdateRefusals() { parts_.storage.UpdateRefusals(committed_bytes_, parts_.digests.split()); }

  bool MayApply() const {
    return !committed_.empty() && !parts_.snapshots.installing() && !parts_.storage.Stalled();
  }
  bool NeedsJob() const { return long_command_ != nullptr && MayApply(); }
  // The next entry may be this server's oldest command. A read before it in its lane must not see
  // it. Returns that lane if such a read is queued, and else none.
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
  std::deque<raft::EntryRef> committed_;  // and not applied yet
  size_t committed_bytes_ = 0;
  model::Command command_;  // Each entry is decoded into the memory of the one before.
  std::unique_ptr<model::Command> long_command_;  // of committed_.front(); waits for the worker
};

}  // namespace pando::replica

#endif  // PANDO_REPLICA_APPLIER_H_
