// Converts the requests of WatchMany to the model. Pure functions, like those of from_proto.h.
#ifndef PANDO_API_WATCH_REQUESTS_H_
#define PANDO_API_WATCH_REQUESTS_H_

#include "io/multiplexed_stream.h"
#include "model/reply.h"
#include "pando/v1/tree.pb.h"

namespace pando::api {

// Sets all fields except stream and is_last. Returns an error that ends the stream; that of a
// single watch is in Add::refused.
[[nodiscard]] model::Error FromProto(const v1::WatchManyRequest& in, io::WatchUpdate* out);

}  // namespace pando::api

#endif  // PANDO_API_WATCH_REQUESTS_H_
