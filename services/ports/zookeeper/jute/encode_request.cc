#include "jute/encode_request.h"

#include "jute/field_codec.h"

namespace pando::jute {

Opcode TypeOf(const Request& request) { return OpcodeOf(request); }

void AppendConnectRequest(const ConnectRequest& request, std::string* out) {
  Encoder frame(out);
  Fields(frame, request);
}

void AppendRequest(int32_t xid, const Request& request, std::string* out) {
  const RequestHeader header{xid, OpcodeOf(request)};
  Encoder frame(out);
  Fields(frame, header);
  frame.WriteRecord(header.type, request);
}

}  // namespace pando::jute
