// Decompresses requests. gRPC's own decompression is turned off: it has no limit on its output, and
// runs for all messages that have arrived before any of them is handled.
#ifndef PANDO_API_DECOMPRESS_H_
#define PANDO_API_DECOMPRESS_H_

#include <cstddef>
#include <string>
#include <string_view>

#include "model/limits.h"
#include "model/reply.h"

namespace pando::api {

// Limit of one message from a client, as sent and as decompressed. It leaves room for the encoding
// of the largest command, so that a slightly larger one gets an error that names its own limit.
inline constexpr size_t kRequestBytesMax = model::kCommandBytesMax + 1 * model::kMiB;

// `input` has the format of gzip, or else that of zlib, which gRPC calls deflate. Returns TOO_LARGE
// as soon as the output exceeds kRequestBytesMax, and INVALID_ARGUMENT if the data is damaged or
// incomplete.
[[nodiscard]] model::Error Decompress(std::string_view input, bool gzip, std::string* output);

}  // namespace pando::api

#endif  // PANDO_API_DECOMPRESS_H_
