// The files of a running server that are scrubbed, and how each kind is verified and repaired.
#ifndef PANDO_SERVER_SCRUBBED_FILES_H_
#define PANDO_SERVER_SCRUBBED_FILES_H_

#include <vector>

#include "io/disk.h"
#include "posix/disk_thread.h"
#include "server/damage.h"
#include "server/restart.h"
#include "server/scrubber.h"
#include "store/data_dir.h"
#include "store/store_thread.h"

namespace pando::server {

// All of these must outlive the files that are returned.
struct FileOwners {
  io::Disk* disk = nullptr;
  store::DataDir* data_dir = nullptr;
  posix::DiskThread* log = nullptr;
  store::StoreThread* store = nullptr;
  DamageRecord* record = nullptr;
  Restart* restart = nullptr;  // null: damage that needs a restart is only recorded
};

// Thread-safe.
std::vector<ScrubbedFile> ListScrubbedFiles(const FileOwners& owners);

}  // namespace pando::server

#endif  // PANDO_SERVER_SCRUBBED_FILES_H_
