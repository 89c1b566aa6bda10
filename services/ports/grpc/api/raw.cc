#include "api/raw.h"

#include <grpc/slice_buffer.h>

#include <span>
#include <string>
#include <string_view>
#include <utility>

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

model::Error ParseMessage(Buffer* bytes, google::protobuf::Message* out, size_t* size) {
  const Buffer buffer = std::move(*bytes);
  const auto& [compression, slices] = buffer->data.raw;
  std::string joined;
  if (slices.count > 1) {
    joined.reserve(slices.length);
    for (const grpc_slice& slice : std::span(slices.slices, slices.count)) joined += TextOf(slice);
  }
  std::string_view text = slices.count == 1 ? TextOf(slices.slices[0]) : joined;
  std::string inflated;
  if (compression != GRPC_COMPRESS_NONE && !text.empty()) {
    model::Error error = Decompress(text, compression == GRPC_COMPRESS_GZIP, &inflated);
    if (!error.ok()) return error;
    text = inflated;
  }
  if (size != nullptr) *size = text.size();
  if (out->ParseFromArray(text.data(), static_cast<int>(text.size()))) return {};
  return InvalidArgument("the message is malformed, or has a string that is not UTF-8");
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

}  // namespace pando::api
