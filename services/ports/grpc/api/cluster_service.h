// ClusterService: see protos/pando/v1/cluster.proto. Thread-safe.
#ifndef PANDO_API_CLUSTER_SERVICE_H_
#define PANDO_API_CLUSTER_SERVICE_H_

#include "api/service.h"
#include "pando/v1/cluster.pb.h"

namespace pando::api {

class ClusterService : public Service {
 public:
  explicit ClusterService(ServerState* server);

 private:
  std::shared_ptr<Reactor> Status(CallContext* context, const v1::StatusRequest* request,
                                  v1::StatusResponse* response);
  std::shared_ptr<Reactor> ListMembers(CallContext* context, const v1::ListMembersRequest* request,
                                       v1::ListMembersResponse* response);
  std::shared_ptr<Reactor> AddMember(CallContext* context, const v1::AddMemberRequest* request,
                                     v1::AddMemberResponse* response);
  std::shared_ptr<Reactor> PromoteMember(CallContext* context,
                                         const v1::PromoteMemberRequest* request,
                                         v1::PromoteMemberResponse* response);
  std::shared_ptr<Reactor> RemoveMember(CallContext* context,
                                        const v1::RemoveMemberRequest* request,
                                        v1::RemoveMemberResponse* response);
  std::shared_ptr<Reactor> TransferLeadership(CallContext* context,
                                              const v1::TransferLeadershipRequest* request,
                                              v1::TransferLeadershipResponse* response);
  std::shared_ptr<Reactor> Snapshot(CallContext* context, const v1::SnapshotRequest* request);
  std::shared_ptr<Reactor> Digest(CallContext* context, const v1::DigestRequest* request,
                                  v1::DigestResponse* response);
  std::shared_ptr<Reactor> FinalizeMove(CallContext* context,
                                        const v1::FinalizeMoveRequest* request,
                                        v1::FinalizeMoveResponse* response);
};

}  // namespace pando::api

#endif  // PANDO_API_CLUSTER_SERVICE_H_
