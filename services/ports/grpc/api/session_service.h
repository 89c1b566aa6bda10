// SessionService: see protos/pando/v1/session.proto. Thread-safe.
#ifndef PANDO_API_SESSION_SERVICE_H_
#define PANDO_API_SESSION_SERVICE_H_

#include "api/service.h"
#include "pando/v1/session.pb.h"

namespace pando::api {

// Makes the request that opens a session with the secret `token`.
model::Error MakeOpenSession(const Call& call, const CallContext& context, const Caller& caller,
                             int64_t timeout_ms, const std::string& token, io::Request* out);

class SessionService : public Service {
 public:
  explicit SessionService(ServerState* server);

 private:
  std::shared_ptr<Reactor> Open(CallContext* context, const v1::OpenRequest* request,
                                v1::OpenResponse* response);
  std::shared_ptr<Reactor> KeepAlive(CallContext* context);
  std::shared_ptr<Reactor> Attach(CallContext* context, const v1::AttachRequest* request,
                                  v1::AttachResponse* response);
  std::shared_ptr<Reactor> Close(CallContext* context, const v1::CloseRequest* request,
                                 v1::CloseResponse* response);
  std::shared_ptr<Reactor> List(CallContext* context, const v1::SessionServiceListRequest* request,
                                v1::SessionServiceListResponse* response);
};

}  // namespace pando::api

#endif  // PANDO_API_SESSION_SERVICE_H_
