#include <algorithm>
#include <utility>

#include "api/pipeline.h"
#include "api/service.h"
#include "api/to_proto.h"
#include "api/tree_response.h"
#include "api/walk.h"
#include "api/watch.h"
#include "api/watch_many.h"

namespace pando::api {
namespace {

using TreeOperation = v1::PipelineOperation;

// Serves one operation on the tree. Its response is encoded as that of a Pipeline is.
class OperationCall : public UnaryCall {
 public:
  using UnaryCall::UnaryCall;

  // The request `In` becomes the command or query `Body`.
  template <class Body, class In>
  model::Error Serve(const In& in, TreeOperation::OperationCase operation) {
    io::Request request;
    PANDO_RETURN_IF_INVALID(
        FromProtoWithin(server_->options().value_bytes_max, in, EmplaceBody<Body>(&request)));
    FillIn(*server_, caller_, deadline(), &request);
    if (operation == TreeOperation::kSync) request.consistency = io::Consistency::kLinearizable;
    shape_.operation = operation;
    if constexpr (requires { ShapeOf(in); }) shape_ = ShapeOf(in);
    return Forward(std::move(request));
  }

 private:
  void Answer(const io::Completion& done) override {
    constexpr size_t kUsualBytes = 256;
    v1::ResponseHeader header;
    WriteHeader(done.reply.revision, done.stream_revision, &header);
    base::Rope bytes;
    bytes.text()->reserve(kUsualBytes +
                          std::min(model::BytesOf(done.reply), base::kSharedBytesMin));
    AppendHeader(header, &bytes);
    AppendResponse(done.reply, shape_, root(), &bytes);
    EndWithResponse(RopeToBuffer({}, &bytes));
  }

  Shape shape_;
};

template <class In, class Body>
void AddOperation(ServerState* server, const Method& method,
                  TreeOperation::OperationCase operation) {
  AddMethod<OperationCall, In>(
      server, method, Route::Kind::kUnary,
      [operation](OperationCall* call, const In& in) { return call->Serve<Body>(in, operation); });
}

model::Error WhoAmI(UnaryCall* call, const v1::WhoAmIRequest&, v1::WhoAmIResponse* out) {
  const model::Identities& identities = call->caller().identities;
  for (const model::Identity& identity : identities) ToProto(identity, out->add_identities());
  out->set_administrator(call->server()->options().access.IsAdministrator(identities));
  // The answer does not depend on the tree, and operators need it from a server that is cut off.
  io::Consistency& consistency = call->caller().header.consistency;
  if (consistency == io::Consistency::kWhileServing) consistency = io::Consistency::kLocal;
  return call->Forward(call->QueryOf(model::GetRevision{}));
}

}  // namespace

void AddTreeService(ServerState* server) {
  AddOperation<v1::CreateRequest, model::Create>(server, MethodOf("TreeService/Create"),
                                                 TreeOperation::kCreate);
  AddOperation<v1::GetRequest, model::Get>(server, MethodOf("TreeService/Get"),
                                           TreeOperation::kGet);
  AddOperation<v1::SetRequest, model::Set>(server, MethodOf("TreeService/Set"),
                                           TreeOperation::kSet);
  AddOperation<v1::DeleteRequest, model::Delete>(server, MethodOf("TreeService/Delete"),
                                                 TreeOperation::kDelete);
  AddOperation<v1::ListRequest, model::List>(server, MethodOf("TreeService/List"),
                                             TreeOperation::kList);
  AddOperation<v1::GetAclRequest, model::GetAcl>(server, MethodOf("TreeService/GetAcl"),
                                                 TreeOperation::kGetAcl);
  AddOperation<v1::SetAclRequest, model::SetAcl>(server, MethodOf("TreeService/SetAcl"),
                                                 TreeOperation::kSetAcl);
  AddOperation<v1::TransactRequest, model::Transaction>(server, MethodOf("TreeService/Transact"),
                                                        TreeOperation::kTransact);
  AddOperation<v1::SyncRequest, model::GetRevision>(server, MethodOf("TreeService/Sync"),
                                                    TreeOperation::kSync);
  AddUnary(server, MethodOf("TreeService/WhoAmI"), WhoAmI);
  AddResponseStream(server, MethodOf("TreeService/Walk"), &WalkCall::Serve);
  AddResponseStream(server, MethodOf("TreeService/Watch"), &WatchCall::Serve);
  AddBothStreams<WatchManyCall>(server, MethodOf("TreeService/WatchMany"));
  AddBothStreams<PipelineCall>(server, MethodOf("TreeService/Pipeline"));
}

}  // namespace pando::api
