#include "api/decompress.h"

#include <zlib.h>

#include <array>
#include <string>
#include <string_view>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "api/errors.h"
#include "model/limits.h"

namespace pando::api {

model::Error Decompress(std::string_view input, bool gzip, size_t bytes_max, std::string* output) {
  constexpr int kGzipHeader = 16;
  z_stream stream{};
  if (inflateInit2(&stream, MAX_WBITS + (gzip ? kGzipHeader : 0)) != Z_OK) {
    return {.reason = model::Reason::kOverloaded,
            .detail = "the server has no memory to decompress the request"};
  }
  const absl::Cleanup end = [&stream] { inflateEnd(&stream); };
  stream.next_in = reinterpret_cast<Bytef*>(const_cast<char*>(input.data()));
  stream.avail_in = static_cast<uInt>(input.size());
  std::array<char, 16 * model::kKiB> buffer;
  int result = Z_OK;
  while (result == Z_OK) {
    stream.next_out = reinterpret_cast<Bytef*>(buffer.data());
    stream.avail_out = buffer.size();
    result = inflate(&stream, Z_NO_FLUSH);
    if (stream.total_out > bytes_max) {
      return {.reason = model::Reason::kTooLarge,
              .detail = absl::StrCat("the request has more than ", bytes_max,
                                     " bytes once it is decompressed"),
              .limit = model::LimitKind::kRequestSize};
    }
    output->append(buffer.data(), buffer.size() - stream.avail_out);
  }
  if (result == Z_STREAM_END && stream.avail_in == 0) return {};
  return InvalidArgument("the request cannot be decompressed: its data is damaged or incomplete");
}

}  // namespace pando::api
