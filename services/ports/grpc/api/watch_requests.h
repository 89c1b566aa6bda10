// Converts the requests of Watch and WatchMany to updates of a multiplexed stream.
#ifndef PANDO_API_WATCH_REQUESTS_H_
#define PANDO_API_WATCH_REQUESTS_H_

#include "io/multiplexed_stream.h"
#include "model/reply.h"
#include "pando/v1/tree.pb.h"

namespace pando::api {

// Sets all fields except stream and is_last. Returns an error that ends the stream; that of a
// single watch is in Add::refused.
[[nodiscard]] model::Error FromProto(const v1::WatchManyRequest& in, io::WatchUpdate* out);
// Makes the only update of a call of Watch.
[[nodiscard]] model::Error FromProto(const v1::WatchRequest& in, io::WatchUpdate* out);

}  // namespace pando::api

#endif  // PANDO_API_WATCH_REQUESTS_H_
