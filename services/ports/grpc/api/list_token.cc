#include "api/list_token.h"

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "base/wire.h"
#include "codec/page_token.h"

namespace pando::api {

std::string ListToken(std::string_view list, const PlaceInList& place) {
  std::string bytes;
  base::Writer writer(&bytes);
  for (const uint64_t number : {place.revision, place.after, place.rest}) writer.Fixed64(number);
  return codec::PageToken(list, bytes);
}

model::Error ParseListToken(std::string_view list, std::string_view token,
                            std::optional<PlaceInList>* out) {
  if (token.empty()) return {};
  std::string bytes;
  const bool parsed = codec::ParsePageToken(token, list, &bytes);
  base::Reader reader(bytes);
  *out = PlaceInList{reader.Fixed64(), reader.Fixed64(), reader.Fixed64()};
  if (parsed && reader.done()) return {};
  return {.reason = model::Reason::kInvalidArgument,
          .detail = absl::StrCat("page_token is not from a list of ", base::View(list))};
}

model::Error CheckRestOfList(std::string_view list, const std::optional<PlaceInList>& place,
                             uint64_t digest) {
  if (!place || place->rest == digest) return {};
  return {.reason = model::Reason::kCompacted,
          .detail = absl::StrCat("the ", base::View(list),
                                 " have changed since the list began: list them again from the "
                                 "first page")};
}

}  // namespace pando::api
