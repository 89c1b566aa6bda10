// The encoding of replies to commands, as a session keeps them for retries
// (docs/formats/records.md).
#ifndef PANDO_CODEC_REPLY_H_
#define PANDO_CODEC_REPLY_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "model/reply.h"

namespace pando::codec {

// Omits the data that a transaction has read, and sets data_omitted instead. REQUIRES: `reply` is
// the reply to a command, not to a query.
std::string EncodeReply(const model::Reply& reply);
// Like EncodeReply, but includes that data unless it has more than kKeptDataBytesMax.
std::string EncodeReplyWithData(const model::Reply& reply);
bool DecodeReply(std::string_view bytes, model::Reply* reply);

// The data that an encoded reply includes.
struct KeptData {
  model::Revision revision;  // of the reply
  size_t bytes = 0;          // of the encoded data
};
// Reads only the first bytes of the reply. Returns none if it includes no data.
std::optional<KeptData> KeptDataOf(std::string_view bytes);

}  // namespace pando::codec

#endif  // PANDO_CODEC_REPLY_H_
