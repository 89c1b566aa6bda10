#include "api/raw.h"

#include <grpc/slice_buffer.h>

#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "api/decompress.h"
#include "api/errors.h"
#include "base/check.h"

namespace pando::api {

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

model::Error ReceivedMessage::Read(Buffer bytes, size_t decompressed_bytes_max) {
  buffer_ = std::move(bytes);
  const auto& [compression, slices] = buffer_->data.raw;
  if (slices.count > 1) {
    copy_.reserve(slices.length);
    for (const grpc_slice& slice : std::span(slices.slices, slices.count)) copy_ += TextOf(slice);
  }
  text_ = slices.count == 1 ? TextOf(slices.slices[0]) : copy_;
  if (compression == GRPC_COMPRESS_NONE || text_.empty()) return {};
  std::string inflated;
  PANDO_RETURN_IF_INVALID(
      Decompress(text_, compression == GRPC_COMPRESS_GZIP, decompressed_bytes_max, &inflated));
  text_ = copy_ = std::move(inflated);
  return {};
}

model::Error ReceivedMessage::Parse(google::protobuf::Message* out) const {
  if (out->ParseFromArray(text_.data(), static_cast<int>(text_.size()))) return {};
  return InvalidArgument("the message is malformed, or has a string that is not UTF-8");
}

model::Error ParseMessage(Buffer bytes, size_t bytes_max, google::protobuf::Message* out) {
  const size_t length = bytes->data.raw.slice_buffer.length;
  if (length > bytes_max) return OversizedMessage(length, bytes_max);
  ReceivedMessage message;
  PANDO_RETURN_IF_INVALID(message.Read(std::move(bytes), bytes_max));
  return message.Parse(out);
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
