// The page tokens of lists that have no history to read an earlier revision from. A token has a
// digest of the rows that were still to come. The next page is refused if those have changed.
#ifndef PANDO_API_LIST_TOKEN_H_
#define PANDO_API_LIST_TOKEN_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "model/reply.h"

namespace pando::api {

struct PlaceInList {
  uint64_t revision = 0;  // This is the revision of the first page.
  uint64_t after = 0;     // This is the id of the last row that was listed, if rows have ids.
  uint64_t rest = 0;      // This is the digest of the rows that follow.
};

// `list` names the rows in the plural. A token is valid only for the same name.
std::string ListToken(std::string_view list, const PlaceInList& place);

// Leaves `out` empty if `token` is.
model::Error ParseListToken(std::string_view list, std::string_view token,
                            std::optional<PlaceInList>* out);

// Returns COMPACTED unless the rows after `place` still have the digest that they had.
model::Error CheckRestOfList(std::string_view list, const std::optional<PlaceInList>& place,
                             uint64_t digest);

}  // namespace pando::api

#endif  // PANDO_API_LIST_TOKEN_H_
