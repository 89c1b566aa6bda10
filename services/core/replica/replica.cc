#include "replica/replica.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/overloaded.h"
#include "model/mutant.h"
#include "replica/members/version_floor.h"

namespace pando::replica {
namespace {

// Returns true if the message counts even if its sender is not a member as far as this server
// knows: the sender may know a newer membership. Replies only count from members known to this
// server.
bool IsRequest(const raft::Message& message) {
  return std::holds_alternative<raft::VoteRequest>(message) ||
         std::holds_alternative<raft::AppendRequest>(message) ||
         std::holds_alternative<raft::Heartbeat>(message) ||
         std::holds_alternative<raft::TimeoutNow>(message);
}

std::string DescribeDivergence(model::ServerId leader, model::Revision revision) {
  return absl::StrCat(
      "the leader, server ", leader.value(), ", lacks writes that this server ",
      "has applied: their logs differ at revision ", revision.value(),
      ". It was elected by servers that run on old copies of their data directories. "
      "This directory is intact: save it with `pando snapshot save --from-data-dir`, "
      "then either restore that as a new ensemble, or give up these writes and "
      "replace this server");
}

std::string DescribeRival(const raft::Raft& raft, model::ServerId rival) {
  return absl::StrCat(
      "servers ", raft.leader().value(), " and ", rival.value(), " both lead in term ",
      raft.term().value(),
      ": a voter runs on a copy of its data directory. The servers' trees may differ "
      "from now on: stop them, and start a new ensemble from the newest data");
}

}  // namespace

Replica::Replica(Options options, Recovered recovered, Adapters adapters, Observer observer,
                 base::Rng rng, base::Instant now)
    : ctx_(std::move(options), &recovered, std::move(adapters), std::move(observer), rng, now,
           &watches_),
      storage_(ctx_, recovered),
      peers_(ctx_, std::move(recovered.peer_positions)),
      successions_(ctx_, peers_, std::move(recovered.unfinished)) {
  founding_.CheckFlags(recovered);
  if (ctx_.raft.doubts_tail()) {
    ctx_.Warn(
        "the last write to the log was incomplete or damaged, and has been dropped. A crash leaves "
        "such a write before it is acknowledged, but damage looks the same: until this server has "
        "caught up with a leader, it helps to elect none that may lack that write");
  }
  if (ctx_.state.cluster() && ctx_.observer.on_cluster)
    ctx_.observer.on_cluster(ctx_.state.cluster());
}

Replica::~Replica() = default;

// --- Events -----------------------------------------------------------------------------------

void Replica::Handle(base::Instant now, base::WallTime wall, io::Event event) {
  CHECK(now >= ctx_.now());
  if (ctx_.stopped()) return;
  ctx_.now_ = now;
  ctx_.wall_ = wall;
  if (!ctx_.serving->readable() && WaitsForStart(event)) {
    early_watches_until_ = std::min(early_watches_until_, now + Serving::kStartWaitMax);
    early_watches_.push_back(std::move(event));
  } else if ((!postponed_.empty() || !ctx_.MayWork()) && NeedsState(event)) {
    postponed_.push_back(std::move(event));
  } else {
    Dispatch(event);
  }
}

void Replica::Dispatch(io::Event& event) {
  std::visit(
      base::Overloaded{
          [&](io::RequestBatch& batch) {
            requests_.OnRequests(std::move(batch), !postponed_.empty());
          },
          [&](io::LaneClosed& closed) { requests_.OnLaneClosed(closed.lane); },
          [&](io::LaneDrained& drained) { ctx_.lanes.Drained(drained.lane); },
          [&](io::WatchClose& close) { watches_.Close(close.stream); },
          [&](io::StreamDrained& drained) { watches_.Drained(drained.stream); },
          [&](io::InitialSent& sent) { watches_.OnInitialSent(sent); },
          [&](io::MultiplexedOpen& open) { watches_.Open(std::move(open)); },
          [&](io::WatchUpdate& update) { watches_.Add(std::move(update)); },
          [&](io::Persisted& persisted) {
            ctx_.raft.Persisted(ctx_.now(), persisted.id);
            founding_.OnPersisted(persisted.id);
          },
          [&](io::EntriesRead& read) {
            ctx_.raft.EntriesRead(ctx_.now(), read.first, std::move(read.entries));
          },
          [&](io::DiskSpace& space) {
            storage_.OnDiskSpace(space);
            applier_.UpdateRefusals();
          },
          [&](io::Stored& stored) { OnStored(stored); },
          [&](io::SnapshotTaken& taken) {
            storage_.OnSnapshotTaken(taken.revision);
            storage_.DropLogPrefix(snapshots_.FirstPinned());
          },
          [&](io::ChangesRead& read) {
            ctx_.state.streams().ChangesRead(read.from, read.through, read.oldest_change,
                                             std::move(read.batches), read.kept.get());
          },
          [&](io::PeerOpened& opened) { peers_.OnOpened(std::move(opened)); },
          [&](io::PeerMessages& messages) { OnPeerMessages(std::move(messages)); },
          [&](io::PeerClosed& closed) { peers_.OnClosed(closed); },
          [&](io::PeerReady& ready) { OnPeerReady(ready); },
          [&](io::PeerRefused& refused) {
            peers_.OnRefused(refused);
            founding_.OnRefused(refused);
          },
          [&](io::SnapshotSent& sent) { snapshots_.OnSent(sent); },
          [&](io::SnapshotReceived& received) { snapshots_.OnReceived(std::move(received)); },
          [&](io::Installed& installed) { OnInstalled(installed); },
          [&](io::JobDone&) { OnJobDone(); },
          [&](io::Shutdown& shutdown) { OnShutdown(shutdown); },
      },
      event);
}

void Replica::OnPeerMessages(io::PeerMessages messages) {
  peers_.OnMessages(messages);
  for (io::PeerMessage& message : messages.messages) {
    // An earlier message may have closed the channel.
    const io::PeerHello* from = peers_.channels().Find(messages.channel);
    if (from == nullptr || ctx_.stopped()) return;
    Dispatch(io::PeerHello(*from), message);
  }
}

void Replica::Dispatch(const io::PeerHello& from, io::PeerMessage& message) {
  const auto leads_sender = [&] { return ctx_.IsLeader() && ctx_.IsMember(from); };
  std::visit(base::Overloaded{
                 [&](raft::Message& one) { OnRaftMessage(from, std::move(one)); },
                 [&](io::Forward& forward) {
                   if (leads_sender()) leadership_->On(from, std::move(forward));
                 },
                 [&](io::RenewRequest& request) { sessions_.On(from, request); },
                 [&](io::RenewReply& reply) { sessions_.On(from, reply); },
                 [&](io::Report& report) { peers_.reports().On(from, std::move(report)); },
                 [&](io::HealthReport& report) { peers_.health().On(from, std::move(report)); },
                 [&](io::DigestReport& report) { digests_.On(from, report); },
                 [&](io::DigestVerdict& verdict) { digests_.On(from, verdict); },
                 [&](io::AdminRequest& request) {
                   if (leads_sender()) leadership_->membership_changes().Execute(from.id, request);
                 },
                 [&](io::AdminReply& reply) { admin_requests_.OnReply(from.id, reply); },
                 [&](io::Announce& announce) { founding_.On(from, announce); },
                 [&](io::AnnounceReply& reply) { founding_.On(from, reply); },
                 [&](io::BootstrapRequest& request) { bootstrap_.On(from, request); },
                 [&](io::BootstrapReply& reply) { bootstrap_.On(from, reply); },
             },
             message);
}

void Replica::OnRaftMessage(const io::PeerHello& from, raft::Message message) {
  if (!peers_.CheckEnsembleOf(from) || !founding_.Admits(message)) return;
  if (!ctx_.IsMember(from) && !IsRequest(message)) {
    const auto* reply = std::get_if<raft::HeartbeatReply>(&message);
    if (reply != nullptr && ctx_.IsLeader()) peers_.OnNonMemberAnswered(from.id);
    return;
  }
  // Raft takes a request for votes as proof of how far its sender's log reaches
  // (raft/doubtful_tail.h). Another data directory proves nothing about the member's.
  const bool has_other_data =
      !ctx_.IsMember(from) && ctx_.raft.membership().Find(from.id) != nullptr;
  if (has_other_data && ctx_.raft.doubts_tail() &&
      std::holds_alternative<raft::VoteRequest>(message)) {
    return;
  }
  const model::Revision before = ctx_.raft.membership_index();
  ctx_.raft.Receive(ctx_.now(), from.id, std::move(message));
  if (ctx_.raft.membership_index() != before) founding_.CheckOwnStorageId();
}

void Replica::OnPeerReady(const io::PeerReady& ready) {
  peers_.OnAnswered(ready);
  const model::ServerId peer = ready.peer;
  if (!peer) return;
  ctx_.raft.PeerReady(ctx_.now(), peer);
  founding_.Announce(peer);
  if (peer == ctx_.raft.leader()) {
    forwarding_.pending().SendAgain();
    admin_requests_.Resend();
  }
  peers_.reports().SendSoon();
}

void Replica::OnStored(const io::Stored& stored) {
  // These are from the state that is being replaced, or was.
  if (snapshots_.installing() || stored.revision < storage_.stored()) return;
  storage_.OnStored(stored);
  storage_.DropLogPrefix(snapshots_.FirstPinned());
  applier_.UpdateRefusals();
}

void Replica::OnInstalled(const io::Installed& installed) {
  // Passes all pending appends to the log before it is reset.
  for (raft::Output output = ctx_.raft.Take(ctx_.now()); !output.empty();
       output = ctx_.raft.Take(ctx_.now())) {
    Process(std::move(output));
  }
  snapshots_.OnInstalled(installed);
  applier_.OnInstalled();
  peers_.OnInstalled();
  founding_.OnInstalled();
  if (ctx_.state.cluster() && ctx_.observer.on_cluster)
    ctx_.observer.on_cluster(ctx_.state.cluster());
  // This server may have become the leader meanwhile, with the sessions of the old state.
  if (ctx_.IsLeader()) leadership_->StartLeases();
  forwarding_.AnswerCommandsInSnapshot();
  applier_.UpdateRefusals();
}

void Replica::OnShutdown(const io::Shutdown& shutdown) {
  ctx_.shutting_down_ = true;
  // So the followers need not detect that it is gone.
  if (ctx_.IsLeader() && ctx_.raft.BestSuccessor()) {
    const absl::Status handing_over = ctx_.raft.TransferLeadership(ctx_.now(), {});
    ctx_.LogEvent(absl::StrCat("this server hands over before it stops",
                               handing_over.ok() ? "" : ": ", handing_over.message()));
  }
  if (!ctx_.state.on_worker()) ctx_.state.streams().Shutdown();
  ctx_.lanes.LiftLimit();  // also refuses requests that wait for their client to read
  sessions_.FailAll();
  forwarding_.pending().CapDeadlines(shutdown.answer_by);
  admin_requests_.CapDeadlines(shutdown.answer_by);
  reads_.RefuseAll();
}

// --- The end of a turn ------------------------------------------------------------------------

void Replica::Flush(base::Instant now, base::WallTime wall) {
  CHECK(now >= ctx_.now());
  if (ctx_.stopped()) return;
  ctx_.now_ = now;
  ctx_.wall_ = wall;
  ctx_.raft.Tick(ctx_.now());
  storage_.UpdateMemoryLimits();
  applier_.UpdateRefusals();
  // Each kind of work gets a budget of its own, so that none starves the others.
  ctx_.budget.Renew();
  ProcessBacklog();
  RunPeriodicTasks();
  ctx_.budget.Renew();
  reads_.RunReady();
  reads_.RunQueued();
  ctx_.budget.Renew();
  applier_.ApplyCommitted();
  reads_.StartRound();
  forwarding_.pending().BeginTurn();
  if (leadership_ != nullptr) leadership_->BeginTurn();
  // Applied entries may cause proposals and reads (the first commands of a new leader), and reads
  // may release commands that they held back. Repeats until nothing is left.
  do {
    for (;;) {
      SendPending();
      if (leadership_ != nullptr) leadership_->membership_changes().ExecuteDeferred();
      raft::Output output = ctx_.raft.Take(ctx_.now());
      if (output.empty()) break;
      Process(std::move(output));
    }
    reads_.RunReady();
    if (!ctx_.stopped()) UpdateServing();
  } while (requests_.TakeReleased());
  if (ctx_.stopped()) return;
  if (!ctx_.state.on_worker()) {
    snapshots_.ReviewWaiting();
    admin_requests_.AnswerFinished();
    watches_.Work();
    namespace_gauges_.Update();
    ctx_.state.streams().SetLeader(bool{ctx_.raft.leader()}, ctx_.now());
    ctx_.state.streams().Tick(ctx_.now());
  }
  if (requests_.has_waiters()) requests_.UpdateLimiter();
  bootstrap_.Tick();
  peers_.UpdatePeers();
  std::vector<io::Egress::Batch> batches = ctx_.lanes.TakeBatches();
  const bool wrote = watches_.TakeWroteInternal();
  if (wrote || !batches.empty()) ctx_.adapters.egress->Send(std::move(batches));
  ctx_.SendQueued();
  StartJob();
  ctx_.budget.Renew();
  if (ctx_.observer.on_flush) ctx_.observer.on_flush(gauges());
}

void Replica::RunPeriodicTasks() {
  ctx_.ensemble_time.Start(ctx_.now(), ctx_.wall());
  forwarding_.RefuseExpired();
  reads_.RefuseExpired();
  peers_.EndProbations();
  if (ctx_.life->phase() != model::Phase::kMember) founding_.FormIfComplete();
  successions_.Tick();
  sessions_.SendRenewals();
  if (peers_.health().Update()) {
    peers_.reports().SendSoon();
    peers_.ReviewSoon();
  }
  peers_.reports().SendIfDue();
  if (peers_.TakeReview()) ReviewMembers();
  snapshots_.UpdatePins();
  if (ctx_.IsLeader()) leadership_->Tick();
}

void Replica::ReviewMembers() {
  founding_.Remind();
  peers_.ReviewLineage();
  if (ctx_.IsLeader()) return leadership_->membership_changes().FollowAnnouncements();
  if (!ctx_.Follows()) return;
  for (model::Member& joiner : peers_.Joiners()) {
    ctx_.Enqueue(ctx_.raft.leader(), io::AdminRequest{0, io::AddMember{std::move(joiner)}, {}});
  }
}

void Replica::SendPending() {
  if (ctx_.joins.any_wanted()) requests_.ProposeJoins();
  if (forwarding_.AwaitsEarlierTerms() || ctx_.IsBelowFloor()) return;
  if (ctx_.IsLeader()) {
    leadership_->ProposePending(&forwarding_.pending());
  } else if (ctx_.Follows()) {
    forwarding_.Send();
  }
}

void Replica::Process(raft::Output output) {
  if (output.append && output.append->ends_doubt) {
    ctx_.LogEvent("the end of the log is no longer in doubt, and this server votes as usual");
  }
  if (output.append) ctx_.adapters.log->Append(std::move(*output.append));
  if (output.role) OnRole(*output.role);
  for (auto& [to, message] : output.messages) ctx_.Enqueue(to, std::move(message));
  if (output.diverged) {
    return ctx_.Stop(base::ExitStatus::kWrongData,
                     DescribeDivergence(ctx_.raft.leader(), output.diverged));
  }
  if (output.rival) ctx_.Warn(DescribeRival(ctx_.raft, output.rival));
  for (raft::EntryRef& entry : output.committed) applier_.Add(std::move(entry));
  applier_.ApplyCommitted();
  for (const raft::ReadGrant& grant : output.reads) {
    if (grant.id != Leadership::kExpiryRead) {
      reads_.OnGrant(grant);
    } else if (leadership_ != nullptr) {
      leadership_->OnExpiryRead();
    }
  }
  for (const raft::LogRead& read : output.log_reads) {
    ctx_.adapters.log->Read(read.first, read.bytes_max);
  }
  for (const model::ServerId to : output.snapshots) snapshots_.Send(to);
}

void Replica::OnRole(const raft::RoleChange& role) {
  ctx_.LogEvent(
      absl::StrCat("role ", raft::RoleName(role.role), " in term ", role.term.value(),
                   role.leader ? absl::StrCat(", leader ", role.leader.value()) : ", no leader"));
  if (role.leader) {
    // The first leader that a server sees after its start does not count as a change of leader.
    if (last_leader_ && last_leader_ != role.leader) ++leader_changes_;
    last_leader_ = role.leader;
  }
  ctx_.ensemble_time.OnRoleChange();
  if (!Is(model::Mutant::kExpiryUnconfirmed)) leadership_.reset();
  // What was on its way to the last leader goes to the next one, or back to its caller.
  forwarding_.OnRoleChange();
  sessions_.FailAll();
  peers_.Invalidate();
  peers_.health().OnRoleChange();
  peers_.reports().SendSoon();
  if (role.role == raft::Role::kLeader) {
    if (leadership_ == nullptr) {
      leadership_ = std::make_unique<Leadership>(
          ctx_, storage_, peers_,
          [this](const io::AdminReply& reply) { admin_requests_.OnReply(ctx_.options.id, reply); });
    }
    digests_.ForgetReports();
    leadership_->Begin();
  }
  admin_requests_.Resend();
}

void Replica::UpdateServing() {
  const bool was_stale = ctx_.serving->stale();
  const bool was_readable = ctx_.serving->readable();
  if (!was_readable && !founding_.CheckCluster()) return;
  if (ctx_.life->phase() != model::Phase::kMember) founding_.CheckAdmitted();
  ctx_.serving.Mutable().Update(
      ctx_.now(),
      {.has_leader = bool{ctx_.raft.leader()},
       .has_cluster = bool{ctx_.state.cluster()},
       .below_floor = ctx_.IsBelowFloor(),
       .disk_full = storage_.no_space() && !ctx_.raft.leader_no_space(),
       .stalled = ctx_.state.on_worker() && jobs_.elapsed() >= ctx_.options.stall_timeout,
       .halted = ctx_.IsHalted(),
       .stopping = ctx_.shutting_down(),
       .rejoining = ctx_.life->phase() != model::Phase::kMember,
       .left_behind = peers_.health().left_behind(),
       .applied = ctx_.state.applied(),
       .committed = ctx_.raft.known_committed(),
       .committed_in_term = ctx_.raft.committed_in_term(),
       .last_recovered_write = ctx_.last_recovered_write,
       .doubts_tail = ctx_.raft.doubts_tail()});
  if (ctx_.IsBelowFloor() && ctx_.serving->has_caught_up()) {
    const io::PeerHello* older = FindMemberBelowFloor(ctx_, peers_.channels());
    if (older != nullptr) return StopBelowFloor(ctx_, *older);
  }
  if (!was_readable && ctx_.serving->readable()) reads_.RunReady();
  if (!early_watches_.empty()) ReleaseEarlyWatches();
  if (!was_stale && ctx_.serving->stale()) watches_.EndAllButInternal();
}

base::Instant Replica::NextDeadline() const {
  if (ctx_.stopped()) return base::kNever;
  if (HasWorkLeft()) return ctx_.now();
  base::Instant next =
      std::min({ctx_.raft.NextDeadline(), forwarding_.next_deadline(), reads_.next_deadline(),
                ctx_.state.on_worker() ? ctx_.now() + ctx_.options.raft.heartbeat
                                       : ctx_.state.streams().NextDeadline()});
  next = std::min(next, early_watches_until_);
  if (requests_.has_waiters()) next = std::min(next, requests_.NextDeadline());
  if (!ctx_.state.on_worker()) next = std::min(next, watches_.next_deadline());
  if (ctx_.IsLeader()) next = std::min(next, leadership_->NextDeadline());
  next = std::min({next, bootstrap_.next_deadline(), successions_.next_deadline()});
  if (ctx_.adapters.peers == nullptr) return next;
  next = std::min({next, peers_.next_deadline(), sessions_.next_deadline()});
  // This Flush may have left something that is due at once.
  return std::max(next, ctx_.now() + std::chrono::milliseconds(1));
}

bool Replica::finished() const {
  return ctx_.stopped() ||
         (ctx_.shutting_down() && ctx_.lanes.outstanding() == 0 && !ctx_.raft.transferring());
}

Gauges Replica::gauges() const {
  const AppliedState::Summary summary = ctx_.state.summary();
  const machine::Machine::Counts& counts = summary.counts;
  Gauges gauges;
  if (ctx_.serving->state() != Serving::State::kServing)
    gauges.not_serving = ctx_.NotServing().detail;
  gauges.readable = ctx_.serving->readable();
  gauges.phase = ctx_.life->phase();
  gauges.has_stopped_for_rival = bool{ctx_.lineage->stopped_for};
  gauges.role = ctx_.raft.role();
  gauges.leader = ctx_.raft.leader();
  gauges.term = ctx_.raft.term();
  gauges.committed = ctx_.raft.committed();
  gauges.applied = ctx_.state.applied();
  gauges.known_committed = ctx_.raft.known_committed();
  gauges.nodes = counts.nodes;
  gauges.data_bytes = counts.data_bytes;
  gauges.tree_bytes = counts.tree_bytes;
  gauges.ephemerals = counts.ephemerals;
  gauges.sessions = counts.sessions;
  gauges.last_backup = counts.last_backup;
  gauges.high_sequence = counts.high_sequence;
  gauges.machine_version = summary.version;
  gauges.move = summary.move;
  gauges.streams = summary.streams;
  gauges.watches = summary.watches;
  gauges.pending_requests = ctx_.lanes.outstanding();
  gauges.pending_commands = forwarding_.pending().size();
  gauges.uncommitted_bytes =
      ctx_.raft.role() == raft::Role::kLeader ? ctx_.raft.uncommitted_bytes() : 0;
  gauges.elections = ctx_.raft.counts().elections;
  gauges.heartbeats_unanswered = ctx_.raft.counts().heartbeats_unanswered;
  gauges.leader_changes = leader_changes_;
  gauges.forwarded_commands = forwarding_.forwarded_commands();
  gauges.digest_mismatches = digests_.mismatches();
  gauges.namespaces = namespace_gauges_.get();
  storage_.FillIn(&gauges);
  peers_.FillIn(&gauges);
  return gauges;
}

}  // namespace pando::replica
