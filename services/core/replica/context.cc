#include "replica/context.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "codec/command.h"
#include "model/lineage.h"
#include "replica/members/upgrade_hold.h"

namespace pando::replica {
namespace {

constexpr base::Duration kWarningInterval = std::chrono::minutes(1);

model::Revision LastWrite(const std::vector<model::Entry>& entries) {
  const auto last = std::find_if(entries.rbegin(), entries.rend(), [](const model::Entry& entry) {
    return entry.kind == model::EntryKind::kCommand;
  });
  return last == entries.rend() ? model::Revision() : last->index;
}

lifecycle::StoredFacts FactsOf(const Recovered& recovered) {
  return {.cluster = recovered.machine->cluster(),
          .is_restored = recovered.machine->is_restored(),
          .members = recovered.machine->membership(),
          .formation = recovered.formation,
          .term = recovered.raft.term,
          .vote = recovered.raft.vote,
          .knows_peers = !recovered.peer_positions.empty(),
          .set_aside = recovered.set_aside};
}

// Returns the index of the entry that founded the ensemble, if this server applied that entry
// before its restart but the stored tree does not include it yet. The entry is known to be
// committed, because only then does the directory get its cluster id. Unless the server applies it
// again, a server without a leader would count as having no data, and could not recover a quorum.
model::Revision UnstoredFounding(const Recovered& recovered) {
  if (!recovered.cluster || recovered.machine->cluster()) return {};
  for (const model::Entry& entry : recovered.raft.entries) {
    model::Command command;
    if (entry.kind != model::EntryKind::kCommand || !codec::DecodeCommand(entry.payload, &command))
      continue;
    if (const auto* bootstrap = std::get_if<model::Bootstrap>(&command.body))
      return bootstrap->cluster == recovered.cluster ? entry.index : model::Revision();
  }
  return {};
}

raft::Recovered TakeLog(Recovered* recovered, model::Membership first_membership) {
  recovered->raft.applied = recovered->machine->applied();
  recovered->raft.committed = UnstoredFounding(*recovered);
  recovered->raft.membership = std::move(first_membership);
  return std::move(recovered->raft);
}

// Ignores a stored lineage of another ensemble. An earlier release may have replaced the data, and
// left the lineage file of the old ensemble in place.
model::Lineage OwnLineage(model::Lineage stored, model::ClusterId cluster) {
  return stored.cluster == cluster ? std::move(stored) : model::Lineage();
}

raft::Config RaftConfig(const Options& options) {
  raft::Config config = options.raft;
  config.id = options.id;
  config.storage = options.storage;
  return config;
}

Options WithSelf(Options options) {
  options.self.id = options.id;
  options.self.storage = options.storage;
  if (model::Member* self = options.initial_membership.Find(options.id)) *self = options.self;
  return options;
}

Adapters WithNamespaces(Adapters adapters, io::SharedNamespaces* otherwise) {
  if (adapters.namespaces == nullptr) adapters.namespaces = otherwise;
  return adapters;
}

}  // namespace

Context::Context(Options given_options, Recovered* recovered, Adapters given_adapters,
                 Observer given_observer, base::Rng given_rng, base::Instant start,
                 watch::Streams::Sink* sink)
    : Context(std::move(given_options), FactsOf(*recovered), recovered, std::move(given_adapters),
              std::move(given_observer), given_rng, start, sink) {}

Context::Context(Options given_options, const lifecycle::StoredFacts& stored, Recovered* recovered,
                 Adapters given_adapters, Observer given_observer, base::Rng given_rng,
                 base::Instant start, watch::Streams::Sink* sink)
    : options(WithSelf(std::move(given_options))),
      adapters(WithNamespaces(std::move(given_adapters), &own_namespaces)),
      observer(std::move(given_observer)),
      rng(given_rng),
      started(start),
      recovered_last(recovered->raft.previous + recovered->raft.entries.size()),
      last_recovered_write(LastWrite(recovered->raft.entries)),
      succession_error(recovered->succession_error),
      yielded_to(recovered->yielded_to),
      replaced_lease_ms(recovered->unfinished ? recovered->unfinished->longest_lease_ms : 0),
      raft(RaftConfig(options),
           TakeLog(recovered,
                   lifecycle::FirstMembership(options, stored, adapters.peers != nullptr)),
           base::Rng(rng.Next()), start),
      state(std::make_shared<AppliedState::Contents>(
          std::move(recovered->machine), sink, recovered->oldest_change, options.watch_no_leader,
          recovered->kept.get())),
      life({options, stored, !raft.membership().members.empty()}),
      known_ensembles(lifecycle::KnownEnsembles(stored.set_aside.value_or(model::ClusterId()))),
      lineage(OwnLineage(std::move(recovered->lineage), state.cluster())),
      is_unfinished(recovered->unfinished.has_value()),
      lanes(options.lane_unread_bytes_max, adapters.memory),
      serving({silence_max(), options.stall_timeout}),
      budget(observer.clock, options.raft.heartbeat / 5),
      limiter(options.fair_namespaces) {
  CHECK(options.id);
  CHECK(options.storage);
  CHECK(options.start);
  raft.SetPassive(IsHalted());
  ensemble_time.Observe(state.machine().stamp(), state.machine().clock_offset_ms(), now_, false);
  PublishNamespaces();
  // An unfinished successor does not publish its withdrawals. They come from the backup, and might
  // refuse the credentials of the very command that has to finish the successor.
  if (!*is_unfinished && state.UpdateWithdrawals()) PublishWithdrawals();
}

bool Context::IsMember(const io::PeerHello& hello) const {
  return lifecycle::IsMemberOf(raft.membership(), hello);
}

lifecycle::ServerView Context::view() const {
  return {.flags = options,
          .members = raft.membership(),
          .cluster = state.cluster(),
          .origin = state.origin(),
          .version = state.version(),
          .leads = IsLeader(),
          .was_bootstrapped = life->was_bootstrapped()};
}

// The common version of all members counts as reached: a leader proposes it, even if this server
// has not applied that entry yet.
uint32_t Context::ReachedVersion() const {
  const uint32_t common = raft.membership().members.empty() ? 0 : CommonVersion(raft.membership());
  return std::max({state.version(), common, uint32_t{1}});
}

const model::Membership& Context::KnownMembers() const {
  return life->forming() != nullptr ? life->forming()->state().members : raft.membership();
}

std::vector<model::ServerId> Context::Voters() const {
  std::vector<model::ServerId> voters;
  for (const model::Member& member : raft.membership().members) {
    if (member.role == model::Member::Role::kVoter) voters.push_back(member.id);
  }
  return voters;
}

std::string Context::DescribeNotServing() const {
  if (shutting_down_) return "the server is stopping";
  if (lineage->stopped_for) {
    return absl::StrCat("this server has met cluster ", model::ClusterIdText(lineage->stopped_for),
                        " of the same line as its own, and only one of the two may serve. It keeps "
                        "its data until `pando recover-quorum --lost` names the servers whose data "
                        "is to be given up; `pando doctor` shows that command");
  }
  if (*is_unfinished) {
    return "this server has built a restored ensemble, and waits for the command to finish it. If "
           "the command has ended, the server soon goes back to its old data";
  }
  if (raft.leader()) return serving->reason();
  std::string text = life->DescribeWait(view(), now_);
  const bool is_explained = life->has_lost_data() || life->forming() != nullptr;
  if (!is_explained && !founded_again->empty()) {
    text = absl::StrCat(
        "server ", founded_again->begin()->value(),
        " belongs to another ensemble that was founded with the same --cluster-id, as happens if "
        "`pando bootstrap` runs while the volumes are not mounted. Start all servers on the "
        "volumes of the ensemble that you want to keep");
  } else if (!is_explained && raft.doubts_tail() && serving->state() == Serving::State::kNoLeader) {
    text =
        "the server knows no leader, and the last write to its log was incomplete or damaged: "
        "start all voters with their data, since one of them may have the only copy of that write. "
        "If a voter's data is lost for good, stop this server and delete wal/doubtful-tail-* in "
        "its data directory, which may lose that write";
  }
  if (text.empty()) text = serving->reason();
  if (known_ensembles->refused() && !state.cluster())
    text += "; " + known_ensembles->DescribeRefused(options);
  return text;
}

// NO_LEADER is the reason on which all clients turn to another server.
model::Error Context::NotServing() const {
  return {.reason = model::Reason::kNoLeader, .detail = DescribeNotServing()};
}

void Context::Answer(const Responder& responder, model::SessionId session, model::Reply&& reply) {
  // The streams cannot be asked while the worker has the state. The only replies to a session
  // during that time are those to keep-alives, which show no nodes and so need not wait for watch
  // events.
  const model::Revision due =
      session && !state.on_worker() ? state.streams().BeforeReply(session) : model::Revision();
  lanes.Answer(responder, std::move(reply), due);
}

void Context::Refuse(const Responder& responder, model::Error error) {
  CHECK(!error.ok());
  model::Reply reply = model::Reply::Failure(std::move(error));
  reply.revision = state.applied();
  lanes.Answer(responder, std::move(reply), {});
}

void Context::PublishNamespaces() {
  adapters.namespaces->Publish(state.machine().namespaces());
  limiter.SetNamespaces(state.namespaces());
  state.streams().SetNamespaces(state.machine().namespaces());
}

void Context::PublishWithdrawals() {
  const std::string* const encoded = state.machine().withdrawals().get();
  if (observer.on_withdrawals) observer.on_withdrawals(encoded != nullptr ? *encoded : "");
}

void Context::Enqueue(model::ServerId to, io::PeerMessage message) {
  outgoing_[to].push_back(std::move(message));
}

void Context::SendQueued() {
  for (auto& [to, messages] : outgoing_) {
    if (adapters.peers != nullptr) adapters.peers->Send(to, std::move(messages));
  }
  outgoing_.clear();
}

void Context::LogEvent(const std::string& event) const {
  if (observer.on_event) observer.on_event(event);
}

void Context::Warn(const std::string& warning) {
  absl::erase_if(warned_,
                 [this](const auto& one) { return now_ >= one.second + kWarningInterval; });
  if (warned_.emplace(warning, now_).second && observer.on_warning) observer.on_warning(warning);
}

void Context::Restart(const model::RestartCause& cause) {
  if (!observer.on_restart) return Stop(base::ExitStatus::kWrongData, "the server must restart");
  if (!std::exchange(stopped_, true)) observer.on_restart(cause);
}

void Context::Stop(base::ExitStatus status, const std::string& why) {
  if (std::exchange(stopped_, true)) return;
  if (observer.on_exit) observer.on_exit(status, why);
}

}  // namespace pando::replica
