#include "replica/members/reports.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>
#include <vector>

#include "replica/sessions/longest_lease.h"

namespace pando::replica {
namespace {

constexpr base::Duration kReportInterval = std::chrono::milliseconds(250);
// A member that has sent no report for this long counts as unreachable.
constexpr base::Duration kReportTimeout = std::chrono::seconds(1);

uint64_t Nanoseconds(base::Duration duration) { return static_cast<uint64_t>(duration.count()); }

}  // namespace

void Reports::SendIfDue() {
  if (ctx_.now() < next_report_) return;
  next_report_ = ctx_.now() + kReportInterval;
  ReportPeers();
  sequences_.Update();
  const std::vector<io::PeerPosition>* positions = peer_positions_.TakeToSave(ctx_.now());
  if (positions != nullptr && ctx_.observer.on_peer_positions)
    ctx_.observer.on_peer_positions(*positions);
  if (ctx_.raft.membership().members.size() < 2) return;
  io::Report report{.role = ctx_.raft.role(),
                    .term = ctx_.raft.term(),
                    .applied = ctx_.state.applied(),
                    .disk_bytes = ctx_.adapters.disk_bytes ? ctx_.adapters.disk_bytes() : 0,
                    .version = ctx_.options.version,
                    .sent_ns = Nanoseconds(ctx_.now().since_start)};
  for (const model::Member& member : ctx_.raft.membership().members) {
    if (member.id == ctx_.options.id) continue;
    const auto found = reports_.find(member.id);
    const bool heard = found != reports_.end();
    report.heard_ns = heard ? found->second.report.sent_ns : 0;
    report.held_ns = heard ? Nanoseconds(ctx_.now() - found->second.at) : 0;
    ctx_.Enqueue(member.id, report);
    ctx_.Enqueue(member.id, health_.Report());
  }
}

void Reports::ReportPeers() const {
  if (!ctx_.observer.on_peers) return;
  std::vector<PeerGauges> peers;
  for (const model::Member& member : ctx_.raft.membership().members) {
    if (member.id == ctx_.options.id) continue;
    PeerGauges& peer =
        peers.emplace_back(PeerGauges{.id = member.id, .health = health_.Of(member)});
    const raft::Progress* progress = ctx_.raft.FindProgress(member.id);
    if (progress != nullptr) peer.lag_entries = ctx_.raft.last_index() - progress->match();
  }
  ctx_.observer.on_peers(peers);
}

void Reports::On(const io::PeerHello& from, io::Report report) {
  const uint64_t now_ns = Nanoseconds(ctx_.now().since_start);
  const uint64_t away_ns = now_ns - std::min(report.heard_ns, now_ns);
  const bool measured = report.heard_ns != 0 && report.held_ns <= away_ns;
  const std::chrono::nanoseconds round_trip(measured ? away_ns - report.held_ns : 0);
  if (measured && ctx_.observer.on_round_trip) ctx_.observer.on_round_trip(from.id, round_trip);
  if (!ctx_.IsMember(from)) return;
  peer_positions_.Observe(from, report.applied);
  ReceivedReport& received = reports_[from.id];
  received.report = std::move(report);
  received.at = ctx_.now();
  if (measured) UpdateRoundTrip(&received, round_trip);
}

// A pause of either server lengthens a measurement, and nothing shortens one. So the estimate falls
// at once, and rises slowly.
void Reports::UpdateRoundTrip(ReceivedReport* peer, base::Duration measured) {
  measured = std::min(measured, ctx_.options.raft.election_min);
  base::Duration& estimate = peer->round_trip;
  const bool falls = estimate == base::Duration::zero() || measured < estimate;
  estimate = falls ? measured : estimate + (measured - estimate) / 8;
  base::Duration farthest{0};
  for (const model::ServerId voter : ctx_.Voters()) {
    const auto found = reports_.find(voter);
    if (found != reports_.end()) farthest = std::max(farthest, found->second.round_trip);
  }
  ctx_.raft.SetRoundTrip(farthest);
}

void Reports::OnReconnected(model::ServerId peer) {
  if (const auto found = reports_.find(peer); found != reports_.end()) {
    found->second.report.sent_ns = 0;
  }
}

// The memberships that this server applies while it starts or catches up may be of any age, so they
// do not count.
void Reports::OnMembershipApplied() {
  const model::Membership before =
      std::exchange(applied_members_, ctx_.state.machine().membership());
  if (!ctx_.serving->readable()) return;
  for (const model::Member& member : applied_members_.members) {
    const model::Member* earlier = before.Find(member.id);
    if (earlier == nullptr || !earlier->storage || earlier->storage == member.storage) continue;
    rejoined_at_[member.id] = ctx_.now();
    ++rejoins_;
  }
  absl::erase_if(rejoined_at_,
                 [this](const auto& one) { return applied_members_.Find(one.first) == nullptr; });
}

model::Membership Reports::KnownServers() const {
  absl::btree_map<model::ServerId, model::Member> servers;
  const auto add = [&](model::Member server, bool votes) {
    server.role = votes ? model::Member::Role::kVoter : model::Member::Role::kLearner;
    servers.emplace(server.id, server);
  };
  add(ctx_.options.self, ctx_.options.join_addresses.empty() || ctx_.options.joins_as_voter);
  if (!ctx_.state.cluster()) {
    for (const auto& [id, channel] : channels_.all()) {
      add(channel.hello.self, !channel.hello.joins || channel.hello.wants_vote);
    }
    for (const model::Member& founder : ctx_.options.initial_membership.members) add(founder, true);
  }
  model::Membership known;
  for (const auto& [id, server] : servers) known.members.push_back(server);
  return known;
}

model::EnsembleStatus::Server Reports::OwnState() const {
  const bool serves = ctx_.serving->state() == Serving::State::kServing;
  return {.id = ctx_.options.id,
          .storage = ctx_.options.storage,
          .not_serving = serves ? "" : ctx_.NotServing().detail,
          .phase = ctx_.life->phase(),
          .needs_bootstrap = ctx_.options.needs_bootstrap && ctx_.options.join_addresses.empty(),
          .configured_cluster = ctx_.options.cluster,
          .last_log_term = ctx_.raft.last_term(),
          .last_log_revision = ctx_.LastKnown(),
          .known_servers = KnownServers(),
          .start = ctx_.options.start,
          .restore_error = ctx_.succession_error,
          .has_unfinished_successor = *ctx_.is_unfinished,
          .stopped_for = ctx_.lineage->stopped_for,
          .of_other_founding = {ctx_.founded_again->begin(), ctx_.founded_again->end()},
          .longest_lease_ms = LongestLeaseMs(ctx_)};
}

model::Reply Reports::Status() const {
  model::EnsembleStatus status;
  status.server = OwnState();
  status.cluster = ctx_.state.cluster();
  status.leader = ctx_.raft.leader();
  status.term = ctx_.raft.term();
  status.move = ctx_.state.summary().move;
  status.high_sequences = sequences_.listed();
  for (const model::Member& member : ctx_.raft.membership().members) {
    model::EnsembleStatus::Member row;
    row.id = member.id;
    row.health = health_.Of(member);
    row.client_address = member.client_address;
    row.peer_address = member.peer_address;
    row.http_address = member.http_address;
    row.zookeeper_address = member.zookeeper_address;
    if (const auto found = rejoined_at_.find(member.id); found != rejoined_at_.end()) {
      row.rejoined_ago_ms = 1 + (ctx_.now() - found->second) / std::chrono::milliseconds(1);
    }
    if (member.id == ctx_.options.id) {
      row.role = ctx_.raft.role();
      row.term = ctx_.raft.term();
      row.applied = ctx_.state.applied();
      row.lag = ctx_.raft.committed() - ctx_.state.applied();
      row.disk_bytes = ctx_.adapters.disk_bytes ? ctx_.adapters.disk_bytes() : 0;
      row.tree_bytes = ctx_.state.summary().counts.tree_bytes;
      row.tree_bytes_max = ctx_.adapters.tree_bytes_max ? ctx_.adapters.tree_bytes_max() : 0;
      row.version = ctx_.options.version;
      row.reachable = true;
    } else {
      const bool learner = member.role == model::Member::Role::kLearner;
      row.role = learner ? raft::Role::kLearner : raft::Role::kFollower;
      row.lag = ctx_.raft.committed().value();
      const io::PeerHello* hello = channels_.Of(member.id);
      row.lost_data = hello != nullptr && member.storage && member.storage != hello->storage;
      row.reachable = hello != nullptr && !row.lost_data;
      if (const auto found = reports_.find(member.id); found != reports_.end()) {
        const io::Report& report = found->second.report;
        row.reachable = row.reachable && ctx_.now() - found->second.at < kReportTimeout;
        // The membership says who votes. A report may be from before a promotion or a demotion.
        const bool both_vote = !learner && report.role != raft::Role::kLearner;
        if (row.reachable && both_vote) row.role = report.role;
        row.term = report.term;
        row.applied = report.applied;
        row.lag = ctx_.raft.committed() - std::min(report.applied, ctx_.raft.committed());
        row.disk_bytes = report.disk_bytes;
        row.version = report.version;
      }
      if (member.id == ctx_.raft.leader()) row.role = raft::Role::kLeader;
    }
    status.members.push_back(std::move(row));
  }
  return {.revision = ctx_.state.applied(), .result = std::move(status)};
}

}  // namespace pando::replica
