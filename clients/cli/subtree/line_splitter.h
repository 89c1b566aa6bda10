// LineSplitter: cuts a stream of text into lines, for files too large for ReadUserText.
//
// Like that function, it converts UTF-16, and accepts LF, CRLF and CR.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_LINE_SPLITTER_H_
#define PANDO_CLIENTS_CLI_SUBTREE_LINE_SPLITTER_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "cli/files/text_file.h"

namespace pando::cli::subtree {

class LineSplitter {
 public:
  // Gets each line that is not blank, trimmed. It may have bytes that are not UTF-8. An error
  // stops the splitter.
  using Take = std::function<absl::Status(std::string_view line)>;

  LineSplitter(size_t line_bytes_max, Take take)
      : line_bytes_max_(line_bytes_max), take_(std::move(take)) {}

  // Besides the errors of `take`, INVALID_ARGUMENT: a line is too long.
  absl::Status Feed(std::string_view bytes);
  // Takes a last line that has no line end.
  absl::Status Finish();

  // The number of the current line, from 1.
  int64_t line() const { return line_; }

 private:
  absl::Status Split();
  absl::Status Emit(std::string_view bytes);

  const size_t line_bytes_max_;
  const Take take_;
  Utf16Converter converter_;
  std::string rest_;    // from the start of the current line
  size_t scanned_ = 0;  // this much of `rest_` has no line end
  bool after_cr_ = false;
  int64_t line_ = 1;
};

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_LINE_SPLITTER_H_
