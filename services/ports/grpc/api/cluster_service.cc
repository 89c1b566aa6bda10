#include "api/cluster_service.h"

#include <utility>

#include "api/backup.h"
#include "api/translate_cluster.h"
#include "api/unary.h"

namespace pando::api {
namespace {

template <class Out>
std::shared_ptr<Reactor> Post(const Call& call, io::Request ask, Out* out) {
  return UnaryCall::Post(
      call, std::move(ask),
      MakeResponseWriter(call.server(), out, [](const model::Reply& reply, Out* response) {
        ToProto(reply, response);
      }));
}

// A read of `Body`, with the consistency that the header asks for.
template <class Body, class In, class Out>
std::shared_ptr<Reactor> StartRead(const Call& call, const In& in, Out* out) {
  Caller caller;
  const model::Error error = call.Authorize(in.header(), &caller);
  if (!error.ok()) return UnaryCall::Fail(call, error);
  return Post(call,
              {.min_revision = caller.header.min_revision,
               .consistency = caller.header.consistency,
               .deadline = call.Deadline(),
               .body = Body{}},
              out);
}

// A request that the leader executes. Any server accepts it.
template <class In, class Out>
std::shared_ptr<Reactor> StartOrder(const Call& call, const In& in, Out* out) {
  Caller caller;
  io::Administer administer;
  model::Error error = call.Authorize(in.header(), &caller);
  if (error.ok()) error = FromProto(in, &administer.operation);
  if (!error.ok()) return UnaryCall::Fail(call, error);
  return Post(call, {.deadline = call.Deadline(), .body = std::move(administer)}, out);
}

}  // namespace

ClusterService::ClusterService(ServerState* server) : Service(server) {
  Add(MethodOf("ClusterService/Status"), &ClusterService::Status);
  Add(MethodOf("ClusterService/ListMembers"), &ClusterService::ListMembers);
  Add(MethodOf("ClusterService/AddMember"), &ClusterService::AddMember);
  Add(MethodOf("ClusterService/PromoteMember"), &ClusterService::PromoteMember);
  Add(MethodOf("ClusterService/RemoveMember"), &ClusterService::RemoveMember);
  Add(MethodOf("ClusterService/TransferLeadership"), &ClusterService::TransferLeadership);
  Add(MethodOf("ClusterService/Snapshot"), &ClusterService::Snapshot);
  Add(MethodOf("ClusterService/Digest"), &ClusterService::Digest);
  Add(MethodOf("ClusterService/FinalizeMove"), &ClusterService::FinalizeMove);
}

std::shared_ptr<Reactor> ClusterService::Status(CallContext* context,
                                                const v1::StatusRequest* request,
                                                v1::StatusResponse* response) {
  const Call call(server_, MethodOf("ClusterService/Status"), *context, request);
  Caller caller;
  const model::Error error = call.Authorize(request->header(), &caller);
  if (!error.ok()) return UnaryCall::Fail(call, error);
  // The header's consistency and revision are ignored, because status must be available without a
  // leader, too.
  return Post(call, {.deadline = call.Deadline(), .body = io::GetStatus{}}, response);
}

std::shared_ptr<Reactor> ClusterService::ListMembers(CallContext* context,
                                                     const v1::ListMembersRequest* request,
                                                     v1::ListMembersResponse* response) {
  return StartRead<io::GetMembers>(
      Call(server_, MethodOf("ClusterService/ListMembers"), *context, request), *request, response);
}

std::shared_ptr<Reactor> ClusterService::AddMember(CallContext* context,
                                                   const v1::AddMemberRequest* request,
                                                   v1::AddMemberResponse* response) {
  return StartOrder(Call(server_, MethodOf("ClusterService/AddMember"), *context, request),
                    *request, response);
}

std::shared_ptr<Reactor> ClusterService::PromoteMember(CallContext* context,
                                                       const v1::PromoteMemberRequest* request,
                                                       v1::PromoteMemberResponse* response) {
  return StartOrder(Call(server_, MethodOf("ClusterService/PromoteMember"), *context, request),
                    *request, response);
}

std::shared_ptr<Reactor> ClusterService::RemoveMember(CallContext* context,
                                                      const v1::RemoveMemberRequest* request,
                                                      v1::RemoveMemberResponse* response) {
  return StartOrder(Call(server_, MethodOf("ClusterService/RemoveMember"), *context, request),
                    *request, response);
}

std::shared_ptr<Reactor> ClusterService::TransferLeadership(
    CallContext* context, const v1::TransferLeadershipRequest* request,
    v1::TransferLeadershipResponse* response) {
  return StartOrder(Call(server_, MethodOf("ClusterService/TransferLeadership"), *context, request),
                    *request, response);
}

std::shared_ptr<Reactor> ClusterService::Snapshot(CallContext* context,
                                                  const v1::SnapshotRequest* request) {
  return BackupCall::Start(server_, *context, *request);
}

std::shared_ptr<Reactor> ClusterService::Digest(CallContext* context,
                                                const v1::DigestRequest* request,
                                                v1::DigestResponse* response) {
  return StartRead<io::GetDigest>(
      Call(server_, MethodOf("ClusterService/Digest"), *context, request), *request, response);
}

std::shared_ptr<Reactor> ClusterService::FinalizeMove(CallContext* context,
                                                      const v1::FinalizeMoveRequest* request,
                                                      v1::FinalizeMoveResponse* response) {
  const Call call(server_, MethodOf("ClusterService/FinalizeMove"), *context, request);
  Caller caller;
  const model::Error error = call.Authorize(request->header(), &caller);
  if (!error.ok()) return UnaryCall::Fail(call, error);
  const Caller without_session{.identities = std::move(caller.identities)};
  return UnaryCall::Post(
      call,
      MakeCommand(*server_, without_session, call.Deadline(),
                  model::FinalizeMove{request->enforce_quotas()}),
      MakeResponseWriter(server_, response, [](const model::Reply&, v1::FinalizeMoveResponse*) {}));
}

}  // namespace pando::api
