// Text that people write: decoding it as their editors save it, splitting it, and showing it back.
#ifndef PANDO_BASE_TEXT_H_
#define PANDO_BASE_TEXT_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace pando::base {

// Returns the contents of a UTF-8 file without byte order marks, and with LF for CRLF and CR. Fails
// if it has other bytes or a NUL character; the message names the line, but not the file.
absl::StatusOr<std::string> DecodeText(std::string_view bytes);

// REQUIRES: `code_point` is at most U+10FFFF, and not a surrogate.
void AppendUtf8(uint32_t code_point, std::string* text);

// Removes white space from both ends, including the no-break and zero-width spaces that come with
// text copied from a web page.
std::string_view TrimBlanks(std::string_view text);

struct Line {
  size_t number = 0;      // from 1, counting blank lines too
  std::string_view text;  // not trimmed; without its LF
};
// Returns the lines of decoded text that are not blank, as views of `text`.
std::vector<Line> NonBlankLines(std::string_view text);

// Returns the trimmed items of "a, b,", as views of `text`. A line break also ends an item, and a
// separator may follow the last one. An empty item before a separator, as in "a,,b", is returned
// for the caller to refuse: it is what an unset shell variable leaves behind.
std::vector<std::string_view> SplitList(std::string_view text, char separator = ',');

// Whether `character`, one valid UTF-8 character, can move the cursor, start an escape sequence,
// break a line or change the direction of the text around it.
bool IsControlCharacter(std::string_view character);

// Returns `text` as one line that is safe on a terminal: control characters and bytes that are not
// UTF-8 are written as \n, \r, \t, \x1b or \u202e. All else stays, backslashes too, so applying it
// twice changes nothing more.
std::string Printable(std::string_view text);

// Returns printable `text` in single quotes, for an error message. Beyond kQuotedBytesMax it is cut
// and ends with "…".
inline constexpr size_t kQuotedBytesMax = 300;
std::string Quoted(std::string_view text);

// Returns the one of `words` that `typed` is most likely a misspelling or the beginning of, if any
// is close. Ignores case. Of equally close words, the first wins.
std::optional<std::string_view> NearestWord(std::string_view typed,
                                            std::span<const std::string_view> words);

}  // namespace pando::base

#endif  // PANDO_BASE_TEXT_H_
