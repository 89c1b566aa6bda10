#include "api/raw.h"

#include <grpc/slice_buffer.h>

#include <algorithm>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "api/decompress.h"
#include "api/errors.h"
#include "base/check.h"
#include "transport/message_splitter.h"

namespace pando::api {
namespace {

using transport::MessageSplitter;

std::string JoinSlices(const grpc_slice_buffer& slices) {
  std::string text;
  text.reserve(slices.length);
  for (const grpc_slice& slice : std::span(slices.slices, slices.count)) text += TextOf(slice);
  return text;
}

}  // namespace

Buffer MakeBuffer(std::span<const grpc::Slice> slices) {
  Buffer buffer(grpc_raw_byte_buffer_create(nullptr, 0));
  for (const grpc::Slice& slice : slices)
    grpc_slice_buffer_add(&buffer->data.raw.slice_buffer, slice.c_slice());
  return buffer;
}

model::Error OversizedMessage(size_t bytes, size_t bytes_max) {
  return {.reason = model::Reason::kTooLarge,
          .detail = absl::StrCat("a request of ", bytes, " bytes is over the limit of ", bytes_max,
                                 ", which follows the server's --max-value-bytes"),
          .oversized_message = true};
}

model::Error MalformedMessage() {
  return InvalidArgument("the message is malformed, or has a string that is not UTF-8");
}

std::unique_ptr<SplitMessage> SplitMessage::Begin(const Buffer& piece) {
  if (piece->data.raw.slice_buffer.length != MessageSplitter::kHeadBytes) return nullptr;
  std::string head = JoinSlices(piece->data.raw.slice_buffer);
  const std::optional<size_t> size = MessageSplitter::SizeInHead(head);
  return size ? std::make_unique<SplitMessage>(std::move(head), *size) : nullptr;
}

SplitMessage::SplitMessage(std::string head, size_t size)
    : head_(std::move(head)),
      tail_(MessageSplitter::kKeptBytes, '\0'),
      size_(size),
      missing_bytes_(size - head_.size()) {}

bool SplitMessage::complete() const {
  return missing_bytes_ == 0 || size_ > RequestBytesMax(model::kValueBytesHardMax);
}

void SplitMessage::Add(const Buffer& piece) {
  const grpc_slice_buffer& slices = piece->data.raw.slice_buffer;
  missing_bytes_ -= std::min(missing_bytes_, MessageSplitter::kPrefixBytes + slices.length);
  if (missing_bytes_ > 0 || slices.length < tail_.size()) return;
  tail_ = JoinSlices(slices).substr(slices.length - tail_.size());
}

model::Error ReceivedMessage::Read(Buffer bytes, size_t bytes_max) {
  buffer_ = std::move(bytes);
  const auto& [compression, slices] = buffer_->data.raw;
  if (slices.count > 1) copy_ = JoinSlices(slices);
  text_ = slices.count == 1 ? TextOf(slices.slices[0]) : copy_;
  size_ = text_.size();
  if (size_ == MessageSplitter::kHeadBytes + MessageSplitter::kKeptBytes) {
    if (const auto size =
            MessageSplitter::SizeInHead(text_.substr(0, MessageSplitter::kHeadBytes))) {
      size_ = *size;
      tail_ = text_.substr(MessageSplitter::kHeadBytes);
      text_ = text_.substr(0, MessageSplitter::kKeptBytes);
    }
  }
  if (compression == GRPC_COMPRESS_NONE || size_ == 0 || size_ > bytes_max) return {};
  std::string inflated;
  PANDO_RETURN_IF_INVALID(
      Decompress(text_, compression == GRPC_COMPRESS_GZIP, bytes_max, &inflated));
  text_ = copy_ = std::move(inflated);
  size_ = text_.size();
  return {};
}

model::Error ParseMessage(std::string_view text, google::protobuf::Message* out) {
  if (out->ParseFromArray(text.data(), static_cast<int>(text.size()))) return {};
  return MalformedMessage();
}

grpc::Slice SerializeMessage(const google::protobuf::Message& message) {
  grpc_slice slice = grpc_slice_malloc(message.ByteSizeLong());
  const uint8_t* end = message.SerializeWithCachedSizesToArray(GRPC_SLICE_START_PTR(slice));
  CHECK(end == GRPC_SLICE_END_PTR(slice));
  return {slice, grpc::Slice::STEAL_REF};
}

Buffer MakeBuffer(const google::protobuf::Message& message) {
  const grpc::Slice bytes = SerializeMessage(message);
  return MakeBuffer({&bytes, 1});
}

Buffer CopyToBuffer(std::string_view head, std::string_view tail) {
  grpc_slice slice = grpc_slice_malloc(head.size() + tail.size());
  char* const bytes = reinterpret_cast<char*>(GRPC_SLICE_START_PTR(slice));
  tail.copy(bytes + head.copy(bytes, head.size()), tail.size());
  const grpc::Slice owned(slice, grpc::Slice::STEAL_REF);
  return MakeBuffer({&owned, 1});
}

Buffer RopeToBuffer(std::string_view head, base::Rope* tail) {
  if (tail->shared_bytes() == 0) return CopyToBuffer(head, *tail->text());
  using Owner = base::Rope::Owner;
  std::vector<grpc::Slice> slices;
  if (!head.empty()) slices.emplace_back(head.data(), head.size());
  tail->ForEachPiece([&slices](std::string_view bytes, const Owner& owner) {
    if (owner == nullptr) {
      slices.emplace_back(bytes.data(), bytes.size());
      return;
    }
    const auto release = [](void* kept) { delete static_cast<Owner*>(kept); };
    slices.emplace_back(const_cast<char*>(bytes.data()), bytes.size(), release, new Owner(owner));
  });
  return MakeBuffer(slices);
}

}  // namespace pando::api
