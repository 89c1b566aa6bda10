#include "cli/console/preconditions.h"

#include <algorithm>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/output/output.h"

namespace pando::cli::console {
namespace {

// Removes the tag at the front of `list`, which is not empty. Returns "" if there is none.
std::string TakeTag(std::string_view* list) {
  // A version needs no quotes, because a shell removes them unless they are quoted again.
  const bool is_bare = absl::ascii_isdigit(static_cast<unsigned char>(list->front()));
  size_t size = 0;
  if (is_bare) {
    size = std::min(list->find_first_not_of("0123456789abcdef-"), list->size());
  } else if (list->starts_with('"') || list->starts_with("W/\"")) {
    const size_t last = list->find('"', list->find('"') + 1);
    if (last != std::string_view::npos) size = last + 1;
  }
  const std::string tag(list->substr(0, size));
  *list = base::TrimBlanks(list->substr(size));
  return is_bare ? absl::StrCat("\"", tag, "\"") : tag;
}

absl::Status ParseTags(const Fields& headers, const char* name,
                       std::optional<Preconditions::Tags>* tags) {
  const std::vector<std::string> lines = ValuesOf(headers, absl::AsciiStrToLower(name));
  if (lines.empty()) return absl::OkStatus();
  const std::string joined = absl::StrJoin(lines, ",");
  std::string_view list = base::TrimBlanks(joined);
  Preconditions::Tags& found = tags->emplace();
  if (list == "*") {
    found.emplace_back("*");
    return absl::OkStatus();
  }
  for (;;) {
    list.remove_prefix(std::min(list.find_first_not_of(", \t"), list.size()));
    if (list.empty()) return absl::OkStatus();
    found.push_back(TakeTag(&list));
    if (found.back().empty() || !(list.empty() || list.starts_with(','))) {
      return absl::InvalidArgumentError(absl::StrCat(
          name, " must be * or a list of ETags in quotes, not ", base::Quoted(joined)));
    }
  }
}

// The hashes of the Stat are compared only if both tags have one.
bool NamesState(std::string_view tag, const EntityTag& current) {
  EntityTag without_hash = current;
  without_hash.stat_hash.reset();
  std::string plain = TagText(without_hash);
  if (tag == plain) return true;
  plain.back() = '-';
  return current.stat_hash ? tag == TagText(current) : tag.starts_with(plain);
}

bool AnyTagMatches(const Preconditions::Tags& tags, std::optional<EntityTag> current, bool weakly,
                   bool by_version = true) {
  return std::any_of(tags.begin(), tags.end(), [&](std::string_view tag) {
    if (tag == "*") return true;
    if (weakly && tag.starts_with("W/")) tag.remove_prefix(2);
    return current &&
           (NamesState(tag, *current) || (by_version && tag == VersionText(current->version)));
  });
}

}  // namespace

std::string TagText(const EntityTag& tag) {
  return absl::StrCat("\"", tag.version, tag.is_of_acl ? "a-" : "-", tag.create_revision, "-",
                      ClusterIdText(tag.cluster),
                      tag.stat_hash ? absl::StrCat("-", absl::Hex(*tag.stat_hash)) : "", "\"");
}

std::string VersionText(int64_t version) { return absl::StrCat("\"", version, "\""); }

bool Preconditions::IfMatchHolds(bool exists, std::optional<EntityTag> tag) const {
  return !if_match || (exists && AnyTagMatches(*if_match, tag, /*weakly=*/false));
}

bool Preconditions::IfNoneMatchHolds(bool exists, std::optional<EntityTag> tag) const {
  return !if_none_match || !exists || !AnyTagMatches(*if_none_match, tag, /*weakly=*/true);
}

bool Preconditions::HasCopy(std::optional<EntityTag> tag) const {
  return if_none_match && AnyTagMatches(*if_none_match, tag, /*weakly=*/true, /*by_version=*/false);
}

absl::StatusOr<Preconditions> ParsePreconditions(const Fields& headers) {
  Preconditions parsed;
  PANDO_RETURN_IF_ERROR(ParseTags(headers, "If-Match", &parsed.if_match));
  PANDO_RETURN_IF_ERROR(ParseTags(headers, "If-None-Match", &parsed.if_none_match));
  return parsed;
}

}  // namespace pando::cli::console
