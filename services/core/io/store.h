// Store: the interface to LevelDB, the change log and the snapshots. Calls never block; their
// results arrive as events in the Inbox. Called by the core thread only.
//
// After a crash the store holds exactly the state at some revision r (`stored`). It includes all
// windows that Stored has reported to be in LevelDB, and possibly later ones, as a whole. The
// change log holds, for each of its shares, the changes of a contiguous range of revisions that
// ends at r.
#ifndef PANDO_IO_STORE_H_
#define PANDO_IO_STORE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/status.h"
#include "base/strong.h"
#include "io/history.h"
#include "model/change.h"
#include "model/delta.h"
#include "model/ids.h"
#include "model/record.h"

namespace pando::io {

// The effect of one command.
struct StoreWrite {
  model::Revision revision;
  model::Term term;     // of the entry
  uint64_t digest = 0;  // of the whole state after it
  model::Delta delta;
  std::shared_ptr<const model::ChangeBatch> changes;  // null: none
  size_t entry_bytes = 0;  // A restart needs this much memory to apply the entry again.
};

using model::StateMark;

// One received snapshot, from SnapshotReceived to Install or Discard.
using InstallId = base::Strong<struct InstallIdTag>;

enum class TakeResult : uint8_t {
  kAccepted,
  kFull,       // nothing was taken: the store offers the same records again later
  kCancelled,  // the sink wants no more records: Finish follows, with CANCELLED
};

// Receives the records of a scan. Called by the scan thread. Must not block, because other scans
// share that thread. The store aborts a scan whose sink takes nothing for kScanMsMax.
class ScanSink {
 public:
  virtual ~ScanSink() = default;
  // Called before Take with the state that is scanned, unless the scan fails earlier.
  virtual void Begin(const StateMark&) {}
  // Takes the next records in key order: at most kScanChunkBytesMax, or one record that is larger.
  // `revision` is the same in every call.
  virtual TakeResult Take(model::Revision revision,
                          const std::vector<model::RecordWrite>& records) = 0;
  // Called once, at the end. Not OK: the scan was aborted. UNAVAILABLE: the store was reopened;
  // retry.
  virtual void Finish(model::Revision revision, absl::Status status) = 0;
};

// Reads a part of the state at one revision that includes everything written before the call.
struct Scan {
  // Key ranges [begin, end), read in this order. Empty: the whole state.
  struct Range {
    std::string begin;
    std::string end;
  };
  std::vector<Range> ranges;
  std::shared_ptr<ScanSink> sink;
  // The scan is for a member. It does not count towards kScansMax and does not wait for scans of
  // clients, which may read slowly. The caller starts at most one per member.
  bool for_member = false;
};

class Store {
 public:
  virtual ~Store() = default;
  // REQUIRES: revisions strictly increase. Stored reports completion, for many writes at once.
  virtual void Write(StoreWrite write) = 0;
  // Reads whole batches from `from` (inclusive) on: at most `bytes_max` bytes, but at least one
  // batch if there is one. ChangesRead has the result.
  virtual void ReadChanges(model::Revision from, size_t bytes_max) = 0;
  // Runs `reader` once the change log has reached its revision. If too many are waiting, it is
  // aborted at once, on the calling thread; so it is by a store without a change log on disk.
  virtual void ReadHistory(std::shared_ptr<HistoryReader> reader) {
    reader->Abort({.reason = model::Reason::kCompacted, .detail = "this store keeps no history"});
  }
  // At most kScansMax scans of clients run at once, and kScansQueuedMax wait. Beyond that, the sink
  // is finished with RESOURCE_EXHAUSTED at once, on the calling thread. Backups, which have no
  // ranges, count separately. A stalled sink gives way to waiting scans (store/scan_thread.h).
  virtual void StartScan(Scan scan) = 0;

  // Replaces the state by a received snapshot (io/install.h). Earlier writes belong to the old
  // state and may be lost; later ones have higher revisions. Scans of the old state are ended with
  // UNAVAILABLE unless they finish before. Installed reports completion. REQUIRES: `install` was
  // received and neither installed nor discarded; no other Install is in progress.
  virtual void Install(InstallId install) = 0;
  // Deletes a received snapshot. REQUIRES: as for Install, but another one may be in progress.
  virtual void Discard(InstallId install) = 0;
};

}  // namespace pando::io

#endif  // PANDO_IO_STORE_H_
