#include "replica/members/rivals.h"

#include <algorithm>
#include <chrono>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "codec/command.h"
#include "model/lineage.h"

namespace pando::replica {
namespace {

// This is longer than the two seconds after which a refused rival calls again.
constexpr base::Duration kRivalSummaryLifetime = std::chrono::seconds(5);

}  // namespace

const Rivals::Summary& Rivals::Summarize() {
  if (!ctx_.state.cluster() || *ctx_.is_unfinished) return own_;
  model::EnsembleSummary now = own_ != nullptr ? *own_ : model::EnsembleSummary();
  if (!ctx_.state.on_worker()) {
    const machine::Machine& machine = ctx_.state.machine();
    now.founded = static_cast<uint64_t>(machine.StatOf("/").value_or(model::Stat()).ctime.ms);
    now.has_writes = machine.has_sources();
  } else if (own_ == nullptr) {
    return own_;
  }
  now.lineage = *ctx_.lineage;
  now.lineage.cluster = ctx_.state.cluster();
  now.voters = ctx_.Voters().size();
  now.has_leader = bool{ctx_.raft.leader()};
  now.exposed_copy = exposed_copy_;
  if (own_ == nullptr || now != *own_)
    own_ = std::make_shared<const model::EnsembleSummary>(std::move(now));
  return own_;
}

const Rivals::Summary& Rivals::SummaryFor(model::ClusterId cluster) {
  return cluster == ctx_.state.cluster() && ctx_.now() < rival_until_ ? rival_ : Summarize();
}

bool Rivals::Meet(const Summary& other) {
  const Summary own = Summarize();
  if (own == nullptr || other == nullptr || other->lineage.cluster == own->lineage.cluster)
    return false;
  // Do not judge while the worker may be applying a write. The decision is only postponed, because
  // the other server soon calls or answers again.
  if (ctx_.state.on_worker() || ctx_.shutting_down()) return true;
  const std::string cluster = "cluster " + model::ClusterIdText(other->lineage.cluster);
  switch (JudgeRival(*own, OwnFacts(), *other)) {
    case lifecycle::Rivalry::kUnrelated:
      if (other->has_leader && ctx_.observer.on_original_serves &&
          model::IsRestoredFrom(own->lineage.cluster, other->lineage.cluster)) {
        ctx_.observer.on_original_serves(other->lineage.cluster);
      }
      return model::AreRelated(own->lineage.cluster, other->lineage.cluster);
    case lifecycle::Rivalry::kGoOn:
      break;
    case lifecycle::Rivalry::kExposeCopy:
      exposed_copy_ = other->lineage.cluster;
      ctx_.Warn(absl::StrCat(cluster,
                             " was restored on a copy of a data directory whose original has gone "
                             "on, so it does not replace this ensemble: stop its servers"));
      break;
    case lifecycle::Rivalry::kStop:
      rival_ = other;
      rival_until_ = ctx_.now() + kRivalSummaryLifetime;
      if (!ctx_.lineage->stopped_for) StopFor(other->lineage.cluster);
      break;
    case lifecycle::Rivalry::kYield:
      ctx_.Warn(absl::StrCat("the command that has made ", cluster,
                             " has given up this server's data, so this server sets it aside and "
                             "follows that cluster"));
      ctx_.Restart(model::Superseded{});
      break;
  }
  return true;
}

void Rivals::StopFor(model::ClusterId rival) {
  const std::string why = absl::StrCat("this server stops serving, because it has met cluster ",
                                       model::ClusterIdText(rival), " of the same line");
  model::Lineage lineage = *ctx_.lineage;
  lineage.stopped_for = rival;
  if (const absl::Status stored = Store(std::move(lineage)); !stored.ok()) {
    return ctx_.Stop(base::ExitStatus::kWrongData,
                     absl::StrCat(why, ", and cannot record that: ", stored.message()));
  }
  ctx_.Restart(model::Reload{why});
}

lifecycle::OwnFacts Rivals::OwnFacts() const {
  lifecycle::OwnFacts facts{.storage = ctx_.options.storage,
                            .members = ctx_.raft.membership(),
                            .is_member = ctx_.life->phase() == model::Phase::kMember,
                            .log_end = {ctx_.raft.last_term(), ctx_.LastKnown()},
                            .last_write = LastWrite(),
                            .applied_writes = AppliedWrites(),
                            .logged_writes = LoggedWrites(),
                            .positions = positions_.all()};
  for (const auto& [id, channel] : channels_.all()) {
    if (ctx_.now() < channel.heard + ctx_.silence_max())
      facts.connected.push_back({.storage = channel.hello.storage, .start = channel.hello.start});
  }
  return facts;
}

// Only the writes of clients count. The leader's own commands, which have no source, are skipped:
// they end sessions and change versions, and losing them breaks no promise to a client.
std::optional<model::LogPosition> Rivals::LastWrite() const {
  const raft::Log& log = ctx_.raft.log();
  model::Command command;
  for (model::Revision index = log.last(); index > log.previous();
       index = model::Revision(index.value() - 1)) {
    const model::Entry& entry = *log.At(index);
    if (entry.kind != model::EntryKind::kCommand) continue;
    if (!codec::DecodeCommand(entry.payload, &command) || command.source.storage)
      return model::LogPosition{entry.term, index};
  }
  if (!ctx_.state.machine().has_sources() && log.previous() <= ctx_.state.applied())
    return std::nullopt;
  return model::LogPosition{log.TermAt(log.previous()).value_or(log.last_term()), log.previous()};
}

std::map<model::StorageId, model::WriteNumber> Rivals::AppliedWrites() const {
  std::map<model::StorageId, model::WriteNumber> writes;
  for (const model::Member& member : ctx_.raft.membership().members) {
    const codec::SourceRecord last = ctx_.state.machine().LastCommandOf(member.storage);
    if (member.storage) writes[member.storage] = {last.start, last.number};
  }
  return writes;
}

std::map<model::StorageId, model::WriteNumber> Rivals::LoggedWrites() const {
  std::map<model::StorageId, model::WriteNumber> writes = AppliedWrites();
  const raft::Log& log = ctx_.raft.log();
  model::Command command;
  for (model::Revision index = std::max(ctx_.state.applied(), log.previous()) + 1;
       index <= log.last(); ++index) {
    const model::Entry& entry = *log.At(index);
    if (entry.kind != model::EntryKind::kCommand ||
        !codec::DecodeCommand(entry.payload, &command) || !command.source.storage) {
      continue;
    }
    model::WriteNumber& newest = writes[command.source.storage];
    newest = std::max(newest, {command.source.start, command.number});
  }
  return writes;
}

std::vector<model::Predecessor> Rivals::PredecessorsOfSuccessor() {
  const Summary own = Summarize();
  if (own == nullptr) return {};
  const model::LogPosition end{ctx_.raft.last_term(), ctx_.LastKnown()};
  model::Predecessor replaced{.cluster = own->lineage.cluster,
                              .founded = own->founded,
                              .members = {ctx_.raft.membership().members},
                              .given_up = end,
                              .source = ctx_.options.storage,
                              .source_start = ctx_.options.start,
                              .source_end = end};
  std::map<model::StorageId, model::WriteNumber> writes = LoggedWrites();
  for (const model::Member& member : replaced.members.members) {
    const model::WriteNumber written = writes[member.storage];
    model::MemberTrace trace{.start = written.start, .written = written};
    for (const io::PeerPosition& peer : positions_.all()) {
      if (peer.storage != member.storage) continue;
      trace.start = std::max(trace.start, peer.start);
      trace.applied = peer.revision;
    }
    if (member.storage == ctx_.options.storage) trace.start = ctx_.options.start;
    replaced.traces.push_back(trace);
  }
  std::vector<model::Predecessor> all = own->lineage.predecessors;
  all.insert(all.begin(), std::move(replaced));
  if (all.size() > model::kPredecessorsMax) all.pop_back();
  return all;
}

void Rivals::LearnPredecessors() {
  if (!ctx_.state.cluster() || !ctx_.lineage->predecessors.empty()) return;
  for (const auto& [id, channel] : channels_.all()) {
    const Summary& peer = channel.hello.ensemble;
    if (peer == nullptr || peer->lineage.cluster != ctx_.state.cluster() ||
        peer->lineage.predecessors.empty()) {
      continue;
    }
    const absl::Status stored = Store({.predecessors = peer->lineage.predecessors});
    if (stored.ok()) return;
    return ctx_.Warn(
        absl::StrCat("cannot record which ensembles this one has replaced: ", stored.message()));
  }
}

absl::Status Rivals::Finish(std::vector<model::Predecessor> predecessors) {
  PANDO_RETURN_IF_ERROR(Store({.predecessors = std::move(predecessors)}));
  ctx_.is_unfinished.Mutable() = false;
  ctx_.raft.SetPassive(false);
  if (ctx_.state.UpdateWithdrawals()) ctx_.PublishWithdrawals();
  return absl::OkStatus();
}

absl::Status Rivals::Store(model::Lineage lineage) {
  lineage.cluster = ctx_.state.cluster();
  if (ctx_.observer.on_lineage) PANDO_RETURN_IF_ERROR(ctx_.observer.on_lineage(lineage));
  ctx_.lineage.Mutable() = std::move(lineage);
  return absl::OkStatus();
}

}  // namespace pando::replica
