// Page tokens: the position at which a paged list continues. A client returns the token that it was
// given, so a token is untrusted input. It starts with the Hash64 of its list (8 bytes), so that a
// token of another list is refused instead of misread. The position follows.
#ifndef PANDO_CODEC_PAGE_TOKEN_H_
#define PANDO_CODEC_PAGE_TOKEN_H_

#include <string>
#include <string_view>

#include "model/query.h"

namespace pando::codec {

// Identifies the list of the children of `path` whose names start with `prefix`.
std::string ListOf(std::string_view path, std::string_view prefix);
// REQUIRES: `place` is not empty.
std::string PageToken(std::string_view list, std::string_view place);
// Sets `*place` to the position in `token`. An empty token means the start of the list, an empty
// place. Returns false if `token` belongs to another list.
[[nodiscard]] bool ParsePageToken(std::string_view token, std::string_view list,
                                  std::string* place);

// The place in a list of children: after the name `after`, in the state of the list's first page.
std::string PlaceInChildren(const model::List::FirstPage& first_page, std::string_view after);
// Sets the fields first_page and after of `*list`. Returns false if `place` is malformed.
[[nodiscard]] bool ParsePlaceInChildren(std::string_view place, model::List* list);

}  // namespace pando::codec

#endif  // PANDO_CODEC_PAGE_TOKEN_H_
