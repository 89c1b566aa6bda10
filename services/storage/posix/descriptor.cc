#include "posix/descriptor.h"

#include <unistd.h>

#include <cerrno>
#include <system_error>

#include "absl/strings/str_cat.h"

namespace pando::posix {
namespace {

absl::StatusCode CodeOf(int error) {
  switch (error) {
    case ENOENT:
      return absl::StatusCode::kNotFound;
    case EEXIST:
      return absl::StatusCode::kAlreadyExists;
    case EACCES:
    case EPERM:
    case EFBIG:  // ulimit -f
      return absl::StatusCode::kPermissionDenied;
    case ENOSPC:
    case EDQUOT:
      return absl::StatusCode::kResourceExhausted;
    default:
      return absl::StatusCode::kUnknown;
  }
}

}  // namespace

Descriptor::~Descriptor() {
  // The result is ignored: data that must be durable has been synced, and Linux closes the
  // descriptor whatever close() returns.
  if (fd_ >= 0) ::close(fd_);
}

absl::Status ErrnoStatus(int error, std::string_view call, std::string_view path) {
  return absl::Status(CodeOf(error), absl::StrCat(base::View(call), " ", base::View(path), ": ",
                                                  std::generic_category().message(error)));
}

absl::Status ReadFailed(int error, std::string_view path) {
  absl::Status status = ErrnoStatus(error, "read", path);
  // The last two come from file systems that have checksums of their own.
  const bool damaged = error == EIO || error == EBADMSG || error == EUCLEAN;
  return damaged ? absl::DataLossError(status.message()) : status;
}

}  // namespace pando::posix
