#include "base/wire.h"

#include <algorithm>
#include <bit>
#include <cstring>

namespace pando::base {

static_assert(std::endian::native == std::endian::little, "Fixed32 and Fixed64 copy memory");

void Writer::LongVarint(uint64_t value) { Varints(value); }

void Writer::Fixed32(uint32_t value) {
  char bytes[sizeof value];
  std::memcpy(bytes, &value, sizeof value);
  out_->append(bytes, sizeof value);
}

void Writer::Fixed64(uint64_t value) {
  char bytes[sizeof value];
  std::memcpy(bytes, &value, sizeof value);
  out_->append(bytes, sizeof value);
}

bool Reader::Bool() {
  const uint8_t value = Byte();
  if (value > 1) Fail();
  return ok_ && value == 1;
}

uint64_t Reader::LongVarint() {
  // Up to eight bytes are decoded together, without a loop whose end would be mispredicted.
  if (uint64_t word = 0; rest_.size() >= sizeof word) {
    std::memcpy(&word, rest_.data(), sizeof word);
    const uint64_t ends = ~word & 0x8080808080808080;
    const size_t last = static_cast<size_t>(std::countr_zero(ends)) / 8;
    if (ends != 0 && rest_[last] != 0) {
      word &= ends ^ (ends - 1);
      word = (word & 0x007f007f007f007f) | (word & 0x7f007f007f007f00) >> 1;
      word = (word & 0x00003fff00003fff) | (word & 0x3fff00003fff0000) >> 2;
      rest_.remove_prefix(last + 1);
      return (word & 0x000000000fffffff) | (word & 0x0fffffff00000000) >> 4;
    }
  }
  const size_t size_max = std::min(rest_.size(), kVarintBytesMax);
  uint64_t value = 0;
  for (size_t i = 0; i < size_max; ++i) {
    const uint8_t byte = static_cast<uint8_t>(rest_[i]);
    value |= static_cast<uint64_t>(byte & 0x7f) << (7 * i);
    if (byte >= 0x80) continue;
    const bool overflows = i == kVarintBytesMax - 1 && byte > 1;
    const bool too_long = i > 0 && byte == 0;
    if (overflows || too_long) break;
    rest_.remove_prefix(i + 1);
    return value;
  }
  Fail();
  return 0;
}

uint32_t Reader::Fixed32() {
  const std::string_view bytes = Raw(sizeof(uint32_t));
  uint32_t value = 0;
  if (ok_) std::memcpy(&value, bytes.data(), sizeof value);
  return value;
}

uint64_t Reader::Fixed64() {
  const std::string_view bytes = Raw(sizeof(uint64_t));
  uint64_t value = 0;
  if (ok_) std::memcpy(&value, bytes.data(), sizeof value);
  return value;
}

size_t Reader::Count(size_t bytes_each) {
  const uint64_t count = Varint();
  if (count > rest_.size() / bytes_each) {
    Fail();
    return 0;
  }
  return static_cast<size_t>(count);
}

}  // namespace pando::base
