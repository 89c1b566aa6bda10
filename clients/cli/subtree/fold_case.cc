#include "cli/subtree/fold_case.h"

#include <algorithm>
#include <clocale>
#include <cwctype>

#include "absl/strings/ascii.h"
#include "base/text.h"
#include "base/utf8.h"

namespace pando::cli::subtree {
namespace {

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

}  // namespace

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
      base::AppendUtf8(point, &folded);
    }
    copied = next + size;
    next = copied - 1;
  }
  return folded.append(copied, end);
}

absl::Status CheckCanFoldCase(std::string_view text) {
  const bool is_ascii = std::ranges::all_of(text, [](char byte) { return (byte & 0x80) == 0; });
  if (is_ascii || UnicodeLocale() != nullptr) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "the machine that runs pando lacks the locale C.UTF-8; install it to ignore the case of text "
      "that is not ASCII");
}

}  // namespace pando::cli::subtree
