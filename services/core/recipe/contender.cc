#include "recipe/contender.h"

#include <algorithm>
#include <array>
#include <string>
#include <variant>

#include "absl/strings/numbers.h"
#include "absl/strings/str_format.h"
#include "base/status.h"
#include "model/limits.h"
#include "model/path.h"
#include "recipe/claim.h"

namespace pando::recipe {
namespace {

constexpr size_t kSequenceDigits = 10;
constexpr std::string_view kStandInPrefix = "pando-holder-";
constexpr size_t kUuidDigits = 32;
constexpr std::array<std::string_view, 6> kContenderStems = {"lock-",    "latch-",   "__READ__",
                                                             "__WRIT__", "__lock__", "__rlock__"};

// The name before its sequence number; empty if it has none.
std::string_view StemOf(std::string_view name) {
  if (name.size() < kSequenceDigits) return {};
  const size_t stem = name.size() - kSequenceDigits;
  const bool numbered = name.find_first_not_of("0123456789", stem) == std::string_view::npos;
  return numbered ? name.substr(0, stem) : std::string_view();
}

// Returns the stem of the contenders that make one with `stem` wait, or "".
std::string_view ExcludingStem(std::string_view stem) {
  if (stem.ends_with("__lock__") || stem.ends_with("__rlock__")) return "__lock__";
  for (const std::string_view of_curator : {"lock-", "latch-", "__WRIT__"}) {
    if (stem.starts_with("_c_") && stem.ends_with(of_curator)) return of_curator;
  }
  return {};
}

}  // namespace

std::optional<std::string_view> QueueOfContender(std::string_view path, bool ephemeral) {
  if (!path.starts_with('/')) return std::nullopt;
  const std::string_view name = model::LastName(path);
  const std::string_view parent = model::ParentPath(path);
  if (ephemeral && name.size() == kUuidDigits &&
      name.find_first_not_of("0123456789abcdef") == std::string_view::npos) {
    return parent;
  }
  const std::string_view stem = StemOf(name);
  if (stem.ends_with("lease-") && model::LastName(parent) == kLeasesName) {
    return model::ParentPath(parent);
  }
  // kazoo can also lock with a persistent node.
  const bool known = std::any_of(kContenderStems.begin(), kContenderStems.end(),
                                 [stem](std::string_view one) { return stem.ends_with(one); });
  return known && (ephemeral || stem.ends_with("lock__")) ? std::optional(parent) : std::nullopt;
}

// The number before the contender's own puts the stand-in behind all contenders that are older
// than the place, because the place has used up a number, too.
std::optional<std::string> StandInFor(std::string_view contender) {
  const std::string_view name = model::LastName(contender);
  const std::string_view stem = StemOf(name);
  const std::string_view excluding = ExcludingStem(stem);
  int64_t number = 0;
  if (excluding.empty() || !absl::SimpleAtoi(base::View(name.substr(stem.size())), &number) ||
      number == 0) {
    return std::nullopt;
  }
  return model::JoinPath(
      model::ParentPath(contender),
      absl::StrFormat("%s%s%010d", base::View(kStandInPrefix), base::View(excluding), number - 1));
}

bool IsStandIn(std::string_view path) { return model::LastName(path).starts_with(kStandInPrefix); }

model::List ListPlaces(std::string_view queue) {
  return {.path = std::string(queue),
          .page_size = model::kListPageMax,
          .prefix = std::string(kPlacePrefix),
          .with_stat = true};
}

bool HasOlderPlace(const model::Reply& reply, model::Revision created) {
  const auto* page = std::get_if<model::ListResult>(&reply.result);
  if (page == nullptr) return false;
  // Of thousands of places, some are older than a node that was created a moment ago.
  if (!page->next_after.empty()) return true;
  return std::any_of(page->children.begin(), page->children.end(), [created](const auto& child) {
    return child.stat && child.stat->ephemeral_owner && child.stat->create_revision < created &&
           IsPlaceName(child.name);
  });
}

}  // namespace pando::recipe
