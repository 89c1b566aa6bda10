// Opens a data dir: lock, identity, tree and WAL, in this order, and loads what the replica starts
// with. Parts that are damaged or do not match each other are repaired if --self-repair allows it
// (docs/repair.md). Otherwise they are refused, and the error names them.
#ifndef PANDO_DATA_DIR_START_H_
#define PANDO_DATA_DIR_START_H_

#include <functional>
#include <memory>
#include <optional>

#include "base/status.h"
#include "base/time.h"
#include "config/config.h"
#include "data_dir/damage.h"
#include "data_dir/file_sizes.h"
#include "model/ids.h"
#include "posix/lock.h"
#include "posix/posix_disk.h"
#include "replica/replica.h"
#include "store/data_dir.h"
#include "store/state.h"
#include "wal/wal.h"

namespace pando::server {

// Everything that was opened. Members are destroyed in reverse order: the lock is released last.
struct Opened {
  std::unique_ptr<posix::PosixDisk> disk;
  std::unique_ptr<posix::Lock> lock;
  std::unique_ptr<store::DataDir> data_dir;
  store::State state;
  std::unique_ptr<wal::Wal> wal;
  model::StartCount start;
  replica::Recovered recovered;
  model::Revision last_entry;  // the last entry in the WAL
  FileSizes sizes;             // as `wal` and `state` have them
  // This start has found files sound that had failed to read.
  bool damage_has_passed = false;
  bool may_put_back = false;  // as store::MayPutBack
};

// A running server gives the `record` of its damage, which must outlive the state.
store::StateOptions StateOptionsOf(const Config& config, DamageRecord* record = nullptr);

struct OpenOptions {
  // Called after every sync of the WAL with the time it took.
  std::function<void(base::Duration)> on_sync;
  // Hears of all damage but that in segments of the WAL which stay. Must outlive the result.
  DamageRecord* record = nullptr;
  model::RestartCause cause;
  // The state that this process has just restored into the data dir, or null.
  std::unique_ptr<machine::Machine> restored;
  // Waits for the given time, while the disk fails. Returns false if the server is to stop.
  std::function<bool(base::Duration)> pause;
};

// Opens the data dir, or creates it. Returns RESOURCE_EXHAUSTED if the disk is full, after deleting
// what earlier crashes left, and CANCELLED if `pause` returns false.
absl::StatusOr<Opened> OpenDataDir(const Config& config, OpenOptions options);

}  // namespace pando::server

#endif  // PANDO_DATA_DIR_START_H_
