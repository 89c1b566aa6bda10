// TreeService: see protos/pando/v1/tree.proto. Thread-safe.
#ifndef PANDO_API_TREE_SERVICE_H_
#define PANDO_API_TREE_SERVICE_H_

#include "api/service.h"
#include "pando/v1/tree.pb.h"

namespace pando::api {

class TreeService : public Service {
 public:
  explicit TreeService(ServerState* server);

 private:
  std::shared_ptr<Reactor> Create(CallContext* context, const v1::CreateRequest* request,
                                  v1::CreateResponse* response);
  std::shared_ptr<Reactor> Get(CallContext* context, const v1::GetRequest* request,
                               v1::GetResponse* response);
  std::shared_ptr<Reactor> Set(CallContext* context, const v1::SetRequest* request,
                               v1::SetResponse* response);
  std::shared_ptr<Reactor> Delete(CallContext* context, const v1::DeleteRequest* request,
                                  v1::DeleteResponse* response);
  std::shared_ptr<Reactor> List(CallContext* context, const v1::ListRequest* request,
                                v1::ListResponse* response);
  std::shared_ptr<Reactor> GetAcl(CallContext* context, const v1::GetAclRequest* request,
                                  v1::GetAclResponse* response);
  std::shared_ptr<Reactor> SetAcl(CallContext* context, const v1::SetAclRequest* request,
                                  v1::SetAclResponse* response);
  std::shared_ptr<Reactor> Transact(CallContext* context, const v1::TransactRequest* request,
                                    v1::TransactResponse* response);
  std::shared_ptr<Reactor> WhoAmI(CallContext* context, const v1::WhoAmIRequest* request,
                                  v1::WhoAmIResponse* response);
  std::shared_ptr<Reactor> Sync(CallContext* context, const v1::SyncRequest* request,
                                v1::SyncResponse* response);
  std::shared_ptr<Reactor> Walk(CallContext* context, const v1::WalkRequest* request);
  // Watch writes bytes, so that its streams can share those of an event.
  std::shared_ptr<Reactor> Watch(CallContext* context, Buffer* request);
  std::shared_ptr<Reactor> WatchMany(CallContext* context);
  std::shared_ptr<Reactor> Pipeline(CallContext* context);
};

}  // namespace pando::api

#endif  // PANDO_API_TREE_SERVICE_H_
