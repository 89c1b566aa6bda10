// member: lists and changes the members of the ensemble. All changes are idempotent.
#include <algorithm>
#include <chrono>
#include <memory>
#include <set>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/host_name.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/connection/server_error.h"
#include "cli/ensemble/quorum.h"

namespace pando::cli {
namespace {

using ClusterStub = v1::ClusterService::Stub;
using Members = google::protobuf::RepeatedPtrField<v1::Member>;

// How often `promote` asks whether the server has joined.
constexpr std::chrono::milliseconds kJoinPause{200};

// The id is 0 until the server has connected for the first time.
std::string StorageText(uint64_t storage) { return storage == 0 ? "-" : ClusterIdText(storage); }

void PrintMembers(const Members& members, const Globals& globals) {
  const Format format = globals.FormatOr(Format::kTable);
  const bool none_awaits_vote = std::none_of(
      members.begin(), members.end(), [](const v1::Member& one) { return one.becomes_voter(); });
  Json json = Json::array();
  Table table({{"ID", true},
               {"ROLE"},
               {.heading = "STORAGE", .is_detail = true},
               {"CLIENTS AT"},
               {"PEERS AT"},
               {.heading = "HTTP AT", .is_detail = true},
               {.heading = "BECOMES VOTER", .is_detail = none_awaits_vote}});
  for (const v1::Member& member : members) {
    const v1::ServerAddresses& addresses = member.addresses();
    json.push_back({{"id", member.id()},
                    {"role", EnumText(member.role())},
                    {"storage_id", StorageText(member.storage_id())},
                    {"client", addresses.client()},
                    {"peer", addresses.peer()},
                    {"http", addresses.http()},
                    {"zookeeper", addresses.zookeeper()},
                    {"machine_version_min", member.machine_version_min()},
                    {"machine_version_max", member.machine_version_max()},
                    {"becomes_voter", member.becomes_voter()}});
    table.Add({absl::StrCat(member.id()), EnumText(member.role()), StorageText(member.storage_id()),
               addresses.client(), addresses.peer(), addresses.http(),
               member.becomes_voter() ? "yes" : "no"});
  }
  table.Select(globals.ShownColumns());
  Print(format == Format::kJson ? Line(json) + "\n" : table.Render(format));
}

// An operator needs the members most when there is no leader. So this then prints those that the
// server knows of, and says so.
absl::Status ListMembers(Connection* connection, const Globals& globals) {
  // This only finds a server, so that the next step can ask whether it serves.
  PANDO_RETURN_IF_ERROR(connection->Call(
      CallKind::kRead, [](const Server&, grpc::ClientContext*) { return grpc::Status::OK; }));
  absl::StatusOr<v1::ListMembersResponse> current = absl::UnavailableError("there is no leader");
  if (globals.linearizable || !connection->IsServerStale()) current = FetchMembers(connection);
  if (absl::IsUnavailable(current.status()) && !globals.linearizable) {
    current = FetchKnownMembers(connection);
    if (!current.ok()) return current.status();
    Note(absl::StrCat("warning: this may be out of date, because no leader has confirmed what ",
                      "server ", current->header().server_id(), " knows; see `pando status`"));
  }
  if (current.ok()) PrintMembers(current->members(), globals);
  return current.status();
}

// How to start the server that was added. Empty if it has connected already.
std::string HowToStart(int64_t id, const Members& members) {
  std::vector<std::string> peers;
  v1::Member added;
  for (const v1::Member& member : members) {
    if (member.id() == id) {
      added = member;
    } else {
      peers.push_back(member.addresses().peer());
    }
  }
  if (added.storage_id() != 0) return "";
  return absl::StrCat(
      "start it with `pandod --id ", id, " --data-dir DIR --listen-peer ", added.addresses().peer(),
      " --join ", absl::StrJoin(peers, ","), "`",
      added.becomes_voter() ? "" : absl::StrCat(", and then: pando member promote ", id));
}

// Refuses an address of another member. Otherwise the ensemble would have a member that can never
// start.
absl::Status CheckPeer(const Members& members, int64_t id, const std::string& peer) {
  for (const v1::Member& member : members) {
    if (member.id() == id || !base::SameAddress(member.addresses().peer(), peer)) continue;
    return absl::FailedPreconditionError(
        absl::StrCat(peer, " is the address of member ", member.id()));
  }
  return absl::OkStatus();
}

absl::Status MemberAdd(const Globals& globals, int64_t id, const std::string& peer, bool voter) {
  Connection connection = globals.Connect();
  const auto before = FetchMembers(&connection);
  if (!before.ok()) return before.status();
  PANDO_RETURN_IF_ERROR(CheckPeer(before->members(), id, peer));
  v1::AddMemberRequest request;
  request.set_id(id);
  request.mutable_addresses()->set_peer(peer);
  request.set_becomes_voter(voter);
  const auto added = connection.Call(CallKind::kRepeatableWrite, &ClusterStub::AddMember, request);
  if (!added.ok()) return added.status();
  const Format format = globals.FormatOr(Format::kTable);
  PrintMembers(added->members(), globals);
  const std::string how = HowToStart(id, added->members());
  if (format == Format::kTable && !how.empty()) Note(how);
  return absl::OkStatus();
}

// The connection repeats the call while the learner is behind, and this loop while it is no member.
absl::Status MemberPromote(const Globals& globals, int64_t id) {
  Connection connection = globals.Connect();
  const auto deadline = Connection::Clock::now() + connection.options().timeout;
  v1::PromoteMemberRequest request;
  request.set_id(id);
  v1::PromoteMemberResponse response;
  for (bool told = false;; std::this_thread::sleep_for(kJoinPause)) {
    absl::Status promoted = connection.Call(CallKind::kRepeatableWrite, &ClusterStub::PromoteMember,
                                            request, &response);
    if (promoted.ok()) break;
    if (connection.refusal().reason != "NO_NODE") return promoted;
    if (Connection::Clock::now() >= deadline) {
      return absl::FailedPreconditionError(
          absl::StrCat("server ", id,
                       " has not joined within --timeout; run `pando member add`, start it with "
                       "--join, or see its log: ",
                       promoted.message()));
    }
    if (!std::exchange(told, true)) Note(absl::StrCat("waiting for server ", id, " to join"));
  }
  PrintMembers(response.members(), globals);
  return absl::OkStatus();
}

// `response` stays empty if the response to the removal was lost.
absl::Status RemoveMember(Connection* connection, int64_t id, v1::RemoveMemberResponse* response) {
  v1::RemoveMemberRequest request;
  request.set_id(id);
  response->Clear();
  bool lost = false;  // an earlier response was lost
  return connection->Call(
      CallKind::kRepeatableWrite, [&](const Server& server, grpc::ClientContext* context) {
        connection->Prepare(request.mutable_header());
        const grpc::Status status = server.cluster->RemoveMember(context, request, response);
        if (status.ok()) return status;
        const ServerError error = ErrorOf(status);
        // The earlier attempt has removed the member.
        if (lost && error.reason == "NO_NODE") return grpc::Status::OK;
        lost = lost || Classify(error) == ErrorClass::kLost;
        return status;
      });
}

// Removes the members `ids`, and prints the others. The last response names them, whereas a read
// might go to a server that was just removed.
absl::Status RemoveMembers(Connection* connection, const Globals& globals,
                           const std::vector<int64_t>& ids, bool announces) {
  v1::RemoveMemberResponse response;
  for (const int64_t id : ids) {
    if (announces) Note(absl::StrCat("removing server ", id));
    PANDO_RETURN_IF_ERROR(RemoveMember(connection, id, &response));
  }
  if (response.members().empty()) return ListMembers(connection, globals);
  PrintMembers(response.members(), globals);
  return absl::OkStatus();
}

absl::Status MemberRm(const Globals& globals, int64_t id) {
  Connection connection = globals.Connect();
  return RemoveMembers(&connection, globals, {id}, /*announces=*/false);
}

// A member that is silent for a second may only be busy. If the leader finds such a member healthy,
// this asks all of them again, and gives them the whole --timeout.
absl::StatusOr<EnsembleStatus> FetchStatusForDecision(Connection* connection) {
  absl::StatusOr<EnsembleStatus> status = FetchEnsembleStatus(connection);
  if (!status.ok()) return status;
  const auto may_be_busy = [&status](const v1::MemberStatus& member) {
    return member.health() == v1::MEMBER_HEALTH_HEALTHY && !status->answered.contains(member.id());
  };
  const auto& members = status->view.members();
  if (std::none_of(members.begin(), members.end(), may_be_busy)) return status;
  const auto ask = [timeout = connection->options().timeout](ConnectionOptions options,
                                                             v1::StatusResponse* response) {
    options.timeout = timeout;
    return AskStatusAt(options, response);
  };
  return FetchEnsembleStatus(connection, ask);
}

absl::Status MemberShrink(const Globals& globals, ServerRange staying) {
  Connection connection = globals.Connect();
  const absl::StatusOr<EnsembleStatus> status = FetchStatusForDecision(&connection);
  if (!status.ok()) return status.status();
  const absl::StatusOr<std::vector<int64_t>> surplus = PlanShrink(*status, staying);
  if (!surplus.ok()) return surplus.status();
  return RemoveMembers(&connection, globals, *surplus, /*announces=*/true);
}

absl::Status MemberCheckRestart(const Globals& globals, ServerRange restarted) {
  Connection connection = globals.Connect();
  const absl::StatusOr<EnsembleStatus> status = FetchStatusForDecision(&connection);
  if (!status.ok()) return status.status();
  const auto listed = FetchKnownMembers(&connection);
  if (!listed.ok()) return listed.status();
  std::set<int64_t> awaiting_vote;
  for (const v1::Member& member : listed->members()) {
    if (member.becomes_voter()) awaiting_vote.insert(member.id());
  }
  return CheckRollingRestart(*status, awaiting_vote, restarted);
}

void AddId(const Command<int64_t>& added) {
  AddServerNumber(added.command, "ID", added.arguments, "Id of the server");
}

void AddServerRange(const Command<ServerRange>& added, const char* count_help) {
  AddServerNumber(added.command, "COUNT", &added.arguments->count, count_help);
  AddNumber(added.command, "--first-id", &added.arguments->first, 1, int64_t{UINT16_MAX},
            "Count the servers from this id instead of 1");
}

}  // namespace

void AddMember(CommandLine* line) {
  CLI::App* member = line->app.add_subcommand("member", "Members of the ensemble");
  member->require_subcommand(1);
  AddCommand(line, member, "ls", "List the members. On a terminal, -o table shows more columns",
             [line] {
               Connection connection = line->globals.Connect();
               return ListMembers(&connection, line->globals);
             });

  const auto id = std::make_shared<int64_t>(0);
  const auto peer = std::make_shared<std::string>();
  const auto voter = std::make_shared<bool>(false);
  CLI::App* add = AddCommand(
      line, member, "add", "Add a server as a learner, which gets all data but does not vote",
      [line, id, peer, voter] { return MemberAdd(line->globals, *id, *peer, *voter); });
  AddId({add, id.get()});
  add->add_option("PEER", *peer, "HOST:PORT at which other servers reach it")
      ->required()
      ->check(CheckEndpoint, "");
  add->add_flag("--voter", *voter, "Make it a voter as soon as it runs and has caught up");
  AddId(AddCommand(
      line, member, "promote",
      "Make a learner a voter. Waits up to --timeout for it to join, and again to catch up",
      MemberPromote));
  AddId(AddCommand(line, member, "rm",
                   "Remove a member permanently. A leader transfers the leadership first",
                   MemberRm));
  AddServerRange(
      AddCommand(line, member, "shrink",
                 "Remove all members but 1 to COUNT, if a majority of these votes and is healthy",
                 MemberShrink),
      "Number of servers that stay");
  AddServerRange(
      AddCommand(line, member, "check-restart",
                 "Exit status 0 if the servers can be restarted one by one, from COUNT down to 1",
                 MemberCheckRestart),
      "Number of servers");
  AddMemberLifecycle(line, member);
}

}  // namespace pando::cli
