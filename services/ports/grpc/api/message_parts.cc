#include "api/message_parts.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "api/raw.h"
#include "io/memory_account.h"
#include "io/multiplexed_stream.h"
#include "model/command.h"
#include "pando/v1/tree.pb.h"

namespace pando::api {
namespace {

using google::protobuf::Descriptor;
using google::protobuf::FieldDescriptor;

constexpr uint32_t kWireVarint = 0;
constexpr uint32_t kWireFixed64 = 1;
constexpr uint32_t kWireBytes = 2;
constexpr uint32_t kWireFixed32 = 5;

constexpr int kMessageDepthMax = 32;
// The memory of a string without its bytes, of a number in a list, and of a field that the server
// does not know, which protobuf keeps. Lists may have room for twice their elements.
constexpr uint32_t kStringPartBytes = 48;
constexpr uint32_t kNumberPartBytes = 32;
constexpr uint32_t kUnknownPartBytes = 32 + kStringPartBytes;

uint32_t WireTypeOf(const FieldDescriptor& field) {
  switch (field.type()) {
    case FieldDescriptor::TYPE_STRING:
    case FieldDescriptor::TYPE_BYTES:
    case FieldDescriptor::TYPE_MESSAGE:
      return kWireBytes;
    case FieldDescriptor::TYPE_DOUBLE:
    case FieldDescriptor::TYPE_FIXED64:
    case FieldDescriptor::TYPE_SFIXED64:
      return kWireFixed64;
    case FieldDescriptor::TYPE_FLOAT:
    case FieldDescriptor::TYPE_FIXED32:
    case FieldDescriptor::TYPE_SFIXED32:
      return kWireFixed32;
    default:
      return kWireVarint;
  }
}

// Returns about the size of the class that protobuf generates. The fields of a oneof share a word.
size_t GeneratedBytesOf(const Descriptor& type) {
  size_t bytes = 32;
  for (int i = 0; i < type.field_count(); ++i) {
    const FieldDescriptor& field = *type.field(i);
    if (field.real_containing_oneof() == nullptr) bytes += field.is_repeated() ? 24 : 8;
  }
  return bytes + 8;
}

// Returns the memory that the server needs for an element of a list, once it has translated it.
size_t TranslatedBytesOf(const Descriptor* element) {
  if (element == v1::TransactOperation::descriptor()) {
    return sizeof(model::Operation) + sizeof(model::OperationResult);
  }
  // A watch that is refused has an error.
  if (element == v1::AddWatch::descriptor()) {
    return sizeof(io::WatchUpdate::Add) + sizeof(model::Error) + 2 * kStringPartBytes;
  }
  return 128;
}

// The calls of these requests keep them only until the core has answered. Any other call may keep
// its request for as long as its client likes, and would so hold up all large requests.
bool MayHaveLargeParts(const Descriptor* type) {
  return type == v1::TransactRequest::descriptor() || type == v1::PipelineRequest::descriptor() ||
         type == v1::WatchManyRequest::descriptor() || type == v1::CreateRequest::descriptor() ||
         type == v1::SetAclRequest::descriptor();
}

// Removes a varint from the front of `*text`. Returns false if there is none.
[[gnu::always_inline]] inline bool TakeVarint(std::string_view* text, uint64_t* value) {
  *value = 0;
  for (unsigned shift = 0; shift < 64 && !text->empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(text->front());
    text->remove_prefix(1);
    *value |= uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) return true;
  }
  return false;
}

}  // namespace

model::Error MessageParts::Measure(const Descriptor* type, std::string_view message,
                                   size_t* bytes) {
  const Layout& layout = LayoutOf(type);
  *bytes = 0;
  if (!AddParts(layout, message, 0, bytes)) return MalformedMessage();
  if (*bytes <= layout.bytes_max) return {};
  return {.reason = model::Reason::kTooLarge,
          .detail =
              absl::StrCat("the request has so many parts that they would take ", *bytes,
                           " bytes of memory, and the limit is ", layout.bytes_max, ": split it")};
}

const MessageParts::Layout& MessageParts::LayoutOf(const Descriptor* type) {
  const auto [entry, is_new] = layouts_.try_emplace(type);
  Layout& layout = entry->second;
  if (!is_new) return layout;
  layout.bytes_max = MayHaveLargeParts(type) ? io::kPartsBytesMax : io::kSmallPartsBytesMax;
  for (int i = 0; i < type->field_count(); ++i) {
    const FieldDescriptor& described = *type->field(i);
    Field field{.wire_type = WireTypeOf(described)};
    if (const Descriptor* inner = described.message_type()) {
      field.message = &LayoutOf(inner);
      field.bytes = static_cast<uint32_t>(GeneratedBytesOf(*inner) +
                                          (described.is_repeated() ? TranslatedBytesOf(inner) : 0));
    } else if (field.wire_type == kWireBytes) {
      field.bytes = (described.is_repeated() ? 3 : 1) * kStringPartBytes;
    } else if (described.is_repeated()) {
      field.bytes = kNumberPartBytes;
      field.is_list_of_numbers = true;
    }
    const auto number = static_cast<size_t>(described.number());
    layout.by_number.resize(std::max(layout.by_number.size(), number + 1));
    layout.by_number[number] = field;
  }
  return layout;
}

// Groups count as malformed. Protobuf would keep them as unknown fields, but proto3 has none.
bool MessageParts::AddParts(const Layout& layout, std::string_view message, int depth,
                            size_t* bytes) {
  static constexpr Field kUnknown;
  while (!message.empty()) {
    uint64_t tag = 0;
    if (!TakeVarint(&message, &tag) || !std::in_range<uint32_t>(tag)) return false;
    const auto wire_type = static_cast<uint32_t>(tag & 7);
    const Field& field = tag >> 3 < layout.by_number.size() ? layout.by_number[tag >> 3] : kUnknown;
    *bytes += wire_type == field.wire_type ? field.bytes : kUnknownPartBytes;
    uint64_t length = 0;
    if (wire_type == kWireVarint) {
      if (!TakeVarint(&message, &length)) return false;
      continue;
    }
    if (wire_type == kWireBytes) {
      if (!TakeVarint(&message, &length)) return false;
    } else if (wire_type == kWireFixed64 || wire_type == kWireFixed32) {
      length = wire_type == kWireFixed64 ? 8 : 4;
    } else {
      return false;
    }
    if (length > message.size()) return false;
    const std::string_view content(message.data(), length);
    message.remove_prefix(length);
    if (wire_type != kWireBytes) continue;
    if (field.message != nullptr) {
      if (depth == kMessageDepthMax || !AddParts(*field.message, content, depth + 1, bytes)) {
        return false;
      }
    } else if (field.is_list_of_numbers) {
      *bytes += length * kNumberPartBytes;  // A packed number has at least one byte.
    }
  }
  return true;
}

}  // namespace pando::api
