#include "text.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"

namespace pando::client {

bool IsUtf8(const std::string& text) {
  // The lowest code point for each number of continuation bytes. A lower one is overlong.
  constexpr uint32_t kLowest[] = {0, 0x80, 0x800, 0x1'0000};
  for (size_t at = 0; at < text.size();) {
    const auto first = static_cast<unsigned char>(text[at++]);
    if (first < 0x80) continue;
    const size_t more = first >= 0xf0 ? 3 : first >= 0xe0 ? 2 : 1;
    if (first < 0xc0 || first > 0xf4 || text.size() - at < more) return false;
    uint32_t point = first & (0x3fU >> more);
    for (const size_t end = at + more; at < end; ++at) {
      const auto next = static_cast<unsigned char>(text[at]);
      if ((next & 0xc0) != 0x80) return false;
      point = point << 6 | (next & 0x3fU);
    }
    const bool is_surrogate = point >= 0xd800 && point <= 0xdfff;
    if (point < kLowest[more] || point > 0x10'ffff || is_surrogate) return false;
  }
  return true;
}

std::string CheckFileText(const std::string& bytes) {
  // UTF-16 without a byte order mark is valid UTF-8, in which every other byte is null.
  if (IsUtf8(bytes) && !bytes.contains('\0')) return "";
  return "the file must be UTF-8; save it as UTF-8";
}

bool HasControlCharacter(const std::string& text) {
  return std::any_of(text.begin(), text.end(),
                     [](char c) { return absl::ascii_iscntrl(static_cast<unsigned char>(c)); });
}

std::string WithoutBlanks(std::string_view text) {
  constexpr std::array<std::string_view, 9> kBlanks = {
      " ", "\t", "\v", "\f", "\u00a0", "\u200b", "\u202f", "\u3000", "\ufeff"};
  for (size_t before = 0; before != text.size();) {
    before = text.size();
    for (const std::string_view blank : kBlanks) {
      if (text.starts_with(blank)) text.remove_prefix(blank.size());
      if (text.ends_with(blank)) text.remove_suffix(blank.size());
    }
  }
  return std::string(text);
}

std::vector<std::string> TrimmedLines(const std::string& text) {
  std::vector<std::string> lines =
      absl::StrSplit(absl::StrReplaceAll(text, {{"\r\n", "\n"}}), absl::ByAnyChar("\r\n"));
  for (std::string& line : lines) line = WithoutBlanks(line);
  return lines;
}

std::string CheckIdentityText(const std::string& text) {
  if (HasControlCharacter(text)) return "a credential must be UTF-8 without control characters";
  const auto scheme_end = std::find_if_not(text.begin(), text.end(), [](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) || c == '-' || c == '_' || c == '.';
  });
  if (scheme_end != text.begin() && scheme_end != text.end() && *scheme_end == ':') return "";
  return "a credential has the form SCHEME:CREDENTIAL, without quotes, like digest:user:password";
}

}  // namespace pando::client
