#ifndef PANDO_API_FIELD_WRITER_H_
#define PANDO_API_FIELD_WRITER_H_

#include <google/protobuf/message_lite.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/wire.h"

namespace pando::api {

// Appends fields in the wire format of protobuf.
class FieldWriter {
 public:
  explicit FieldWriter(std::string* out) : out_(out) {}

  // Writes an integer or a bool at `at` unless it is 0, and returns the end.
  static char* PutNumber(char* at, int field, int64_t value) {
    if (value == 0) return at;
    return base::PutVarint(base::PutVarint(at, static_cast<uint64_t>(field) << 3),
                           static_cast<uint64_t>(value));
  }
  void Number(int field, int64_t value) {
    char bytes[2 * base::kVarintBytesMax];
    if (value != 0) out_->append(std::string_view(bytes, PutNumber(bytes, field, value)));
  }
  void Bytes(int field, std::string_view bytes) {
    Begin(field, bytes.size());
    out_->append(bytes);
  }
  void Message(int field, const google::protobuf::MessageLite& message) {
    Nested(field, [&] { message.AppendToString(out_); });
  }
  // Appends a message whose fields `write` appends.
  void Nested(int field, const auto& write) {
    Begin(field, 0);
    const size_t begin = out_->size();
    write();
    char length[base::kVarintBytesMax];
    const char* const end = base::PutVarint(length, out_->size() - begin);
    (*out_)[begin - 1] = length[0];
    if (end > length + 1) out_->insert(begin, std::string_view(length + 1, end));
  }

 private:
  void Begin(int field, size_t bytes) {
    constexpr uint64_t kHasLength = 2;
    base::Writer writer(out_);
    writer.Varint(static_cast<uint64_t>(field) << 3 | kHasLength);
    writer.Varint(bytes);
  }

  std::string* const out_;
};

}  // namespace pando::api

#endif  // PANDO_API_FIELD_WRITER_H_
