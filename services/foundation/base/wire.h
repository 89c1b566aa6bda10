// Writer and Reader: the encoding of all of Pando's own formats.
//
//   varint   7 bits per byte, lowest first, at most 10 bytes; only the shortest form is accepted
//   fixed    little endian, 4 or 8 bytes
//   bytes    the length as a varint, then the bytes
//
// A Reader accepts untrusted bytes (from a disk or a peer). It never reads past their end. After
// the first failure every read returns zero or empty, so a decoder checks `ok()` only once.
#ifndef PANDO_BASE_WIRE_H_
#define PANDO_BASE_WIRE_H_

#include <cstdint>
#include <string>
#include <string_view>

namespace pando::base {

// A varint has 64 bits in groups of seven, so its last byte holds one bit.
inline constexpr size_t kVarintBytesMax = 10;

// Writes a varint at `out`, and returns its end.
inline char* PutVarint(char* out, uint64_t value) {
  for (; value >= 0x80; value >>= 7) *out++ = static_cast<char>(value | 0x80);
  *out = static_cast<char>(value);
  return out + 1;
}

constexpr uint64_t ZigZag(int64_t value) {
  return (static_cast<uint64_t>(value) << 1) ^ static_cast<uint64_t>(value >> 63);
}

class Writer {
 public:
  // Appends to `*out`, which must outlive the writer.
  explicit Writer(std::string* out) : out_(out) {}

  void Byte(uint8_t value) { out_->push_back(static_cast<char>(value)); }
  void Bool(bool value) { Byte(value ? 1 : 0); }
  void Varint(uint64_t value) {
    if (value >= 0x80) return LongVarint(value);
    Byte(static_cast<uint8_t>(value));
  }
  // A zigzag varint: short for small numbers of either sign.
  void Signed(int64_t value) { Varint(ZigZag(value)); }
  // Appends several varints at the cost of one.
  void Varints(auto... values) {
    char bytes[sizeof...(values) * kVarintBytesMax];
    char* end = bytes;
    ((end = PutVarint(end, values)), ...);
    Raw({bytes, end});
  }
  void Fixed32(uint32_t value);
  void Fixed64(uint64_t value);
  void Bytes(std::string_view value) {
    Varint(value.size());
    Raw(value);
  }
  // Without a length: for the last field of a record.
  void Raw(std::string_view value) { out_->append(value); }

 private:
  void LongVarint(uint64_t value);

  std::string* out_;
};

class Reader {
 public:
  // Reads from `bytes`, which must outlive the reader and the views it returns.
  explicit Reader(std::string_view bytes) : rest_(bytes) {}

  uint8_t Byte() {
    if (rest_.empty()) {
      Fail();
      return 0;
    }
    const auto value = static_cast<uint8_t>(rest_[0]);
    rest_.remove_prefix(1);
    return value;
  }
  bool Bool();
  uint64_t Varint() {
    return !rest_.empty() && static_cast<uint8_t>(rest_[0]) < 0x80 ? Byte() : LongVarint();
  }
  int64_t Signed() {
    const uint64_t value = Varint();
    return static_cast<int64_t>((value >> 1) ^ (~(value & 1) + 1));
  }
  uint32_t Fixed32();
  uint64_t Fixed64();
  std::string_view Bytes() { return Raw(Varint()); }
  std::string_view Raw(uint64_t size) {
    if (size > rest_.size()) {
      Fail();
      return {};
    }
    const std::string_view bytes(rest_.data(), size);
    rest_.remove_prefix(size);
    return bytes;
  }
  // All remaining bytes.
  std::string_view Rest() {
    const std::string_view bytes = rest_;
    rest_.remove_prefix(bytes.size());
    return bytes;
  }

  // Reads the number of elements that follow, each of at least `bytes_each` bytes. Fails if the
  // remaining bytes cannot hold that many, before a caller reserves memory for them.
  size_t Count(size_t bytes_each = 1);

  void Fail() {
    ok_ = false;
    rest_ = {};
  }
  bool ok() const { return ok_; }
  bool at_end() const { return rest_.empty(); }
  // True if no read failed and all bytes were read.
  bool done() const { return ok_ && rest_.empty(); }

 private:
  uint64_t LongVarint();

  std::string_view rest_;
  bool ok_ = true;
};

}  // namespace pando::base

#endif  // PANDO_BASE_WIRE_H_
