#include <vector>

#include "api/observe_call.h"
#include "api/queue_calls.h"
#include "api/service.h"
#include "api/wait_call.h"

namespace pando::api {
namespace {

model::Error Campaign(WaitCall* call, const v1::CampaignRequest& in) {
  return call->Serve<v1::CampaignResponse>(in, recipe::Mode());
}

model::Error Resign(UnaryCall* call, const v1::ResignRequest& in, v1::ResignResponse*) {
  return ReleaseClaim(call, in.ownership_path(), in.name(), in.claim_id());
}

model::Error GetLeader(UnaryCall* call, const v1::LeaderRequest& in, v1::LeaderResponse* out) {
  const auto write = [out](const std::vector<recipe::Place>& candidates) {
    if (!candidates.empty()) ToProto(candidates.front(), out->mutable_leader());
  };
  return ListQueue(call, in.name(), recipe::Listing::Data::kOfHead, write);
}

}  // namespace

void AddElectionService(ServerState* server) {
  AddMethod<WaitCall, v1::CampaignRequest>(server, MethodOf("ElectionService/Campaign"),
                                           Route::Kind::kUnary, Campaign);
  AddUnary(server, MethodOf("ElectionService/Resign"), Resign);
  AddUnary(server, MethodOf("ElectionService/Leader"), GetLeader);
  AddResponseStream(server, MethodOf("ElectionService/Observe"), &ObserveCall::Serve);
}

}  // namespace pando::api
