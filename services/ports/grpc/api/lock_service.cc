#include "api/lock_service.h"

#include <optional>
#include <vector>

#include "absl/strings/str_cat.h"
#include "api/errors.h"
#include "api/places_call.h"
#include "api/release_call.h"
#include "api/unary.h"
#include "api/wait_call.h"
#include "model/limits.h"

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

}  // namespace

model::Error FromProto(v1::LockMode mode, int32_t permits, recipe::Mode* out) {
  if (!v1::LockMode_IsValid(mode)) {
    return InvalidArgument(absl::StrCat("there is no lock mode ", static_cast<int>(mode)));
  }
  *out = {.permits = permits};
  if (mode == v1::LOCK_MODE_SHARED) out->kind = recipe::Mode::Kind::kShared;
  if (mode == v1::LOCK_MODE_SEMAPHORE) out->kind = recipe::Mode::Kind::kSemaphore;
  return {};
}

LockService::LockService(ServerState* server) : Service(server) {
  Add(MethodOf("LockService/Lock"), &LockService::Lock);
  Add(MethodOf("LockService/Unlock"), &LockService::Unlock);
  Add(MethodOf("LockService/Describe"), &LockService::Describe);
}

std::shared_ptr<Reactor> LockService::Lock(CallContext* context, const v1::LockRequest* request,
                                           v1::LockResponse* response) {
  const Call call(server_, MethodOf("LockService/Lock"), *context, request);
  recipe::Mode mode;
  const model::Error error = FromProto(request->mode(), request->permits(), &mode);
  if (!error.ok()) return UnaryCall::Fail(call, error);
  return WaitCall::Start(call, *request, mode, response);
}

std::shared_ptr<Reactor> LockService::Unlock(CallContext* context, const v1::UnlockRequest* request,
                                             v1::UnlockResponse* response) {
  return ReleaseCall::Start(Call(server_, MethodOf("LockService/Unlock"), *context, request),
                            *request, response);
}

std::shared_ptr<Reactor> LockService::Describe(CallContext* context,
                                               const v1::DescribeRequest* request,
                                               v1::DescribeResponse* response) {
  const auto write = [server = server_, response](model::Revision revision,
                                                  const std::vector<recipe::Place>& places) {
    server->WriteHeader(revision, {}, response->mutable_header());
    if (places.empty()) return response->ByteSizeLong();
    Write(places.front(), response->mutable_holder());
    const size_t holders = recipe::CountHolders(places);
    size_t bytes = 0;
    for (size_t i = 1; i < places.size() && i <= model::kPlacesShownMax; ++i) {
      bytes += places[i].path.size() + places[i].data_bytes;
      if (bytes > model::kPlacesShownBytesMax) break;
      Write(places[i], i < holders ? response->add_other_holders() : response->add_waiting());
    }
    response->set_waiting_count(static_cast<int64_t>(places.size() - holders));
    response->set_holders_count(static_cast<int64_t>(holders));
    return response->ByteSizeLong();
  };
  return PlacesCall::Start(Call(server_, MethodOf("LockService/Describe"), *context, request),
                           request->header(), request->name(), recipe::Listing::Data::kOfFirst,
                           write);
}

}  // namespace pando::api
