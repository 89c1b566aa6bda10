#include "base/text.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/utf8.h"

namespace pando::base {
namespace {

using std::string_view_literals::operator""sv;

constexpr std::string_view kByteOrderMark = "\ufeff";

// REQUIRES: `character` is one valid UTF-8 character.
uint32_t CodePointOf(std::string_view character) {
  uint32_t code = static_cast<uint8_t>(character[0]);
  if (character.size() > 1) code &= 0x7fU >> character.size();
  for (const char byte : character.substr(1)) {
    code = code << 6 | (static_cast<uint8_t>(byte) & 0x3fU);
  }
  return code;
}

// Insertions, deletions, substitutions and swaps of neighbours (optimal string alignment).
size_t EditDistance(std::string_view a, std::string_view b) {
  std::vector<std::vector<size_t>> cost(a.size() + 1, std::vector<size_t>(b.size() + 1));
  for (size_t i = 0; i <= a.size(); ++i) {
    for (size_t j = 0; j <= b.size(); ++j) {
      if (i == 0 || j == 0) {
        cost[i][j] = i + j;
        continue;
      }
      const size_t substitution = cost[i - 1][j - 1] + (a[i - 1] == b[j - 1] ? 0 : 1);
      cost[i][j] = std::min({cost[i - 1][j] + 1, cost[i][j - 1] + 1, substitution});
      if (i > 1 && j > 1 && a[i - 1] == b[j - 2] && a[i - 2] == b[j - 1]) {
        cost[i][j] = std::min(cost[i][j], cost[i - 2][j - 2] + 1);
      }
    }
  }
  return cost[a.size()][b.size()];
}

}  // namespace

void AppendUtf8(uint32_t code_point, std::string* text) {
  if (code_point < 0x80) return text->push_back(static_cast<char>(code_point));
  const int following = code_point < 0x800 ? 1 : code_point < 0x10000 ? 2 : 3;
  text->push_back(static_cast<char>(0xff80U >> following | code_point >> (6 * following)));
  for (int i = following - 1; i >= 0; --i) {
    text->push_back(static_cast<char>(0x80 | (code_point >> (6 * i) & 0x3f)));
  }
}

absl::StatusOr<std::string> DecodeText(std::string_view bytes) {
  std::string text;
  text.reserve(bytes.size());
  while (!bytes.empty()) {
    const std::string_view character = bytes.substr(0, CharacterBytes(bytes));
    if (character.empty() || character[0] == 0) {
      return absl::InvalidArgumentError(absl::StrCat("line ", std::ranges::count(text, '\n') + 1,
                                                     " is not UTF-8 text: save the file as UTF-8"));
    }
    // Files that were joined with cat have a mark at the start of each part.
    if (character != kByteOrderMark || !(text.empty() || text.back() == '\n')) {
      text.append(character == "\r" ? "\n" : character);
    }
    bytes.remove_prefix(bytes.starts_with("\r\n") ? 2 : character.size());
  }
  return text;
}

std::string_view TrimBlanks(std::string_view text) {
  constexpr std::string_view kBlanks[] = {" ",      "\t",     "\n",     "\r",     "\v",    "\f",
                                          "\u00a0", "\u200b", "\u202f", "\u3000", "\ufeff"};
  for (size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view blank : kBlanks) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return text;
}

std::vector<Line> NonBlankLines(std::string_view text) {
  std::vector<Line> lines;
  for (size_t number = 1; !text.empty(); ++number) {
    const std::string_view line = text.substr(0, text.find('\n'));
    if (!TrimBlanks(line).empty()) lines.push_back({number, line});
    text.remove_prefix(std::min(line.size() + 1, text.size()));
  }
  return lines;
}

std::vector<std::string_view> SplitList(std::string_view text, char separator) {
  const char ends[] = {separator, '\n'};
  std::vector<std::string_view> items;
  for (text = TrimBlanks(text); !text.empty(); text = TrimBlanks(text)) {
    const std::string_view item = text.substr(0, text.find_first_of(ends, 0, std::size(ends)));
    items.push_back(TrimBlanks(item));
    text = TrimBlanks(text.substr(item.size()));
    if (text.starts_with(separator)) text.remove_prefix(1);
  }
  return items;
}

bool IsControlCharacter(std::string_view character) {
  const uint32_t code = CodePointOf(character);
  return code < 0x20 || (code >= 0x7f && code <= 0x9f) ||  // C0, DEL and C1
         (code >= 0x2028 && code <= 0x202e) ||  // line and paragraph separators, bidi overrides
         (code >= 0x2066 && code <= 0x2069);    // bidi isolates
}

std::string Printable(std::string_view text) {
  std::string printable;
  while (!text.empty()) {
    const size_t size = CharacterBytes(text);
    const std::string_view character = text.substr(0, std::max<size_t>(size, 1));
    text.remove_prefix(character.size());
    if (size != 0 && !IsControlCharacter(character)) {
      printable.append(character);
    } else if (const size_t named = "\n\r\t"sv.find(character[0]); named != text.npos) {
      printable.append({'\\', "nrt"[named]});
    } else if (size <= 1) {
      absl::StrAppend(&printable, "\\x", absl::Hex(CodePointOf(character), absl::kZeroPad2));
    } else {
      absl::StrAppend(&printable, "\\u", absl::Hex(CodePointOf(character), absl::kZeroPad4));
    }
  }
  return printable;
}

std::string Quoted(std::string_view text) {
  size_t shown = 0;
  while (shown < text.size()) {
    const size_t size = std::max<size_t>(CharacterBytes(text.substr(shown)), 1);
    if (shown + size > kQuotedBytesMax) break;
    shown += size;
  }
  return absl::StrCat("'", Printable(text.substr(0, shown)), shown < text.size() ? "…'" : "'");
}

std::optional<std::string_view> NearestWord(std::string_view typed,
                                            std::span<const std::string_view> words) {
  constexpr size_t kEditsMax = 3;
  constexpr size_t kBeginningBytesMin = 3;
  const std::string lower = absl::AsciiStrToLower(View(typed));
  const size_t edits_max = std::clamp<size_t>(lower.size() / 3, 1, kEditsMax);
  std::optional<std::string_view> nearest;
  size_t least = edits_max + 2;
  for (const std::string_view word : words) {
    if (lower.size() > word.size() + edits_max) continue;
    const std::string other = absl::AsciiStrToLower(View(word));
    size_t edits = EditDistance(lower, other);
    if (edits > edits_max || edits >= lower.size()) {
      // A beginning ranks behind every misspelling.
      if (lower.size() < kBeginningBytesMin || !other.starts_with(lower)) continue;
      edits = edits_max + 1;
    }
    if (edits < least) {
      least = edits;
      nearest = word;
    }
  }
  return nearest;
}

}  // namespace pando::base
