// SearchText: finds a text in names and data as the page shows them. The case of letters does not
// matter, gzipped data is unpacked, and JSON matches however it is indented.
#ifndef PANDO_CLIENTS_CLI_CONSOLE_SEARCH_TEXT_H_
#define PANDO_CLIENTS_CLI_CONSOLE_SEARCH_TEXT_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"

namespace pando::cli::console {

class SearchText {
 public:
  // At most this much of the text in one node's gzipped data is searched.
  static constexpr size_t kUnpackedBytesMax = size_t{16} << 20;

  enum class Outcome {
    kAbsent,
    kFound,
    kAbsentFromStart,  // The data has more than kUnpackedBytesMax, and the rest was not searched.
  };

  // An empty `text` is found everywhere. It has the error of CheckCanFoldCase.
  static absl::StatusOr<SearchText> Of(std::string_view text);

  bool IsIn(std::string_view text) const;
  Outcome FindInData(std::string_view data) const;

 private:
  explicit SearchText(std::string_view text);

  std::string folded_;
  // The text as it would be in JSON without indentation. Empty if it has no punctuation of JSON.
  std::string compact_;
};

}  // namespace pando::cli::console

#endif  // PANDO_CLIENTS_CLI_CONSOLE_SEARCH_TEXT_H_
