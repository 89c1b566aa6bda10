// ElectionService: see protos/pando/v1/election.proto. Thread-safe.
#ifndef PANDO_API_ELECTION_SERVICE_H_
#define PANDO_API_ELECTION_SERVICE_H_

#include "api/service.h"
#include "pando/v1/election.pb.h"

namespace pando::api {

class ElectionService : public Service {
 public:
  explicit ElectionService(ServerState* server);

 private:
  std::shared_ptr<Reactor> Campaign(CallContext* context, const v1::CampaignRequest* request,
                                    v1::CampaignResponse* response);
  std::shared_ptr<Reactor> Resign(CallContext* context, const v1::ResignRequest* request,
                                  v1::ResignResponse* response);
  std::shared_ptr<Reactor> Leader(CallContext* context, const v1::LeaderRequest* request,
                                  v1::LeaderResponse* response);
  std::shared_ptr<Reactor> Observe(CallContext* context, const v1::ObserveRequest* request);
};

}  // namespace pando::api

#endif  // PANDO_API_ELECTION_SERVICE_H_
