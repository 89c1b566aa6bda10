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
  grpc::ServerUnaryReactor* Create(grpc::CallbackServerContext* context,
                                   const v1::CreateRequest* request, v1::CreateResponse* response);
  grpc::ServerUnaryReactor* Get(grpc::CallbackServerContext* context, const v1::GetRequest* request,
                                v1::GetResponse* response);
  grpc::ServerUnaryReactor* Set(grpc::CallbackServerContext* context, const v1::SetRequest* request,
                                v1::SetResponse* response);
  grpc::ServerUnaryReactor* Delete(grpc::CallbackServerContext* context,
                                   const v1::DeleteRequest* request, v1::DeleteResponse* response);
  grpc::ServerUnaryReactor* List(grpc::CallbackServerContext* context,
                                 const v1::ListRequest* request, v1::ListResponse* response);
  grpc::ServerUnaryReactor* GetAcl(grpc::CallbackServerContext* context,
                                   const v1::GetAclRequest* request, v1::GetAclResponse* response);
  grpc::ServerUnaryReactor* SetAcl(grpc::CallbackServerContext* context,
                                   const v1::SetAclRequest* request, v1::SetAclResponse* response);
  grpc::ServerUnaryReactor* Transact(grpc::CallbackServerContext* context,
                                     const v1::TransactRequest* request,
                                     v1::TransactResponse* response);
  grpc::ServerUnaryReactor* WhoAmI(grpc::CallbackServerContext* context,
                                   const v1::WhoAmIRequest* request, v1::WhoAmIResponse* response);
  grpc::ServerUnaryReactor* Sync(grpc::CallbackServerContext* context,
                                 const v1::SyncRequest* request, v1::SyncResponse* response);
  grpc::ServerWriteReactor<v1::WalkResponse>* Walk(grpc::CallbackServerContext* context,
                                                   const v1::WalkRequest* request);
  // Watch writes bytes, so that its streams can share those of an event.
  grpc::ServerWriteReactor<grpc::ByteBuffer>* Watch(grpc::CallbackServerContext* context,
                                                    const grpc::ByteBuffer* request);
  BidiReactor<grpc::ByteBuffer>* WatchMany(CallContext* context);
  grpc::ServerBidiReactor<grpc::ByteBuffer, grpc::ByteBuffer>* Pipeline(
      grpc::CallbackServerContext* context);
};

}  // namespace pando::api

#endif  // PANDO_API_TREE_SERVICE_H_
