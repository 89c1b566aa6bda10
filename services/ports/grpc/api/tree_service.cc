#include "api/tree_service.h"

#include <string>
#include <utility>

#include "api/identity.h"
#include "api/pipeline.h"
#include "api/to_proto.h"
#include "api/unary.h"
#include "api/walk.h"
#include "api/watch.h"
#include "api/watch_many.h"
#include "codec/page_token.h"

namespace pando::api {
namespace {

// For responses that depend on the reply only.
constexpr auto kPlain = [](const model::Reply& reply, auto* out) { ToProto(reply, out); };

}  // namespace

TreeService::TreeService(ServerState* server) : Service(server) {
  Add(MethodOf("TreeService/Create"), &TreeService::Create);
  Add(MethodOf("TreeService/Get"), &TreeService::Get);
  Add(MethodOf("TreeService/Set"), &TreeService::Set);
  Add(MethodOf("TreeService/Delete"), &TreeService::Delete);
  Add(MethodOf("TreeService/List"), &TreeService::List);
  Add(MethodOf("TreeService/Walk"), &TreeService::Walk);
  Add(MethodOf("TreeService/GetAcl"), &TreeService::GetAcl);
  Add(MethodOf("TreeService/SetAcl"), &TreeService::SetAcl);
  Add(MethodOf("TreeService/Transact"), &TreeService::Transact);
  Add(MethodOf("TreeService/Watch"), &TreeService::Watch);
  Add(MethodOf("TreeService/WatchMany"), &TreeService::WatchMany);
  Add(MethodOf("TreeService/Sync"), &TreeService::Sync);
  Add(MethodOf("TreeService/WhoAmI"), &TreeService::WhoAmI);
  Add(MethodOf("TreeService/Pipeline"), &TreeService::Pipeline);
}

std::shared_ptr<Reactor> TreeService::Create(CallContext* context, const v1::CreateRequest* request,
                                             v1::CreateResponse* response) {
  return StartCommand<model::Create>(
      Call(server_, MethodOf("TreeService/Create"), *context, request), *request, response, kPlain);
}

std::shared_ptr<Reactor> TreeService::Get(CallContext* context, const v1::GetRequest* request,
                                          v1::GetResponse* response) {
  return StartQuery<model::Get>(Call(server_, MethodOf("TreeService/Get"), *context, request),
                                *request, response, kPlain);
}

std::shared_ptr<Reactor> TreeService::Set(CallContext* context, const v1::SetRequest* request,
                                          v1::SetResponse* response) {
  return StartCommand<model::Set>(Call(server_, MethodOf("TreeService/Set"), *context, request),
                                  *request, response, kPlain);
}

std::shared_ptr<Reactor> TreeService::Delete(CallContext* context, const v1::DeleteRequest* request,
                                             v1::DeleteResponse* response) {
  return StartCommand<model::Delete>(
      Call(server_, MethodOf("TreeService/Delete"), *context, request), *request, response, kPlain);
}

std::shared_ptr<Reactor> TreeService::List(CallContext* context, const v1::ListRequest* request,
                                           v1::ListResponse* response) {
  return StartQuery<model::List>(
      Call(server_, MethodOf("TreeService/List"), *context, request), *request, response,
      [list = codec::ListOf(request->path(), request->prefix())](
          const model::Reply& reply, v1::ListResponse* out) { ToProto(reply, list, out); });
}

std::shared_ptr<Reactor> TreeService::GetAcl(CallContext* context, const v1::GetAclRequest* request,
                                             v1::GetAclResponse* response) {
  return StartQuery<model::GetAcl>(Call(server_, MethodOf("TreeService/GetAcl"), *context, request),
                                   *request, response, kPlain);
}

std::shared_ptr<Reactor> TreeService::SetAcl(CallContext* context, const v1::SetAclRequest* request,
                                             v1::SetAclResponse* response) {
  return StartCommand<model::SetAcl>(
      Call(server_, MethodOf("TreeService/SetAcl"), *context, request), *request, response, kPlain);
}

std::shared_ptr<Reactor> TreeService::Transact(CallContext* context,
                                               const v1::TransactRequest* request,
                                               v1::TransactResponse* response) {
  return StartCommand<model::Transaction>(
      Call(server_, MethodOf("TreeService/Transact"), *context, request), *request, response,
      [shape = ShapeOf(*request)](const model::Reply& reply, v1::TransactResponse* out) {
        ToProto(reply, shape, out);
      });
}

std::shared_ptr<Reactor> TreeService::Sync(CallContext* context, const v1::SyncRequest* request,
                                           v1::SyncResponse* response) {
  return StartQuery<model::GetRevision>(
      Call(server_, MethodOf("TreeService/Sync"), *context, request), *request, response,
      [](const model::Reply&, v1::SyncResponse*) {});
}

std::shared_ptr<Reactor> TreeService::WhoAmI(CallContext* context, const v1::WhoAmIRequest* request,
                                             v1::WhoAmIResponse* response) {
  const Call call(server_, MethodOf("TreeService/WhoAmI"), *context, request);
  Caller caller;
  const model::Error error = call.Authorize(request->header(), &caller);
  if (!error.ok()) return UnaryCall::Fail(call, error);
  const bool administrator = server_->options().access.IsAdministrator(caller.identities);
  const auto write = [identities = caller.identities, administrator](const model::Reply&,
                                                                     v1::WhoAmIResponse* out) {
    for (const model::Identity& identity : identities) ToProto(identity, out->add_identities());
    out->set_administrator(administrator);
  };
  return UnaryCall::Post(call, MakeQuery(caller, call.Deadline(), model::GetRevision{}),
                         MakeResponseWriter(server_, response, write));
}

std::shared_ptr<Reactor> TreeService::Walk(CallContext* context, const v1::WalkRequest* request) {
  return WalkCall::Start(server_, *context, *request);
}

std::shared_ptr<Reactor> TreeService::Watch(CallContext* context, Buffer* request) {
  return WatchCall::Start(server_, *context, request);
}

std::shared_ptr<Reactor> TreeService::WatchMany(CallContext* context) {
  return WatchManyCall::Start(server_, context);
}

std::shared_ptr<Reactor> TreeService::Pipeline(CallContext* context) {
  return PipelineCall::Start(server_, context);
}

}  // namespace pando::api
