#include "replica/founding.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/host_name.h"
#include "model/mutant.h"

namespace pando::replica {
namespace {

// Servers that are started together have met by then.
constexpr base::Duration kFormingPatience = std::chrono::seconds(3);
// Servers call a member that is down more often than this (peer::Options::backoff_max).
constexpr base::Duration kLoneFounderWait = std::chrono::milliseconds(400);

}  // namespace

// The membership has another storage id for this founding member, so its data was lost: it must
// neither stand nor vote.
void Founding::CheckOwnPlace() {
  const model::Member* self = ctx_.raft.membership().Find(ctx_.options.id);
  const bool founder = !ctx_.options.initial_membership.members.empty();
  if (self == nullptr || !self->storage || self->storage == ctx_.options.storage) return;
  if (founder || ctx_.options.self_repair) OnDataLost("the ensemble");
}

void Founding::CheckRejoined() {
  if (ctx_.state.lent()) return;
  // The log of a restored ensemble may have no membership until that changes.
  const model::Membership& applied = ctx_.state.machine().membership();
  const bool only_initial = applied.members.empty() && ctx_.state.cluster();
  const model::Member* self =
      (only_initial ? ctx_.raft.membership() : applied).Find(ctx_.options.id);
  const bool has_place = self != nullptr && self->storage == ctx_.options.storage;
  const bool early = Is(model::Mutant::kRepairEndsEarly) && ctx_.Follows();
  if ((!has_place || self->becomes_voter) && !early) return;
  rejoining_ = false;
  if (std::exchange(ctx_.lost_data, false)) {
    ctx_.LogEvent("this server has its data and its place in the ensemble back");
  }
}

base::Instant Founding::next_deadline() const {
  const base::Instant due = ctx_.started + kLoneFounderWait;
  return ctx_.forming && ctx_.now < due ? due : base::kNever;
}

// If the leader's first heartbeat comes before any reply to its announcement, a founder without
// data gets neither a reply nor a membership.
void Founding::OnRefused(const io::PeerRefused& refused) {
  const bool unplaced =
      !ctx_.options.initial_membership.members.empty() && ctx_.raft.membership().members.empty();
  if (unplaced && refused.refusal == io::Refusal::kWrongStorage && ctx_.Follows() &&
      refused.peer == ctx_.raft.leader()) {
    OnDataLost("the leader");
  }
}

void Founding::OnDataLost(const std::string& witness) {
  const std::string what =
      absl::StrCat(witness, " knows server ", ctx_.options.id.value(),
                   " with another data directory, so the data of this one is gone: ");
  if (!ctx_.options.self_repair) {
    return ctx_.Stop(
        base::ExitStatus::kWrongData,
        what + "check --data-dir, or remove the member and start this server with --join");
  }
  if (!rejoining_ || std::exchange(ctx_.lost_data, true)) return;
  ctx_.Warn(what + "it gets the data back from the others, once they have a leader");
}

// The flags for the first start stay in the configuration, and mean nothing later. That is worth a
// warning only if they describe another ensemble.
void Founding::WarnOfIgnoredFlags() {
  const model::Membership& members = ctx_.raft.membership();
  if (members.members.empty()) return;
  const auto is_member = [&](const model::Member& listed) {
    const model::Member* member = members.Find(listed.id);
    return listed.id == ctx_.options.id ||
           (member != nullptr && base::SameAddress(member->peer_address, listed.peer_address));
  };
  const std::string ignored = absl::StrCat(
      " is ignored, because the data directory already belongs to the ensemble ", ListText(members),
      ". Change its members with `pando member`, or start with an empty directory");
  const model::Membership& initial = ctx_.options.initial_membership;
  if (!std::all_of(initial.members.begin(), initial.members.end(), is_member)) {
    ctx_.Warn(absl::StrCat("--initial-cluster ", ListText(initial), ignored));
  }
  if (!ctx_.options.join_addresses.empty() && members.members.size() == 1) {
    ctx_.Warn(absl::StrCat("--join", ignored));
  }
}

void Founding::RemindMissingFounders() {
  // Members that have not replied may have had no channel to do so.
  for (const model::ServerId id : ctx_.forming->Missing()) Announce(id);
  if (ctx_.now >= ctx_.started + kFormingPatience) ctx_.Warn(ctx_.NotServing().detail);
}

void Founding::WarnOfOtherList(model::ServerId other, const model::Membership& list) {
  ctx_.Warn(
      absl::StrCat("the lists of members differ: server ", other.value(), " has ", ListText(list),
                   ", and this server has ", ListText(ctx_.KnownMembers()),
                   ". Correct --initial-cluster on the server that is wrong, and restart it"));
}

void Founding::Announce(model::ServerId to) { ctx_.Enqueue(to, ctx_.forming->Announcement()); }

// A server with another list gets no reply, because nobody knows which of the two is right, and a
// reply that it is not recorded stops it.
void Founding::On(const io::PeerHello& from, const io::Announce& announce) {
  if (!ctx_.forming) {
    // A joining server has no membership yet and knows nobody.
    if (ctx_.raft.membership().members.empty() || !announce.storage) return;
    if (ctx_.raft.membership().Find(from.id) == nullptr) {
      WarnOfOtherList(from.id, announce.initial);
      // Without a storage, it only shows the list.
      ctx_.Enqueue(from.id, io::Announce{.initial = ctx_.raft.membership()});
    } else {
      ctx_.Enqueue(from.id,
                   io::AnnounceReply{.storage = announce.storage, .recorded = ctx_.IsMember(from)});
    }
    return;
  }
  raft::AppendId after;
  if (ctx_.forming->OnAnnounce(from.id, announce)) {
    after = ctx_.raft.PersistFormation(ctx_.now, ctx_.forming->state());
  }
  if (ctx_.forming->Disagrees(from.id)) return WarnOfOtherList(from.id, announce.initial);
  const io::AnnounceReply reply = ctx_.forming->ReplyTo(from.id, announce);
  if (after || !answering_.empty()) {
    answering_.push_back({after ? after : answering_.back().after, from.id, reply});
  } else {
    ctx_.Enqueue(from.id, reply);
  }
  FormIfComplete();
}

void Founding::On(const io::PeerHello& from, const io::AnnounceReply& reply) {
  if (!ctx_.forming || reply.storage != ctx_.options.storage) return;
  if (!reply.recorded) {
    // The first release replies so to another list, too.
    const bool counts =
        ctx_.KnownMembers().Find(from.id) != nullptr && !ctx_.forming->Disagrees(from.id);
    if (counts) OnDataLost(absl::StrCat("server ", from.id.value()));
    return;
  }
  ctx_.forming->OnRecorded(from.id);
  FormIfComplete();
}

void Founding::OnPersisted(raft::AppendId id) {
  while (!answering_.empty() && answering_.front().after <= id) {
    ctx_.Enqueue(answering_.front().to, answering_.front().reply);
    answering_.pop_front();
  }
}

void Founding::FormIfComplete() {
  if (!ctx_.forming) return;
  const model::Membership& founders = ctx_.forming->state().members;
  // A member that joined later replies to no announcement, but it calls. A restored server has
  // data.
  for (const auto& [id, channel] : peers_.channels().all()) {
    if (!ctx_.options.self_repair || !channel.hello.cluster || founders.Find(id) != nullptr ||
        ctx_.state.summary().origin != 0) {
      continue;
    }
    OnDataLost(absl::StrCat("server ", id.value(), " at ", channel.hello.self.peer_address));
    ctx_.forming.reset();
    return peers_.Invalidate();
  }
  const bool listens = founders.members.size() == 1 && ctx_.now < ctx_.started + kLoneFounderWait;
  if (listens || !ctx_.forming->Complete()) return;
  // If all servers have lost their data, those that knew better are gone.
  ctx_.lost_data = false;
  ctx_.forming->SetComplete();
  ctx_.raft.PersistFormation(ctx_.now, ctx_.forming->state());
  ctx_.raft.SetInitialMembership(ctx_.now, ctx_.forming->state().members);
  ctx_.forming.reset();
  peers_.Invalidate();
  ctx_.LogEvent("the ensemble is formed: every member has recorded every other");
}

// If there is a leader, the others have formed the ensemble. This server may never complete its own
// formation, because a member that has not recorded it may be gone for good. It learns the
// membership from the log, and stands for election only if that has its storage id.
bool Founding::Admits(const raft::Message& message) {
  if (!ctx_.state.cluster() && ctx_.state.summary().just_restored && !AdmitsAfterRestore(message)) {
    return false;
  }
  if (!ctx_.forming) return true;
  const bool led = std::holds_alternative<raft::AppendRequest>(message) ||
                   std::holds_alternative<raft::Heartbeat>(message);
  if (!led) return false;
  ctx_.forming.reset();
  peers_.Invalidate();
  return true;
}

bool Founding::AdmitsAfterRestore(const raft::Message& message) {
  if (const auto* request = std::get_if<raft::VoteRequest>(&message)) {
    // Entries come from a leader, whose first revision has passed this check.
    const bool has_had_leader =
        ctx_.raft.last_index() > ctx_.state.applied() || request->last_term > ctx_.raft.last_term();
    return has_had_leader || IsAboveAllFounders(request->last);
  }
  // A server that has completed the formation was counted in that check.
  if (!ctx_.raft.membership().members.empty()) return true;
  std::optional<model::Revision> committed;
  if (const auto* beat = std::get_if<raft::Heartbeat>(&message)) committed = beat->committed;
  if (const auto* append = std::get_if<raft::AppendRequest>(&message))
    committed = append->committed;
  if (!committed || *committed >= ctx_.state.applied()) return true;
  const std::string why =
      "this server was restored after its ensemble had formed, so it begins at a revision that the "
      "ensemble has not reached: it needs an empty data directory, and gets the data from the "
      "others";
  if (ctx_.options.self_repair) {
    ctx_.StopToRepair(why);
  } else {
    ctx_.Stop(base::ExitStatus::kWrongData, why);
  }
  return false;
}

bool Founding::IsAboveAllFounders(model::Revision last) {
  const std::vector<model::Member>& founders = ctx_.KnownMembers().members;
  return std::all_of(founders.begin(), founders.end(), [&](const model::Member& founder) {
    if (founder.id == ctx_.options.id) return true;  // Raft compares this server's own log.
    const io::PeerHello* hello = peers_.channels().Of(founder.id);
    if (hello != nullptr) return hello->last <= last;
    ctx_.Warn(absl::StrCat("the first election after a restore needs server ", founder.id.value(),
                           " at ", founder.peer_address,
                           ": start it, or restore all servers again if its data is gone"));
    return false;
  });
}

}  // namespace pando::replica
