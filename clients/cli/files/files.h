// Reads and writes local files. Errors have the path and the reason. The code is INTERNAL, or
// RESOURCE_EXHAUSTED if the disk is full, so that callers can stop.
#ifndef PANDO_CLIENTS_CLI_FILES_FILES_H_
#define PANDO_CLIENTS_CLI_FILES_FILES_H_

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <system_error>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace pando::cli {

// Returns an error with the message "`what` `path`: " and the text of `error_number`.
absl::Status LocalError(std::string_view what, const std::string& path, int error_number);

// Reads a regular file. Does not follow a symlink. OUT_OF_RANGE: it has more than `bytes_max`
// bytes.
absl::StatusOr<std::string> ReadRegularFile(const std::string& path, size_t bytes_max);

// Reads any kind of file and passes its bytes to `take` in pieces; "-" is stdin. Stops and returns
// the error if `take` fails.
absl::Status ReadInParts(const std::string& path,
                         const std::function<absl::Status(std::string_view)>& take);

// The same for an open file. `name` is for messages.
absl::Status ReadInParts(int fd, const std::string& name,
                         const std::function<absl::Status(std::string_view)>& take);

// Writes all bytes to `fd`. `path`: its name for messages.
absl::Status WriteAll(int fd, const std::string& path, std::string_view bytes);

bool IsPresent(const std::string& path);
absl::Status MakeFolders(const std::string& path);

struct FolderListing {
  std::vector<std::string> names;  // They are in no particular order.
  std::error_code error;  // If this is set, `names` has only those that were read before the error.
};
FolderListing ListFolder(const std::string& path);

enum class FileAccess { kByUmask, kOwnerOnly };

// Creates or overwrites a file. Does not follow a symlink. kOwnerOnly also restricts an existing
// file.
absl::Status WriteRegularFile(const std::string& path, std::string_view bytes,
                              FileAccess access = FileAccess::kByUmask);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_FILES_FILES_H_
