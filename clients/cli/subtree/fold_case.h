// Comparison of texts without regard to the case of their letters, for `find -i` and the console.
#ifndef PANDO_CLIENTS_CLI_SUBTREE_FOLD_CASE_H_
#define PANDO_CLIENTS_CLI_SUBTREE_FOLD_CASE_H_

#include <string>
#include <string_view>

#include "absl/status/status.h"

namespace pando::cli::subtree {

// Returns `text` in a form that is the same for all cases of its letters. Bytes that are not UTF-8
// stay as they are.
std::string FoldCase(std::string_view text);

// Fails if `text` is not ASCII, and the system lacks the locale C.UTF-8, which knows the cases of
// other letters.
absl::Status CheckCanFoldCase(std::string_view text);

}  // namespace pando::cli::subtree

#endif  // PANDO_CLIENTS_CLI_SUBTREE_FOLD_CASE_H_
