#include "cli/console/search_text.h"

#include <zlib.h>

#include <algorithm>
#include <clocale>
#include <cwctype>

#include "absl/strings/ascii.h"
#include "base/utf8.h"

namespace pando::cli::console {
namespace {

constexpr std::string_view kJsonPunctuation = "{}[],:";
constexpr std::string_view kJsonBlanks = " \t\r\n";

// Returns null if the system lacks the locale.
locale_t UnicodeLocale() {
  static auto* const locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", nullptr);
  return locale;
}

// REQUIRES: `character` is one character of UTF-8 that is not ASCII.
wint_t CodePointOf(std::string_view character) {
  wint_t point = static_cast<unsigned char>(character.front()) & (0x7fU >> character.size());
  for (const char byte : character.substr(1)) {
    point = point << 6 | (static_cast<unsigned char>(byte) & 0x3fU);
  }
  return point;
}

void AppendUtf8(wint_t point, std::string* text) {
  constexpr unsigned kLeads[] = {0x00, 0xc0, 0xe0, 0xf0};
  int following = (point >= 0x80 ? 1 : 0) + (point >= 0x800 ? 1 : 0) + (point >= 0x10000 ? 1 : 0);
  text->push_back(static_cast<char>(kLeads[following] | point >> (6 * following)));
  while (following-- > 0)
    text->push_back(static_cast<char>(0x80 | (point >> (6 * following) & 0x3f)));
}

// Returns `text` in a form that is the same for all cases of its letters. Bytes that are not UTF-8
// stay as they are.
std::string FoldCase(std::string_view text) {
  constexpr wint_t kSharpS = 0xdf;
  std::string lower(text);
  absl::AsciiStrToLower(&lower);
  if (UnicodeLocale() == nullptr) return lower;
  std::string folded;
  const char* copied = lower.data();
  const char* const end = copied + lower.size();
  for (const char* next = copied; next < end; ++next) {
    if ((*next & 0x80) == 0) continue;
    const size_t size = base::CharacterBytes({next, end});
    if (size == 0) continue;
    folded.append(copied, next);
    // Some letters, such as the Greek sigma, have one upper case and two lower ones.
    const wint_t upper = towupper_l(CodePointOf({next, size}), UnicodeLocale());
    const wint_t point = towlower_l(upper, UnicodeLocale());
    if (point == kSharpS) {
      folded += "ss";
    } else {
      AppendUtf8(point, &folded);
    }
    copied = next + size;
    next = copied - 1;
  }
  return folded.append(copied, end);
}

// Returns `text` without the blanks before and after the punctuation of JSON.
std::string WithoutIndentation(std::string_view text) {
  std::string compact;
  for (size_t next = 0; next < text.size();) {
    const size_t blank = std::min(text.find_first_of(kJsonBlanks, next), text.size());
    const size_t end = std::min(text.find_first_not_of(kJsonBlanks, blank), text.size());
    const bool is_indentation = (blank > 0 && kJsonPunctuation.contains(text[blank - 1])) ||
                                (end < text.size() && kJsonPunctuation.contains(text[end]));
    compact += text.substr(next, (is_indentation ? blank : end) - next);
    next = end;
  }
  return compact;
}

// Returns what the gzipped `data` has before any damage, but stops soon after `bytes_max`.
std::string Gunzip(std::string_view data, size_t bytes_max) {
  constexpr int kGzipWindowBits = 16 + MAX_WBITS;
  std::string text;
  z_stream stream{};
  if (inflateInit2(&stream, kGzipWindowBits) != Z_OK) return text;
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(data.data()));
  stream.avail_in = static_cast<uInt>(data.size());
  for (int status = Z_OK; status == Z_OK && text.size() <= bytes_max;) {
    char piece[16'384];
    stream.next_out = reinterpret_cast<Bytef*>(piece);
    stream.avail_out = sizeof(piece);
    status = inflate(&stream, Z_NO_FLUSH);
    text.append(piece, sizeof(piece) - stream.avail_out);
    // The data may consist of several gzipped parts.
    if (status == Z_STREAM_END && stream.avail_in > 0) status = inflateReset(&stream);
  }
  inflateEnd(&stream);
  return text;
}

}  // namespace

absl::StatusOr<SearchText> SearchText::Of(std::string_view text) {
  const bool is_ascii = std::ranges::all_of(text, [](char byte) { return (byte & 0x80) == 0; });
  if (is_ascii || UnicodeLocale() != nullptr) return SearchText(text);
  return absl::UnimplementedError(
      "the console's machine lacks the locale C.UTF-8; install it to search for text that is not "
      "ASCII");
}

SearchText::SearchText(std::string_view text) : folded_(FoldCase(text)) {
  if (folded_.find_first_of(kJsonPunctuation) != std::string::npos) {
    compact_ = WithoutIndentation(folded_);
  }
}

bool SearchText::IsIn(std::string_view text) const {
  if (folded_.empty()) return true;
  const std::string folded = FoldCase(text);
  if (folded.contains(folded_)) return true;
  const size_t first = folded.find_first_not_of(kJsonBlanks);
  const bool is_json = first != std::string::npos && (folded[first] == '{' || folded[first] == '[');
  return is_json && !compact_.empty() && WithoutIndentation(folded).contains(compact_);
}

SearchText::Outcome SearchText::FindInData(std::string_view data) const {
  if (IsIn(data)) return Outcome::kFound;
  if (!data.starts_with("\x1f\x8b")) return Outcome::kAbsent;
  const std::string text = Gunzip(data, kUnpackedBytesMax);
  if (IsIn(std::string_view(text).substr(0, kUnpackedBytesMax))) return Outcome::kFound;
  return text.size() > kUnpackedBytesMax ? Outcome::kAbsentFromStart : Outcome::kAbsent;
}

}  // namespace pando::cli::console
