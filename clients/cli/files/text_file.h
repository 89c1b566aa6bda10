// Text files, as their users save them: UTF-8 with or without a byte order mark, or UTF-16 with its
// mark, which PowerShell writes. The encoding is never guessed.
#ifndef PANDO_CLIENTS_CLI_FILES_TEXT_FILE_H_
#define PANDO_CLIENTS_CLI_FILES_TEXT_FILE_H_

#include <bit>
#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace pando::cli {

// Converts a stream that begins with the mark of UTF-16 to UTF-8, and passes any other on as it is.
// Damaged UTF-16 becomes bytes that are not UTF-8, so the reader needs to check only for those.
class Utf16Converter {
 public:
  // Appends the next piece of the stream to `text`. `is_last` must be true for the last one.
  void Append(std::string_view piece, bool is_last, std::string* text);

 private:
  bool has_begun_ = false;
  std::optional<std::endian> utf16_;  // the order of its bytes; nullopt: the stream is not UTF-16
  std::string rest_;                  // the start of a character, or of the mark
};

// Does the same for a whole file.
std::string ConvertUtf16(std::string_view bytes);

// These are base::DecodeText and base::ReadTextFile, but also accept UTF-16.
absl::StatusOr<std::string> DecodeUserText(std::string_view bytes);
absl::StatusOr<std::string> ReadUserText(const std::string& path, size_t bytes_max);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_FILES_TEXT_FILE_H_
