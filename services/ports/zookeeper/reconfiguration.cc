#include "zookeeper/reconfiguration.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/permission.h"
#include "base/check.h"
#include "base/host_name.h"
#include "model/config_text.h"
#include "model/limits.h"
#include "model/zookeeper.h"
#include "zookeeper/errors.h"

namespace pando::zookeeper {
namespace {

using jute::ErrorCode;
using model::Member;
using model::ServerId;
using NewRole = io::ChangeMember::Role;

model::Listing ListingFrom(const ListedServer& listed) {
  model::Listing listing{.peer_address = listed.peer_address,
                         .election_port = listed.election_port};
  if (!listed.client_port.empty()) {
    const std::string host = listed.client_host.empty() ? "0.0.0.0" : listed.client_host;
    listing.zookeeper_address = absl::StrCat(host, ":", listed.client_port);
  }
  return listing;
}

Member NewLearner(const ListedServer& listed) {
  Member member;
  member.id = listed.id;
  member.role = Member::Role::kLearner;
  member.becomes_voter = listed.votes;
  member.listing = ListingFrom(listed);
  member.peer_address = member.listing.peer_address;
  member.zookeeper_address = member.listing.zookeeper_address;
  return member;
}

// ZooKeeper's "connected and synced". A follower may not know the leader's verdict yet.
bool IsSynced(const model::EnsembleStatus& status, ServerId id) {
  return std::any_of(status.members.begin(), status.members.end(), [&](const auto& row) {
    if (row.id != id) return false;
    return row.health == model::Health::kUnknown ? row.reachable
                                                 : row.health == model::Health::kHealthy;
  });
}

bool IsParticipant(const Member& member) {
  return member.role == Member::Role::kVoter || member.becomes_voter;
}

// Returns the members to remove, in the order of their removal.
std::vector<ServerId> Leaving(const WantedServers& wanted, const model::Membership& now,
                              ServerId leader, ServerId self) {
  std::vector<ServerId> leaving;
  for (const Member& member : now.members) {
    const bool named = wanted.whole || std::find(wanted.leaving.begin(), wanted.leaving.end(),
                                                 member.id) != wanted.leaving.end();
    const bool stays =
        std::any_of(wanted.joining.begin(), wanted.joining.end(),
                    [&](const ListedServer& listed) { return listed.id == member.id; });
    if (named && !stays) leaving.push_back(member.id);
  }
  const auto last = [&](ServerId id) { return id == self ? 2 : id == leader ? 1 : 0; };
  std::stable_sort(leaving.begin(), leaving.end(),
                   [&](ServerId a, ServerId b) { return last(a) < last(b); });
  return leaving;
}

// A synced learner gets its vote at once, because later changes of the same reconfig may need it.
NewRole RoleChange(const Member& member, bool wants_vote, bool synced) {
  if (!wants_vote) return IsParticipant(member) ? NewRole::kLearner : NewRole::kUnchanged;
  if (member.role == Member::Role::kVoter) return NewRole::kUnchanged;
  if (synced) return NewRole::kVoter;
  return member.becomes_voter ? NewRole::kUnchanged : NewRole::kBecomesVoter;
}

// Plans the change for one listed server, if it needs any, and applies it to `*next`.
void PlanOne(const ListedServer& listed, const model::EnsembleStatus& status,
             model::Membership* next, std::vector<io::AdminOperation>* operations) {
  Member* member = next->Find(listed.id);
  if (member == nullptr) {
    // A server joins as a learner first: it must show the state of its disk before it may vote.
    operations->emplace_back(io::AddMember{NewLearner(listed)});
    next->members.push_back(NewLearner(listed));
    return;
  }
  io::ChangeMember change{.id = listed.id,
                          .role = RoleChange(*member, listed.votes, IsSynced(status, listed.id))};
  if (ListingFrom(listed) != model::ListingOf(*member)) change.listing = ListingFrom(listed);
  if (change.role != NewRole::kUnchanged || !change.listing.empty())
    operations->emplace_back(change);
  member->peer_address = listed.peer_address;
  if (change.role == NewRole::kUnchanged) return;
  member->role = change.role == NewRole::kVoter ? Member::Role::kVoter : Member::Role::kLearner;
  member->becomes_voter = change.role == NewRole::kBecomesVoter;
}

// Votes are given before others are taken, so that there are never fewer than at the end.
int StageOf(const io::AdminOperation& operation) {
  const auto* change = std::get_if<io::ChangeMember>(&operation);
  return change == nullptr ? 0 : change->role == NewRole::kLearner ? 2 : 1;
}

bool SharesAnAddress(const model::Membership& members) {
  std::set<std::string> addresses;
  for (const Member& member : members.members) {
    if (!addresses.insert(base::CanonicalAddress(member.peer_address)).second) return true;
  }
  return false;
}

// As in ZooKeeper, a majority of the participants must be synced, and those that do not run yet
// count against it. The synced ones are then a majority of the voters, too.
ErrorCode CheckParticipants(const model::Membership& next, const model::EnsembleStatus& status) {
  size_t participants = 0;
  size_t synced = 0;
  for (const Member& member : next.members) {
    participants += IsParticipant(member);
    synced += member.role == Member::Role::kVoter && IsSynced(status, member.id);
  }
  if (participants == 0 || participants > model::kVotersMax) return ErrorCode::kBadArguments;
  return synced > participants / 2 ? ErrorCode::kOk : ErrorCode::kNewConfigNoQuorum;
}

}  // namespace

ErrorCode PlanChanges(const WantedServers& wanted, const model::Membership& now,
                      const model::EnsembleStatus& status, ServerId self,
                      std::vector<io::AdminOperation>* operations) {
  model::Membership next = now;
  const std::vector<ServerId> leaving = Leaving(wanted, now, status.leader, self);
  std::erase_if(next.members, [&](const Member& member) {
    return std::find(leaving.begin(), leaving.end(), member.id) != leaving.end();
  });
  for (const ListedServer& listed : wanted.joining) PlanOne(listed, status, &next, operations);
  if (SharesAnAddress(next)) return ErrorCode::kBadArguments;
  const ErrorCode error = CheckParticipants(next, status);
  if (error != ErrorCode::kOk) return error;
  std::stable_sort(operations->begin(), operations->end(),
                   [](const auto& a, const auto& b) { return StageOf(a) < StageOf(b); });
  for (const ServerId id : leaving) operations->emplace_back(io::RemoveMember{id});
  if (operations->empty()) operations->emplace_back(io::ChangeMember{.id = self});
  return ErrorCode::kOk;
}

Reconfiguration::Reconfiguration(jute::Reconfig request, std::vector<model::Identity> identities,
                                 ServerId self)
    : request_(std::move(request)), identities_(std::move(identities)), self_(self) {}

std::optional<Reconfiguration::RequestBody> Reconfiguration::Next() const {
  const auto query = [](model::QueryBody body) {
    return model::Query{.identities = {acl::kSuper}, .session = {}, .body = std::move(body)};
  };
  switch (step_) {
    case Step::kConfig:
    case Step::kResult:
      return query(model::Get{model::kConfigPath});
    case Step::kAcl:
      return query(model::GetAcl{model::kConfigPath});
    case Step::kMembers:
      return io::GetMembers{};
    case Step::kStatus:
      return io::GetStatus{};
    case Step::kOperations: {
      // Only the first change depends on the version that the client gave. Later ones would fail
      // because of those before them.
      const bool first = done_ == 0 && request_.config_id != -1;
      return io::Administer{operations_[done_],
                            first ? config_.modify_revision : model::Revision()};
    }
    case Step::kEnded:
      break;
  }
  return std::nullopt;
}

void Reconfiguration::Take(model::Reply& reply) {
  if (!reply.ok()) {
    // A learner that has not caught up cannot be part of a quorum yet.
    const bool behind = step_ == Step::kOperations && reply.error.reason == model::Reason::kBehind;
    return End(behind ? ErrorCode::kNewConfigNoQuorum : CodeOf(reply.error.reason));
  }
  switch (step_) {
    case Step::kConfig: {
      config_ = std::get<model::OperationResult>(reply.result).stat;
      const int64_t wanted = request_.config_id;
      const bool same =
          wanted == -1 || wanted == static_cast<int64_t>(config_.modify_revision.value());
      if (!same) return End(ErrorCode::kBadVersion);
      step_ = Step::kAcl;
      return;
    }
    case Step::kAcl:
      acl_ = std::get<model::AclResult>(reply.result).acl;
      step_ = Step::kMembers;
      return;
    case Step::kMembers:
      members_ = std::get<model::Membership>(reply.result);
      step_ = Step::kStatus;
      return;
    case Step::kStatus:
      return Check(std::get<model::EnsembleStatus>(reply.result));
    case Step::kOperations:
      if (++done_ < operations_.size()) return;
      step_ = Step::kResult;
      if (std::get<model::Membership>(reply.result).Find(self_) == nullptr) EndAsRemoved(reply);
      return;
    case Step::kResult:
      return End(ErrorCode::kOk);
    case Step::kEnded:
      break;
  }
  CHECK(false);  // a reconfig that has ended asks nothing
}

// Only what the request itself shows is checked before the permission: kazoo relies on that order.
void Reconfiguration::Check(const model::EnsembleStatus& status) {
  WantedServers wanted;
  ErrorCode error = ParseWanted(request_, &wanted);
  const bool well_formed = error == ErrorCode::kOk || error == ErrorCode::kUnimplemented;
  if (well_formed && !acl::Allows(acl_, model::kWrite, identities_)) error = ErrorCode::kNoAuth;
  if (error == ErrorCode::kOk) error = PlanChanges(wanted, members_, status, self_, &operations_);
  if (error != ErrorCode::kOk) return End(error);
  step_ = Step::kOperations;
}

// A removed server never applies its removal, so it cannot read the new configuration.
void Reconfiguration::EndAsRemoved(model::Reply& reply) {
  const std::string text =
      model::ConfigText(std::get<model::Membership>(reply.result), reply.revision);
  model::OperationResult result;
  result.stat = config_;
  result.stat.modify_revision = reply.revision;
  result.stat.version += static_cast<int64_t>(done_);
  result.stat.data_length = static_cast<int64_t>(text.size());
  result.data = text;
  reply.result = std::move(result);
  End(ErrorCode::kOk);
}

void Reconfiguration::End(ErrorCode error) {
  step_ = Step::kEnded;
  error_ = error;
}

}  // namespace pando::zookeeper
