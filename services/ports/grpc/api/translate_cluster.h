// TranslateCluster: converts the messages of ClusterService to the model and back. See
// api/from_proto.h and api/to_proto.h.
#ifndef PANDO_API_TRANSLATE_CLUSTER_H_
#define PANDO_API_TRANSLATE_CLUSTER_H_

#include "io/client.h"
#include "model/reply.h"
#include "pando/v1/cluster.pb.h"

namespace pando::api {

// These convert the steps of a restore or a recovery.
[[nodiscard]] model::Error FromProto(const v1::RestoreRequest& in, io::Restore* out);
[[nodiscard]] model::Error FromProto(const v1::RecoverQuorumRequest& in, io::RecoverQuorum* out);
[[nodiscard]] model::Error FromProto(const v1::FinishSuccessorRequest& in,
                                     io::FinishSuccessor* out);
[[nodiscard]] model::Error FromProto(const v1::FollowSuccessorRequest& in,
                                     io::FollowSuccessor* out);

// Converts operations for the leader. Rejects impossible ids and malformed addresses; the leader
// checks what depends on the membership.
[[nodiscard]] model::Error FromProto(const v1::AddMemberRequest& in, io::AdminOperation* out);
[[nodiscard]] model::Error FromProto(const v1::PromoteMemberRequest& in, io::AdminOperation* out);
[[nodiscard]] model::Error FromProto(const v1::RemoveMemberRequest& in, io::AdminOperation* out);
[[nodiscard]] model::Error FromProto(const v1::TransferLeadershipRequest& in,
                                     io::AdminOperation* out);

void ToProto(const model::Reply& in, v1::StatusResponse* out);
void ToProto(const model::Reply& in, v1::ListMembersResponse* out);
void ToProto(const model::Reply& in, v1::AddMemberResponse* out);
void ToProto(const model::Reply& in, v1::PromoteMemberResponse* out);
void ToProto(const model::Reply& in, v1::RemoveMemberResponse* out);
void ToProto(const model::Reply& in, v1::TransferLeadershipResponse* out);
void ToProto(const model::Reply& in, v1::DigestResponse* out);
void ToProto(const model::Reply& in, v1::BootstrapResponse* out);

}  // namespace pando::api

#endif  // PANDO_API_TRANSLATE_CLUSTER_H_
