#include "api/raw.h"

#include <grpc/slice.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include "api/decompress.h"
#include "api/errors.h"
#include "base/check.h"

namespace pando::api {
namespace {

bool Deserialize(grpc::ByteBuffer* bytes, google::protobuf::Message* out) {
  if (!bytes->Valid()) return false;
  const grpc_slice_buffer& slices = (*CoreBuffer(bytes))->data.raw.slice_buffer;
  if (slices.count > 1) {
    return grpc::SerializationTraits<google::protobuf::Message>::Deserialize(bytes, out).ok();
  }
  const std::string_view text = slices.count == 0 ? "" : TextOf(slices.slices[0]);
  return out->ParseFromArray(text.data(), static_cast<int>(text.size()));
}

}  // namespace

model::Error ParseMessage(grpc::ByteBuffer* bytes, google::protobuf::Message* out) {
  model::Error error = Decompress(bytes);
  if (error.ok() && !Deserialize(bytes, out)) {
    error = InvalidArgument("the message is malformed, or has a string that is not UTF-8");
  }
  bytes->Clear();
  return error;
}

grpc::Slice SerializeMessage(const google::protobuf::Message& message) {
  grpc_slice slice = grpc_slice_malloc(message.ByteSizeLong());
  const uint8_t* end = message.SerializeWithCachedSizesToArray(GRPC_SLICE_START_PTR(slice));
  CHECK(end == GRPC_SLICE_END_PTR(slice));
  return {slice, grpc::Slice::STEAL_REF};
}

void SerializeMessage(const google::protobuf::Message& message, grpc::ByteBuffer* out) {
  const grpc::Slice bytes = SerializeMessage(message);
  grpc::ByteBuffer(&bytes, 1).Swap(out);
}

}  // namespace pando::api
