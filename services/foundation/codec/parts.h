// Encodings of common parts. Private to codec.
#ifndef PANDO_CODEC_PARTS_H_
#define PANDO_CODEC_PARTS_H_

#include <optional>
#include <string>
#include <vector>

#include "base/strong.h"
#include "base/wire.h"
#include "model/acl.h"
#include "model/namespace.h"
#include "model/node.h"

namespace pando::codec {

template <class Tag>
void Write(base::Writer* writer, base::Strong<Tag> id) {
  writer->Varint(id.value());
}
template <class Tag>
void Read(base::Reader* reader, base::Strong<Tag>* id) {
  *id = base::Strong<Tag>(reader->Varint());
}

// Null data is encoded as 0, n bytes as n + 1 and the bytes.
inline void WriteData(base::Writer* writer, std::optional<std::string_view> data) {
  writer->Varint(data ? data->size() + 1 : 0);
  if (data) writer->Raw(*data);
}
inline std::optional<std::string_view> ReadData(base::Reader* reader) {
  const uint64_t size = reader->Varint();
  if (size == 0) return std::nullopt;
  return reader->Raw(static_cast<size_t>(size - 1));
}
inline void Write(base::Writer* writer, const model::NodeBytes& data) { WriteData(writer, data); }
// Commands are decoded into one object, whose strings often have the right length already.
inline void Overwrite(std::string* text, std::string_view with) {
  if (text->size() == with.size()) {
    with.copy(text->data(), with.size());
  } else {
    *text = with;
  }
}
inline void Read(base::Reader* reader, model::NodeBytes* data) {
  const std::optional<std::string_view> read = ReadData(reader);
  if (read && *data) return Overwrite(&**data, *read);
  *data = read;
}

void Write(base::Writer* writer, const std::optional<int64_t>& number);
void Read(base::Reader* reader, std::optional<int64_t>* number);

void Write(base::Writer* writer, const model::Identity& identity);
void Read(base::Reader* reader, model::Identity* identity);
void Write(base::Writer* writer, const model::Acl& acl);
void Read(base::Reader* reader, model::Acl* acl);
void Write(base::Writer* writer, const model::NamespaceLimits& limits);
void Read(base::Reader* reader, model::NamespaceLimits* limits);
void Write(base::Writer* writer, const model::NamespaceMember& member);
void Read(base::Reader* reader, model::NamespaceMember* member);
void Write(base::Writer* writer, const model::Stat& stat);
void Read(base::Reader* reader, model::Stat* stat);

inline std::string ReadString(base::Reader* reader) { return std::string(reader->Bytes()); }

// Reads an enumeration with values from `low` to `high`. Fails for any other value.
template <class Enum>
Enum ReadEnum(base::Reader* reader, Enum low, Enum high) {
  const uint8_t value = reader->Byte();
  if (value < static_cast<uint8_t>(low) || value > static_cast<uint8_t>(high)) {
    reader->Fail();
    return low;
  }
  return static_cast<Enum>(value);
}
template <class Enum>
void WriteEnum(base::Writer* writer, Enum value) {
  writer->Byte(static_cast<uint8_t>(value));
}

}  // namespace pando::codec

#endif  // PANDO_CODEC_PARTS_H_
