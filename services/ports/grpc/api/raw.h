// Converts between messages and the bytes that gRPC passes on.
#ifndef PANDO_API_RAW_H_
#define PANDO_API_RAW_H_

#include <google/protobuf/message.h>
#include <grpcpp/support/byte_buffer.h>
#include <grpcpp/support/slice.h>

#include <string_view>
#include <type_traits>

#include "model/reply.h"

namespace pando::api {

// Reads a client's message, and clears `*bytes`. Returns an error of Decompress, or
// INVALID_ARGUMENT if they are no such message.
[[nodiscard]] model::Error ParseMessage(grpc::ByteBuffer* bytes, google::protobuf::Message* out);

// Copies of the slice share its memory. Several slices in a row are parsed as one message with the
// fields of all of them.
grpc::Slice SerializeMessage(const google::protobuf::Message& message);
void SerializeMessage(const google::protobuf::Message& message, grpc::ByteBuffer* out);

// The buffer as gRPC's core library knows it; null if it has no message. gRPC asserts that a
// ByteBuffer is nothing but this pointer.
inline grpc_byte_buffer** CoreBuffer(grpc::ByteBuffer* buffer) {
  static_assert(std::is_standard_layout_v<grpc::ByteBuffer>);
  static_assert(sizeof(grpc::ByteBuffer) == sizeof(void*));
  return reinterpret_cast<grpc_byte_buffer**>(buffer);
}

// Valid as long as `slice` is, and stays where it is.
inline std::string_view TextOf(const grpc_slice& slice) {
  return {reinterpret_cast<const char*>(GRPC_SLICE_START_PTR(slice)), GRPC_SLICE_LENGTH(slice)};
}

}  // namespace pando::api

#endif  // PANDO_API_RAW_H_
