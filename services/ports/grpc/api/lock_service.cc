#include <vector>

#include "api/queue_calls.h"
#include "api/service.h"
#include "api/wait_call.h"
#include "model/limits.h"
#include "pando/v1/lock.pb.h"

namespace pando::api {
namespace {

v1::LockMode LockModeOf(recipe::Mode::Kind kind) {
  if (kind == recipe::Mode::Kind::kShared) return v1::LOCK_MODE_SHARED;
  return kind == recipe::Mode::Kind::kSemaphore ? v1::LOCK_MODE_SEMAPHORE : v1::LOCK_MODE_EXCLUSIVE;
}

void Write(const recipe::Place& in, v1::LockPlace* out) {
  out->set_session_id(static_cast<int64_t>(in.session.value()));
  out->set_ownership_path(in.path);
  out->set_fencing_token(static_cast<int64_t>(in.token.value()));
  out->set_since_ms(in.since.ms);
  if (in.data) out->set_data(*in.data);
  out->set_mode(LockModeOf(in.mode.kind));
  out->set_permits(in.mode.permits);
}

model::Error AcquireLock(WaitCall* call, const v1::LockRequest& in) {
  recipe::Mode mode;
  PANDO_RETURN_IF_INVALID(FromProto(in.mode(), in.permits(), &mode));
  return call->Serve<v1::LockResponse>(in, mode);
}

model::Error Unlock(UnaryCall* call, const v1::UnlockRequest& in, v1::UnlockResponse*) {
  return ReleaseClaim(call, in.ownership_path(), in.name(), in.claim_id());
}

model::Error DescribeLock(UnaryCall* call, const v1::DescribeRequest& in,
                          v1::DescribeResponse* out) {
  const auto write = [out](const std::vector<recipe::Place>& places) {
    if (places.empty()) return;
    Write(places.front(), out->mutable_holder());
    const size_t holders = recipe::CountHolders(places);
    size_t bytes = 0;
    for (size_t i = 1; i < places.size() && i <= model::kPlacesShownMax; ++i) {
      bytes += places[i].path.size() + places[i].data_bytes;
      if (bytes > model::kPlacesShownBytesMax) break;
      Write(places[i], i < holders ? out->add_other_holders() : out->add_waiting());
    }
    out->set_waiting_count(static_cast<int64_t>(places.size() - holders));
    out->set_holders_count(static_cast<int64_t>(holders));
  };
  return ListQueue(call, in.name(), recipe::Listing::Data::kOfFirst, write);
}

}  // namespace

void AddLockService(ServerState* server) {
  AddMethod<WaitCall, v1::LockRequest>(server, MethodOf("LockService/Lock"), Route::Kind::kUnary,
                                       AcquireLock);
  AddUnary(server, MethodOf("LockService/Unlock"), Unlock);
  AddUnary(server, MethodOf("LockService/Describe"), DescribeLock);
}

}  // namespace pando::api
