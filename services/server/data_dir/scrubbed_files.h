// This file lists the files of a running server that the Scrubber reads, and defines how each kind
// of file is verified and repaired.
#ifndef PANDO_DATA_DIR_SCRUBBED_FILES_H_
#define PANDO_DATA_DIR_SCRUBBED_FILES_H_

#include <vector>

#include "data_dir/damage.h"
#include "data_dir/restart.h"
#include "data_dir/scrubber.h"
#include "io/disk.h"
#include "posix/disk_thread.h"
#include "store/data_dir.h"
#include "store/store_thread.h"

namespace pando::server {

// FileOwners has the parts of the server that own or repair its files. All of them must outlive the
// result of ListScrubbedFiles.
struct FileOwners {
  io::Disk* disk = nullptr;
  store::DataDir* data_dir = nullptr;
  posix::DiskThread* log = nullptr;
  store::StoreThread* store = nullptr;
  DamageRecord* record = nullptr;
  // If this is null, damage whose repair needs a restart is only recorded.
  Restart* restart = nullptr;
};

// Returns the files that the owners rely on now. This function is thread-safe.
std::vector<ScrubbedFile> ListScrubbedFiles(const FileOwners& owners);

}  // namespace pando::server

#endif  // PANDO_DATA_DIR_SCRUBBED_FILES_H_
