#include "rpc/framing.h"

#include <array>
#include <cstdint>

#include "absl/strings/str_cat.h"

namespace pando::rpc {
namespace {

// Capacity that an empty buffer may keep. It holds a piece of a peer's large message.
constexpr size_t kSpareBytesMax = size_t{128} << 10;

constexpr char kHex[] = "0123456789ABCDEF";

int HexValue(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  if (c >= 'A' && c <= 'F') return c - 'A' + 10;
  if (c >= 'a' && c <= 'f') return c - 'a' + 10;
  return -1;
}

size_t LengthOf(std::string_view prefix) {
  const auto byte = [&](size_t i) { return static_cast<size_t>(static_cast<uint8_t>(prefix[i])); };
  return byte(1) << 24 | byte(2) << 16 | byte(3) << 8 | byte(4);
}

}  // namespace

void AppendMessage(std::string_view message, std::string* out) {
  const auto size = static_cast<uint32_t>(message.size());
  const std::array<char, kPrefixBytes> prefix = {
      0, static_cast<char>(size >> 24), static_cast<char>(size >> 16), static_cast<char>(size >> 8),
      static_cast<char>(size)};
  out->append(prefix.data(), prefix.size()).append(message);
}

absl::Status Deframer::Take(std::string_view bytes, size_t message_bytes_max,
                            absl::FunctionRef<void(std::string_view)> take) {
  // Messages nearly always arrive whole, and are then passed on without a copy.
  const bool joined = !held_.empty();
  if (joined) {
    held_.append(bytes);
    bytes = held_;
  }
  while (bytes.size() >= kPrefixBytes) {
    if (bytes.front() != 0)
      return absl::UnimplementedError("a message is compressed, which this port does not support");
    const size_t length = LengthOf(bytes);
    if (length > message_bytes_max) {
      return absl::ResourceExhaustedError(
          absl::StrCat("a message of ", length, " bytes exceeds the limit of ", message_bytes_max));
    }
    if (bytes.size() - kPrefixBytes < length) break;
    take(bytes.substr(kPrefixBytes, length));
    bytes.remove_prefix(kPrefixBytes + length);
  }
  if (joined) {
    held_.erase(0, held_.size() - bytes.size());
  } else {
    held_.assign(bytes);
  }
  if (held_.empty() && held_.capacity() > kSpareBytesMax) std::string().swap(held_);
  return absl::OkStatus();
}

std::string EncodeStatusText(std::string_view text) {
  std::string encoded;
  encoded.reserve(text.size());
  for (const char c : text) {
    if (c >= ' ' && c <= '~' && c != '%') {
      encoded.push_back(c);
    } else {
      const auto byte = static_cast<uint8_t>(c);
      encoded.append({'%', kHex[byte >> 4], kHex[byte & 15]});
    }
  }
  return encoded;
}

// A '%' that does not begin a valid escape stands for itself.
std::string DecodeStatusText(std::string_view encoded) {
  std::string text;
  text.reserve(encoded.size());
  for (size_t i = 0; i < encoded.size(); ++i) {
    const bool escape = encoded[i] == '%' && i + 2 < encoded.size() &&
                        HexValue(encoded[i + 1]) >= 0 && HexValue(encoded[i + 2]) >= 0;
    if (escape) {
      text.push_back(static_cast<char>(HexValue(encoded[i + 1]) << 4 | HexValue(encoded[i + 2])));
      i += 2;
    } else {
      text.push_back(encoded[i]);
    }
  }
  return text;
}

}  // namespace pando::rpc
