// Reads just enough of an oversized message of a Pipeline to refuse its operation. Parsing all of
// it could take a hundred times its size in memory.
#ifndef PANDO_API_PIPELINE_OUTLINE_H_
#define PANDO_API_PIPELINE_OUTLINE_H_

#include <cstddef>
#include <string_view>

#include "pando/v1/tree.pb.h"

namespace pando::api {

// The first and the last bytes of an encoded message of `size` bytes. `head` may be all of it.
struct MessageEnds {
  std::string_view head;
  std::string_view tail;
  size_t size = head.size();
};

// Gives `*outline` the header of `message`, and one operation that has only its request_id. Returns
// false if the message is malformed, has not exactly one operation, or has one of these fields
// between its two ends.
[[nodiscard]] bool ParseOutline(const MessageEnds& message, v1::PipelineRequest* outline);

}  // namespace pando::api

#endif  // PANDO_API_PIPELINE_OUTLINE_H_
