#include "api/decompress.h"

#include <grpc/byte_buffer.h>
#include <grpcpp/support/slice.h>
#include <zlib.h>

#include <array>
#include <vector>

#include "absl/strings/str_cat.h"
#include "api/errors.h"
#include "api/raw.h"

namespace pando::api {
namespace {

model::Error Inflate(const grpc_slice_buffer& input, z_stream* stream,
                     std::vector<grpc::Slice>* output) {
  std::array<Bytef, 16 * model::kKiB> buffer;
  int result = Z_OK;
  size_t next = 0;
  while (result == Z_OK) {
    for (; stream->avail_in == 0 && next < input.count; ++next) {
      stream->next_in = GRPC_SLICE_START_PTR(input.slices[next]);
      stream->avail_in = static_cast<uInt>(GRPC_SLICE_LENGTH(input.slices[next]));
    }
    stream->next_out = buffer.data();
    stream->avail_out = buffer.size();
    result = inflate(stream, Z_NO_FLUSH);
    if (stream->total_out > kRequestBytesMax) {
      return {.reason = model::Reason::kTooLarge,
              .detail = absl::StrCat("the request has more than ", kRequestBytesMax,
                                     " bytes once it is decompressed")};
    }
    const size_t count = buffer.size() - stream->avail_out;
    if (count > 0) output->emplace_back(buffer.data(), count);
  }
  if (result == Z_STREAM_END && stream->total_in == input.length) return {};
  return InvalidArgument("the request cannot be decompressed: its data is damaged or incomplete");
}

}  // namespace

model::Error Decompress(grpc::ByteBuffer* message) {
  if (!message->Valid()) return {};
  const auto& raw = (*CoreBuffer(message))->data.raw;
  if (raw.compression == GRPC_COMPRESS_NONE || raw.slice_buffer.length == 0) return {};

  constexpr int kGzipHeader = 16;  // without it, zlib's format, which gRPC calls deflate
  const int format = MAX_WBITS + (raw.compression == GRPC_COMPRESS_GZIP ? kGzipHeader : 0);
  z_stream stream{};
  if (inflateInit2(&stream, format) != Z_OK) {
    return {.reason = model::Reason::kOverloaded,
            .detail = "the server has no memory to decompress the request"};
  }
  std::vector<grpc::Slice> contents;
  model::Error error = Inflate(raw.slice_buffer, &stream, &contents);
  inflateEnd(&stream);
  if (error.ok()) grpc::ByteBuffer(contents.data(), contents.size()).Swap(message);
  return error;
}

}  // namespace pando::api
