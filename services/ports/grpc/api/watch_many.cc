#include "api/watch_many.h"

#include <utility>

#include "api/watch_requests.h"

namespace pando::api {

model::Error WatchManyCall::OnRequest(Buffer bytes) {
  v1::WatchManyRequest request;
  PANDO_RETURN_IF_INVALID(Parse(std::move(bytes), &request));
  // The update is charged to the stream instead, for as long as it waits in the core.
  large_parts_.reset();
  io::WatchUpdate update;
  PANDO_RETURN_IF_INVALID(FromProto(request, &update));
  PANDO_RETURN_IF_INVALID(AuthorizeInStream(request.header()));
  in_flight_.push_back(update.bytes);
  in_flight_bytes_ += update.bytes;
  if (!opened()) {
    request_bytes_ = request.ByteSizeLong();
    // The stream of a session may use the reserve, because a client package needs that stream to
    // notice the loss of a lock.
    const bool may_use_reserve = caller_.header.session && update.bytes < kInFlightBytesMax;
    return Open(std::move(update), may_use_reserve);
  }
  if (update.bytes >= kInFlightBytesMax) {
    PANDO_RETURN_IF_INVALID(CountStream());
    context_->Charge(tenant_, in_flight_bytes_);
  }
  update.stream = stream_;
  server_->inbox()->Post(std::move(update));
  return {};
}

void WatchManyCall::OnRequestsEnd() {
  if (!opened()) return EndWith({});
  may_complete_ = true;
  in_flight_.push_back(0);
  server_->inbox()->Post(io::WatchUpdate{.stream = stream_, .is_last = true});
}

void WatchManyCall::UpdateDone() {
  RunOnLoop([this] {
    in_flight_bytes_ -= in_flight_.front();
    if (in_flight_.front() >= kInFlightBytesMax) context_->Charge(tenant_, in_flight_bytes_);
    in_flight_.pop_front();
  });
}

}  // namespace pando::api
