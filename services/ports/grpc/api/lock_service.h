// LockService: see protos/pando/v1/lock.proto. Thread-safe.
#ifndef PANDO_API_LOCK_SERVICE_H_
#define PANDO_API_LOCK_SERVICE_H_

#include "api/service.h"
#include "pando/v1/lock.pb.h"
#include "recipe/claim.h"

namespace pando::api {

model::Error FromProto(v1::LockMode mode, int32_t permits, recipe::Mode* out);

class LockService : public Service {
 public:
  explicit LockService(ServerState* server);

 private:
  std::shared_ptr<Reactor> Lock(CallContext* context, const v1::LockRequest* request,
                                v1::LockResponse* response);
  std::shared_ptr<Reactor> Unlock(CallContext* context, const v1::UnlockRequest* request,
                                  v1::UnlockResponse* response);
  std::shared_ptr<Reactor> Describe(CallContext* context, const v1::DescribeRequest* request,
                                    v1::DescribeResponse* response);
};

}  // namespace pando::api

#endif  // PANDO_API_LOCK_SERVICE_H_
