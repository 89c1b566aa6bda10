#include "jute/decode.h"

#include "jute/field_codec.h"

namespace pando::jute {

bool DecodeConnectRequest(std::string_view payload, ConnectRequest* out) {
  Decoder in(payload);
  Fields(in, *out);
  return in.ok();
}

Decoded DecodeRequest(std::string_view payload, RequestHeader* header, Request* out) {
  Decoder in(payload);
  Fields(in, *header);
  if (!in.ok()) return Decoded::kNoHeader;
  if (!in.ReadRecord(header->type, *out)) return Decoded::kUnknownOpcode;
  return in.ok() ? Decoded::kOk : Decoded::kMalformed;
}

}  // namespace pando::jute
