#include "api/election_service.h"

#include <vector>

#include "api/observe_call.h"
#include "api/places_call.h"
#include "api/release_call.h"
#include "api/wait_call.h"

namespace pando::api {

ElectionService::ElectionService(ServerState* server) : Service(server) {
  Add(MethodOf("ElectionService/Campaign"), &ElectionService::Campaign);
  Add(MethodOf("ElectionService/Resign"), &ElectionService::Resign);
  Add(MethodOf("ElectionService/Leader"), &ElectionService::Leader);
  Add(MethodOf("ElectionService/Observe"), &ElectionService::Observe);
}

std::shared_ptr<Reactor> ElectionService::Campaign(CallContext* context,
                                                   const v1::CampaignRequest* request,
                                                   v1::CampaignResponse* response) {
  return WaitCall::Start(Call(server_, MethodOf("ElectionService/Campaign"), *context, request),
                         *request, recipe::Mode(), response);
}

std::shared_ptr<Reactor> ElectionService::Resign(CallContext* context,
                                                 const v1::ResignRequest* request,
                                                 v1::ResignResponse* response) {
  return ReleaseCall::Start(Call(server_, MethodOf("ElectionService/Resign"), *context, request),
                            *request, response);
}

std::shared_ptr<Reactor> ElectionService::Leader(CallContext* context,
                                                 const v1::LeaderRequest* request,
                                                 v1::LeaderResponse* response) {
  const auto write = [server = server_, response](model::Revision revision,
                                                  const std::vector<recipe::Place>& places) {
    server->WriteHeader(revision, {}, response->mutable_header());
    if (!places.empty()) ToProto(places.front(), response->mutable_leader());
    return response->ByteSizeLong();
  };
  return PlacesCall::Start(Call(server_, MethodOf("ElectionService/Leader"), *context, request),
                           request->header(), request->name(), recipe::Listing::Data::kOfHead,
                           write);
}

std::shared_ptr<Reactor> ElectionService::Observe(CallContext* context,
                                                  const v1::ObserveRequest* request) {
  return ObserveCall::Start(server_, *context, *request);
}

}  // namespace pando::api
