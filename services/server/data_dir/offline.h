// This file has the code that is common to the commands which work on the data directory of a
// server that is not running.
#ifndef PANDO_DATA_DIR_OFFLINE_H_
#define PANDO_DATA_DIR_OFFLINE_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "base/status.h"
#include "posix/lock.h"
#include "posix/posix_disk.h"

namespace pando::server {

// An Offline is an open data directory, which stays locked as long as this object lives.
struct Offline {
  std::unique_ptr<posix::PosixDisk> disk;
  std::unique_ptr<posix::Lock> lock;
};

enum class OfflineAccess : uint8_t { kRead, kWrite };

// Opens and locks the data directory `path`. If it is not a data directory, this changes nothing
// and returns NOT_FOUND, with a message that says what it holds. With kRead, nothing is ever
// written.
absl::StatusOr<Offline> OpenOffline(const std::string& path, OfflineAccess access);

// Prints "pandod: `text`" to stderr.
void PrintNote(std::string_view text);
// Prints the error, and returns the exit status of a command that has failed.
int PrintFailure(const absl::Status& status);

}  // namespace pando::server

#endif  // PANDO_DATA_DIR_OFFLINE_H_
