// Converts between messages and the bytes that gRPC passes on.
#ifndef PANDO_API_RAW_H_
#define PANDO_API_RAW_H_

#include <google/protobuf/message.h>
#include <grpc/byte_buffer.h>
#include <grpcpp/support/slice.h>

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "base/rope.h"
#include "model/limits.h"
#include "model/reply.h"

namespace pando::api {

struct DestroyBuffer {
  void operator()(grpc_byte_buffer* buffer) const { grpc_byte_buffer_destroy(buffer); }
};
// The bytes of one message, as gRPC's core library takes and returns them.
using Buffer = std::unique_ptr<grpc_byte_buffer, DestroyBuffer>;

// Shares the memory of the slices. Several serialised messages in a row are parsed as one message
// with the fields of all of them.
Buffer MakeBuffer(std::span<const grpc::Slice> slices);
// Copies a message that has been encoded in one or two parts.
Buffer CopyToBuffer(std::string_view head, std::string_view tail = {});

// This limits one message of a Pipeline. A transaction that sets or else creates a node has its
// data twice, although its command has large data only once.
constexpr size_t PipelineMessageBytesMax(size_t value_bytes_max) {
  return model::CommandBytesMax(value_bytes_max) +
         (value_bytes_max > model::kSmallValueBytesMax ? value_bytes_max : 0);
}

// This is the largest message that a client may send, both as sent and as decompressed. It is
// larger than the encoding of the largest command, so that a command that is slightly too large
// gets an error that names the limit of commands.
constexpr size_t RequestBytesMax(size_t value_bytes_max) {
  return PipelineMessageBytesMax(value_bytes_max) + model::kMiB;
}

// The refusal of a message of `bytes`, which is more than `bytes_max`.
model::Error OversizedMessage(size_t bytes, size_t bytes_max);

// The refusal of bytes that are no message of the expected type.
model::Error MalformedMessage();

// SplitMessage collects the pieces of an oversized message (transport/message_splitter.h), and
// keeps only its two ends.
class SplitMessage {
 public:
  // Returns null unless `piece` is the head of a split message.
  static std::unique_ptr<SplitMessage> Begin(const Buffer& piece);
  SplitMessage(std::string head, size_t size);

  // Returns true once no more pieces are needed. No server accepts a message beyond
  // RequestBytesMax of the largest value, so the call need not wait for the rest of such a one.
  bool complete() const;
  void Add(const Buffer& piece);
  // Returns what stands for the whole message in ReceivedMessage::Read.
  Buffer Ends() const { return CopyToBuffer(head_, tail_); }

 private:
  const std::string head_;
  std::string tail_;
  const size_t size_;
  size_t missing_bytes_;
};

// A client's message in one piece, and without compression.
class ReceivedMessage {
 public:
  ReceivedMessage() = default;
  ReceivedMessage(const ReceivedMessage&) = delete;
  ReceivedMessage& operator=(const ReceivedMessage&) = delete;

  // Returns an error of Decompress, whose limit is `bytes_max`. A message that is larger than that
  // as it was sent is not decompressed.
  [[nodiscard]] model::Error Read(Buffer bytes, size_t bytes_max);
  size_t size() const { return size_; }
  // If size() is over `bytes_max`, these may be only the first and the last bytes of the message.
  // Otherwise text() is all of it.
  std::string_view text() const { return text_; }
  std::string_view tail() const { return tail_; }

 private:
  Buffer buffer_;
  std::string copy_;
  // These lie in one of the other two.
  std::string_view text_;
  std::string_view tail_;
  size_t size_ = 0;
};

// Returns MalformedMessage if `text` is no such message. REQUIRES: MessageParts has measured it.
[[nodiscard]] model::Error ParseMessage(std::string_view text, google::protobuf::Message* out);

grpc::Slice SerializeMessage(const google::protobuf::Message& message);
Buffer MakeBuffer(const google::protobuf::Message& message);
// Copies `head` and the text of `tail`, and shares the blocks of `tail`.
Buffer RopeToBuffer(std::string_view head, base::Rope* tail);

// Valid as long as `slice` is, and stays where it is.
inline std::string_view TextOf(const grpc_slice& slice) {
  return {reinterpret_cast<const char*>(GRPC_SLICE_START_PTR(slice)), GRPC_SLICE_LENGTH(slice)};
}

}  // namespace pando::api

#endif  // PANDO_API_RAW_H_
