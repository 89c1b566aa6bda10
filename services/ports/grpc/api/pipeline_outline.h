// Reads just enough of an oversized message of a Pipeline to refuse its operation. Parsing all of
// it could take a hundred times its size in memory.
#ifndef PANDO_API_PIPELINE_OUTLINE_H_
#define PANDO_API_PIPELINE_OUTLINE_H_

#include <string_view>

#include "pando/v1/tree.pb.h"

namespace pando::api {

// Gives `*outline` the header of the encoded `message`, and one operation that has only its
// request_id. Returns false if the message is malformed, or has not exactly one operation.
[[nodiscard]] bool ParseOutline(std::string_view message, v1::PipelineRequest* outline);

}  // namespace pando::api

#endif  // PANDO_API_PIPELINE_OUTLINE_H_
