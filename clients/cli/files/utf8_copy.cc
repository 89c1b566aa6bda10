#include "cli/files/utf8_copy.h"

#include <sys/mman.h>
#include <unistd.h>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/read_file.h"
#include "base/remembered.h"
#include "cli/files/files.h"
#include "cli/files/text_file.h"

namespace pando::cli {

Utf8Copy::Utf8Copy(const std::string& path, size_t bytes_max) : original_(path), path_(path) {
  if (path.empty()) return;
  const std::string bytes = base::ReadFileOrRememberedPipe(path, bytes_max).value_or("");
  const std::string text = ConvertUtf16(bytes);
  if (text == bytes) return;
  fd_ = ::memfd_create("pando", MFD_CLOEXEC);
  if (fd_ >= 0 && WriteAll(fd_, path, text).ok()) path_ = absl::StrCat("/proc/self/fd/", fd_);
}

Utf8Copy::~Utf8Copy() {
  if (fd_ >= 0) ::close(fd_);
}

absl::Status Utf8Copy::WithOriginalName(const absl::Status& error) const {
  if (path_ == original_) return error;
  return {error.code(),
          absl::StrReplaceAll(error.message(), {{path_, base::FileDisplayName(original_)}})};
}

}  // namespace pando::cli
