#include "replica/members/peer_directory.h"

#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/host_name.h"
#include "model/config_text.h"
#include "model/limits.h"
#include "model/lineage.h"
#include "model/mutant.h"
#include "replica/members/version_floor.h"

namespace pando::replica {
namespace {

using lifecycle::Verdict;

constexpr base::Duration kReviewInterval = std::chrono::seconds(1);
// An invitation lasts long enough for a refused server to connect again, which it does after two
// seconds.
constexpr base::Duration kInvitationLifetime = std::chrono::seconds(5);

std::string DescribeOldCopy(const io::PeerHello& hello, model::Revision acknowledged,
                            io::Refusal refusal) {
  return absl::StrCat(
      "server ", hello.id.value(), " has acknowledged revision ", acknowledged.value(),
      ", but has started with a log that ends at ", hello.last.value(),
      refusal == io::Refusal::kLogLostRepair
          ? ", so its log is damaged or it runs on an old copy of its data directory"
          : ", so it runs on an old copy of its data directory: start it on the current "
            "one, or remove it and add it again with an empty one");
}

}  // namespace

PeerDirectory::PeerDirectory(Context& ctx, std::vector<io::PeerPosition> positions)
    : ctx_(ctx), peer_positions_(std::move(positions)) {
  retired_.Update(ctx_.state.machine().membership());
}

// --- Outgoing channels ------------------------------------------------------------------------

void PeerDirectory::OnFounded() {
  ctx_.state.UpdateOrigin();
  ReviewLineage();
}

void PeerDirectory::ReviewLineage() {
  rivals_.LearnPredecessors();
  update_peers_ = true;
}

// Connects to every member, and to all servers that have a channel to this one: they may be members
// by a newer membership. Without a membership, connects to the servers that could add this one.
void PeerDirectory::UpdatePeers() {
  if (ctx_.adapters.peers == nullptr || !std::exchange(update_peers_, false)) return;
  io::PeerHello hello;
  hello.id = ctx_.options.id;
  hello.storage = ctx_.options.storage;
  hello.start = ctx_.options.start;
  hello.cluster = ctx_.state.cluster();
  hello.origin = ctx_.state.origin().number;
  hello.term = term_at_start_;
  hello.last = ctx_.recovered_last;
  hello.joins =
      ctx_.options.initial_membership.members.empty() && ctx_.raft.membership().members.empty();
  hello.repairs = ctx_.options.self_repair;
  hello.wants_vote = hello.joins && ctx_.options.joins_as_voter;
  hello.self = Self();
  hello.ensemble = rivals_.Summarize();

  std::vector<io::PeerAddress> peers;
  const bool has_no_members = ctx_.KnownMembers().members.empty();
  const model::Membership& members =
      has_no_members ? ctx_.options.initial_membership : ctx_.KnownMembers();
  for (const model::Member& member : members.members) {
    if (member.id != ctx_.options.id) peers.push_back({member.id, AddressOf(member)});
  }
  for (const auto& [id, channel] : channels_.all()) {
    const std::string& address = channel.hello.self.peer_address;
    if (members.Find(id) == nullptr && !address.empty()) peers.push_back({id, address});
  }
  if (has_no_members) {
    for (const std::string& address : ctx_.options.join_addresses) peers.push_back({{}, address});
  }
  for (std::string& address : lifecycle::AddressesToWarn(*ctx_.lineage, members)) {
    const auto is_called = [&](const io::PeerAddress& peer) { return peer.address == address; };
    if (std::ranges::none_of(peers, is_called)) peers.push_back({{}, std::move(address)});
  }
  if (*ctx_.is_unfinished) peers.clear();
  auto next = std::make_pair(std::move(hello), std::move(peers));
  if (std::exchange(call_again_, false)) {
    ctx_.adapters.peers->SetPeers(next.first, {});
  } else if (next == last_set_peers_) {
    return;
  }
  last_set_peers_ = std::move(next);
  ctx_.adapters.peers->SetPeers(last_set_peers_.first, last_set_peers_.second);
}

// A connected member is called at the address in its Hello, even if the membership has another. A
// new address gets into the membership only through a leader, and no leader could be elected if
// this server sent its votes and acknowledgements to the old address until then.
const std::string& PeerDirectory::AddressOf(const model::Member& member) const {
  const io::PeerHello* caller = channels_.Of(member.id);
  if (caller == nullptr || base::SameAddress(caller->self.peer_address, member.peer_address)) {
    return member.peer_address;
  }
  // A caller with another storage id may be the member according to a newer membership, if it has
  // been part of the ensemble. A leader does not assume that: it has the newest membership, and
  // must find out who answers at the member's address.
  const bool may_be_successor =
      !ctx_.IsLeader() && (caller->cluster || caller->id == ctx_.raft.leader());
  return ctx_.IsMember(*caller) || may_be_successor ? caller->self.peer_address
                                                    : member.peer_address;
}

void PeerDirectory::OnRefused(const io::PeerRefused& refused) {
  rivals_.Meet(refused.ensemble);
  if (ctx_.stopped()) return;
  const char* const nameless = ctx_.state.cluster() ? "a former member" : "a server of --join";
  std::string what =
      absl::StrCat(refused.peer ? absl::StrCat("server ", refused.peer.value()) : nameless,
                   " refuses this one: ", io::RefusalName(refused.refusal), ": ", refused.detail);
  // This server also connects to non-members that have sent a Hello. Their refusals do not matter.
  const model::Membership& members = ctx_.KnownMembers();
  const bool knows = !refused.peer || refused.peer == ctx_.raft.leader() ||
                     members.members.empty() || members.Find(refused.peer) != nullptr;
  // If this server serves under a leader other than the refusing server, that leader has accepted
  // its log, and stopping would only cost the ensemble a voter. This does not hold for the only
  // voter, whose log nobody else has accepted.
  const bool accepted_by_leader = ctx_.serving->state() == Serving::State::kServing &&
                                  ctx_.raft.leader() && ctx_.raft.leader() != refused.peer &&
                                  ctx_.Voters().size() > 1;
  const bool log_lost = (refused.refusal == io::Refusal::kLogLost ||
                         refused.refusal == io::Refusal::kLogLostRepair) &&
                        !accepted_by_leader;
  if (knows && refused.refusal == io::Refusal::kTooOld) {
    return ctx_.Stop(base::ExitStatus::kBinaryTooOld, what);
  }
  if (knows && log_lost) {
    const bool repairs = refused.refusal == io::Refusal::kLogLostRepair &&
                         ctx_.options.self_repair && !ctx_.view().IsOnlyVoter();
    return repairs ? ctx_.Restart(model::Damage{model::DamagedPart::kLog, what})
                   : ctx_.Stop(base::ExitStatus::kWrongData, what);
  }
  if (ctx_.life->forming() != nullptr)
    absl::StrAppend(&what, "; --initial-cluster here is ",
                    lifecycle::ListText(ctx_.KnownMembers()));
  ctx_.Warn(what);
}

// --- Incoming channels ------------------------------------------------------------------------

void PeerDirectory::OnOtherEnsemble(model::ClusterId cluster) {
  if (ctx_.state.origin().is_restored || !ctx_.raft.membership().members.empty()) return;
  ctx_.known_ensembles.Mutable().OnRefused(cluster);
  if (!ctx_.raft.leader()) AskForVouchers();
}

model::Member PeerDirectory::Self() const {
  model::Member self = ctx_.options.self;
  if (publishes_like_others_)
    self.zookeeper_address = ctx_.options.zookeeper_address_if_others_publish;
  return self;
}

void PeerDirectory::PublishLike(const model::Membership& members) {
  if (ctx_.options.zookeeper_address_if_others_publish.empty()) return;
  for (const model::Member& member : members.members) {
    if (member.id == ctx_.options.id || model::ListingOf(member).zookeeper_address.empty())
      continue;
    publishes_like_others_ = call_again_ = update_peers_ = true;
  }
}

void PeerDirectory::AskForVouchers() {
  if (ctx_.known_ensembles.Mutable().TakeOutdatedAnswers()) call_again_ = update_peers_ = true;
}

bool PeerDirectory::FollowsOtherThan(model::ClusterId cluster) const {
  if (ctx_.state.cluster() || !cluster) return false;
  const auto leader = channels_.all().find(ctx_.raft.leader());
  if (leader == channels_.all().end()) return false;
  const Channels::Channel& channel = leader->second;
  return channel.hello.cluster && channel.hello.cluster != cluster &&
         ctx_.now() < channel.heard + ctx_.silence_max();
}

bool PeerDirectory::CheckEnsembleOf(const io::PeerHello& caller) {
  // A server without data listens to only one ensemble at a time. Otherwise it would mix up the
  // Raft terms of different ensembles.
  if (FollowsOtherThan(caller.cluster)) return false;
  const model::ClusterId own = ctx_.state.cluster();
  if (own ? !caller.cluster || caller.cluster == own
          : ctx_.known_ensembles->Accepts(ctx_.view(), caller))
    return true;
  const std::vector<io::ChannelId> ids = channels_.all().at(caller.id).ids;
  for (const io::ChannelId id : ids) {
    ctx_.adapters.peers->Refuse(
        id, io::Refusal::kWrongCluster,
        "the caller had not named this server's ensemble when it connected: it must connect again");
    OnClosed({id});
  }
  return false;
}

// The first state of a restored ensemble has no cluster id.
bool PeerDirectory::MayInstall(const machine::Machine& snapshot) const {
  const model::ClusterId cluster = snapshot.cluster();
  if (ctx_.state.cluster()) {
    const model::Member* self = snapshot.membership().Find(ctx_.options.id);
    const bool lists_self = self != nullptr && self->storage == ctx_.options.storage;
    return cluster == ctx_.state.cluster() &&
           !IsFoundedAgain(ctx_.view(), OriginOf(snapshot).number, lists_self);
  }
  if (!ctx_.raft.term()) return false;
  return !cluster || ctx_.state.origin().is_restored ||
         ctx_.known_ensembles->Accepts(ctx_.options, cluster);
}

lifecycle::Caller PeerDirectory::CallerOf(const io::PeerHello& hello) const {
  lifecycle::Caller caller{.hello = hello, .is_invited = IsInvited(hello.id)};
  if (const auto open = channels_.all().find(hello.id); open != channels_.all().end()) {
    caller.connected = &open->second.hello;
    caller.connected_is_silent = ctx_.now() >= open->second.heard + ctx_.silence_max();
  }
  if (const raft::Progress* progress = ctx_.raft.FindProgress(hello.id)) {
    caller.newest_start = progress->start;
  }
  return caller;
}

std::optional<Verdict> PeerDirectory::CheckHello(const io::PeerHello& hello) {
  Verdict verdict = JudgeHello(ctx_.view(), *ctx_.known_ensembles, CallerOf(hello));
  if (verdict.kind != Verdict::Kind::kAccepted) return verdict;
  if (!ctx_.IsMember(hello) ||
      ctx_.raft.PeerStarted(ctx_.now(), hello.id, hello.start, hello.term, hello.last)) {
    return std::nullopt;
  }
  const io::Refusal refusal = RefusalOfOldCopy(hello);
  return Verdict{Verdict::Kind::kRefused, refusal,
                 DescribeOldCopy(hello, ctx_.raft.FindProgress(hello.id)->match(), refusal)};
}

bool PeerDirectory::MayReplaceMember(const io::PeerHello& hello) const {
  return WhyNoReplacement(ctx_.view(), CallerOf(hello)).empty();
}

// Chooses the refusal for a caller that lacks entries which its member has acknowledged. The caller
// is told to repair itself only if it may replace the member. It may not if a later start of the
// member is known, because the member then has another process.
io::Refusal PeerDirectory::RefusalOfOldCopy(const io::PeerHello& hello) const {
  const io::PeerPosition* known = peer_positions_.FindContradiction(hello);
  const bool superseded = known != nullptr && hello.start < known->start;
  return MayReplaceMember(hello) && !superseded ? io::Refusal::kLogLostRepair
                                                : io::Refusal::kLogLost;
}

void PeerDirectory::OnOpened(io::PeerOpened opened) {
  const io::PeerHello& hello = opened.hello;
  if (!hello.id || !hello.storage) return;
  // This server has set its data aside for a successor, but the successor's source is calling with
  // its old data again. So the successor was abandoned, and this server restarts to put its own
  // data back.
  if (hello.storage == ctx_.yielded_to && !ctx_.state.cluster() && !ctx_.shutting_down())
    return ctx_.Restart(model::SuccessorAbandoned{});
  const bool is_of_same_line = rivals_.Meet(hello.ensemble);
  if (ctx_.stopped() || (hello.id == ctx_.options.id && !is_of_same_line)) return;
  const auto refuse = [&](std::string detail) {
    ctx_.adapters.peers->RefuseEnsemble(opened.channel, std::move(detail),
                                        rivals_.SummaryFor(hello.cluster));
  };
  if (ctx_.IsHalted()) return refuse(ctx_.NotServing().detail);
  if (hello.ensemble != nullptr && hello.ensemble->lineage.stopped_for)
    return refuse(absl::StrCat("server ", hello.id.value(), " has stopped for a rival ensemble"));
  if (hello.id == ctx_.raft.leader() && FollowsOtherThan(hello.cluster)) {
    return refuse("this server follows a leader with the caller's id in another ensemble");
  }
  const Verdict verdict = JudgeHello(ctx_.view(), *ctx_.known_ensembles, CallerOf(hello));
  switch (verdict.kind) {
    case Verdict::Kind::kOtherEnsemble:
      refuse(verdict.detail);
      if (!is_of_same_line) OnOtherEnsemble(hello.cluster);
      return;
    case Verdict::Kind::kFoundedAgain:
      if (ctx_.raft.membership().Find(hello.id) != nullptr)
        ctx_.founded_again.Mutable().insert(hello.id);
      return ctx_.adapters.peers->Refuse(opened.channel, verdict.refusal, verdict.detail);
    case Verdict::Kind::kAccepted:
    case Verdict::Kind::kRefused:
      if (hello.self.version_max < ctx_.options.version_floor) return OnOldRelease(opened);
      // These two verdicts may change during a probation, so the caller is judged again when its
      // probation ends.
      ctx_.founded_again.Mutable().erase(hello.id);
      if (!probation_.Add(opened, ctx_.now())) OpenChannel(std::move(opened));
  }
}

// A caller that this server does not know as a member is no reason to stop.
void PeerDirectory::OnOldRelease(const io::PeerOpened& opened) {
  const model::Membership& members = ctx_.KnownMembers();
  const bool is_known = members.members.empty() || members.Find(opened.hello.id) != nullptr;
  if (is_known && ctx_.ReachedVersion() < ctx_.options.version_floor) {
    return StopBelowFloor(ctx_, opened.hello);
  }
  ctx_.adapters.peers->Refuse(
      opened.channel, io::Refusal::kTooOld,
      absl::StrCat("server ", opened.hello.id.value(), " runs a release before 0.6.0: upgrade it"));
}

void PeerDirectory::EndProbations() {
  while (std::optional<Probation::Decided> decided = probation_.TakeDecided(ctx_.now())) {
    const auto& [channel, hello] = decided->caller;
    switch (decided->verdict) {
      case Probation::Verdict::kMember:
        peer_positions_.Observe(hello, {});
        OpenChannel(std::move(decided->caller));
        break;
      case Probation::Verdict::kOldCopy: {
        const io::Refusal refusal = RefusalOfOldCopy(hello);
        ctx_.adapters.peers->Refuse(
            channel, refusal,
            DescribeOldCopy(hello, peer_positions_.FindContradiction(hello)->revision, refusal));
        break;
      }
      case Probation::Verdict::kClone: {
        // Servers may disagree about which of two processes came first, and must not stop both. So
        // only the leader stops a clone; the others do if it is a clone of the leader.
        const bool stops = ctx_.IsLeader() || ctx_.raft.leader() == hello.id;
        ctx_.adapters.peers->Refuse(
            channel, stops ? io::Refusal::kLogLost : io::Refusal::kWrongStorage,
            absl::StrCat("server ", hello.id.value(), " is running at ",
                         channels_.Of(hello.id)->self.peer_address, ", so the one at ",
                         hello.self.peer_address,
                         " runs on a copy of its data directory: stop the copy. To try out the "
                         "data, restore a backup instead"));
        break;
      }
    }
  }
}

void PeerDirectory::OpenChannel(io::PeerOpened opened) {
  if (std::optional<Verdict> rejection = CheckHello(opened.hello)) {
    ctx_.adapters.peers->Refuse(opened.channel, rejection->refusal, std::move(rejection->detail));
    return;
  }
  const model::ServerId peer = opened.hello.id;
  ctx_.known_ensembles.Mutable().OnAccepted(ctx_.view(), opened.hello);
  // A member may not know yet that it was added, and still ask to join. If it is removed later,
  // that Hello must not count as a new request.
  if (ctx_.IsMember(opened.hello)) opened.hello.joins = false;
  const io::PeerHello* before = channels_.Of(peer);
  const bool restarted = before != nullptr && (before->start < opened.hello.start ||
                                               before->storage != opened.hello.storage);
  std::vector<io::ChannelId> replaced;
  if (restarted) replaced = channels_.all().at(peer).ids;
  if (!channels_.Open(opened.channel, std::move(opened.hello), ctx_.now())) return;
  // Closes the channels of the member's previous process. If that process was only suspended, it
  // connects again and learns that it must stop.
  for (const io::ChannelId channel : replaced) {
    ctx_.adapters.peers->Refuse(
        channel, io::Refusal::kWrongStorage,
        absl::StrCat("a later start of server ", peer.value(), " has connected"));
  }
  // If the peer's previous process was the leader, it leads no more, although none of its channels
  // was seen to break.
  if (restarted) ctx_.raft.PeerLost(ctx_.now(), peer);
  reports_.OnReconnected(peer);
  update_peers_ = true;
  ReviewSoon();
}

void PeerDirectory::OnMessages(const io::PeerMessages& messages) {
  channels_.Heard(messages.channel, ctx_.now());
  probation_.OnMessages(messages);
}

void PeerDirectory::OnClosed(const io::PeerClosed& closed) {
  probation_.Remove(closed.channel);
  const model::ServerId peer = channels_.Close(closed.channel);
  if (!peer) return;
  update_peers_ = true;
  ctx_.raft.PeerLost(ctx_.now(), peer);
}

// A channel may be older than this leader, or than its peer's membership. Raft must still know the
// start of the peer, or it would not notice if a later start has lost entries.
void PeerDirectory::IntroducePeers() {
  for (const auto& [id, channel] : channels_.all()) {
    const io::PeerHello& hello = channel.hello;
    if (!ctx_.IsMember(hello)) continue;
    // PeerStarted cannot reject the peer here, because Raft knows no earlier start of it.
    (void)ctx_.raft.PeerStarted(ctx_.now(), id, hello.start, hello.term, hello.last);
  }
}

// A follower refuses nobody because of the membership, so a new leader has to check the open
// channels again. Otherwise a voter whose data is gone would wait for ever without being told why.
void PeerDirectory::RecheckChannels() {
  std::vector<std::pair<io::ChannelId, Verdict>> refused;
  for (const auto& [id, channel] : channels_.all()) {
    if (std::optional<Verdict> rejection = CheckHello(channel.hello)) {
      for (const io::ChannelId one : channel.ids) refused.emplace_back(one, *rejection);
    }
  }
  for (auto& [channel, rejection] : refused) {
    ctx_.adapters.peers->Refuse(channel, rejection.refusal, std::move(rejection.detail));
    channels_.Close(channel);
  }
}

// --- The membership ---------------------------------------------------------------------------

// A leader acts on a membership as soon as it proposes it. The membership may be applied much
// later, if the leader's disk is slow.
void PeerDirectory::OnMembershipProposed(const model::Membership& membership) {
  retired_.Update(membership);
  for (const model::Member& member : membership.members) invited_until_.erase(member.id);
  IntroducePeers();
  update_peers_ = true;
}

void PeerDirectory::OnMembershipApplied() {
  update_peers_ = true;
  retired_.Update(ctx_.state.machine().membership());
  reports_.OnMembershipApplied();
  peer_positions_.Retain(ctx_.raft.membership());
  for (const model::Member& member : ctx_.state.machine().membership().members) {
    channels_.LetIn(member.id, member.storage);
  }
  WarnOfListing();
}

void PeerDirectory::OnInstalled() {
  OnFounded();
  retired_.Update(ctx_.state.machine().membership());
  reports_.OnMembershipApplied();
}

void PeerDirectory::WarnOfListing() {
  const model::Member* self = ctx_.raft.membership().Find(ctx_.options.id);
  if (self == nullptr || self->listing.empty() || model::RunsAt(ctx_.options.self, self->listing))
    return;
  ctx_.Warn(absl::StrCat("a reconfig has moved this server to ", self->listing.peer_address,
                         ", with ZooKeeper clients at ", self->listing.zookeeper_address,
                         ". It keeps its addresses until it is restarted with these"));
}

bool PeerDirectory::TakeReview() {
  if (ctx_.now() < next_review_) return false;
  next_review_ = ctx_.now() + kReviewInterval;
  return true;
}

std::vector<model::Member> PeerDirectory::Joiners() const {
  std::vector<model::Member> joiners;
  if (ctx_.raft.membership().members.empty()) return joiners;
  for (const auto& [id, channel] : channels_.all()) {
    if (ctx_.raft.membership().Find(id) != nullptr ||
        !MayJoin(ctx_.view(), CallerOf(channel.hello)))
      continue;
    model::Member& joiner = joiners.emplace_back(channel.hello.self);
    joiner.id = id;
    joiner.storage = channel.hello.storage;
    joiner.becomes_voter = channel.hello.wants_vote;
    if (joiner.becomes_voter) joiner.role = model::Member::Role::kLearner;
    // A line of zoo.cfg admits whoever runs at its address, which FindServerOf finds out.
    const model::Member* const line = ctx_.options.configured_members.Find(id);
    if (line != nullptr && !channel.hello.has_certificate && !IsInvited(id) &&
        !base::SameAddress(line->peer_address, joiner.peer_address)) {
      joiner.peer_address = line->peer_address;
      joiner.storage = {};
    }
  }
  return joiners;
}

void PeerDirectory::Invite(model::ServerId id) {
  absl::erase_if(invited_until_, [this](const auto& one) { return ctx_.now() >= one.second; });
  if (invited_until_.size() < model::kMembersMax)
    invited_until_[id] = ctx_.now() + kInvitationLifetime;
  ReviewSoon();
}

bool PeerDirectory::IsInvited(model::ServerId id) const {
  const auto found = invited_until_.find(id);
  return found != invited_until_.end() && ctx_.now() < found->second;
}

void PeerDirectory::OnNonMemberAnswered(model::ServerId id) {
  channels_.AnsweredHeartbeat(id);
  ReviewSoon();
}

// A member that has no storage id yet is not given to just any server with its id. That server must
// have answered at the member's address. It may instead name that address, to which the data then
// goes, or have a peer's certificate; for a member that is to vote, it must then also ask to join.
const io::PeerHello* PeerDirectory::FindServerOf(const model::Member& member) const {
  const auto found = channels_.all().find(member.id);
  if (found == channels_.all().end()) return nullptr;
  const io::PeerHello& hello = found->second.hello;
  if (member.storage) return member.storage == hello.storage ? &hello : nullptr;
  const bool is_meant =
      hello.has_certificate || base::SameAddress(hello.self.peer_address, member.peer_address);
  const bool fits =
      found->second.has_address || (is_meant && (!member.becomes_voter || hello.joins));
  return fits ? &hello : nullptr;
}

const io::PeerHello* PeerDirectory::FindReplacement(const model::Member& member) const {
  const auto found = channels_.all().find(member.id);
  const raft::Progress* progress = ctx_.raft.FindProgress(member.id);
  if (found == channels_.all().end() || progress == nullptr) return nullptr;
  const io::PeerHello& hello = found->second.hello;
  if (!member.storage || member.storage == hello.storage) return nullptr;
  const bool gone = found->second.has_address && ctx_.now() >= progress->heard + ctx_.silence_max();
  if (!gone && !Is(model::Mutant::kLiveMemberReplaced)) return nullptr;
  return MayReplaceMember(hello) ? &hello : nullptr;
}

void PeerDirectory::FillIn(Gauges* gauges) const {
  health_.FillIn(gauges);
  gauges->member_rejoins = reports_.rejoins();
  gauges->members = ctx_.raft.membership().members.size();
  gauges->members_reachable = 1;
  for (const model::Member& member : ctx_.raft.membership().members) {
    const bool learns = member.role == model::Member::Role::kLearner;
    const bool reachable = channels_.Of(member.id) != nullptr;
    gauges->members_reachable += reachable;
    gauges->learners += learns;
    gauges->learners_reachable += learns && (reachable || member.id == ctx_.options.id);
  }
}

}  // namespace pando::replica
