// Converts the requests of Watch and WatchMany to updates of a multiplexed stream.
#ifndef PANDO_API_WATCH_REQUESTS_H_
#define PANDO_API_WATCH_REQUESTS_H_

#include "io/multiplexed_stream.h"
#include "model/reply.h"
#include "pando/v1/tree.pb.h"

namespace pando::api {

// Sets all fields of `*out` except `stream` and `is_last`. An error that is returned ends the whole
// stream. An error that concerns only one watch is stored in its Add::refused instead.
[[nodiscard]] model::Error FromProto(const v1::WatchManyRequest& in, io::WatchUpdate* out);
// Converts the request of a call of Watch to the first and only update of its stream.
[[nodiscard]] model::Error FromProto(const v1::WatchRequest& in, io::WatchUpdate* out);

}  // namespace pando::api

#endif  // PANDO_API_WATCH_REQUESTS_H_
