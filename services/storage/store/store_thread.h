// StoreThread: io::Store on LevelDB and the files of the change log.
//
//   core ── Write ──► windows ──► pando-store: change log, LevelDB ──► Stored ──► Inbox
//        ── StartScan, ReadChanges ──► pando-scan (scan_thread.h) ──► sinks, ChangesRead
//   peer ── Receive ──► StateReceiver: state-N ──► SnapshotReceived ──► core
//   core ── Install ──► pando-store: CURRENT, delete the old state ──► Installed ──► core
//
// Writes are gathered into windows. A window is stored when `interval` has passed since the last
// one or when it reaches `window_bytes`; only the last write of each key in it goes to
// LevelDB. Under a heavy load of rewrites, only the change log gets each window, and LevelDB gets
// many of them at once (deferred_writes.h).
//
// A scan causes everything written so far to be stored at once. If the disk is full, the
// store retries until there is space: nothing is lost, but Stored is delayed. Scans meanwhile read
// the waiting windows from memory (backlog.h). Any other disk error stops the process;
// SnapshotOptions::on_damaged_tree hears of damage first.
#ifndef PANDO_STORE_STORE_THREAD_H_
#define PANDO_STORE_STORE_THREAD_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "base/mutex.h"
#include "base/time.h"
#include "io/disk.h"
#include "io/event.h"
#include "io/install.h"
#include "io/peer_position.h"
#include "io/store.h"
#include "model/ids.h"
#include "model/limits.h"
#include "store/data_dir.h"
#include "store/deferred_writes.h"
#include "store/scan_thread.h"
#include "store/state.h"
#include "store/state_receiver.h"

namespace pando::store {

// What storing a window cost.
struct StoreProgress {
  base::Duration taken{0};
  size_t window_bytes = 0;        // of the deltas, before coalescing
  uint64_t trimmed_segments = 0;  // segments of the change log deleted since the start
};

// The values of ChangeLogOptions::bytes_max and SnapshotOptions::wal_bytes.
struct SizeLimits {
  uint64_t changes_bytes = 0;
  uint64_t snapshot_wal_bytes = 0;
};

struct StoreOptions {
  base::Duration interval = std::chrono::milliseconds(500);
  // A window is stored at once when its deltas have this size.
  size_t window_bytes = model::kStoreWindowBytesMax;
  // LevelDB may be behind the change log by entries of this size.
  size_t replay_bytes = kReplayBytesMax;
  // Delay between retries while the disk is full; longer if an attempt takes long.
  base::Duration full_retry = std::chrono::milliseconds(500);
  SnapshotOptions snapshots;
  // For received states.
  StateOptions states;
  // Makes the object that decodes a received state while it arrives. Null: no snapshot can be
  // received.
  std::function<std::shared_ptr<io::StateBuilder>()> builder;
  // Called on the store thread after each window; may be null.
  std::function<void(const StoreProgress&)> on_stored;
  // Returns the limits that hold from now on. The store thread calls it with the folder of its
  // state before each attempt to store a window, and otherwise every second. Null: they are fixed.
  std::function<SizeLimits(const std::string& state_dir)> size_limits;
};

class StoreThread final : public io::Store {
 public:
  // `disk` and `dir` must outlive this object. `state` is the one in force, and the only one in the
  // data dir. `newest_snapshot` is the newest in the data dir, or zero. `post` must be thread-safe,
  // as Inbox::Post is.
  StoreThread(io::Disk* disk, DataDir* dir, State state, model::Revision newest_snapshot,
              StoreOptions options, std::function<void(io::Event)> post);
  // Stores what was written, unless the disk is full, and ends all scans. REQUIRES: all receivers
  // from Receive() are destroyed.
  ~StoreThread() override;

  // Core thread only.
  void Write(io::StoreWrite write) override PANDO_EXCLUDES(mutex_);
  void ReadChanges(model::Revision from, size_t bytes_max) override;
  void ReadHistory(std::shared_ptr<io::HistoryReader> reader) override PANDO_EXCLUDES(mutex_);
  void StartScan(io::Scan scan) override PANDO_EXCLUDES(mutex_);
  void Install(io::InstallId install) override PANDO_EXCLUDES(mutex_);
  void Discard(io::InstallId install) override PANDO_EXCLUDES(mutex_);

  // Writes the file `peers` soon, at the latest in the destructor. Never blocks. Thread-safe.
  void SavePeerPositions(std::vector<io::PeerPosition> positions) PANDO_EXCLUDES(mutex_);

  // The files that the store relies on at this moment. A file leaves this list before it is
  // deleted. This method and the next two are for a scrub, and are thread-safe.
  struct Files {
    std::vector<std::string> tree;  // TreeDb::LiveFiles()
    std::string changes_dir;
    Segments changes;  // without those that are known to be damaged
    model::Revision newest_snapshot;
    std::vector<model::Revision> damaged_snapshots;  // those that are being replaced
  };
  Files files() const PANDO_EXCLUDES(state_mutex_);
  // Drops the changes of a damaged segment in `changes_dir`, and all older ones.
  void DiscardChanges(const std::string& changes_dir, const Segment& segment,
                      const absl::Status& damage) PANDO_EXCLUDES(state_mutex_);
  void ReplaceSnapshot(model::Revision damaged) { scans_->ReplaceSnapshot(damaged); }

  // io::ReceiveSnapshot. Thread-safe.
  absl::StatusOr<std::unique_ptr<io::SnapshotReceiver>> Receive(const io::StateMark& mark)
      PANDO_EXCLUDES(mutex_);

 private:
  struct Window {
    std::vector<io::StoreWrite> writes;
    size_t bytes = 0;
    bool closed = false;  // takes no more writes
  };

  struct Installing {
    io::InstallId id;
    ReceivedState received;
  };
  // What the store thread does next: an install, deletions, the file `peers`, or a window.
  struct Work {
    std::optional<Installing> install;
    std::vector<ReceivedState> discarded;
    std::optional<std::vector<io::PeerPosition>> peers;
    std::shared_ptr<Window> window;  // It is empty if only the deferred writes are due.
  };

  // Store thread only.
  void Run();
  // Waits until there is work, or UpdateSizeLimits is due. Returns false when stopping and
  // everything is stored.
  bool TakeWork(Work* work) PANDO_EXCLUDES(mutex_);
  bool WindowIsDue(base::Duration* early) const PANDO_REQUIRES(mutex_);
  void UpdateSizeLimits();
  void ApplyLimitsWhileIdle();
  bool Store(const std::shared_ptr<Window>& window);
  bool MayDefer() PANDO_EXCLUDES(mutex_);
  void ShowBacklog(const std::shared_ptr<const Window>& first) PANDO_EXCLUDES(mutex_);
  void ReclaimSpace(const Window& window);
  void TellScans(model::Revision readable);
  void PostStored();
  void ReportStored(const Window& window, base::Duration taken);
  bool ActivateState(Installing installing);
  bool RetryWhileDiskFull(const std::function<absl::Status()>& step,
                          const std::shared_ptr<const Window>& window) PANDO_EXCLUDES(mutex_);
  enum class Woken { kTimeToRetry, kScan, kInstall, kStop };
  Woken WaitToRetry(base::Instant until, bool for_old_state) PANDO_EXCLUDES(mutex_);

  // Asks for the deferred writes to go to LevelDB, and returns their revision. Scan thread.
  model::Revision CatchUp() PANDO_EXCLUDES(mutex_);

  // Called when a receiver ends; `state` is none if it did not finish.
  void OnReceiverDone(std::optional<ReceivedState> state, std::shared_ptr<io::StateBuilder> builder)
      PANDO_EXCLUDES(mutex_);
  ReceivedState TakeReceived(io::InstallId install) PANDO_REQUIRES(mutex_);

  io::Disk* const disk_;
  DataDir* const dir_;
  const StoreOptions options_;
  const std::function<void(io::Event)> post_;
  // Only the store thread replaces the state. It holds the mutex for that, and others to read.
  mutable base::Mutex state_mutex_;
  State state_;
  std::atomic<model::Revision> stored_;  // It is the end of the last window that was reported.
  // Store thread only.
  DeferredWrites deferred_;
  base::Instant deferred_since_;
  base::Instant last_window_at_;
  base::Instant size_limits_due_;
  uint64_t deleted_bytes_ = 0;  // of nodes, since the disk became full or the last compaction
  model::Revision readable_;    // scans can read everything up to here

  base::Mutex mutex_;
  base::CondVar due_;
  // All but the last are closed: they have reached `window_bytes`, or scans read them.
  std::deque<std::shared_ptr<Window>> windows_ PANDO_GUARDED_BY(mutex_);
  size_t newest_window_writes_ PANDO_GUARDED_BY(mutex_) = 0;
  model::Revision written_ PANDO_GUARDED_BY(mutex_);
  model::Revision wanted_ PANDO_GUARDED_BY(mutex_);  // Scans wait until this is readable.
  bool stopping_ PANDO_GUARDED_BY(mutex_) = false;
  // Snapshots being received, waiting to be installed, or being discarded.
  size_t arriving_ PANDO_GUARDED_BY(mutex_) = 0;
  std::map<io::InstallId, ReceivedState> received_ PANDO_GUARDED_BY(mutex_);
  std::optional<Installing> install_ PANDO_GUARDED_BY(mutex_);
  bool installing_ PANDO_GUARDED_BY(mutex_) = false;  // until Installed is posted
  std::vector<ReceivedState> discarded_ PANDO_GUARDED_BY(mutex_);
  std::optional<std::vector<io::PeerPosition>> peers_ PANDO_GUARDED_BY(mutex_);  // not written yet
  uint64_t last_state_ PANDO_GUARDED_BY(mutex_);  // the highest N of any state-N so far
  io::InstallId last_install_ PANDO_GUARDED_BY(mutex_);

  std::unique_ptr<ScanThread> scans_;
  std::thread thread_;  // last: uses all members above
};

}  // namespace pando::store

#endif  // PANDO_STORE_STORE_THREAD_H_
