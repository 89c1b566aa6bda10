// Every command that reads a backup does so through UnpackBackup. It alone decides whether a file
// is a backup, a backup in another form, something else, or damaged. An operator who is told of
// damage throws the file away, so nothing else may be called that.
#ifndef PANDO_CODEC_BACKUP_FORM_H_
#define PANDO_CODEC_BACKUP_FORM_H_

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>

#include "base/status.h"

namespace pando::codec {

// The form of a file is judged by this many of its first bytes. No more than that is read of a file
// that is no backup, so an endless input ends, too.
inline constexpr size_t kBackupFormBytesMax = size_t{1} << 20;

using TakeBytes = std::function<absl::Status(std::string_view)>;
// Passes the bytes of a file to its argument, and stops with the error that this returns.
using ReadBytes = std::function<absl::Status(const TakeBytes&)>;

// Passes the backup in a file to `take` in pieces, which must not be relied on unless the result is
// OK. The file may be compressed with gzip. The errors of `read` and `take` are returned unchanged.
// The others begin with `name`, and say what to do:
//
//   DATA_LOSS            The file is a backup that is damaged or incomplete.
//   FAILED_PRECONDITION  The file has another form, which the message names.
absl::Status UnpackBackup(const std::string& name, const ReadBytes& read, const TakeBytes& take);

}  // namespace pando::codec

#endif  // PANDO_CODEC_BACKUP_FORM_H_
