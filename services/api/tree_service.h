// TreeService: see protos/pando/v1/tree.proto. Thread-safe.
#ifndef PANDO_API_TREE_SERVICE_H_
#define PANDO_API_TREE_SERVICE_H_

#include "api/server_state.h"
#include "pando/v1/tree.grpc.pb.h"

namespace pando::api {

// gRPC generates a mixin for each way to serve a method. This derives from all those given.
template <class Service, template <class> class... Methods>
struct WithMethods : Service {};
template <class Service, template <class> class First, template <class> class... Others>
struct WithMethods<Service, First, Others...> : First<WithMethods<Service, Others...>> {};

// Two methods are raw. Watch, so that its streams can share the bytes of an event; and Pipeline,
// because gRPC reports a message that it cannot parse as the end of the stream.
using TreeMethods = WithMethods<
    v1::TreeService::Service, v1::TreeService::WithCallbackMethod_Create,
    v1::TreeService::WithCallbackMethod_Get, v1::TreeService::WithCallbackMethod_Set,
    v1::TreeService::WithCallbackMethod_Delete, v1::TreeService::WithCallbackMethod_List,
    v1::TreeService::WithCallbackMethod_Walk, v1::TreeService::WithCallbackMethod_GetAcl,
    v1::TreeService::WithCallbackMethod_SetAcl, v1::TreeService::WithCallbackMethod_Transact,
    v1::TreeService::WithCallbackMethod_Sync, v1::TreeService::WithCallbackMethod_WhoAmI,
    v1::TreeService::WithRawCallbackMethod_Watch, v1::TreeService::WithRawCallbackMethod_Pipeline>;

class TreeService : public TreeMethods {
 public:
  explicit TreeService(ServerState* server) : server_(server) {}

  grpc::ServerUnaryReactor* Create(grpc::CallbackServerContext* context,
                                   const v1::CreateRequest* request,
                                   v1::CreateResponse* response) override;
  grpc::ServerUnaryReactor* Get(grpc::CallbackServerContext* context, const v1::GetRequest* request,
                                v1::GetResponse* response) override;
  grpc::ServerUnaryReactor* Set(grpc::CallbackServerContext* context, const v1::SetRequest* request,
                                v1::SetResponse* response) override;
  grpc::ServerUnaryReactor* Delete(grpc::CallbackServerContext* context,
                                   const v1::DeleteRequest* request,
                                   v1::DeleteResponse* response) override;
  grpc::ServerUnaryReactor* List(grpc::CallbackServerContext* context,
                                 const v1::ListRequest* request,
                                 v1::ListResponse* response) override;
  grpc::ServerUnaryReactor* GetAcl(grpc::CallbackServerContext* context,
                                   const v1::GetAclRequest* request,
                                   v1::GetAclResponse* response) override;
  grpc::ServerUnaryReactor* SetAcl(grpc::CallbackServerContext* context,
                                   const v1::SetAclRequest* request,
                                   v1::SetAclResponse* response) override;
  grpc::ServerUnaryReactor* Transact(grpc::CallbackServerContext* context,
                                     const v1::TransactRequest* request,
                                     v1::TransactResponse* response) override;
  grpc::ServerUnaryReactor* WhoAmI(grpc::CallbackServerContext* context,
                                   const v1::WhoAmIRequest* request,
                                   v1::WhoAmIResponse* response) override;
  grpc::ServerUnaryReactor* Sync(grpc::CallbackServerContext* context,
                                 const v1::SyncRequest* request,
                                 v1::SyncResponse* response) override;
  grpc::ServerWriteReactor<v1::WalkResponse>* Walk(grpc::CallbackServerContext* context,
                                                   const v1::WalkRequest* request) override;
  grpc::ServerWriteReactor<grpc::ByteBuffer>* Watch(grpc::CallbackServerContext* context,
                                                    const grpc::ByteBuffer* request) override;
  grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>* Pipeline(
      grpc::CallbackServerContext* context) override;

 private:
  ServerState* const server_;
};

}  // namespace pando::api

#endif  // PANDO_API_TREE_SERVICE_H_
