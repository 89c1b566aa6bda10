#include "cli/files/text_file.h"

#include <boost/locale/utf.hpp>
#include <cstring>
#include <iterator>

#include "base/read_file.h"
#include "base/status.h"
#include "base/text.h"

namespace pando::cli {
namespace {

namespace utf = boost::locale::utf;

constexpr char kNotUtf8 = '\xff';

// Returns the number of bytes that it has converted, which leaves out an incomplete character.
size_t AppendUtf16(std::string_view bytes, std::endian order, std::string* text) {
  std::u16string units(bytes.size() / sizeof(char16_t), u'\0');
  std::memcpy(units.data(), bytes.data(), units.size() * sizeof(char16_t));
  if (order != std::endian::native) {
    for (char16_t& unit : units) unit = std::byteswap(unit);
  }
  auto done = units.cbegin();
  for (auto next = done; next != units.cend(); done = next) {
    const utf::code_point point = utf::utf_traits<char16_t>::decode(next, units.cend());
    if (point == utf::incomplete) break;
    if (point == utf::illegal) {
      text->push_back(kNotUtf8);
    } else {
      utf::utf_traits<char>::encode(point, std::back_inserter(*text));
    }
  }
  return static_cast<size_t>(done - units.cbegin()) * sizeof(char16_t);
}

}  // namespace

void Utf16Converter::Append(std::string_view piece, bool is_last, std::string* text) {
  rest_.append(piece);
  if (!has_begun_) {
    if (rest_.size() < sizeof(char16_t) && !is_last) return;
    has_begun_ = true;
    if (rest_.starts_with("\xff\xfe")) utf16_ = std::endian::little;
    if (rest_.starts_with("\xfe\xff")) utf16_ = std::endian::big;
  }
  if (utf16_) {
    rest_.erase(0, AppendUtf16(rest_, *utf16_, text));
    if (is_last && !rest_.empty()) text->push_back(kNotUtf8);
  } else {
    text->append(rest_);
    rest_.clear();
  }
}

std::string ConvertUtf16(std::string_view bytes) {
  std::string text;
  Utf16Converter().Append(bytes, /*is_last=*/true, &text);
  return text;
}

absl::StatusOr<std::string> DecodeUserText(std::string_view bytes) {
  return base::DecodeText(ConvertUtf16(bytes));
}

absl::StatusOr<std::string> ReadUserText(const std::string& path, size_t bytes_max) {
  const absl::StatusOr<std::string> bytes = base::ReadFileBytes(path, bytes_max);
  if (!bytes.ok()) return bytes.status();
  absl::StatusOr<std::string> text = DecodeUserText(*bytes);
  if (!text.ok()) return base::Annotate(text.status(), base::FileDisplayName(path));
  return text;
}

}  // namespace pando::cli
