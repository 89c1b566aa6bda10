#include <string>
#include <utility>

#include "api/backup.h"
#include "api/errors.h"
#include "api/service.h"
#include "api/translate_cluster.h"
#include "api/trust_calls.h"

namespace pando::api {
namespace {

template <class Out>
model::Error ForwardToCluster(UnaryCall* call, io::Request request, Out* out) {
  return call->Forward(std::move(request),
                       [out](const model::Reply& reply) { ToProto(reply, out); });
}

// The header's consistency and revision are ignored, because status must be available without a
// leader, too.
model::Error GetStatus(UnaryCall* call, const v1::StatusRequest&, v1::StatusResponse* out) {
  return ForwardToCluster(call, {.deadline = call->deadline(), .body = io::GetStatus{}}, out);
}

model::Error ListMembers(UnaryCall* call, const v1::ListMembersRequest&,
                         v1::ListMembersResponse* out) {
  return ForwardToCluster(call, call->ReadOf(io::GetMembers{}), out);
}

model::Error GetDigest(UnaryCall* call, const v1::DigestRequest&, v1::DigestResponse* out) {
  return ForwardToCluster(call, call->ReadOf(io::GetDigest{}), out);
}

// Serves a request that the leader executes. Any server accepts it.
template <class In, class Out>
model::Error Administer(UnaryCall* call, const In& in, Out* out) {
  io::Administer administer;
  PANDO_RETURN_IF_INVALID(FromProto(in, &administer.operation));
  return ForwardToCluster(call, {.deadline = call->deadline(), .body = std::move(administer)}, out);
}

model::Error FinalizeMove(UnaryCall* call, const v1::FinalizeMoveRequest& in,
                          v1::FinalizeMoveResponse*) {
  call->caller().ForgetHeader();
  return call->Forward(call->CommandOf(model::FinalizeMove{in.enforce_quotas()}));
}

// The core chooses the version.
model::Error FinalizeUpgrade(UnaryCall* call, const v1::FinalizeUpgradeRequest&,
                             v1::FinalizeUpgradeResponse*) {
  call->caller().ForgetHeader();
  return call->Forward(call->CommandOf(model::SetMachineVersion{}));
}

model::Error Bootstrap(UnaryCall* call, const v1::BootstrapRequest&, v1::BootstrapResponse* out) {
  return ForwardToCluster(call, {.deadline = call->deadline(), .body = io::Bootstrap{}}, out);
}

// Serves one of the steps of a restore or a recovery, which this server executes itself.
template <class Body, class In, class Out>
model::Error TakeSuccessionStep(UnaryCall* call, const In& in, Out*) {
  Body body;
  PANDO_RETURN_IF_INVALID(FromProto(in, &body));
  return call->Forward({.deadline = call->deadline(), .body = std::move(body)});
}

model::Error UploadBackup(UnaryCall* call, const v1::UploadBackupRequest& in,
                          v1::UploadBackupResponse*) {
  const auto& store = call->server()->options().store_upload;
  if (in.upload_id() == 0 || in.offset() < 0)
    return InvalidArgument("upload_id must be set, and offset must not be negative");
  if (!store) return InvalidArgument("this server has no place for a backup");
  const absl::Status stored = store(in.upload_id(), static_cast<uint64_t>(in.offset()), in.chunk());
  // The core supplies the revision for the response's header.
  if (stored.ok()) return call->Forward({.deadline = call->deadline(), .body = io::GetStatus{}});
  return {.reason = absl::IsResourceExhausted(stored) ? model::Reason::kNoSpace
                                                      : model::Reason::kInvalidArgument,
          .detail = static_cast<std::string>(stored.message())};
}

}  // namespace

void AddClusterService(ServerState* server) {
  AddUnary(server, MethodOf("ClusterService/Status"), GetStatus);
  AddUnary(server, MethodOf("ClusterService/ListMembers"), ListMembers);
  AddUnary(server, MethodOf("ClusterService/AddMember"),
           &Administer<v1::AddMemberRequest, v1::AddMemberResponse>);
  AddUnary(server, MethodOf("ClusterService/PromoteMember"),
           &Administer<v1::PromoteMemberRequest, v1::PromoteMemberResponse>);
  AddUnary(server, MethodOf("ClusterService/RemoveMember"),
           &Administer<v1::RemoveMemberRequest, v1::RemoveMemberResponse>);
  AddUnary(server, MethodOf("ClusterService/TransferLeadership"),
           &Administer<v1::TransferLeadershipRequest, v1::TransferLeadershipResponse>);
  AddResponseStream(server, MethodOf("ClusterService/Snapshot"), &BackupCall::Serve);
  AddUnary(server, MethodOf("ClusterService/Digest"), GetDigest);
  AddUnary(server, MethodOf("ClusterService/FinalizeMove"), FinalizeMove);
  AddUnary(server, MethodOf("ClusterService/Bootstrap"), Bootstrap);
  AddUnary(
      server, MethodOf("ClusterService/RecoverQuorum"),
      &TakeSuccessionStep<io::RecoverQuorum, v1::RecoverQuorumRequest, v1::RecoverQuorumResponse>);
  AddUnary(server, MethodOf("ClusterService/FinalizeUpgrade"), FinalizeUpgrade);
  AddUnary(server, MethodOf("ClusterService/UploadBackup"), UploadBackup);
  AddUnary(server, MethodOf("ClusterService/Restore"),
           &TakeSuccessionStep<io::Restore, v1::RestoreRequest, v1::RestoreResponse>);
  AddUnary(server, MethodOf("ClusterService/FinishSuccessor"),
           &TakeSuccessionStep<io::FinishSuccessor, v1::FinishSuccessorRequest,
                               v1::FinishSuccessorResponse>);
  AddUnary(server, MethodOf("ClusterService/FollowSuccessor"),
           &TakeSuccessionStep<io::FollowSuccessor, v1::FollowSuccessorRequest,
                               v1::FollowSuccessorResponse>);
  AddUnary(server, MethodOf("ClusterService/DescribeServer"), DescribeServer);
  AddUnary(server, MethodOf("ClusterService/Withdraw"), Withdraw);
}

}  // namespace pando::api
