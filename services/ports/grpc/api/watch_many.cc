#include "api/watch_many.h"

#include <algorithm>
#include <string>
#include <utility>

#include "api/errors.h"
#include "api/raw.h"
#include "api/watch_requests.h"
#include "base/check.h"
#include "model/limits.h"

namespace pando::api {

std::shared_ptr<Reactor> WatchManyCall::Start(ServerState* server, CallContext* context) {
  const auto call = std::make_shared<WatchManyCall>(
      Call(server, MethodOf("TreeService/WatchMany"), *context, nullptr));
  {
    base::MutexLock lock(&call->mutex_);
    call->Proceed();
  }
  server->AddStream(call);
  return call;
}

void WatchManyCall::OnReadDone(bool ok) {
  base::MutexLock lock(&mutex_);
  CHECK(reading_);
  reading_ = false;
  if (ending()) return Proceed();
  if (ok) {
    if (const model::Error error = TakeRequest(); !error.ok()) EndWith(error);
  } else if (!opened()) {
    EndWith({});
  } else {
    may_complete_ = true;
    in_flight_.push_back(0);
    server_->inbox()->Post(io::WatchUpdate{.stream = stream_, .is_last = true});
  }
  Proceed();
}

model::Error WatchManyCall::TakeRequest() {
  v1::WatchManyRequest request;
  PANDO_RETURN_IF_INVALID(ParseMessage(&input_, &request));
  PANDO_RETURN_IF_INVALID(call_.ResolveRoot(&request));
  io::WatchUpdate update;
  PANDO_RETURN_IF_INVALID(FromProto(request, &update));
  in_flight_.push_back(update.bytes);
  in_flight_bytes_ += update.bytes;
  if (!opened()) {
    first_cluster_ = request.header().cluster_id();
    PANDO_RETURN_IF_INVALID(call_.Authorize(request.header(), &caller_));
    return Open(std::move(update), request.ByteSizeLong());
  }
  PANDO_RETURN_IF_INVALID(call_.ReadLaterHeader(request.header(), first_cluster_, &caller_.header));
  update.stream = stream_;
  server_->inbox()->Post(std::move(update));
  return {};
}

bool WatchManyCall::MayRead() const {
  return !reading_ && !may_complete_ && !opening() && in_flight_bytes_ < kInFlightBytesMax;
}

void WatchManyCall::ReadOn() {
  if (!MayRead()) return;
  reading_ = true;
  StartRead(&input_);
}

void WatchManyCall::UpdateDone() {
  const base::MutexLock lock(&mutex_);
  in_flight_bytes_ -= in_flight_.front();
  in_flight_.pop_front();
  if (MayRead()) SchedulePump();
}

}  // namespace pando::api
