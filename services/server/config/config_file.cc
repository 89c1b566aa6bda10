#include "config/config_file.h"

#include <algorithm>
#include <charconv>
#include <initializer_list>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/text.h"

namespace pando::server {
namespace {

using base::Quoted;
using base::TrimBlanks;

absl::Status SyntaxError(const std::string& message) { return absl::InvalidArgumentError(message); }

bool StartsWithQuote(std::string_view text) {
  return text.starts_with('"') || text.starts_with('\'') || text.starts_with('`');
}

bool EndsWithBlank(std::string_view text) {
  const std::string_view trimmed = TrimBlanks(text);
  return !text.empty() && (trimmed.empty() || trimmed.end() != text.end());
}

bool IsCommentLine(std::string_view line) { return line.starts_with('#') || line.starts_with(';'); }

bool IsAtLineEnd(std::string_view rest) { return rest.empty() || rest.starts_with('#'); }

// "[::1]:7400" is an address, not an array.
bool StartsWithIpv6Address(std::string_view text) {
  const size_t end = text.find_first_of("[]\"', ", 1);
  return text.starts_with('[') && end != text.npos && text.substr(end).starts_with("]:");
}

absl::Status CheckUnquoted(std::string_view value) {
  for (const std::string_view quote : {"“", "”", "„", "‘", "’", "‚", "«", "»"}) {
    if (!value.starts_with(quote) && !value.ends_with(quote)) continue;
    return SyntaxError(absl::StrCat("the value has the typographic quote ", base::View(quote),
                                    ": use \" instead"));
  }
  if (value.ends_with('"') || value.ends_with('\'')) {
    return SyntaxError("the value ends with a quote but does not start with one");
  }
  if (value.ends_with('\\')) {
    return SyntaxError("a backslash does not continue a line: use one line, or an array [...]");
  }
  if (value.starts_with('=')) return SyntaxError("the value starts with a second '='");
  return absl::OkStatus();
}

absl::Status Ambiguous(std::string_view mark) {
  return SyntaxError(absl::StrCat("cannot tell whether ", Quoted(mark),
                                  " is part of the value: put the value in quotes, and start a "
                                  "comment with ' # '"));
}

// Returns a value without quotes. `rest` is what follows the "=", and may end with a comment, which
// is left out.
absl::StatusOr<std::string_view> PlainValue(std::string_view rest, ValueKind kind) {
  if (kind == ValueKind::kWord || kind == ValueKind::kWordList) {
    rest = TrimBlanks(rest.substr(0, rest.find('#')));
    if (kind == ValueKind::kWord && rest.size() > 1 && rest.ends_with(',')) rest.remove_suffix(1);
    return rest;
  }
  size_t hash = rest.find('#');
  for (; hash != rest.npos; hash = rest.find('#', hash + 1)) {
    const bool blank_follows = hash + 1 == rest.size() || EndsWithBlank(rest.substr(hash + 1, 1));
    const std::string_view before = rest.substr(0, hash);
    if (!EndsWithBlank(before)) {
      if (blank_follows) return Ambiguous("#");  // "C# projects"
      continue;                                  // "disk#2"
    }
    const bool has_words = TrimBlanks(before).find(' ') != before.npos;
    if (has_words && !blank_follows) return Ambiguous("#");  // "my disk #2"
    break;
  }
  const std::string_view value = TrimBlanks(rest.substr(0, hash));
  if (kind != ValueKind::kPath) return value;
  for (const std::string_view mark : {" ;", "\t;", "; ", " //", "\t//"}) {
    if (value.find(mark) != value.npos) return Ambiguous(TrimBlanks(mark));
  }
  if (value.ends_with(',') || value.ends_with(';'))
    return Ambiguous(value.substr(value.size() - 1));
  return value;
}

// Returns the character of the "\u00e9" or "\U0001f332" at the start of `text`, and removes it.
std::optional<uint32_t> TakeUnicodeEscape(std::string_view* text) {
  const size_t size = text->starts_with("\\u") ? 6 : text->starts_with("\\U") ? 10 : 0;
  if (size == 0 || text->size() < size) return std::nullopt;
  uint32_t code = 0;
  const char* const end = text->data() + size;
  if (std::from_chars(text->data() + 2, end, code, 16).ptr != end) return std::nullopt;
  if (code < 0x20 || code > 0x10ffff || (code >= 0xd800 && code <= 0xdfff)) return std::nullopt;
  text->remove_prefix(size);
  return code;
}

// Removes the quoted string from the start of `rest`, and returns its value. Backslashes are kept,
// except in \" and \u00e9 between double quotes, because the subjects of certificates have
// backslashes of their own, as in "x509:CN=Doe\, Jo".
absl::StatusOr<std::string> TakeQuoted(std::string_view* rest, std::string* warning) {
  const char quote = rest->front();
  if (rest->starts_with(std::string(3, quote))) {
    return SyntaxError("triple quotes are not supported: use one line, or an array [...]");
  }
  std::string value;
  for (rest->remove_prefix(1); !rest->starts_with(quote);) {
    if (rest->empty()) {
      return SyntaxError(absl::StrCat("the quote ", std::string(1, quote), " is not closed"));
    }
    size_t size = 1;
    if (quote == '"' && rest->size() > 1 && rest->starts_with('\\')) {
      if (const std::optional<uint32_t> code = TakeUnicodeEscape(rest)) {
        base::AppendUtf8(*code, &value);
        continue;
      }
      const char escaped = (*rest)[1];
      if (absl::StrContains("\\bfnrtuU", escaped)) {
        *warning = absl::StrCat("\\", std::string(1, escaped),
                                " is read as these two characters, not as an escape: if that is "
                                "what you mean, use single quotes");
      }
      if (escaped == '"') rest->remove_prefix(1);
      if (escaped == '\\') size = 2;
    }
    value.append(rest->substr(0, size));
    rest->remove_prefix(size);
  }
  rest->remove_prefix(1);
  return value;
}

// Removes an item without quotes from the start of `rest`, which is inside an array.
absl::StatusOr<std::string> TakeBareItem(std::string_view* rest) {
  size_t end = 0;
  for (; end < rest->size() && !absl::StrContains(",]# \t", (*rest)[end]); ++end) {
    if ((*rest)[end] == '[') end = std::min(rest->find(']', end), rest->size() - 1);
  }
  const std::string_view item = rest->substr(0, end);
  rest->remove_prefix(end);
  PANDO_RETURN_IF_ERROR(CheckUnquoted(item));
  if (rest->starts_with('#')) return Ambiguous("#");
  return std::string(item);
}

absl::StatusOr<std::string> JoinItems(const std::vector<std::string>& items, ValueKind kind) {
  if (items.size() > 1) {
    if (kind != ValueKind::kWordList && kind != ValueKind::kIdentities) {
      return SyntaxError(absl::StrCat("expected one value, not a list of ", items.size()));
    }
    if (std::find(items.begin(), items.end(), "") != items.end()) {
      return SyntaxError("the list has an empty item");
    }
  }
  return absl::StrJoin(items, kind == ValueKind::kIdentities ? ";" : ",");
}

absl::Status UnknownKey(std::string_view name, std::span<const ConfigKey> keys) {
  std::vector<std::string_view> names;
  for (const ConfigKey& key : keys) names.push_back(key.name);
  std::string message = absl::StrCat("unknown setting ", Quoted(name));
  if (name.starts_with("PANDO_")) name.remove_prefix(name.find('_') + 1);
  if (name.starts_with("--")) name.remove_prefix(2);
  if (const std::optional<std::string_view> nearest = base::NearestWord(name, names)) {
    absl::StrAppend(&message, ": did you mean ", base::View(*nearest), "?");
  }
  return SyntaxError(message);
}

// ConfigParser reads one file, line by line. It lives only within ParseConfigFile.
//
// Invariant: `entries_` has at most one entry for each key.
class ConfigParser {
 public:
  ConfigParser(std::string_view text, std::span<const ConfigKey> keys)
      : lines_(base::NonBlankLines(text)), keys_(keys) {}

  absl::StatusOr<std::vector<ConfigEntry>> Parse() {
    while (NextLine()) {
      const size_t line = line_;
      const absl::Status status = rest_.starts_with('[') ? ParseSection() : ParseEntry();
      if (!status.ok()) return base::Annotate(status, absl::StrCat(line));
    }
    return std::move(entries_);
  }

 private:
  // Moves to the next line that is not a comment. Returns false at the end of the file.
  bool NextLine() {
    while (next_ < lines_.size()) {
      line_ = lines_[next_].number;
      rest_ = TrimBlanks(lines_[next_++].text);
      if (!IsCommentLine(rest_)) return true;
    }
    return false;
  }

  // Skips `mark`, if it is next, and the blanks around it.
  bool Skip(char mark) {
    rest_ = TrimBlanks(rest_);
    if (!rest_.starts_with(mark)) return false;
    rest_ = TrimBlanks(rest_.substr(1));
    return true;
  }

  // The file has no sections. Only [default] is accepted, because in an INI file it means the same
  // as no section.
  absl::Status ParseSection() {
    const std::string_view header = TrimBlanks(rest_.substr(0, rest_.find('#')));
    if (absl::EqualsIgnoreCase(base::View(header), "[default]")) return absl::OkStatus();
    return SyntaxError(
        absl::StrCat("the file has no sections: remove ", Quoted(header), ", or start it with #"));
  }

  absl::Status ParseEntry() {
    const size_t equals = rest_.find('=');
    std::string_view name = TrimBlanks(rest_.substr(0, equals));
    if (equals == rest_.npos || name.find(':') != name.npos) {
      // Only the first word is shown, because the line may hold a secret.
      return SyntaxError(absl::StrCat("expected NAME = VALUE in the line that starts with ",
                                      Quoted(name.substr(0, name.find_first_of(": \t")))));
    }
    if (name.size() > 2 && StartsWithQuote(name) && name.back() == name.front()) {
      name = name.substr(1, name.size() - 2);
    }
    const auto key = std::find_if(keys_.begin(), keys_.end(),
                                  [&](const ConfigKey& known) { return known.name == name; });
    if (key == keys_.end()) return UnknownKey(name, keys_);
    ConfigEntry entry;
    entry.key = static_cast<size_t>(key - keys_.begin());
    entry.line = line_;
    for (const ConfigEntry& earlier : entries_) {
      if (earlier.key != entry.key) continue;
      return SyntaxError(absl::StrCat(base::View(name), " is already set in line ", earlier.line,
                                      ": remove one of the two"));
    }
    rest_ = TrimBlanks(rest_.substr(equals + 1));
    absl::StatusOr<std::string> value = ParseValue(key->kind, &entry.warning);
    if (!value.ok()) return base::Annotate(value.status(), name);
    entry.value = *std::move(value);
    entries_.push_back(std::move(entry));
    return absl::OkStatus();
  }

  absl::StatusOr<std::string> ParseValue(ValueKind kind, std::string* warning) {
    if (IsAtLineEnd(rest_) || rest_.starts_with(';')) {
      return SyntaxError("the value is missing: write one after the '=', or remove the line");
    }
    const bool is_array = rest_.starts_with('[') && !StartsWithIpv6Address(rest_);
    if (!is_array && !StartsWithQuote(rest_)) {
      const absl::StatusOr<std::string_view> plain = PlainValue(rest_, kind);
      if (!plain.ok()) return plain.status();
      PANDO_RETURN_IF_ERROR(CheckUnquoted(*plain));
      return std::string(*plain);
    }
    std::vector<std::string> items;
    PANDO_RETURN_IF_ERROR(is_array ? ParseArray(&items, warning) : ParseStrings(&items, warning));
    if (!IsAtLineEnd(rest_)) {
      return SyntaxError(absl::StrCat("unexpected ", Quoted(rest_), " after the closing ",
                                      is_array ? "']'" : "quote", ": a comment starts with #"));
    }
    return JoinItems(items, kind);
  }

  // Parses one quoted string, or several with commas between them: "a", "b".
  absl::Status ParseStrings(std::vector<std::string>* items, std::string* warning) {
    do {
      absl::StatusOr<std::string> item = TakeQuoted(&rest_, warning);
      if (!item.ok()) return item.status();
      items->push_back(*std::move(item));
    } while (Skip(',') && StartsWithQuote(rest_));
    return absl::OkStatus();
  }

  absl::Status ParseArray(std::vector<std::string>* items, std::string* warning) {
    Skip('[');
    bool item_may_follow = true;
    while (!Skip(']')) {
      if (IsAtLineEnd(rest_)) {
        if (!NextLine() || StartsWithKey()) return SyntaxError("the '[' is not closed with ']'");
      } else if (item_may_follow) {
        absl::StatusOr<std::string> item =
            StartsWithQuote(rest_) ? TakeQuoted(&rest_, warning) : TakeBareItem(&rest_);
        if (!item.ok()) return item.status();
        items->push_back(*std::move(item));
        item_may_follow = false;
      } else if (Skip(',')) {
        item_may_follow = true;
      } else {
        return SyntaxError(
            absl::StrCat("expected ',' or ']' before ", Quoted(rest_), " in line ", line_));
      }
    }
    return absl::OkStatus();
  }

  bool StartsWithKey() const {
    const size_t equals = rest_.find('=');
    const std::string_view name = TrimBlanks(rest_.substr(0, equals));
    return equals != rest_.npos && std::any_of(keys_.begin(), keys_.end(),
                                               [&](const auto& key) { return key.name == name; });
  }

  const std::vector<base::Line> lines_;
  const std::span<const ConfigKey> keys_;
  // This is the index in `lines_` of the line after the current one.
  size_t next_ = 0;
  // This is the number of the current line in the file.
  size_t line_ = 0;
  // This is the part of the current line that has not been parsed yet.
  std::string_view rest_;
  std::vector<ConfigEntry> entries_;
};

}  // namespace

absl::StatusOr<std::vector<ConfigEntry>> ParseConfigFile(std::string_view text,
                                                         std::span<const ConfigKey> keys) {
  return ConfigParser(text, keys).Parse();
}

}  // namespace pando::server
