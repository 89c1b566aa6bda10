#include "cli/subtree/line_splitter.h"

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "base/text.h"

namespace pando::cli::subtree {

absl::Status LineSplitter::Feed(std::string_view bytes) {
  converter_.Append(bytes, /*is_last=*/false, &rest_);
  return Split();
}

absl::Status LineSplitter::Finish() {
  converter_.Append("", /*is_last=*/true, &rest_);
  PANDO_RETURN_IF_ERROR(Split());
  return Emit(rest_);
}

absl::Status LineSplitter::Split() {
  const std::string_view bytes = rest_;
  size_t start = 0;
  for (; scanned_ < bytes.size(); ++scanned_) {
    const char c = bytes[scanned_];
    if (c != '\n' && c != '\r') continue;
    if (!(c == '\n' && after_cr_ && scanned_ == start)) {
      PANDO_RETURN_IF_ERROR(Emit(bytes.substr(start, scanned_ - start)));
      ++line_;
    }
    after_cr_ = c == '\r';
    start = scanned_ + 1;
  }
  rest_.erase(0, start);
  scanned_ -= start;
  // A line that is already too long is passed to Emit, which refuses it, without waiting for its
  // end.
  return rest_.size() > line_bytes_max_ ? Emit(rest_) : absl::OkStatus();
}

absl::Status LineSplitter::Emit(std::string_view bytes) {
  if (bytes.size() > line_bytes_max_) {
    return absl::InvalidArgumentError(
        absl::StrCat("it is longer than ", line_bytes_max_, " bytes"));
  }
  bytes = base::TrimBlanks(bytes);
  return bytes.empty() ? absl::OkStatus() : take_(bytes);
}

}  // namespace pando::cli::subtree
