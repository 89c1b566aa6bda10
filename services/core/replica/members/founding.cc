#include "replica/members/founding.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/host_name.h"
#include "model/lineage.h"
#include "model/mutant.h"

namespace pando::replica {
namespace {

// A formation that takes longer than this causes a warning. Servers that are started together have
// connected by then.
constexpr base::Duration kFormingWarningDelay = std::chrono::seconds(3);

// Returns true if the ensemble began with one server. `changed` is the revision of its last change
// of members.
//
// A server has no record of a formation if it has joined its ensemble, has begun a successor, or
// has founded the ensemble with an early release. Unless it was restored, it then counts as a lone
// founder if the membership has never changed. The first membership is revision 2, because it
// follows the first leader's first entry.
bool WasFoundedAlone(const lifecycle::ServerView& self,
                     const std::optional<model::Formation>& formation, model::Revision changed) {
  constexpr model::Revision kFirstMembership(2);
  return formation ? formation->members.members.size() == 1
                   : !self.origin.is_restored && changed <= kFirstMembership;
}

}  // namespace

// If the membership has another storage id for this server, its data was lost. It must then neither
// stand for election nor vote.
void Founding::CheckOwnStorageId() {
  const model::Member* self = ctx_.raft.membership().Find(ctx_.options.id);
  const bool founder = !ctx_.options.initial_membership.members.empty();
  if (self == nullptr || !self->storage || self->storage == ctx_.options.storage) return;
  if (founder || ctx_.options.self_repair) OnDataLost("the ensemble");
}

void Founding::CheckAdmitted() {
  if (ctx_.state.on_worker()) return;
  // The log of a restored ensemble may have no membership entry until its members first change. The
  // membership that Raft started with counts until then.
  const model::Membership& applied = ctx_.state.machine().membership();
  const bool only_initial = applied.members.empty() && ctx_.state.cluster();
  const model::Membership& members = only_initial ? ctx_.raft.membership() : applied;
  const model::Member* self = members.Find(ctx_.options.id);
  const bool is_member = self != nullptr && self->storage == ctx_.options.storage;
  const bool early = Is(model::Mutant::kRepairEndsEarly) && ctx_.Follows();
  if ((!is_member || self->becomes_voter) && !early) return;
  peers_.PublishLike(members);
  if (ctx_.life->has_lost_data()) {
    ctx_.LogEvent("this server has its data and its place in the ensemble back");
  }
  Advance(lifecycle::Event::kAdmitted);
}

// A founder that has lost its data may get the leader's first heartbeat before any reply to its
// announcement. It then gets neither a reply nor a membership, and learns of the loss only from the
// leader's refusal.
void Founding::OnRefused(const io::PeerRefused& refused) {
  const bool lacks_membership =
      !ctx_.options.initial_membership.members.empty() && ctx_.raft.membership().members.empty();
  if (lacks_membership && refused.refusal == io::Refusal::kWrongStorage && ctx_.Follows() &&
      refused.peer == ctx_.raft.leader()) {
    OnDataLost("the leader");
  }
}

void Founding::OnDataLost(const std::string& witness) {
  const std::string what =
      absl::StrCat(witness, " knows server ", ctx_.options.id.value(),
                   " with another data directory, so the data of this one is gone: ");
  if (!ctx_.options.self_repair) {
    return ctx_.Stop(base::ExitStatus::kWrongData,
                     what +
                         "check --data-dir, or remove the member, add it again, and start this "
                         "server with --join");
  }
  const model::Phase before = ctx_.life->phase();
  Advance(lifecycle::Event::kDataLost);
  if (ctx_.life->phase() == before) return;
  ctx_.Warn(what + "it gets the data back from the others, once they have a leader");
}

bool Founding::CheckCluster() {
  const model::ClusterId named = ctx_.options.cluster;
  const model::ClusterId own = ctx_.state.cluster();
  if (!named || !own || model::IsOrReplaces(own, named)) return true;
  ctx_.Stop(base::ExitStatus::kWrongData,
            absl::StrCat("the data directory belongs to the ensemble ", model::ClusterIdText(own),
                         ", but --cluster-id names ", model::ClusterIdText(named),
                         ": correct --cluster-id or --data-dir"));
  return false;
}

void Founding::CheckFlags(const Recovered& recovered) {
  if (!CheckCluster()) return;
  const model::Membership& members = ctx_.raft.membership();
  // The check applies only to an ensemble that was founded by one server. An ensemble that has
  // shrunk to one server may rightly still have its original, longer --initial-cluster.
  const bool founded_alone =
      WasFoundedAlone(ctx_.view(), recovered.formation, ctx_.state.machine().config_revision());
  const model::Membership& initial = ctx_.options.initial_membership;
  if (founded_alone && members.members.size() == 1 && initial.members.size() > 1) {
    return ctx_.Stop(
        base::ExitStatus::kWrongData,
        absl::StrCat(
            "the data directory belongs to an ensemble of this server alone, but "
            "--initial-cluster is ",
            lifecycle::ListText(initial),
            ". To keep this data, remove --initial-cluster here, and add other servers with "
            "`pando member add` and --join. To found a new ensemble instead, start all its servers "
            "on empty directories"));
  }
  WarnOfIgnoredFlags();
}

// Operators leave --initial-cluster and --join in the configuration, although they do not change
// the members of an ensemble that exists. So they cause a warning only if they describe another
// ensemble.
void Founding::WarnOfIgnoredFlags() {
  const model::Membership& members = ctx_.raft.membership();
  if (members.members.empty()) return;
  const auto is_member = [&](const model::Member& listed) {
    const model::Member* member = members.Find(listed.id);
    return listed.id == ctx_.options.id ||
           (member != nullptr && base::SameAddress(member->peer_address, listed.peer_address));
  };
  const std::string ignored =
      absl::StrCat(" is ignored, because the data directory already belongs to the ensemble ",
                   lifecycle::ListText(members),
                   ". Change its members with `pando member`, or start with an empty directory");
  const model::Membership& initial = ctx_.options.initial_membership;
  if (!std::all_of(initial.members.begin(), initial.members.end(), is_member)) {
    ctx_.Warn(absl::StrCat("--initial-cluster ", lifecycle::ListText(initial), ignored));
  }
  if (!ctx_.options.join_addresses.empty() && members.members.size() == 1) {
    ctx_.Warn(absl::StrCat("--join", ignored));
  }
}

void Founding::Remind() {
  if (forming() != nullptr) {
    // Members that have not replied may have had no channel to do so.
    for (const model::ServerId id : forming()->Missing()) Announce(id);
  }
  const bool waits = forming() != nullptr || ctx_.life->has_lost_data() ||
                     (ctx_.known_ensembles->refused() && !ctx_.state.cluster());
  if (waits && !ctx_.raft.leader() && ctx_.now() >= ctx_.started + kFormingWarningDelay) {
    ctx_.Warn(ctx_.NotServing().detail);
  }
}

void Founding::WarnOfOtherList(model::ServerId other, const model::Membership& list) {
  ctx_.Warn(absl::StrCat(
      "the lists of members differ: server ", other.value(), " has ", lifecycle::ListText(list),
      ", and this server has ", lifecycle::ListText(ctx_.KnownMembers()),
      ". Correct --initial-cluster on the server that is wrong, and restart it"));
}

void Founding::Announce(model::ServerId to) {
  if (ctx_.life->MayForm(ctx_.now())) ctx_.Enqueue(to, forming()->Announcement());
}

// A server that announces another list of members gets no AnnounceReply. Nobody knows which of the
// two lists is right, and a reply that it is not recorded would stop that server.
void Founding::On(const io::PeerHello& from, const io::Announce& announce) {
  if (forming() == nullptr) {
    // A joining server has no membership yet and knows nobody.
    if (ctx_.raft.membership().members.empty() || !announce.storage) return;
    if (ctx_.raft.membership().Find(from.id) == nullptr) {
      WarnOfOtherList(from.id, announce.initial);
      // An announcement without a storage id only shows this server's list to the other server.
      ctx_.Enqueue(from.id, io::Announce{.initial = ctx_.raft.membership()});
    } else {
      ctx_.Enqueue(from.id,
                   io::AnnounceReply{.storage = announce.storage, .recorded = ctx_.IsMember(from)});
    }
    return;
  }
  if (!ctx_.life->MayForm(ctx_.now())) return;
  raft::AppendId after;
  if (forming()->OnAnnounce(from.id, announce)) {
    after = ctx_.raft.PersistFormation(ctx_.now(), forming()->state());
    // The first announcement of this server may have come before the other one took part.
    if (ctx_.options.needs_bootstrap) Announce(from.id);
  }
  if (forming()->Disagrees(from.id)) return WarnOfOtherList(from.id, announce.initial);
  const io::AnnounceReply reply = forming()->ReplyTo(from.id, announce);
  if (after || !deferred_replies_.empty()) {
    deferred_replies_.push_back({after ? after : deferred_replies_.back().after, from.id, reply});
  } else {
    ctx_.Enqueue(from.id, reply);
  }
  FormIfComplete();
}

void Founding::On(const io::PeerHello& from, const io::AnnounceReply& reply) {
  if (forming() == nullptr || reply.storage != ctx_.options.storage) return;
  if (!reply.recorded) {
    if (ctx_.KnownMembers().Find(from.id) == nullptr) return;
    OnDataLost(absl::StrCat("server ", from.id.value()));
    // If that server has a cluster id, the ensemble has existed. This server must then not found
    // another one, even if all the others lose their data too.
    if (from.cluster && !ctx_.state.origin().is_restored) Advance(lifecycle::Event::kEnsembleFound);
    return;
  }
  forming()->OnRecorded(from.id);
  FormIfComplete();
}

void Founding::OnPersisted(raft::AppendId id) {
  while (!deferred_replies_.empty() && deferred_replies_.front().after <= id) {
    ctx_.Enqueue(deferred_replies_.front().to, deferred_replies_.front().reply);
    deferred_replies_.pop_front();
  }
}

void Founding::Advance(lifecycle::Event event) {
  const model::Phase before = ctx_.life->phase();
  ctx_.life.Mutable().On(event);
  if (ctx_.life->phase() == before) return;
  ctx_.LogEvent(absl::StrCat("this server's phase changes from ", PhaseName(before), " to ",
                             PhaseName(ctx_.life->phase())));
  peers_.Invalidate();
}

void Founding::Permit(base::Instant until) {
  if (forming() == nullptr) return;
  const bool begins = !ctx_.life->MayForm(ctx_.now());
  ctx_.life.Mutable().PermitForming(until);
  if (!begins) return;
  for (const model::ServerId id : forming()->Missing()) Announce(id);
}

void Founding::OnInstalled() {
  Advance(lifecycle::Event::kEnsembleFound);
  CheckOwnStorageId();
}

void Founding::FormIfComplete() {
  if (forming() == nullptr) return;
  const model::Membership& founders = forming()->state().members;
  // A connected server that has a cluster id and is not a founder has joined the ensemble later. It
  // replies to no announcement, but its connection shows that the ensemble exists, and so that this
  // server has lost its data. The connection of a founder shows the same to a server that waits for
  // a bootstrap, and so makes no announcement. Neither applies to a server that was restored.
  const bool restored = ctx_.state.origin().is_restored;
  const bool waits = ctx_.options.needs_bootstrap && !ctx_.life->was_bootstrapped();
  for (const auto& [id, channel] : peers_.channels().all()) {
    const bool joined_later = ctx_.options.self_repair && founders.Find(id) == nullptr;
    if (!channel.hello.cluster || restored || !(joined_later || waits)) continue;
    OnDataLost(absl::StrCat("server ", id.value(), " at ", channel.hello.self.peer_address));
    return Advance(lifecycle::Event::kEnsembleFound);
  }
  if (!ctx_.life->MayForm(ctx_.now()) || !forming()->Complete()) return;
  forming()->SetComplete();
  ctx_.raft.PersistFormation(ctx_.now(), forming()->state());
  ctx_.raft.SetInitialMembership(ctx_.now(), forming()->state().members);
  Advance(lifecycle::Event::kFormed);
  ctx_.LogEvent("the ensemble is formed: every member has recorded every other");
}

// If there is a leader, the others have formed the ensemble. This server may never complete its own
// formation, because a member that has not recorded it may be gone for good. It learns the
// membership from the log, and stands for election only if that has its storage id.
bool Founding::Admits(const raft::Message& message) {
  if (!ctx_.state.cluster() && ctx_.state.summary().just_restored && !AdmitsAfterRestore(message)) {
    return false;
  }
  if (forming() == nullptr) return true;
  const bool led = std::holds_alternative<raft::AppendRequest>(message) ||
                   std::holds_alternative<raft::Heartbeat>(message);
  if (!led) return false;
  // No ensemble can have formed with this directory unless that has recorded another founder.
  const std::vector<model::Member>& founders = forming()->state().members.members;
  const bool has_recorded = std::any_of(founders.begin(), founders.end(), [&](const auto& one) {
    return one.id != ctx_.options.id && one.storage;
  });
  if (!has_recorded && ctx_.options.self_repair) OnDataLost("the leader");
  Advance(lifecycle::Event::kEnsembleFound);
  return true;
}

bool Founding::AdmitsAfterRestore(const raft::Message& message) {
  if (const auto* request = std::get_if<raft::VoteRequest>(&message)) {
    // If either log has entries, there has been a leader, whose first revision has passed this
    // check.
    const bool has_had_leader =
        ctx_.raft.last_index() > ctx_.state.applied() || request->last_term > ctx_.raft.last_term();
    return has_had_leader || IsAboveAllFounders(request->last);
  }
  // If this server has completed the formation, the check of the vote requests above has taken its
  // revision into account.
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
    ctx_.Restart(model::Damage{model::DamagedPart::kLog, why});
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
