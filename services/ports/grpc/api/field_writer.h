#ifndef PANDO_API_FIELD_WRITER_H_
#define PANDO_API_FIELD_WRITER_H_

#include <google/protobuf/message_lite.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/wire.h"
#include "model/names.h"

namespace pando::api {

// FieldWriter appends fields in the wire format of protobuf to a string, which must outlive it.
class FieldWriter {
 public:
  explicit FieldWriter(std::string* out) : out_(out) {}

  // Writes an integer or bool field at `at`, and returns the position after it. Writes nothing if
  // the value is 0.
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
  // Appends to the repeated field `field` one message for each of `names`. Each message has its
  // name in the field `inner`. REQUIRES: both field numbers are below 16.
  void NestedNames(int field, int inner, const model::Names& names) {
    constexpr size_t kFramingBytesMax = 2 * (1 + 3);  // A name is shorter than 2 MiB.
    const size_t begin = out_->size();
    out_->resize(begin + names.size() * kFramingBytesMax + names.bytes());
    char* at = out_->data() + begin;
    names.ForEach([&](std::string_view name) {
      const size_t length_bytes = name.size() < 0x80 ? 1 : name.size() < 0x4000 ? 2 : 3;
      *at++ = static_cast<char>(field << 3 | kHasLength);
      at = base::PutVarint(at, 1 + length_bytes + name.size());
      *at++ = static_cast<char>(inner << 3 | kHasLength);
      at = base::PutVarint(at, name.size());
      at += name.copy(at, name.size());
    });
    out_->resize(static_cast<size_t>(at - out_->data()));
  }
  void Message(int field, const google::protobuf::MessageLite& message) {
    Nested(field, [&] { message.AppendToString(out_); });
  }
  // Appends a nested message as the field `field`. `write` is called to append the fields of that
  // message, and the length before them is corrected afterwards.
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
  static constexpr uint8_t kHasLength = 2;

  void Begin(int field, size_t bytes) {
    base::Writer writer(out_);
    writer.Varint(static_cast<uint64_t>(field) << 3 | kHasLength);
    writer.Varint(bytes);
  }

  std::string* const out_;
};

}  // namespace pando::api

#endif  // PANDO_API_FIELD_WRITER_H_
