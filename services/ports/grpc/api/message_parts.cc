#include "api/message_parts.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "api/raw.h"
#include "base/check.h"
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

constexpr size_t kMessageDepthMax = 32;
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

// Reads the varint at `*at`, and advances that. Returns false if there is none before `end`.
[[gnu::always_inline]] inline bool TakeVarint(const uint8_t** at, const uint8_t* end,
                                              uint64_t* value) {
  if (*at == end) return false;
  *value = *(*at)++;
  if (*value < 0x80) [[likely]]
    return true;
  *value &= 0x7f;
  for (unsigned shift = 7; shift < 64 && *at != end; shift += 7) {
    const uint8_t byte = *(*at)++;
    *value |= uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) return true;
  }
  return false;
}

}  // namespace

model::Error MessageParts::Measure(const Descriptor* type, std::string_view message,
                                   size_t* bytes) {
  const Layout& layout = LayoutOf(type);
  const std::optional<size_t> sum = SumOfParts(layout.by_tag.data(), message);
  *bytes = sum.value_or(0);
  if (!sum) return MalformedMessage();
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
  // Protobuf also takes a known number with another wire type for an unknown field.
  for (size_t tag = 0; tag < kTagsMax; tag += 8) {
    layout.by_tag[tag + kWireVarint] = {kUnknownPartBytes, Content::kVarint};
    layout.by_tag[tag + kWireFixed64] = {kUnknownPartBytes, Content::kFixed64};
    layout.by_tag[tag + kWireBytes] = {kUnknownPartBytes, Content::kBytes};
    layout.by_tag[tag + kWireFixed32] = {kUnknownPartBytes, Content::kFixed32};
  }
  for (int i = 0; i < type->field_count(); ++i) {
    const FieldDescriptor& described = *type->field(i);
    const size_t first_tag = 8 * static_cast<size_t>(described.number());
    CHECK(first_tag < kTagsMax);
    Field& field = layout.by_tag[first_tag + WireTypeOf(described)];
    if (const Descriptor* inner = described.message_type()) {
      const size_t bytes =
          GeneratedBytesOf(*inner) + (described.is_repeated() ? TranslatedBytesOf(inner) : 0);
      field = {static_cast<uint32_t>(bytes), Content::kMessage, LayoutOf(inner).by_tag.data()};
    } else if (field.content == Content::kBytes) {
      field.bytes = (described.is_repeated() ? 3 : 1) * kStringPartBytes;
    } else if (described.is_repeated()) {
      field.bytes = kNumberPartBytes;
      layout.by_tag[first_tag + kWireBytes].content = Content::kNumbers;
    } else {
      field.bytes = 0;
    }
  }
  return layout;
}

// Every request passes through this loop, so it keeps its own stack instead of calling itself.
// Groups count as malformed. Protobuf would keep them as unknown fields, but proto3 has none.
std::optional<size_t> MessageParts::SumOfParts(const Field* fields, std::string_view message) {
  struct Outer {
    const Field* fields;
    const uint8_t* end;
  };
  std::array<Outer, kMessageDepthMax> stack;
  Outer* top = stack.data();
  const auto* at = reinterpret_cast<const uint8_t*>(message.data());
  const uint8_t* end = at + message.size();
  size_t sum = 0;
  for (;;) {
    while (at == end) {
      if (top == stack.data()) return sum;
      --top;
      fields = top->fields;
      end = top->end;
    }
    uint64_t tag = *at++;
    if (tag >= 0x80) [[unlikely]] {
      --at;
      if (!TakeVarint(&at, end, &tag) || !std::in_range<uint32_t>(tag)) return std::nullopt;
      if (tag >= kTagsMax) tag %= 8;  // No message knows the number 0.
    }
    const Field& field = fields[tag];
    sum += field.bytes;
    uint64_t length = 0;
    if (field.content <= Content::kMessage) [[likely]] {
      if (!TakeVarint(&at, end, &length) || length > static_cast<size_t>(end - at)) {
        return std::nullopt;
      }
      if (field.content == Content::kBytes) {
        at += length;
        continue;
      }
      if (top == stack.data() + stack.size()) return std::nullopt;
      *top++ = {fields, end};
      fields = field.message;
      end = at + length;
      continue;
    }
    if (field.content == Content::kGroup) return std::nullopt;
    if (field.content >= Content::kFixed32) {
      length = field.content == Content::kFixed32 ? 4 : 8;
    } else if (!TakeVarint(&at, end, &length)) {
      return std::nullopt;
    }
    if (field.content == Content::kVarint) continue;
    if (length > static_cast<size_t>(end - at)) return std::nullopt;
    // A packed number has at least one byte.
    if (field.content == Content::kNumbers) sum += length * kNumberPartBytes;
    at += length;
  }
}

}  // namespace pando::api
