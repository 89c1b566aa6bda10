// SimStore: an in-memory io::Store under virtual time, with the crash rule of io/store.h: a restart
// finds the complete state of some revision that includes every window reported to be in the tree.
// Passes store/store_contract_test.cc, like the real store. Single-threaded.
#ifndef PANDO_SIM_SIM_STORE_H_
#define PANDO_SIM_SIM_STORE_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "base/time.h"
#include "io/event.h"
#include "io/install.h"
#include "io/store.h"
#include "model/ids.h"
#include "sim/schedule.h"

namespace pando::sim {

// Everything that survives a crash.
struct StoredState {
  std::map<std::string, std::string> records;
  model::Revision revision;
  model::Term term;
  uint64_t digest = 0;
  // Every change in (changes_after, revision].
  std::deque<std::shared_ptr<const model::ChangeBatch>> changes;
  model::Revision changes_after;
  size_t changes_bytes = 0;
  // Set if a snapshot was installed and the WAL has yet to begin anew after it. The next start does
  // that first (wal::Options::reset) and clears this.
  std::optional<std::pair<model::Revision, model::Term>> wal_reset;
  // The newest snapshot, to recover a lost tree from; null if there is none.
  std::shared_ptr<const StoredState> snapshot;

  io::StateMark mark() const { return {revision, term, digest}; }
};

struct SimStoreOptions {
  base::Duration interval = std::chrono::milliseconds(500);
  // Duration of storing a window and of each step of a scan: uniformly random up to this.
  base::Duration delay_max = std::chrono::milliseconds(20);
  size_t changes_bytes_max = size_t{1} << 20;
  size_t scan_chunk_bytes = size_t{4} << 10;
  // Takes a snapshot with the first window that ends this many revisions after the last snapshot.
  // Zero: never.
  uint64_t snapshot_revisions = 0;
  // Takes a snapshot with the first window, regardless of snapshot_revisions.
  bool snapshot_at_once = false;
  // The tree gets only one of so many windows at once, as with store/deferred_writes.h.
  uint64_t windows_per_tree_write = 1;
  // Makes the object that decodes a received snapshot; null: none can be received.
  std::function<std::shared_ptr<io::StateBuilder>()> builder;
};

class SimStore final : public io::Store {
 public:
  // `schedule` must outlive this object. `post` receives the answers.
  SimStore(Schedule* schedule, base::Rng rng, SimStoreOptions options, StoredState state,
           std::function<void(io::Event)> post);
  ~SimStore() override;

  void Write(io::StoreWrite write) override;
  void ReadChanges(model::Revision from, size_t bytes_max) override;
  void StartScan(io::Scan scan) override;
  void Install(io::InstallId install) override;
  void Discard(io::InstallId install) override;

  // Implements io::ReceiveSnapshot.
  absl::StatusOr<std::unique_ptr<io::SnapshotReceiver>> Receive(const io::StateMark& mark);

  // While the disk is full, nothing is stored.
  void SetFull(bool full);
  // Ends the store and returns what a restart finds, which may include the window or install in
  // flight. The store answers nothing more, and its scans never finish.
  StoredState Crash();

  const StoredState& stored() const;

 private:
  struct Core;
  class Receiver;
  // Shared with actions in the schedule, which may outlive the store.
  std::shared_ptr<Core> core_;
};

}  // namespace pando::sim

#endif  // PANDO_SIM_SIM_STORE_H_
