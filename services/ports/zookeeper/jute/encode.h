// Encode: replies and events for ZooKeeper clients, as frames with their length.
#ifndef PANDO_JUTE_ENCODE_H_
#define PANDO_JUTE_ENCODE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/rope.h"
#include "jute/records.h"
#include "model/acl.h"
#include "model/names.h"
#include "model/node.h"
#include "model/shared_bytes.h"

namespace pando::jute {

// Appends one frame to a string. The destructor fills in the frame's length.
class FrameWriter {
 public:
  // `out` must outlive the writer.
  explicit FrameWriter(std::string* out);
  FrameWriter(std::string* out, const ReplyHeader& header);
  // The frame refers to large values and lists instead of copying them.
  FrameWriter(base::Rope* out, const ReplyHeader& header);
  ~FrameWriter();

  void Byte(uint8_t value);
  void Bool(bool value) { Byte(value ? 1 : 0); }
  void Int(int32_t value);
  void Long(int64_t value);
  void String(std::string_view value);
  void Buffer(std::optional<std::string_view> value);  // no value: null
  void Data(const model::SharedBytes& data);           // The bytes are those of Buffer.
  void Strings(const std::vector<std::string>& values);
  void Names(const model::Names& names);  // The bytes are those of Strings.
  // ZooKeeper's Stat of 68 bytes. Versions are truncated to 32 bits. Those that requests can expect
  // never become -1, which means "any".
  void Stat(const model::Stat& stat);
  void Acl(const model::Acl& acl);
  // The header of one result of a multi, or with `done` the end of all results.
  void MultiHeader(Opcode type, bool done, ErrorCode error);

 private:
  std::string* const out_;
  const size_t begin_;
  base::Rope* rope_ = nullptr;  // If this is set, `out_` is its text.
  size_t shared_bytes_before_ = 0;
};

void AppendConnectResponse(const ConnectResponse& response, std::string* out);
// Appends a reply without a record.
void AppendReply(const ReplyHeader& header, std::string* out);
// `zxid` is that of the change, or -1 for an event that the client had missed.
void AppendEvent(EventType type, std::string_view path, int64_t zxid, std::string* out);

}  // namespace pando::jute

#endif  // PANDO_JUTE_ENCODE_H_
