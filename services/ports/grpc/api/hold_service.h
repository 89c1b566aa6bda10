// HoldService implements protos/pando/v1/hold.proto.
#ifndef PANDO_API_HOLD_SERVICE_H_
#define PANDO_API_HOLD_SERVICE_H_

#include <memory>

#include "api/service.h"
#include "pando/v1/hold.pb.h"

namespace pando::api {

class HoldService : public Service {
 public:
  explicit HoldService(ServerState* server);

 private:
  std::shared_ptr<Reactor> Hold(CallContext* context, const v1::HoldRequest* request);
  std::shared_ptr<Reactor> Release(CallContext* context, const v1::ReleaseRequest* request,
                                   v1::ReleaseResponse* response);
};

}  // namespace pando::api

#endif  // PANDO_API_HOLD_SERVICE_H_
