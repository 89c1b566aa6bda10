#include "from_zookeeper/takeover.h"

#include <algorithm>
#include <chrono>
#include <filesystem>
#include <map>
#include <system_error>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/log.h"
#include "config/config_check.h"
#include "data_dir/foreign_files.h"
#include "data_dir/machine_version.h"
#include "data_dir/restore.h"
#include "from_zookeeper/way_back.h"
#include "migration/data_tree.h"
#include "model/machine_version.h"
#include "posix/clock.h"
#include "posix/posix_disk.h"
#include "posix/random.h"
#include "process/service_manager.h"
#include "process/signals.h"
#include "store/data_dir.h"
#include "takeover/encoding.h"
#include "takeover/readiness.h"
#include "takeover/resumption.h"
#include "zookeeper/commands.h"

namespace pando::server {
namespace {

using takeover::Phase;

// The other voters are polled more often once this server is fenced. Until a quorum is fenced, the
// remaining ZooKeepers serve the clients; afterwards the clients are waiting.
constexpr base::Duration kWaitingPollInterval = std::chrono::milliseconds(50);
constexpr base::Duration kFencedPollInterval = std::chrono::milliseconds(10);
// A server may begin a higher ballot after this time, multiplied by the round of the ballot that it
// has promised. The wait grows with the round, so that rival proposers end up leaving each other
// enough time.
constexpr base::Duration kBallotTimeout = std::chrono::milliseconds(250);

model::Membership ConfiguredMembers(const Config& config) {
  std::vector<migration::ZooServer> servers = config.replaced->servers;
  if (servers.empty()) servers.push_back({.pando_id = config.id});
  if (servers.size() == 1) servers.front().peer = config.ports.peer.advertise;
  std::ranges::sort(servers, {}, &migration::ZooServer::pando_id);
  model::Membership configured;
  for (const migration::ZooServer& server : servers) {
    model::Member& member = configured.members.emplace_back(model::Member{
        .id = server.pando_id,
        .role = server.observer ? model::Member::Role::kLearner : model::Member::Role::kVoter,
        .peer_address = server.peer.is_wildcard() ? "" : server.peer.ToString(),
        .version_min = kMachineVersionMin,
        .version_max = model::kMoveVersion});
    if (!server.election) continue;
    member.listing = {member.peer_address, server.election->port,
                      server.client ? server.client->ToString() : ""};
  }
  return configured;
}

std::map<model::ServerId, Address> OtherVoters(const Config& config) {
  std::map<model::ServerId, Address> others;
  for (const migration::ZooServer& server : config.replaced->servers) {
    if (!server.observer && server.pando_id != config.id)
      others[server.pando_id] = *server.election;
  }
  return others;
}

// Returns true if the servers have agreed that none of them had data. A plan that Resume has
// written again has no source either, but it also has no storage ids.
bool BeganEmpty(const takeover::Plan& plan) {
  return !plan.source && std::ranges::any_of(plan.members.members, [](const model::Member& one) {
    return one.storage != model::StorageId();
  });
}

// Returns the storage id of the new directory, or of the one that an interrupted start has created.
absl::StatusOr<model::StorageId> CreateEmptyDataDir(const Config& config) {
  const auto disk =
      posix::PosixDisk::Open(config.data_dir, posix::PosixDisk::IfMissing::kCreate, 0);
  if (!disk.ok()) return disk.status();
  const absl::StatusOr<store::DataDir> dir =
      store::DataDir::Open(disk->get(), config.id, model::StorageId(posix::RandomNumber() | 1));
  if (!dir.ok()) return dir.status();
  return dir->identity().storage;
}

// Returns true if the data directory is the one that Install has created for a new ensemble.
bool HasFirstDataDir(const Config& config, const takeover::Plan& plan) {
  const model::Member* const own = plan.members.Find(config.id);
  if (own == nullptr || !BeganEmpty(plan)) return false;
  const auto disk = posix::PosixDisk::Open(config.data_dir, posix::PosixDisk::IfMissing::kFail, 0);
  if (!disk.ok()) return false;
  const absl::StatusOr<store::DataDir> dir = store::DataDir::OpenExisting(disk->get());
  return dir.ok() && dir->identity().storage == own->storage;
}

bool FileExists(const std::string& path) {
  std::error_code error;
  return std::filesystem::exists(path, error);
}

std::vector<takeover::Report> ReportsIn(const takeover::Voters::Answers& answers) {
  std::vector<takeover::Report> reports;
  for (const auto& [id, answer] : answers) {
    if (answer.ok()) reports.push_back(*answer);
  }
  return reports;
}

std::string DescribeWait(const takeover::Report& self, const takeover::Voters::Answers& answers,
                         size_t quorum) {
  std::string obstacles;
  size_t counted = self.position ? 1 : 0;
  for (const auto& [id, answer] : answers) {
    const std::string why = answer.ok() ? takeover::WhyNotCounted(self, *answer)
                                        : absl::StrCat(answer.status().message());
    counted += why.empty();
    if (!why.empty()) absl::StrAppend(&obstacles, "; server ", id.value(), ": ", why);
  }
  return absl::StrCat("it takes ", quorum, " replaced voters with their data, and has ", counted,
                      obstacles);
}

}  // namespace

Takeover::Takeover(Config config)
    : config_(std::move(config)),
      self_{.id = config_.id, .configured = ConfiguredMembers(config_)} {}

absl::StatusOr<Config> Takeover::Run() {
  // Later starts read zoo.cfg and the JVM's options again, so they can lose a setting just as well.
  PANDO_RETURN_IF_ERROR(CheckDifferences(config_.replaced->differences));
  PANDO_RETURN_IF_ERROR(Resume());
  PANDO_RETURN_IF_ERROR(UndoUnusedWayBack());
  if (self_.record.phase == Phase::kDone) {
    election_port_.Publish(self_);
    PANDO_RETURN_IF_ERROR(election_port_.Open());
    PANDO_RETURN_IF_ERROR(LearnOwnHost());
    PANDO_RETURN_IF_ERROR(dirs_.RecordWeights());
    return ServerConfig();
  }
  PANDO_RETURN_IF_ERROR(CheckPreconditions());
  WaitingPorts ports(&config_);
  PANDO_RETURN_IF_ERROR(ports.Open());
  PANDO_RETURN_IF_ERROR(election_port_.Open());
  if (self_.record.phase < Phase::kDecided) PANDO_RETURN_IF_ERROR(Prepare());
  election_port_.Publish(self_);
  NotifyReady();
  PANDO_RETURN_IF_ERROR(Agree(&ports));
  PANDO_RETURN_IF_ERROR(Install());
  PANDO_RETURN_IF_ERROR(dirs_.RecordWeights());
  return ServerConfig();
}

absl::Status Takeover::Rehearse(std::vector<std::string>* warnings) {
  // These are only warnings, because ZooKeeper's settings do not show whether anybody uses the
  // commands.
  if (config_.ports.zookeeper_admin) {
    warnings->push_back(absl::StrCat(
        "a job that fetches /commands/snapshot will fail: let it run `pando backup` instead. These "
        "commands of the AdminServer get HTTP status 501 from Pando: ",
        zookeeper::UnsupportedCommandsText()));
  }
  if (config_.zookeeper.words == zookeeper::ParseWords("*"))
    warnings->push_back("Pando does not answer the four-letter words gtmk, stmk and hash");
  PANDO_RETURN_IF_ERROR(dirs_.List());
  const auto position = dirs_.Convert(warnings);
  if (!position.ok()) return position.status();
  if (IsVoterIn(self_.configured)) self_.position = *position;
  if (*position) {
    self_.configured.Find(config_.id)->storage = model::StorageId(posix::RandomNumber());
    Config trial = config_;
    trial.data_dir = config_.rehearsal_dir + "/data";
    trial.restore_file = dirs_.BackupPath(takeover::BackupKey(config_.id, **position));
    PANDO_RETURN_IF_ERROR(RestoreMember(trial, self_.configured).status());
  } else {
    warnings->push_back(config_.replaced->data_dir + " has no data of ZooKeeper");
  }
  PANDO_RETURN_IF_ERROR(CheckPreconditions());
  return RehearseWait();
}

absl::Status Takeover::RehearseWait() {
  PANDO_RETURN_IF_ERROR(election_port_.LoadTls());
  takeover::Voters voters(config_.id, OtherVoters(config_), election_port_.tls());
  takeover::Voters::Answers answers;
  do {
    answers = Poll(&voters, kFencedPollInterval);
  } while (!takeover::HasHeardAll(answers));
  // A server that would begin or join a takeover at once does not have to wait.
  const size_t quorum = Quorum();
  if (takeover::NextRecord(self_, ReportsIn(answers), {.quorum = quorum}).phase != Phase::kWaiting)
    return absl::OkStatus();
  const takeover::Verdict verdict = takeover::JudgeWait(self_, answers, quorum);
  if (verdict.readiness == takeover::Readiness::kReady) return absl::OkStatus();
  return absl::FailedPreconditionError(
      absl::StrCat("once replaced, this server would fail its probes: ", verdict.reason, "; ",
                   DescribeWait(self_, answers, quorum)));
}

// Finds out how far earlier starts have come.
absl::Status Takeover::Resume() {
  const absl::StatusOr<takeover::Record> fence = dirs_.ReadFence();
  if (!fence.ok() && !absl::IsDataLoss(fence.status())) return fence.status();
  self_.record = fence.value_or(takeover::Record());
  if (self_.record.phase != Phase::kDone) PANDO_RETURN_IF_ERROR(dirs_.List());
  // A single server that began without data may have no directory, and then waits for a bootstrap.
  const takeover::Plan& plan = self_.record.plan;
  const bool began_empty = BeganEmpty(plan) && plan.members.members.size() == 1;
  const takeover::Leftovers found{
      .phase = fence.ok() ? std::optional(fence->phase) : std::nullopt,
      .pando_has_data = !EntriesOfPando(config_.data_dir).empty(),
      .zookeeper_has_data = dirs_.has_files(),
      .had_only_copy = !began_empty && config_.initial_cluster.size() == 1};
  switch (ChooseResumption(found)) {
    case takeover::Resumption::kFollowFence:
      return absl::OkStatus();
    case takeover::Resumption::kRewriteFence:
      return Store({.phase = Phase::kDone, .plan = {.members = self_.configured}});
    case takeover::Resumption::kRefuseLostData:
      return absl::FailedPreconditionError(
          absl::StrCat("this server has taken over from ZooKeeper before, but ", config_.data_dir,
                       " is empty: correct --data-dir, or restore a backup"));
    case takeover::Resumption::kRefuseDamagedFence:
      break;
  }
  return absl::DataLossError(
      absl::StrCat(fence.status().message(),
                   "; to let this server join without its data, move its folders version-2 away"));
}

absl::Status Takeover::UndoUnusedWayBack() {
  // The fence has the phase kFenced and no promise if an earlier start was interrupted here.
  if (self_.record.phase >= Phase::kDecided || self_.record.promised.round > 0) {
    return absl::OkStatus();
  }
  const std::optional<UnusedWayBack> way_back = FindUnusedWayBack(config_, dirs_.files());
  if (!way_back) return absl::OkStatus();
  // A ZooKeeper that waits for a quorum has no file open, so only its ports show that it runs.
  WaitingPorts ports(&config_);
  PANDO_RETURN_IF_ERROR(ports.Open());
  PANDO_RETURN_IF_ERROR(Store({.phase = Phase::kFenced}));
  PANDO_RETURN_IF_ERROR(PutDataDirBack(*way_back, config_.data_dir));
  base::Log(base::Severity::kWarning,
            "this server had gone back to ZooKeeper, which has not served here since, so it goes "
            "on with Pando's data; to go back, run `pando snapshot to-zookeeper` again");
  return Store(way_back->fence);
}

// Checks everything that would later keep the server from serving. Such a problem must stop the
// takeover before the fence is written, while ZooKeeper can still be started again.
absl::Status Takeover::CheckPreconditions() const {
  const std::vector<migration::ZooServer>& servers = config_.replaced->servers;
  for (const migration::ZooServer& server : servers) {
    if (server.election || servers.size() == 1) continue;
    return absl::FailedPreconditionError(absl::StrCat(
        "server.", server.id, " has no election port, on which the servers would find each other"));
  }
  if (self_.record.phase < Phase::kDecided) {
    if (!EntriesOfPando(config_.data_dir).empty()) {
      return absl::FailedPreconditionError(absl::StrCat(
          "both ZooKeeper and Pando have data here: move ", config_.data_dir,
          " away to take over from ZooKeeper, or the folders version-2 to go on with Pando's"));
    }
    PANDO_RETURN_IF_ERROR(CheckCanRestoreTo(config_.data_dir));
  }
  PANDO_RETURN_IF_ERROR(TryConfig(config_));
  return dirs_.CheckWritable();
}

absl::Status Takeover::Prepare() {
  PANDO_RETURN_IF_ERROR(dirs_.CheckStopped());
  dirs_.DeleteBackupsExcept(takeover::BackupKey(self_.record.plan));
  if (!IsVoterIn(self_.configured)) return absl::OkStatus();
  std::vector<std::string> warnings;
  const auto position = dirs_.Convert(&warnings);
  if (!position.ok()) return position.status();
  self_.position = *position;
  if (!self_.position) warnings.push_back(config_.replaced->data_dir + " has no data of ZooKeeper");
  for (const std::string& warning : warnings) {
    base::Log(base::Severity::kWarning, "check ZooKeeper's data", {{"problem", warning}});
  }
  return absl::OkStatus();
}

size_t Takeover::Quorum() const {
  const size_t count = OtherVoters(config_).size() + IsVoterIn(self_.configured);
  return config_.replaced->has_weighted_quorums ? count : count / 2 + 1;
}

takeover::Voters::Answers Takeover::Poll(takeover::Voters* voters, base::Duration duration) {
  takeover::Voters::Answers answers = voters->Poll(duration, election_port_.TakeCallers());
  for (auto& [id, answer] : answers) {
    if (!answer.ok()) continue;
    if (absl::Status accepted = election_port_.CheckAcceptedBy(*answer); !accepted.ok())
      answer = std::move(accepted);
  }
  return answers;
}

absl::Status Takeover::Agree(WaitingPorts* ports) {
  takeover::Voters voters(config_.id, OtherVoters(config_), election_port_.tls());
  const size_t quorum = Quorum();
  base::Instant changed = posix::Now();
  for (std::string logged; self_.record.phase < Phase::kDecided;) {
    if (IsStopSignalPending()) return absl::CancelledError("stopped before the takeover");
    const bool is_fenced = self_.record.phase == Phase::kFenced;
    const auto answers = Poll(&voters, is_fenced ? kFencedPollInterval : kWaitingPollInterval);
    const std::vector<takeover::Report> others = ReportsIn(answers);
    const takeover::Verdict verdict = takeover::JudgeWait(self_, answers, quorum);
    std::string state = absl::StrCat(verdict.reason, "; ", DescribeWait(self_, answers, quorum));
    const auto timeouts = static_cast<uint64_t>((posix::Now() - changed) / kBallotTimeout);
    const takeover::Record next =
        takeover::NextRecord(self_, others,
                             {.quorum = quorum,
                              .may_preempt = timeouts >= self_.record.promised.round,
                              .random = posix::RandomNumber()});
    ports->Publish(verdict.readiness, state, self_.position.value_or(takeover::Position()).zxid);
    if (const absl::Status fetched = FetchBackup(next, others, &voters); !fetched.ok()) {
      absl::StrAppend(&state, "; ", fetched.message());
    } else if (next != self_.record) {
      PANDO_RETURN_IF_ERROR(Store(next));
      changed = posix::Now();
    }
    if (self_.record.phase < Phase::kDecided && std::exchange(logged, state) != state) {
      base::Log(base::Severity::kInfo, "waiting for the takeover", {{"state", state}});
      NotifyStatus("waiting for the takeover: " + state);
    }
  }
  return absl::OkStatus();
}

// Fetches the backup of the plan in `next` from a server that has it, unless this server has it
// already or needs none. Once a plan is decided, a server can do without the backup: it then gets
// the data from the leader, like a server that has lost its disk.
absl::Status Takeover::FetchBackup(const takeover::Record& next,
                                   const std::vector<takeover::Report>& others,
                                   takeover::Voters* voters) {
  const uint64_t key = takeover::BackupKey(next.plan);
  if (!self_.position || !next.plan.source || FileExists(dirs_.BackupPath(key)))
    return absl::OkStatus();
  absl::Status failure;
  for (const takeover::Report& other : others) {
    if (other.record.plan != next.plan) continue;
    const absl::Status saved = dirs_.SaveBackup(
        key, [&](const migration::Sink& sink) { return voters->Fetch(other.id, key, sink); });
    if (saved.ok()) return saved;
    if (absl::IsDataLoss(saved) && next.phase == Phase::kDecided) continue;
    failure =
        base::Annotate(saved, absl::StrCat("cannot get the data from server ", other.id.value()));
  }
  return failure;
}

absl::Status Takeover::Store(const takeover::Record& record) {
  if (self_.record.phase == Phase::kWaiting && record.phase != Phase::kDone) {
    // The fence stops only a ZooKeeper that starts after it is written. So the first fence holds no
    // promise, and the real record is written only after a second check has shown that no ZooKeeper
    // has started in between.
    PANDO_RETURN_IF_ERROR(dirs_.CheckStopped());
    PANDO_RETURN_IF_ERROR(dirs_.WriteFence({.phase = Phase::kFenced}));
    PANDO_RETURN_IF_ERROR(dirs_.CheckStopped());
    base::Log(base::Severity::kInfo, "fenced ZooKeeper's directory",
              {{"data_dir", config_.replaced->data_dir}});
  }
  PANDO_RETURN_IF_ERROR(dirs_.WriteFence(record));
  self_.record = record;
  election_port_.Publish(self_);
  return absl::OkStatus();
}

// The storage id in the plan gives this server a vote, so it must be used for one data directory at
// most. That holds because the server does not start before the phase kDone, and restores nothing
// after it.
absl::Status Takeover::Install() {
  takeover::Plan plan = self_.record.plan;
  Config restore = config_;
  restore.restore_file = dirs_.BackupPath(takeover::BackupKey(plan));
  if (plan.source) {
    base::Log(base::Severity::kInfo, "taking over from ZooKeeper",
              {{"data_of_server", plan.source},
               {"epoch", plan.position.epoch},
               {"zxid", migration::ZxidText(static_cast<migration::Zxid>(plan.position.zxid))}});
  }
  if (IsVoterIn(plan.members) && FileExists(restore.restore_file) &&
      !FileExists(absl::StrCat(config_.data_dir, "/", store::kIdentityFile))) {
    // A restore writes the identity file last. That file is missing, so any files of Pando here are
    // left from a restore that was interrupted.
    DeleteEntriesOfPando(config_.data_dir);
    auto restored = RestoreMember(restore, plan.members);
    if (!restored.ok()) return restored.status();
    restored_ = *std::move(restored);
  }
  if (IsVoterIn(plan.members) && BeganEmpty(plan)) {
    const absl::StatusOr<model::StorageId> storage = CreateEmptyDataDir(config_);
    if (!storage.ok()) return storage.status();
    plan.members.Find(config_.id)->storage = *storage;
  }
  dirs_.DeleteBackupsExcept(takeover::BackupKey(plan));
  return Store({.phase = Phase::kDone, .plan = plan});
}

// The plan lacks the host if Resume has written the fence again, as after a restore to a new
// volume. The machine's host name will not do, because the others may know it by another one.
absl::Status Takeover::LearnOwnHost() {
  takeover::Record record = self_.record;
  model::Member* const own = record.plan.members.Find(config_.id);
  const std::map<model::ServerId, Address> addresses = OtherVoters(config_);
  if (own == nullptr || !own->peer_address.empty() || addresses.empty() ||
      !self_.configured.Find(config_.id)->peer_address.empty()) {
    return absl::OkStatus();
  }
  const std::string state =
      "this server's line in zoo.cfg has no host, so it waits for another voter to name it; "
      "--advertise-peer would name it too";
  base::Log(base::Severity::kInfo, "waiting for the takeover", {{"state", state}});
  WaitingPorts ports(&config_);
  PANDO_RETURN_IF_ERROR(ports.Open());
  NotifyStatus("waiting for the takeover: " + state);
  NotifyReady();
  takeover::Voters voters(config_.id, addresses, election_port_.tls());
  while (!IsStopSignalPending()) {
    ports.Publish(takeover::Readiness::kNotReady, state, /*zxid=*/0);
    for (const takeover::Report& other :
         ReportsIn(voters.Poll(kWaitingPollInterval, election_port_.TakeCallers()))) {
      const model::Member* const row = other.configured.Find(config_.id);
      if (row == nullptr || row->peer_address.empty()) continue;
      own->peer_address = row->peer_address;
      own->listing = row->listing;
      return Store(record);
    }
  }
  return absl::CancelledError("stopped before the takeover");
}

bool Takeover::IsVoterIn(const model::Membership& members) const {
  const model::Member* const member = members.Find(config_.id);
  return member != nullptr && member->role == model::Member::Role::kVoter;
}

Config Takeover::ServerConfig() const {
  Config config = config_;
  const model::Membership& planned = self_.record.plan.members;
  const model::Member* const row = planned.Find(config.id);
  // A server whose own line has a wildcard takes the host by which the others know it.
  if (row != nullptr && self_.configured.Find(config.id)->peer_address.empty()) {
    const Address known =
        base::ParseAddress(row->peer_address).value_or(config.ports.peer.advertise);
    if (config.ports.zookeeper.advertise.host == config.ports.peer.advertise.host)
      config.ports.zookeeper.advertise.host = known.host;
    config.ports.peer.advertise = known;
  }
  // The agreement that no voter has data stands for `pando bootstrap`, but only for the directory
  // that was created then. If all servers find their directories empty later, as without the volume
  // of the dataLogDir, they must not found another ensemble.
  config.replica.needs_bootstrap =
      config.given_settings.contains("cluster-id") || !HasFirstDataDir(config, self_.record.plan);
  config.replica.configured_members = self_.configured;
  // A voter that was added to zoo.cfg after the takeover asks to join. So does a server that has
  // taken over alone, should it lose its data: the others in its zoo.cfg are no founders either.
  const bool has_grown = planned.members.size() == 1 && config.initial_cluster.size() > 1;
  if (IsVoterIn(self_.configured) && (!IsVoterIn(planned) || has_grown)) {
    for (const InitialMember& member : std::exchange(config.initial_cluster, {})) {
      if (member.id != config.id) config.join.push_back(member.peer);
    }
    config.replica.joins_as_voter = true;
  }
  return config;
}

}  // namespace pando::server
