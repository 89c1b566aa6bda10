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

// This is the largest message that a client may send, both as sent and as decompressed. It is
// larger than the encoding of the largest command, so that a command that is slightly too large
// gets an error that names the limit of commands.
inline constexpr size_t kRequestBytesMax = model::kCommandBytesMax + 1 * model::kMiB;

// Appends the decompressed `input` to `*output`. The input has the format of gzip if `gzip` is
// true, and otherwise that of zlib, which gRPC calls deflate. Returns TOO_LARGE as soon as the
// output exceeds kRequestBytesMax, and INVALID_ARGUMENT if the data is damaged or incomplete.
[[nodiscard]] model::Error Decompress(std::string_view input, bool gzip, std::string* output);

}  // namespace pando::api

#endif  // PANDO_API_DECOMPRESS_H_
