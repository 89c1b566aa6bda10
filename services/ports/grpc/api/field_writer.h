#ifndef PANDO_API_FIELD_WRITER_H_
#define PANDO_API_FIELD_WRITER_H_

#include <google/protobuf/message_lite.h>

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/check.h"
#include "base/rope.h"
#include "base/wire.h"
#include "model/names.h"
#include "model/shared_bytes.h"

namespace pando::api {

// FieldWriter appends fields in the wire format of protobuf to a rope, which must outlive it.
class FieldWriter {
 public:
  explicit FieldWriter(base::Rope* out) : rope_(out), out_(out->text()) {}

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
  // Appends nothing for null data.
  void Data(int field, const model::SharedBytes& data) {
    if (!data) return;
    Begin(field, data->size());
    rope_->Append(*data, data.owner());
  }
  // Appends to the repeated field `field` one message for each of `names`. Each message has its
  // name in the field `inner`. REQUIRES: both field numbers are below 16, and the same in all
  // calls.
  void NestedNames(int field, int inner, const model::Names& names) {
    const auto encode = [&](std::string* out) {
      constexpr size_t kFramingBytesMax = 2 * (1 + 3);  // A name is shorter than 2 MiB.
      const size_t begin = out->size();
      out->resize(begin + names.size() * kFramingBytesMax + names.bytes());
      char* at = out->data() + begin;
      names.ForEach([&](std::string_view name) {
        const size_t length_bytes = name.size() < 0x80 ? 1 : name.size() < 0x4000 ? 2 : 3;
        *at++ = static_cast<char>(field << 3 | kHasLength);
        at = base::PutVarint(at, 1 + length_bytes + name.size());
        *at++ = static_cast<char>(inner << 3 | kHasLength);
        at = base::PutVarint(at, name.size());
        at += name.copy(at, name.size());
      });
      out->resize(static_cast<size_t>(at - out->data()));
    };
    names.AppendEncoded(model::Protocol::kGrpc, encode, rope_);
  }
  void Message(int field, const google::protobuf::MessageLite& message) {
    Nested(field, [&] { CHECK(message.AppendToString(out_)); });
  }
  // Appends a nested message as the field `field`. `write` is called to append the fields of that
  // message, and the length before them is corrected afterwards.
  void Nested(int field, const auto& write) {
    Begin(field, 0);
    const base::Rope::Mark begin = rope_->end();
    const size_t before = rope_->size();
    write();
    char length[base::kVarintBytesMax];
    const char* const end = base::PutVarint(length, rope_->size() - before);
    (*out_)[begin.text_bytes - 1] = length[0];
    if (end > length + 1) rope_->Insert(begin, std::string_view(length + 1, end));
  }

 private:
  static constexpr uint8_t kHasLength = 2;

  void Begin(int field, size_t bytes) {
    base::Writer writer(out_);
    writer.Varint(static_cast<uint64_t>(field) << 3 | kHasLength);
    writer.Varint(bytes);
  }

  base::Rope* const rope_;
  std::string* const out_;
};

}  // namespace pando::api

#endif  // PANDO_API_FIELD_WRITER_H_
