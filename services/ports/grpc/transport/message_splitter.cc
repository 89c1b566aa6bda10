#include "transport/message_splitter.h"

#include <openssl/rand.h>

#include <algorithm>
#include <string>
#include <utility>

#include "base/check.h"

namespace pando::transport {
namespace {

// RFC 9113, section 6.
constexpr uint8_t kDataFrame = 0x0;
constexpr uint8_t kHeadersFrame = 0x1;
constexpr uint8_t kResetFrame = 0x3;
constexpr uint8_t kEndStreamFlag = 0x1;
constexpr uint8_t kPaddedFlag = 0x8;

constexpr size_t kMarkBytes = 16;
constexpr size_t kSizeBytes = 4;
constexpr size_t kMarkOffset = MessageSplitter::kHeadBytes - kMarkBytes - kSizeBytes;
static_assert(kMarkOffset >= MessageSplitter::kKeptBytes);
// This includes the filler's prefix. The last filler also has the remainder of the message.
constexpr size_t kFillerBytes = size_t{64} << 10;

std::string_view MarkOfHeads() {
  static const std::array<char, kMarkBytes> kMark = [] {
    std::array<char, kMarkBytes> mark{};
    CHECK(RAND_bytes(reinterpret_cast<unsigned char*>(mark.data()), kMarkBytes) == 1);
    return mark;
  }();
  return {kMark.data(), kMark.size()};
}

std::string BigEndianSize(size_t size) {
  return {static_cast<char>(size >> 24), static_cast<char>(size >> 16),
          static_cast<char>(size >> 8), static_cast<char>(size)};
}

template <class Bytes>
uint32_t ReadBigEndian(const Bytes& bytes) {
  uint32_t value = 0;
  for (const auto byte : bytes) value = value << 8 | static_cast<uint8_t>(byte);
  return value;
}

// `part` is the part at `offset` of a message of `size` bytes. Writes the end of the head and the
// prefixes of the fillers, as far as they fall into it.
void SplitPart(std::span<char> part, size_t offset, size_t size) {
  constexpr size_t kHeadBytes = MessageSplitter::kHeadBytes;
  const size_t end = offset + part.size();
  const auto write = [&](size_t at, std::string_view text) {
    for (size_t i = std::max(at, offset); i < std::min(at + text.size(), end); ++i) {
      part[i - offset] = text[i - at];
    }
  };
  write(kMarkOffset, MarkOfHeads());
  write(kMarkOffset + kMarkBytes, BigEndianSize(size));
  const size_t fillers = (size - kHeadBytes) / kFillerBytes;
  for (size_t i = (std::max(offset, kHeadBytes) - kHeadBytes) / kFillerBytes; i < fillers; ++i) {
    const size_t at = kHeadBytes + i * kFillerBytes;
    if (at >= end) break;
    const size_t bytes = i + 1 == fillers ? size - at : kFillerBytes;
    write(at, '\0' + BigEndianSize(bytes - MessageSplitter::kPrefixBytes));
  }
}

}  // namespace

size_t MessageSplitter::SplitBytesMin(size_t bytes_max) {
  const size_t unit = size_t{1} << (bytes_max < size_t{1} << 24 ? 16 : 24);
  return (bytes_max / unit + 1) * unit;
}

std::optional<size_t> MessageSplitter::SizeInHead(std::string_view message) {
  if (message.size() != kHeadBytes || message.substr(kMarkOffset, kMarkBytes) != MarkOfHeads()) {
    return std::nullopt;
  }
  return ReadBigEndian(message.substr(kMarkOffset + kMarkBytes));
}

void MessageSplitter::Rewrite(std::span<char> bytes) {
  while (!bytes.empty()) {
    size_t taken = 0;
    if (data_bytes_ > 0) {
      taken = TakeOfData(bytes);
    } else if (skipped_bytes_ > 0) {
      taken = std::min(skipped_bytes_, bytes.size());
      skipped_bytes_ -= taken;
    } else if (incomplete_.size() > kIncompleteMessagesMax) {
      // No valid frame begins like this, so gRPC ends the connection.
      return static_cast<void>(std::ranges::fill(bytes, '\xff'));
    } else {
      taken = std::min(frame_header_.size() - frame_header_bytes_, bytes.size());
      std::ranges::copy(bytes.first(taken), frame_header_.begin() + frame_header_bytes_);
      frame_header_bytes_ += taken;
      if (frame_header_bytes_ == frame_header_.size()) BeginFrame();
    }
    bytes = bytes.subspan(taken);
  }
}

// The header of a frame has its length (3 bytes), type, flags and stream (4 bytes).
void MessageSplitter::BeginFrame() {
  frame_header_bytes_ = 0;
  const std::span header(frame_header_);
  const size_t length = ReadBigEndian(header.first(3));
  const uint8_t type = header[3];
  const uint8_t flags = header[4];
  stream_ = ReadBigEndian(header.last(4)) & 0x7fff'ffff;
  ends_stream_ = (flags & kEndStreamFlag) != 0;
  if (type != kDataFrame) {
    skipped_bytes_ = length;
    if (type == kResetFrame || (type == kHeadersFrame && ends_stream_)) incomplete_.erase(stream_);
    return;
  }
  const auto earlier = incomplete_.extract(stream_);
  message_ = earlier ? earlier.mapped() : Message();
  data_bytes_ = length;
  awaits_padding_length_ = (flags & kPaddedFlag) != 0;
  if (length == 0) EndFrame();
}

void MessageSplitter::EndFrame() {
  if (message_.seen_bytes > 0 && !ends_stream_) incomplete_.emplace(stream_, message_);
}

size_t MessageSplitter::TakeOfData(std::span<char> bytes) {
  size_t taken = 1;
  if (std::exchange(awaits_padding_length_, false)) {
    skipped_bytes_ = std::min<size_t>(static_cast<uint8_t>(bytes.front()), data_bytes_ - 1);
    data_bytes_ -= skipped_bytes_;
  } else {
    taken = TakeOfMessage(bytes.first(std::min(bytes.size(), data_bytes_)));
  }
  data_bytes_ -= taken;
  if (data_bytes_ == 0) EndFrame();
  return taken;
}

size_t MessageSplitter::TakeOfMessage(std::span<char> bytes) {
  size_t taken = 0;
  for (; message_.seen_bytes < kPrefixBytes && taken < bytes.size(); ++taken) {
    if (message_.seen_bytes++ == 0) continue;  // The flag says whether the message is compressed.
    const size_t shift = 8 * (kPrefixBytes - message_.seen_bytes);
    message_.size |= uint32_t{static_cast<uint8_t>(bytes[taken])} << shift;
    if (message_.size >= split_bytes_min_) bytes[taken] = static_cast<char>(kHeadBytes >> shift);
  }
  if (message_.seen_bytes < kPrefixBytes) return taken;
  const size_t offset = message_.seen_bytes - kPrefixBytes;
  const size_t count = std::min(bytes.size() - taken, message_.size - offset);
  if (message_.size >= split_bytes_min_) {
    SplitPart(bytes.subspan(taken, count), offset, message_.size);
  }
  message_.seen_bytes += count;
  if (offset + count == message_.size) message_ = {};
  return taken + count;
}

}  // namespace pando::transport
