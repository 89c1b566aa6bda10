// Converts between messages and the bytes that gRPC passes on.
#ifndef PANDO_API_RAW_H_
#define PANDO_API_RAW_H_

#include <google/protobuf/message.h>
#include <grpc/byte_buffer.h>
#include <grpcpp/support/slice.h>

#include <memory>
#include <span>
#include <string_view>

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

// Reads a client's message, and clears `*bytes`. Returns an error of Decompress, or
// INVALID_ARGUMENT if they are no such message. `*size` gets its length without compression.
[[nodiscard]] model::Error ParseMessage(Buffer* bytes, google::protobuf::Message* out,
                                        size_t* size = nullptr);

grpc::Slice SerializeMessage(const google::protobuf::Message& message);
Buffer MakeBuffer(const google::protobuf::Message& message);
// Copies a message that has been encoded in one or two parts.
Buffer CopyToBuffer(std::string_view head, std::string_view tail = {});

// Valid as long as `slice` is, and stays where it is.
inline std::string_view TextOf(const grpc_slice& slice) {
  return {reinterpret_cast<const char*>(GRPC_SLICE_START_PTR(slice)), GRPC_SLICE_LENGTH(slice)};
}

}  // namespace pando::api

#endif  // PANDO_API_RAW_H_
