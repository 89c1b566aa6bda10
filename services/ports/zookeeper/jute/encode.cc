#include "jute/encode.h"

#include <cstring>
#include <limits>

#include "base/check.h"
#include "jute/field_codec.h"
#include "jute/frame.h"

namespace pando::jute {
namespace {

// Truncates a version to ZooKeeper's 32 bits. -1 means "any version" there, so it is replaced by
// the largest version, which the node last had 2^31 changes earlier.
int32_t Version(int64_t version) {
  const auto low = static_cast<int32_t>(static_cast<uint32_t>(version));
  return low == -1 ? std::numeric_limits<int32_t>::max() : low;
}

// These write a number in big-endian order, and return its end.
char* PutInt(char* at, auto value) {
  const uint32_t bits = __builtin_bswap32(static_cast<uint32_t>(value));
  std::memcpy(at, &bits, sizeof bits);
  return at + sizeof bits;
}
char* PutLong(char* at, auto value) {
  const uint64_t bits = __builtin_bswap64(static_cast<uint64_t>(value));
  std::memcpy(at, &bits, sizeof bits);
  return at + sizeof bits;
}

}  // namespace

FrameWriter::FrameWriter(std::string* out) : out_(out), begin_(out->size()) {
  out_->append(kLengthBytes, '\0');
}

FrameWriter::FrameWriter(std::string* out, const ReplyHeader& header)
    : out_(out), begin_(out->size()) {
  char bytes[kLengthBytes + 16] = {};
  PutInt(PutLong(PutInt(bytes + kLengthBytes, header.xid), header.zxid), header.error);
  out_->append(bytes, sizeof bytes);
}

FrameWriter::FrameWriter(base::Rope* out, const ReplyHeader& header)
    : FrameWriter(out->text(), header) {
  rope_ = out;
  shared_bytes_before_ = out->shared_bytes();
}

FrameWriter::~FrameWriter() {
  const size_t shared = rope_ == nullptr ? 0 : rope_->shared_bytes() - shared_bytes_before_;
  PutInt(out_->data() + begin_, out_->size() - begin_ - kLengthBytes + shared);
}

void FrameWriter::Byte(uint8_t value) { out_->push_back(static_cast<char>(value)); }

void FrameWriter::Int(int32_t value) {
  char bytes[4];
  PutInt(bytes, value);
  out_->append(bytes, sizeof bytes);
}

void FrameWriter::Long(int64_t value) {
  char bytes[8];
  PutLong(bytes, value);
  out_->append(bytes, sizeof bytes);
}

void FrameWriter::String(std::string_view value) {
  Int(static_cast<int32_t>(value.size()));
  out_->append(value);
}

void FrameWriter::Buffer(std::optional<std::string_view> value) {
  if (value) return String(*value);
  Int(-1);
}

void FrameWriter::Strings(const std::vector<std::string>& values) {
  Int(static_cast<int32_t>(values.size()));
  for (const std::string& value : values) String(value);
}

void FrameWriter::Data(const model::SharedBytes& data) {
  if (rope_ == nullptr || !data) return Buffer(data.view());
  Int(static_cast<int32_t>(data->size()));
  rope_->Append(*data, data.owner());
}

void FrameWriter::Names(const model::Names& names) {
  const auto encode = [&names](std::string* out) {
    const size_t begin = out->size();
    out->resize(begin + (1 + names.size()) * kLengthBytes + names.bytes());
    char* at = PutInt(out->data() + begin, names.size());
    names.ForEach([&at](std::string_view name) {
      at = PutInt(at, name.size());
      at += name.copy(at, name.size());
    });
  };
  if (rope_ == nullptr) return encode(out_);
  names.AppendEncoded(model::Protocol::kZooKeeper, encode, rope_);
}

void FrameWriter::Stat(const model::Stat& stat) {
  char bytes[68];
  char* at = PutLong(bytes, stat.create_revision.value());
  at = PutLong(at, stat.modify_revision.value());
  at = PutLong(at, stat.ctime.ms);
  at = PutLong(at, stat.mtime.ms);
  at = PutInt(at, Version(stat.version));
  at = PutInt(at, stat.children_version);
  at = PutInt(at, Version(stat.acl_version));
  at = PutLong(at, stat.ephemeral_owner.value());
  at = PutInt(at, stat.data_length);
  at = PutInt(at, stat.children_count);
  PutLong(at, stat.children_revision.value());
  out_->append(bytes, sizeof bytes);
}

void FrameWriter::Acl(const model::Acl& acl) {
  Int(static_cast<int32_t>(acl.size()));
  for (const model::AclEntry& entry : acl) {
    Int(static_cast<int32_t>(entry.permissions));
    String(entry.identity.scheme);
    String(entry.identity.id);
  }
}

void FrameWriter::MultiHeader(Opcode type, bool done, ErrorCode error) {
  Int(static_cast<int32_t>(type));
  Bool(done);
  Int(static_cast<int32_t>(error));
}

void AppendConnectResponse(const ConnectResponse& response, std::string* out) {
  CHECK(response.password.size() == kPasswordBytes);
  Encoder frame(out);
  Fields(frame, response);
}

void AppendReply(const ReplyHeader& header, std::string* out) { FrameWriter(out, header); }

void AppendEvent(EventType type, std::string_view path, int64_t zxid, std::string* out) {
  constexpr int32_t kSyncConnected = 3;
  FrameWriter frame(out, {kNotificationXid, zxid});
  frame.Int(static_cast<int32_t>(type));
  frame.Int(kSyncConnected);
  frame.String(path);
}

}  // namespace pando::jute
