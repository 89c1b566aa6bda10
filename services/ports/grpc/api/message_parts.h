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

#include <cstddef>
#include <cstdint>
#include <map>
#include <string_view>
#include <vector>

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
  struct Layout;
  struct Field {
    uint32_t wire_type = ~uint32_t{0};  // A number that no field has matches no wire type.
    uint32_t bytes = 0;                 // Each occurrence takes this much memory.
    bool is_list_of_numbers = false;
    const Layout* message = nullptr;
  };
  struct Layout {
    std::vector<Field> by_number;
    size_t bytes_max = 0;  // This applies if the message is a whole request.
  };

  const Layout& LayoutOf(const google::protobuf::Descriptor* type);
  // Returns false if `message` is malformed.
  static bool AddParts(const Layout& layout, std::string_view message, int depth, size_t* bytes);

  std::map<const google::protobuf::Descriptor*, Layout> layouts_;
};

}  // namespace pando::api

#endif  // PANDO_API_MESSAGE_PARTS_H_
