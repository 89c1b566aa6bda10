#include "codec/page_token.h"

#include <cstdint>
#include <limits>

#include "base/check.h"
#include "base/hash.h"
#include "base/wire.h"
#include "codec/parts.h"

namespace pando::codec {
namespace {

std::string Prefix(std::string_view list) {
  std::string prefix;
  base::Writer(&prefix).Fixed64(base::Hash64(list));
  return prefix;
}

}  // namespace

// A path contains no NUL, so the separator is unambiguous. The first word changes with the form of
// the place, so that servers of two releases refuse each other's tokens instead of misreading them.
std::string ListOf(std::string_view path, std::string_view prefix) {
  std::string list = "children ";
  list += path;
  list += '\0';
  list += prefix;
  return list;
}

std::string PageToken(std::string_view list, std::string_view place) {
  CHECK(!place.empty());
  return Prefix(list).append(place);
}

bool ParsePageToken(std::string_view token, std::string_view list, std::string* place) {
  place->clear();
  if (token.empty()) return true;
  const std::string prefix = Prefix(list);
  if (token.size() <= prefix.size() || !token.starts_with(prefix)) return false;
  *place = token.substr(prefix.size());
  return true;
}

std::string PlaceInChildren(const model::List::FirstPage& first_page, std::string_view after) {
  std::string place;
  base::Writer writer(&place);
  Write(&writer, first_page.revision);
  Write(&writer, first_page.parent);
  writer.Bytes(after);
  return place;
}

bool ParsePlaceInChildren(std::string_view place, model::List* list) {
  base::Reader reader(place);
  model::List::FirstPage& first_page = list->first_page.emplace();
  Read(&reader, &first_page.revision);
  Read(&reader, &first_page.parent);
  list->after = reader.Bytes();
  return reader.done() && !list->after.empty() &&
         first_page.revision.value() <= uint64_t{std::numeric_limits<int64_t>::max()};
}

}  // namespace pando::codec
