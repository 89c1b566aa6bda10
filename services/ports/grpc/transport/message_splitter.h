// MessageSplitter keeps gRPC from collecting an oversized message in memory.
//
// gRPC hands a message over only when it is complete. Version 1.51 collects any size until then,
// and when its memory is used up, every version cancels the calls of arbitrary clients. So the
// splitter follows the HTTP/2 frames of one connection before gRPC parses them, and turns each
// oversized message into many small ones, which its call drops one by one. It overwrites bytes in
// place, so the frames and the flow control stay as they are:
//
//   sent:  │length│                                                                │
//   read:  │length│ head  mark size │length│ filler │length│ filler │length│ filler │
//
// The mark is a secret of this process, so no message of a client looks like a head. `size` is the
// length that was sent. The first kKeptBytes and the last kKeptBytes of the message stay as they
// were. The splitter changes no byte of any other message.
//
// One thread at a time may use a splitter.
#ifndef PANDO_TRANSPORT_MESSAGE_SPLITTER_H_
#define PANDO_TRANSPORT_MESSAGE_SPLITTER_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string_view>

namespace pando::transport {

class MessageSplitter {
 public:
  // Each message begins with a flag and its length, which do not count for its size.
  static constexpr size_t kPrefixBytes = 5;
  static constexpr size_t kHeadBytes = 4'096;
  static constexpr size_t kKeptBytes = 4'000;
  // A connection with more calls that have sent a part of a message is ended. A call that the
  // server has ended in the middle of a message counts for good, unless its client resets it.
  static constexpr size_t kIncompleteMessagesMax = 1'200;

  // Returns the size from which messages are split if `bytes_max` is the largest size that the
  // server accepts. It is the next number of which only one byte is not zero, because gRPC may have
  // read the first bytes of a length before the others arrive. REQUIRES: 1 MiB <= bytes_max < 2
  // GiB.
  static size_t SplitBytesMin(size_t bytes_max);
  // If `message` is the head of a split message, returns the size of that message.
  static std::optional<size_t> SizeInHead(std::string_view message);

  explicit MessageSplitter(size_t bytes_max) : split_bytes_min_(SplitBytesMin(bytes_max)) {}

  // Takes the next bytes that the client has sent, beginning with its preface.
  void Rewrite(std::span<char> bytes);

 private:
  // The progress of one call in its present message.
  struct Message {
    uint64_t seen_bytes = 0;  // This includes the prefix.
    uint32_t size = 0;        // Until the prefix is complete, the missing bytes count as zero.
  };

  void BeginFrame();
  void EndFrame();
  // Each of these takes at least one byte, and returns how many it has taken.
  size_t TakeOfData(std::span<char> bytes);
  size_t TakeOfMessage(std::span<char> bytes);

  const size_t split_bytes_min_;
  size_t skipped_bytes_ = 24;  // These come before the next frame. At first, they are the preface.
  std::array<uint8_t, 9> frame_header_{};
  size_t frame_header_bytes_ = 0;
  // These describe the present frame if it has data. `data_bytes_` is what remains of it.
  uint32_t stream_ = 0;
  size_t data_bytes_ = 0;
  bool awaits_padding_length_ = false;
  bool ends_stream_ = false;
  Message message_;
  std::map<uint32_t, Message> incomplete_;  // The key is the stream. It lacks `stream_`.
};

}  // namespace pando::transport

#endif  // PANDO_TRANSPORT_MESSAGE_SPLITTER_H_
