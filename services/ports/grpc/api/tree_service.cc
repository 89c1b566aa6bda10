#include "api/tree_service.h"

#include <string>
#include <utility>

#include "api/identity.h"
#include "api/pipeline.h"
#include "api/to_proto.h"
#include "api/tree_response.h"
#include "api/unary.h"
#include "api/walk.h"
#include "api/watch.h"
#include "api/watch_many.h"

namespace pando::api {
namespace {

std::shared_ptr<Reactor> StartOperation(const Call& call, CallContext* context,
                                        io::Request&& request, Shape&& shape) {
  auto write = [server = call.server(), context,
                shape = std::move(shape)](const io::Completion& done) {
    constexpr size_t kUsualBytes = 256;
    v1::ResponseHeader header;
    server->WriteHeader(done.reply.revision, done.stream_revision, &header);
    std::string bytes;
    bytes.reserve(kUsualBytes + model::BytesOf(done.reply));
    AppendHeader(header, &bytes);
    AppendResponse(done.reply, shape, context->root(), &bytes);
    context->SetResponse(CopyToBuffer(bytes));
    return bytes.size();
  };
  return UnaryCall::Post(call, std::move(request), std::move(write));
}

}  // namespace

template <class In, class Body>
void TreeService::AddOperation(const Method& method, Operation::OperationCase operation) {
  AddParsed<In>(
      method, Route::Kind::kUnary, [this, &method, operation](CallContext* context, const In* in) {
        const Call call(server_, method, *context, in);
        Caller caller;
        io::Request request;
        model::Error error = call.Authorize(in->header(), &caller);
        if (!error.ok()) return UnaryCall::Fail(call, error);
        error =
            FromProtoWithin(server_->options().value_bytes_max, *in, EmplaceBody<Body>(&request));
        if (!error.ok()) return UnaryCall::Fail(call, error);
        FillIn(*server_, caller, call.Deadline(), &request);
        if (operation == Operation::kSync) request.consistency = io::Consistency::kLinearizable;
        Shape shape{.operation = operation};
        if constexpr (requires { ShapeOf(*in); }) shape = ShapeOf(*in);
        return StartOperation(call, context, std::move(request), std::move(shape));
      });
}

TreeService::TreeService(ServerState* server) : Service(server) {
  AddOperation<v1::CreateRequest, model::Create>(MethodOf("TreeService/Create"),
                                                 Operation::kCreate);
  AddOperation<v1::GetRequest, model::Get>(MethodOf("TreeService/Get"), Operation::kGet);
  AddOperation<v1::SetRequest, model::Set>(MethodOf("TreeService/Set"), Operation::kSet);
  AddOperation<v1::DeleteRequest, model::Delete>(MethodOf("TreeService/Delete"),
                                                 Operation::kDelete);
  AddOperation<v1::ListRequest, model::List>(MethodOf("TreeService/List"), Operation::kList);
  Add(MethodOf("TreeService/Walk"), &TreeService::Walk);
  AddOperation<v1::GetAclRequest, model::GetAcl>(MethodOf("TreeService/GetAcl"),
                                                 Operation::kGetAcl);
  AddOperation<v1::SetAclRequest, model::SetAcl>(MethodOf("TreeService/SetAcl"),
                                                 Operation::kSetAcl);
  AddOperation<v1::TransactRequest, model::Transaction>(MethodOf("TreeService/Transact"),
                                                        Operation::kTransact);
  Add(MethodOf("TreeService/Watch"), &TreeService::Watch);
  Add(MethodOf("TreeService/WatchMany"), &TreeService::WatchMany);
  AddOperation<v1::SyncRequest, model::GetRevision>(MethodOf("TreeService/Sync"), Operation::kSync);
  Add(MethodOf("TreeService/WhoAmI"), &TreeService::WhoAmI);
  Add(MethodOf("TreeService/Pipeline"), &TreeService::Pipeline);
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
