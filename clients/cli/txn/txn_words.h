// Splits a line of a transaction file into words.
//
// Words are separated by blanks and tabs. A word in double quotes may hold any character, and the
// escapes \" \\ \n \r \t \xNN. A bare word is refused if a reader would take it for something else:
// a word in other quotes, an option with a typographic dash, or two words.
#ifndef PANDO_CLIENTS_CLI_TXN_TXN_WORDS_H_
#define PANDO_CLIENTS_CLI_TXN_TXN_WORDS_H_

#include <string>
#include <string_view>
#include <vector>

#include "absl/status/statusor.h"

namespace pando::cli {

struct Word {
  std::string text;
  bool quoted = false;

  bool Is(std::string_view bare) const { return !quoted && text == bare; }
};

// INVALID_ARGUMENT: the message says what is wrong, and how to write it.
absl::StatusOr<std::vector<Word>> SplitWords(std::string_view line);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_TXN_TXN_WORDS_H_
