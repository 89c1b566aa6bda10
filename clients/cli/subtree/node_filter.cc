#include "cli/subtree/node_filter.h"

#include <fnmatch.h>

#include <array>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/subtree/fold_case.h"

namespace pando::cli::subtree {

absl::StatusOr<std::unique_ptr<NodeFilter>> NodeFilter::Create(Conditions conditions,
                                                               int64_t now_ms) {
  if (conditions.name && conditions.name->find('/') != std::string::npos) {
    return absl::InvalidArgumentError("--name: a name has no slash; --path matches whole paths");
  }
  if (conditions.bytes_min && conditions.bytes_max &&
      *conditions.bytes_min > *conditions.bytes_max) {
    return absl::InvalidArgumentError("--min-size is above --max-size");
  }
  if (conditions.older && conditions.newer && *conditions.older >= *conditions.newer) {
    return absl::InvalidArgumentError(
        "no node can be both that old (--older) and that new (--newer)");
  }
  if (conditions.ignore_case) {
    for (const auto& text : {conditions.name, conditions.path, conditions.data, conditions.regex})
      PANDO_RETURN_IF_ERROR(CheckCanFoldCase(text.value_or("")));
  }
  std::unique_ptr<NodeFilter> filter(new NodeFilter(std::move(conditions), now_ms));
  const Conditions& given = filter->conditions_;
  if (!given.regex) return filter;
  const int flags = REG_EXTENDED | REG_NOSUB | REG_NEWLINE | (given.ignore_case ? REG_ICASE : 0);
  const int error = ::regcomp(&filter->regex_.emplace(), given.regex->c_str(), flags);
  if (error == 0) return filter;
  std::array<char, 200> words{};
  ::regerror(error, &*filter->regex_, words.data(), words.size());
  filter->regex_.reset();
  return absl::InvalidArgumentError(
      absl::StrCat("--regex: ", base::Quoted(*given.regex), ": ", words.data()));
}

NodeFilter::NodeFilter(Conditions conditions, int64_t now_ms)
    : conditions_(std::move(conditions)),
      now_ms_(now_ms),
      utf8_(::newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr)),
      locale_before_(::uselocale(utf8_)) {
  if (conditions_.data && conditions_.ignore_case) conditions_.data = FoldCase(*conditions_.data);
}

NodeFilter::~NodeFilter() {
  if (regex_) ::regfree(&*regex_);
  ::uselocale(locale_before_);
  if (utf8_ != nullptr) ::freelocale(utf8_);
}

bool NodeFilter::Matches(const v1::WalkEntry& entry, std::optional<model::NodeKind> kind) const {
  const auto fits = [this](const std::optional<std::string>& pattern, const char* text) {
    return !pattern ||
           ::fnmatch(pattern->c_str(), text, conditions_.ignore_case ? FNM_CASEFOLD : 0) == 0;
  };
  const std::string& path = entry.path();
  return (!conditions_.kind || conditions_.kind == kind) && MatchesStat(entry.stat()) &&
         fits(conditions_.name, path.c_str() + path.rfind('/') + 1) &&
         fits(conditions_.path, path.c_str()) &&
         (!conditions_.needs_data() || (entry.has_data() && MatchesData(entry.data())));
}

bool NodeFilter::MatchesStat(const v1::Stat& stat) const {
  const std::chrono::milliseconds age(now_ms_ - stat.mtime_ms());
  return (!conditions_.bytes_min || stat.data_length() >= *conditions_.bytes_min) &&
         (!conditions_.bytes_max || stat.data_length() <= *conditions_.bytes_max) &&
         (!conditions_.older || age >= *conditions_.older) &&
         (!conditions_.newer || age < *conditions_.newer) &&
         (!conditions_.owner || stat.ephemeral_owner() == *conditions_.owner);
}

bool NodeFilter::MatchesData(const std::string& data) const {
  if (conditions_.data) {
    const size_t found = conditions_.ignore_case ? FoldCase(data).find(*conditions_.data)
                                                 : data.find(*conditions_.data);
    if (found == std::string::npos) return false;
  }
  if (!regex_) return true;
  // REG_STARTEND passes the length, so that the data may contain NUL bytes.
  regmatch_t whole{0, static_cast<regoff_t>(data.size())};
  return ::regexec(&*regex_, data.c_str(), 1, &whole, REG_STARTEND) == 0;
}

}  // namespace pando::cli::subtree
