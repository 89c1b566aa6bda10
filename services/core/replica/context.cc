#include "replica/context.h"

#include <algorithm>
#include <chrono>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "model/lineage.h"
#include "model/machine_version.h"
#include "model/mutant.h"

namespace pando::replica {
namespace {

constexpr base::Duration kWarningInterval = std::chrono::minutes(1);

model::Revision LastWrite(const std::vector<model::Entry>& entries) {
  const auto last = std::find_if(entries.rbegin(), entries.rend(), [](const model::Entry& entry) {
    return entry.kind == model::EntryKind::kCommand;
  });
  return last == entries.rend() ? model::Revision() : last->index;
}

// Returns true if this server is an ensemble of one that can start without the formation. A server
// whose flags name only itself may have founded an ensemble that has grown since, and then have
// lost its data. So a server without data goes through the formation like any other, which gives
// its former peers time to connect (replica/founding.h).
bool LeadsAtOnce(const Options& options, const Adapters& adapters, const Recovered& recovered) {
  if (options.initial_membership.members.size() != 1 || recovered.lost_data) return false;
  if (recovered.raft.vote == options.id) return true;
  return !options.needs_bootstrap && (!options.self_repair || adapters.peers == nullptr);
}

// Completes Raft's recovered state with the applied revision and the membership. The membership is
// the machine's. If the machine has none, it consists of the servers that have formed the ensemble,
// or of this server alone. It stays empty while this server has yet to form or join an ensemble.
raft::Recovered WithMembership(const Options& options, const Adapters& adapters,
                               const Recovered& recovered, raft::Recovered raft) {
  const machine::Machine& machine = *recovered.machine;
  raft.applied = machine.applied();
  if (!machine.membership().members.empty()) {
    raft.membership = machine.membership();
  } else if (recovered.formation && recovered.formation->complete) {
    raft.membership = recovered.formation->members;
  } else if (LeadsAtOnce(options, adapters, recovered)) {
    raft.membership = options.initial_membership;
  }
  return raft;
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
    : options(WithSelf(std::move(given_options))),
      adapters(WithNamespaces(std::move(given_adapters), &own_namespaces)),
      observer(std::move(given_observer)),
      rng(given_rng),
      started(start),
      recovered_term(recovered->raft.term),
      recovered_last(recovered->raft.previous + recovered->raft.entries.size()),
      last_recovered_write(LastWrite(recovered->raft.entries)),
      now(start),
      raft(RaftConfig(options),
           WithMembership(options, adapters, *recovered, std::move(recovered->raft)),
           base::Rng(rng.Next()), now),
      state(std::make_shared<AppliedState::Contents>(
          std::move(recovered->machine), sink, recovered->oldest_change, options.watch_no_leader,
          recovered->kept.get())),
      lost_data(recovered->lost_data && !Is(model::Mutant::kLostDataFounds)),
      claimed_by(recovered->claimed_by),
      was_bootstrapped(recovered->formation.has_value()),
      lanes(options.lane_unread_bytes_max, adapters.memory),
      serving(silence_max(), options.stall_timeout),
      budget(observer.clock, options.raft.heartbeat / 5),
      limiter(options.fair_namespaces) {
  CHECK(options.id);
  CHECK(options.storage);
  CHECK(options.start);
  const size_t founders = options.initial_membership.members.size();
  // If the flags name only this server, and it has a term but no membership, it has followed a
  // leader. So its ensemble has other members, and its own data was lost. A restored server has
  // the term of its backup instead.
  lost_data |= founders == 1 && raft.membership().members.empty() && raft.term() &&
               state.summary().origin == 0;
  if (raft.membership().members.empty() && founders > 0 && !lost_data) {
    forming.emplace(options.id, options.initial_membership,
                    recovered->formation.value_or(model::Formation()));
  }
  ensemble_time.Observe(state.machine().stamp(), state.machine().clock_offset_ms(), now, false);
  PublishNamespaces();
  PublishVersion();
}

bool Context::IsMember(const io::PeerHello& hello) const {
  const model::Member* member = raft.membership().Find(hello.id);
  return member != nullptr &&
         (member->storage == hello.storage || Is(model::Mutant::kWipedMemberVotes));
}

const model::Membership& Context::KnownMembers() const {
  return forming ? forming->state().members : raft.membership();
}

std::vector<model::ServerId> Context::Voters() const {
  std::vector<model::ServerId> voters;
  for (const model::Member& member : raft.membership().members) {
    if (member.role == model::Member::Role::kVoter) voters.push_back(member.id);
  }
  return voters;
}

std::string Context::DescribeClaim() const {
  const std::string id = model::ClusterIdText(claimed_by);
  const std::string claim =
      absl::StrCat("a server of the ensemble ", id, " has called this server, but ");
  if (options.cluster) {
    return absl::StrCat(claim, "--cluster-id names ", model::ClusterIdText(options.cluster),
                        ". Check which of the two this server belongs to");
  }
  return absl::StrCat(claim,
                      "no server of --initial-cluster or --join vouches for that ensemble. If this "
                      "server belongs to "
                      "it, start it with --cluster-id ",
                      id,
                      ". Otherwise remove this address from that ensemble, and start this server "
                      "again on an empty directory");
}

std::string Context::DescribeNotServing() const {
  if (shutting_down) return "the server is stopping";
  if (raft.leader()) return serving.reason();
  std::string text = serving.reason();
  if (lost_data) {
    text =
        "this server has lost its data, and waits to get it back from a leader: that takes a "
        "majority of the voters with their data intact";
  } else if (forming && !MayForm()) {
    text =
        "this server has no data, and waits to get it from the leader of its ensemble. Check that "
        "its volume is mounted. If the ensemble is new, found it with `pando bootstrap`";
  } else if (forming && IsClaimed() && forming->Missing().empty()) {
    return DescribeClaim();
  } else if (forming) {
    text = forming->DescribeMissing();
  } else if (!founded_again.empty()) {
    text = absl::StrCat(
        "server ", founded_again.begin()->value(),
        " belongs to another ensemble that was founded with the same --cluster-id, as happens if "
        "`pando bootstrap` runs while the volumes are not mounted. Start all servers on the "
        "volumes of the ensemble that you want to keep");
  } else if (raft.doubts_tail() && serving.state() == Serving::State::kNoLeader) {
    text =
        "the server knows no leader, and the last write to its log was incomplete or damaged: "
        "start all voters with their data, since one of them may have the only copy of that write. "
        "If a voter's data is lost for good, stop this server and delete wal/doubtful-tail-* in "
        "its data directory, which may lose that write";
  } else if (!options.join_addresses.empty() && !state.cluster() && !claimed_by) {
    text =
        "this server has no data, and waits for a server of its --join to add it to their "
        "ensemble. Check that those servers run and have a leader";
  }
  return claimed_by && !state.cluster() ? absl::StrCat(text, "; ", DescribeClaim()) : text;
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

void Context::PublishVersion() const { adapters.namespaces->PublishVersion(state.version()); }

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
  absl::erase_if(warned_, [this](const auto& one) { return now >= one.second + kWarningInterval; });
  if (warned_.emplace(warning, now).second && observer.on_warning) observer.on_warning(warning);
}

void Context::StopToRepair(const std::string& why) {
  if (!observer.on_log_lost) return Stop(base::ExitStatus::kWrongData, why);
  if (!std::exchange(stopped_, true)) observer.on_log_lost(why);
}

void Context::StopToRecoverQuorum(const model::Membership& members) {
  if (!observer.on_quorum_lost) {
    return Stop(base::ExitStatus::kWrongData, "this program cannot recover a quorum");
  }
  if (!std::exchange(stopped_, true)) observer.on_quorum_lost(members);
}

void Context::Stop(base::ExitStatus status, const std::string& why) {
  if (std::exchange(stopped_, true)) return;
  if (observer.on_exit) observer.on_exit(status, why);
}

}  // namespace pando::replica
