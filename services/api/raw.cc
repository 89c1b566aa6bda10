#include "api/raw.h"

#include <grpc/slice.h>
#include <grpcpp/impl/codegen/proto_utils.h>

#include "api/errors.h"
#include "base/check.h"

namespace pando::api {

model::Error ParseMessage(grpc::ByteBuffer* bytes, google::protobuf::Message* out) {
  if (grpc::SerializationTraits<google::protobuf::Message>::Deserialize(bytes, out).ok()) return {};
  return InvalidArgument("the message is malformed, or has a string that is not UTF-8");
}

grpc::Slice SerializeMessage(const google::protobuf::Message& message) {
  grpc_slice slice = grpc_slice_malloc(message.ByteSizeLong());
  const uint8_t* end = message.SerializeWithCachedSizesToArray(GRPC_SLICE_START_PTR(slice));
  CHECK(end == GRPC_SLICE_END_PTR(slice));
  return {slice, grpc::Slice::STEAL_REF};
}

}  // namespace pando::api
