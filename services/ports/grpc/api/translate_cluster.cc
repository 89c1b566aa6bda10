#include "api/translate_cluster.h"

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "api/errors.h"
#include "api/from_proto.h"
#include "api/to_proto.h"
#include "base/quantity.h"
#include "model/limits.h"
#include "model/upgrade_hold.h"

namespace pando::api {
namespace {

using model::Error;

// As for the flag --id: no server could run as a member with a higher one.
constexpr int64_t kNewServerIdMax = 65'535;

// --- Requests ---------------------------------------------------------------------------------

Error Parse(int64_t in, model::ServerId* out) {
  if (in <= 0) return InvalidArgument("id must be the --id of a server, a positive number");
  *out = model::ServerId(static_cast<uint64_t>(in));
  return {};
}

Error CheckAddress(const char* field, const std::string& address) {
  if (base::ParseAddress(address).ok() && address.size() <= model::kAddressBytesMax) return {};
  return InvalidArgument(absl::StrCat("addresses.", field, " is not HOST:PORT"));
}

// Reads the fields that RestoreRequest and RecoverQuorumRequest have in common.
template <class In, class Out>
Error ParseOrder(const In& in, Out* out) {
  constexpr uint64_t kFinishWithinMsMax = 3'600'000;
  out->storage = model::StorageId(in.storage_id());
  out->above = model::Revision(static_cast<uint64_t>(in.above_revision()));
  out->finish_within_ms = static_cast<uint64_t>(in.finish_within_ms());
  if (out->above.value() > model::kRestoreRevisionMax)
    return InvalidArgument("above_revision must be from 0 to 2^62");
  if (out->finish_within_ms > kFinishWithinMsMax)
    return InvalidArgument("finish_within_ms must be from 0 to 3600000");
  return {};
}

// --- Responses --------------------------------------------------------------------------------

template <class Of>  // model::Member or model::EnsembleStatus::Member
void WriteAddresses(const Of& in, v1::ServerAddresses* out) {
  out->set_client(in.client_address);
  out->set_peer(in.peer_address);
  out->set_http(in.http_address);
  out->set_zookeeper(in.zookeeper_address);
}

void WriteMembers(const model::Membership& in,
                  google::protobuf::RepeatedPtrField<v1::Member>* out) {
  using Role = model::Member::Role;
  static_assert(static_cast<int>(Role::kVoter) == v1::MEMBER_ROLE_VOTER);
  static_assert(static_cast<int>(Role::kLearner) == v1::MEMBER_ROLE_LEARNER);
  for (const model::Member& member : in.members) {
    v1::Member* row = out->Add();
    row->set_id(Number(member.id));
    row->set_storage_id(member.storage.value());
    row->set_role(static_cast<v1::MemberRole>(member.role));
    WriteAddresses(member, row->mutable_addresses());
    // A member that holds upgrades has a mark in the place of its lowest version, which is 1.
    row->set_machine_version_min(
        model::HoldsUpgrades(member) ? 1 : static_cast<int32_t>(member.version_min));
    row->set_machine_version_max(static_cast<int32_t>(member.version_max));
    row->set_becomes_voter(member.becomes_voter);
  }
}

template <class Response>
void WriteMembers(const model::Reply& in, Response* out) {
  WriteMembers(ResultOf<model::Membership>(in), out->mutable_members());
}

void WriteServerState(const model::EnsembleStatus::Server& in, v1::ServerState* out) {
  out->set_id(Number(in.id));
  out->set_storage_id(in.storage.value());
  out->set_not_serving(in.not_serving);
  out->set_phase(PhaseName(in.phase));
  out->set_lost_data(HasLostData(in.phase));
  out->set_needs_bootstrap(in.needs_bootstrap);
  out->set_configured_cluster_id(in.configured_cluster.value());
  out->set_last_log_term(Number(in.last_log_term));
  out->set_last_log_revision(Number(in.last_log_revision));
  WriteMembers(in.known_servers, out->mutable_known_servers());
  out->set_start_id(in.start.value());
  out->set_restore_error(in.restore_error);
  out->set_has_unfinished_successor(in.has_unfinished_successor);
  out->set_rival_cluster_id(in.stopped_for.value());
  for (const model::ServerId id : in.of_other_founding) out->add_other_founding_ids(Number(id));
  out->set_longest_lease_ms(in.longest_lease_ms);
}

}  // namespace

model::Error FromProto(const v1::AddMemberRequest& in, io::AdminOperation* out) {
  model::Member member;
  if (in.id() < 1 || in.id() > kNewServerIdMax) {
    return InvalidArgument(
        absl::StrCat("id is ", in.id(), ", but a server's --id is 1 to ", kNewServerIdMax));
  }
  member.id = model::ServerId(static_cast<uint64_t>(in.id()));
  const v1::ServerAddresses& addresses = in.addresses();
  PANDO_RETURN_IF_INVALID(CheckAddress("peer", addresses.peer()));
  for (const auto& [field, address] :
       {std::pair("client", &addresses.client()), std::pair("http", &addresses.http()),
        std::pair("zookeeper", &addresses.zookeeper())}) {
    if (!address->empty()) PANDO_RETURN_IF_INVALID(CheckAddress(field, *address));
  }
  member.storage = model::StorageId(in.storage_id());
  member.role = model::Member::Role::kLearner;
  member.becomes_voter = in.becomes_voter();
  member.peer_address = addresses.peer();
  member.client_address = addresses.client();
  member.http_address = addresses.http();
  member.zookeeper_address = addresses.zookeeper();
  *out = io::AddMember{std::move(member)};
  return {};
}

model::Error FromProto(const v1::RestoreRequest& in, io::Restore* out) {
  if (in.upload_id() == 0) return InvalidArgument("upload_id must be set");
  PANDO_RETURN_IF_INVALID(ParseOrder(in, out));
  if (static_cast<size_t>(in.additional_members_size()) > model::kMembersMax) {
    return InvalidArgument(
        absl::StrCat("an ensemble has at most ", model::kMembersMax, " members"));
  }
  out->upload = in.upload_id();
  for (const v1::Member& member : in.additional_members()) {
    v1::AddMemberRequest add;
    add.set_id(member.id());
    *add.mutable_addresses() = member.addresses();
    add.set_becomes_voter(member.role() == v1::MEMBER_ROLE_VOTER || member.becomes_voter());
    io::AdminOperation parsed;
    PANDO_RETURN_IF_INVALID(FromProto(add, &parsed));
    out->additional_members.push_back(std::get<io::AddMember>(parsed).member);
  }
  return {};
}

model::Error FromProto(const v1::RecoverQuorumRequest& in, io::RecoverQuorum* out) {
  return ParseOrder(in, out);
}

model::Error FromProto(const v1::FinishSuccessorRequest& in, io::FinishSuccessor* out) {
  if (in.successor_id() == 0) return InvalidArgument("successor_id must be set");
  if (in.last_log_term() < 0 || in.last_log_revision() < 0)
    return InvalidArgument("last_log_term and last_log_revision must not be negative");
  if (static_cast<size_t>(in.replaced_storage_ids_size()) > model::kMembersMax) {
    return InvalidArgument(
        absl::StrCat("an ensemble has at most ", model::kMembersMax, " members"));
  }
  *out = {.successor = model::ClusterId(in.successor_id()),
          .last_log = {model::Term(static_cast<uint64_t>(in.last_log_term())),
                       model::Revision(static_cast<uint64_t>(in.last_log_revision()))}};
  out->postpones = in.postpone();
  for (const uint64_t storage : in.replaced_storage_ids()) out->replaced.emplace_back(storage);
  return {};
}

model::Error FromProto(const v1::FollowSuccessorRequest& in, io::FollowSuccessor* out) {
  if (in.successor_id() == 0) return InvalidArgument("successor_id must be set");
  *out = {model::StorageId(in.storage_id()), model::ClusterId(in.successor_id()),
          model::StorageId(in.source_storage_id())};
  return {};
}

model::Error FromProto(const v1::PromoteMemberRequest& in, io::AdminOperation* out) {
  model::ServerId id;
  const Error error = Parse(in.id(), &id);
  *out = io::PromoteMember{id};
  return error;
}

model::Error FromProto(const v1::RemoveMemberRequest& in, io::AdminOperation* out) {
  model::ServerId id;
  const Error error = Parse(in.id(), &id);
  *out = io::RemoveMember{id};
  return error;
}

model::Error FromProto(const v1::TransferLeadershipRequest& in, io::AdminOperation* out) {
  model::ServerId to;  // none lets the leader choose the most up-to-date member
  if (in.id() != 0) PANDO_RETURN_IF_INVALID(Parse(in.id(), &to));
  *out = io::TransferLeadership{to};
  return {};
}

void ToProto(const model::Reply& in, v1::StatusResponse* out) {
  using Role = model::EnsembleStatus::Role;
  static_assert(static_cast<int>(Role::kLeader) == v1::SERVER_ROLE_LEADER);
  static_assert(static_cast<int>(Role::kFollower) == v1::SERVER_ROLE_FOLLOWER);
  static_assert(static_cast<int>(Role::kLearner) == v1::SERVER_ROLE_LEARNER);
  static_assert(static_cast<int>(Role::kCandidate) == v1::SERVER_ROLE_CANDIDATE);
  using model::Health;
  static_assert(static_cast<int>(Health::kUnknown) == v1::MEMBER_HEALTH_UNSPECIFIED);
  static_assert(static_cast<int>(Health::kHealthy) == v1::MEMBER_HEALTH_HEALTHY);
  static_assert(static_cast<int>(Health::kCatchingUp) == v1::MEMBER_HEALTH_CATCHING_UP);
  static_assert(static_cast<int>(Health::kUnreachable) == v1::MEMBER_HEALTH_UNREACHABLE);
  static_assert(static_cast<int>(Health::kLagging) == v1::MEMBER_HEALTH_LAGGING);
  static_assert(static_cast<int>(Health::kSlowDisk) == v1::MEMBER_HEALTH_SLOW_DISK);
  static_assert(static_cast<int>(Health::kDiskFull) == v1::MEMBER_HEALTH_DISK_FULL);
  const auto& status = ResultOf<model::EnsembleStatus>(in);
  out->set_leader_id(Number(status.leader));
  if (status.move) {
    v1::ZooKeeperMove* move = out->mutable_zookeeper_move();
    move->set_last_zxid(Number(status.move->last_zxid));
    move->set_reversible(status.move->reversible);
    move->set_enforces_quotas(status.move->quotas != model::Move::Quotas::kNone);
  }
  for (const model::HighSequence& node : status.high_sequences) {
    v1::HighSequence* row = out->add_high_sequences();
    row->set_path(node.path);
    row->set_next_sequence(node.next);
  }
  for (const model::EnsembleStatus::Member& member : status.members) {
    v1::MemberStatus* row = out->add_members();
    row->set_id(Number(member.id));
    row->set_role(static_cast<v1::ServerRole>(member.role));
    row->set_term(Number(member.term));
    row->set_applied_revision(Number(member.applied));
    row->set_lag(static_cast<int64_t>(member.lag));
    row->set_disk_bytes(static_cast<int64_t>(member.disk_bytes));
    row->set_version(member.version);
    row->set_reachable(member.reachable);
    row->set_health(static_cast<v1::MemberHealth>(member.health));
    row->set_lost_data(member.lost_data);
    row->set_rejoined_ago_ms(member.rejoined_ago_ms);
    row->set_tree_bytes(static_cast<int64_t>(member.tree_bytes));
    row->set_tree_bytes_max(static_cast<int64_t>(member.tree_bytes_max));
    WriteAddresses(member, row->mutable_addresses());
  }
  if (status.server.id) WriteServerState(status.server, out->mutable_server());
}

void ToProto(const model::Reply& in, v1::ListMembersResponse* out) { WriteMembers(in, out); }
void ToProto(const model::Reply& in, v1::AddMemberResponse* out) { WriteMembers(in, out); }
void ToProto(const model::Reply& in, v1::PromoteMemberResponse* out) { WriteMembers(in, out); }
void ToProto(const model::Reply& in, v1::RemoveMemberResponse* out) { WriteMembers(in, out); }
void ToProto(const model::Reply& in, v1::BootstrapResponse* out) { WriteMembers(in, out); }

void ToProto(const model::Reply& in, v1::TransferLeadershipResponse* out) {
  out->set_leader_id(Number(ResultOf<model::EnsembleStatus>(in).leader));
}

void ToProto(const model::Reply& in, v1::DigestResponse* out) {
  const auto& digest = ResultOf<model::DigestResult>(in);
  out->set_revision(Number(digest.revision));
  out->set_digest(digest.digest);
}

}  // namespace pando::api
