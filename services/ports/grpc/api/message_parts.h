// MessageParts measures an encoded message before it is parsed. A part of a message, such as an
// operation or an entry of an ACL, may have two bytes on the wire and hundreds in memory.
//
// The measure follows from the message's descriptor, so it covers every rpc. It is the memory of
// the parsed message and of what the server makes of it, without the bytes of its strings.
//
// The class is not thread-safe.
#ifndef PANDO_API_MESSAGE_PARTS_H_
#define PANDO_API_MESSAGE_PARTS_H_

#include <google/protobuf/descriptor.h>

#include <array>
#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>

#include "model/reply.h"

namespace pando::api {

class MessageParts {
 public:
  // Sets `*bytes` to the memory of the parts of `message`. Returns INVALID_ARGUMENT if it is
  // malformed, and TOO_LARGE if no request of its type needs so many parts. It must not be parsed
  // then. Takes time linear in the number of its fields. `type` must outlive this object.
  [[nodiscard]] model::Error Measure(const google::protobuf::Descriptor* type,
                                     std::string_view message, size_t* bytes);

 private:
  // This is what follows a tag.
  enum class Content : uint8_t { kBytes, kMessage, kNumbers, kVarint, kFixed32, kFixed64, kGroup };
  struct Field {
    uint32_t bytes = 0;  // Each occurrence takes this much memory.
    Content content = Content::kGroup;
    const Field* message = nullptr;  // This is Layout::by_tag of a message.
  };
  // A tag is a field's number times 8, plus its wire type. No request has numbers above 31.
  static constexpr size_t kTagsMax = 256;
  struct Layout {
    std::array<Field, kTagsMax> by_tag;
    size_t bytes_max = 0;  // This applies if the message is a whole request.
  };

  const Layout& LayoutOf(const google::protobuf::Descriptor* type);
  // Returns none if `message` is malformed.
  static std::optional<size_t> SumOfParts(const Field* fields, std::string_view message);

  std::map<const google::protobuf::Descriptor*, Layout> layouts_;
};

}  // namespace pando::api

#endif  // PANDO_API_MESSAGE_PARTS_H_
