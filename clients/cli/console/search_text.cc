#include "cli/console/search_text.h"

#include <zlib.h>

#include <algorithm>

#include "base/status.h"
#include "cli/subtree/fold_case.h"

namespace pando::cli::console {
namespace {

constexpr std::string_view kJsonPunctuation = "{}[],:";
constexpr std::string_view kJsonBlanks = " \t\r\n";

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
  PANDO_RETURN_IF_ERROR(subtree::CheckCanFoldCase(text));
  return SearchText(text);
}

SearchText::SearchText(std::string_view text) : folded_(subtree::FoldCase(text)) {
  if (folded_.find_first_of(kJsonPunctuation) != std::string::npos) {
    compact_ = WithoutIndentation(folded_);
  }
}

bool SearchText::IsIn(std::string_view text) const {
  if (folded_.empty()) return true;
  const std::string folded = subtree::FoldCase(text);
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
