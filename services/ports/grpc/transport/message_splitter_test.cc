#include "transport/message_splitter.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "base/rng.h"

namespace pando::transport {
namespace {

constexpr size_t kAcceptedBytesMax = size_t{1} << 20;
constexpr std::string_view kClientPreface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

std::string NumberOnWire(size_t value, size_t bytes) {
  std::string out;
  while (bytes-- > 0) out += static_cast<char>(value >> (8 * bytes));
  return out;
}

size_t NumberFromWire(std::string_view bytes) {
  size_t value = 0;
  for (const char byte : bytes) value = value << 8 | static_cast<uint8_t>(byte);
  return value;
}

std::string FrameOnWire(char type, char flags, size_t stream, std::string_view payload) {
  return NumberOnWire(payload.size(), 3) + type + flags + NumberOnWire(stream, 4) +
         std::string(payload);
}

// Sends the messages of several calls in interleaved frames of random sizes, and returns the
// messages that gRPC would read.
using MessagesByStream = std::map<size_t, std::vector<std::string>>;
MessagesByStream ThroughSplitter(const MessagesByStream& sent, base::Rng* rng) {
  std::map<size_t, std::string> bodies;
  for (const auto& [stream, messages] : sent) {
    for (const std::string& one : messages)
      bodies[stream] += '\0' + NumberOnWire(one.size(), 4) + one;
  }
  const auto some_size = [rng] { return rng->Below(rng->Below(2) == 0 ? 8 : 16'000); };
  struct Part {
    size_t stream, begin, size;
  };
  std::vector<Part> parts;
  std::string wire(kClientPreface);
  std::map<size_t, size_t> done;
  for (bool any = true; std::exchange(any, false);) {
    for (const auto& [stream, body] : bodies) {
      const std::string data = body.substr(done[stream], some_size());
      done[stream] += data.size();
      any |= done[stream] < body.size();
      const bool is_padded = rng->Below(8) == 0;
      parts.push_back({stream, wire.size() + (is_padded ? 10 : 9), data.size()});
      wire += is_padded ? FrameOnWire(0, 8, stream, '\2' + data + "\xff\xff")
                        : FrameOnWire(0, 0, stream, data);
      wire += FrameOnWire(6, 0, 0, std::string(8, '\xff'));  // a ping
    }
  }
  MessageSplitter splitter(kAcceptedBytesMax);
  for (std::span<char> rest(wire); !rest.empty();) {
    const size_t bytes = std::min<size_t>(rest.size(), some_size());
    splitter.Rewrite(rest.first(bytes));
    rest = rest.subspan(bytes);
  }
  bodies.clear();
  for (const Part& part : parts) bodies[part.stream] += wire.substr(part.begin, part.size);
  MessagesByStream read;
  for (const auto& [stream, body] : bodies) {
    for (size_t at = 0; at < body.size(); at += 5 + read[stream].back().size()) {
      EXPECT_EQ(body[at], '\0');
      read[stream].push_back(body.substr(at + 5, NumberFromWire(body.substr(at + 1, 4))));
    }
  }
  return read;
}

std::string RandomMessage(size_t size, base::Rng* rng) {
  std::string message(size, '\0');
  for (char& byte : message) byte = static_cast<char>(rng->Next());
  return message;
}

TEST(MessageSplitter, SplitsOnlyOversizedMessagesHoweverTheyArrive) {
  constexpr size_t kKept = MessageSplitter::kKeptBytes;
  const size_t split_bytes_min = MessageSplitter::SplitBytesMin(kAcceptedBytesMax);
  for (uint64_t seed = 0; seed < 16; ++seed) {
    SCOPED_TRACE(seed);
    base::Rng rng(seed);
    const size_t size =
        seed == 1 ? (size_t{1} << 24) + 3 : split_bytes_min + seed * rng.Below(9'000);
    const std::string oversized = RandomMessage(size, &rng);
    const MessagesByStream sent = {
        {1, {"", RandomMessage(MessageSplitter::kHeadBytes, &rng), "last"}},
        {3, {"before", oversized, "after"}},
        {5, {RandomMessage(split_bytes_min - 1, &rng), ""}}};
    const MessagesByStream read = ThroughSplitter(sent, &rng);
    EXPECT_TRUE(read.at(1) == sent.at(1));
    EXPECT_EQ(MessageSplitter::SizeInHead(read.at(1)[1]), std::nullopt);
    EXPECT_TRUE(read.at(5) == sent.at(5));

    const std::vector<std::string>& pieces = read.at(3);
    ASSERT_GT(pieces.size(), 4u);
    EXPECT_EQ(pieces.front(), "before");
    EXPECT_EQ(MessageSplitter::SizeInHead(pieces[1]), size);
    EXPECT_TRUE(pieces[1].starts_with(oversized.substr(0, kKept)));
    EXPECT_TRUE(pieces[pieces.size() - 2].ends_with(oversized.substr(size - kKept)));
    EXPECT_EQ(pieces.back(), "after");
    for (const std::string& piece : pieces) EXPECT_LT(piece.size(), size_t{128} << 10);
  }
}

TEST(MessageSplitter, SplitsFromASizeThatOneByteOfTheLengthShows) {
  EXPECT_EQ(MessageSplitter::SplitBytesMin(0x50'0000), 0x51'0000u);
  EXPECT_EQ(MessageSplitter::SplitBytesMin(0xff'ffff), 0x100'0000u);
  EXPECT_EQ(MessageSplitter::SplitBytesMin(0x230'0000), 0x300'0000u);
}

TEST(MessageSplitter, SpoilsAConnectionWithTooManyIncompleteMessages) {
  MessageSplitter splitter(kAcceptedBytesMax);
  const auto stays_as_it_is = [&splitter](const std::string& sent) {
    std::string read = sent;
    splitter.Rewrite(read);
    return read == sent;
  };
  ASSERT_TRUE(stays_as_it_is(std::string(kClientPreface)));
  const std::string begun(1, '\0');
  size_t stream = 1;
  // Calls that have ended do not count.
  for (size_t i = 0; i < MessageSplitter::kIncompleteMessagesMax; ++i, stream += 6) {
    ASSERT_TRUE(stays_as_it_is(FrameOnWire(0, 1, stream, begun)));
    ASSERT_TRUE(stays_as_it_is(FrameOnWire(0, 0, stream + 2, begun) +
                               FrameOnWire(3, 0, stream + 2, NumberOnWire(8, 4))));
    ASSERT_TRUE(stays_as_it_is(FrameOnWire(0, 0, stream + 4, begun)));
  }
  EXPECT_TRUE(stays_as_it_is(FrameOnWire(0, 0, stream, begun)));
  EXPECT_FALSE(stays_as_it_is(FrameOnWire(0, 0, stream, begun)));
}

}  // namespace
}  // namespace pando::transport
