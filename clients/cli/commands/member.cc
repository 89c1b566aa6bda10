// member: lists and changes the members of the ensemble. All changes are idempotent.
#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/host_name.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/member_lifecycle.h"
#include "cli/quorum.h"
#include "cli/server_error.h"

namespace pando::cli {
namespace {

using ClusterStub = v1::ClusterService::Stub;
using Members = google::protobuf::RepeatedPtrField<v1::Member>;

constexpr std::string_view kMemberRolePrefix = "MEMBER_ROLE_";
// The limit of pandod's --id.
constexpr int64_t kIdMax = 65'535;

std::string RoleName(v1::MemberRole role) {
  const std::string name = v1::MemberRole_Name(role);
  return name.empty() ? absl::StrCat(static_cast<int>(role))
                      : name.substr(kMemberRolePrefix.size());
}

// The id is 0 until the server has connected for the first time.
std::string StorageText(uint64_t storage) { return storage == 0 ? "-" : ClusterIdText(storage); }

void PrintMembers(const Members& members, Format format) {
  Json json = Json::array();
  Table table({{"ID", true}, {"ROLE"}, {"STORAGE"}, {"CLIENTS AT"}, {"PEERS AT"}, {"HTTP AT"}});
  for (const v1::Member& member : members) {
    const v1::ServerAddresses& addresses = member.addresses();
    json.push_back({{"id", member.id()},
                    {"role", RoleName(member.role())},
                    {"storage_id", StorageText(member.storage_id())},
                    {"client", addresses.client()},
                    {"peer", addresses.peer()},
                    {"http", addresses.http()},
                    {"zookeeper", addresses.zookeeper()},
                    {"machine_version_min", member.machine_version_min()},
                    {"machine_version_max", member.machine_version_max()}});
    table.Add({absl::StrCat(member.id()), RoleName(member.role()), StorageText(member.storage_id()),
               addresses.client(), addresses.peer(), addresses.http()});
  }
  Print(format == Format::kJson ? Line(json) + "\n" : table.Render(format));
}

absl::Status ListMembers(Connection* connection, const Globals& globals) {
  v1::ListMembersResponse response;
  PANDO_RETURN_IF_ERROR(connection->Call(CallKind::kRead, &ClusterStub::ListMembers,
                                         v1::ListMembersRequest(), &response));
  PrintMembers(response.members(), globals.FormatOr(Format::kTable));
  return absl::OkStatus();
}

// How to start the server that was added, at the address `peer`.
std::string HowToStart(int64_t id, const std::string& peer, const Members& members) {
  std::vector<std::string> peers;
  for (const v1::Member& member : members) {
    if (member.id() != id) peers.push_back(member.addresses().peer());
  }
  return absl::StrCat("start it with `pandod --id ", id, " --data-dir DIR --listen-peer ", peer,
                      " --join ", absl::StrJoin(peers, ","), "`, and then: pando member promote ",
                      id);
}

// Refuses an address of another member. Otherwise the ensemble would have a member that can never
// start.
absl::Status CheckPeer(Connection* connection, int64_t id, const std::string& peer) {
  v1::ListMembersResponse response;
  PANDO_RETURN_IF_ERROR(connection->Call(CallKind::kRead, &ClusterStub::ListMembers,
                                         v1::ListMembersRequest(), &response));
  for (const v1::Member& member : response.members()) {
    if (member.id() == id || !base::SameAddress(member.addresses().peer(), peer)) continue;
    return absl::FailedPreconditionError(
        absl::StrCat(peer, " is the address of member ", member.id()));
  }
  return absl::OkStatus();
}

absl::Status MemberAdd(const Globals& globals, int64_t id, const std::string& peer) {
  Connection connection = globals.Connect();
  PANDO_RETURN_IF_ERROR(CheckPeer(&connection, id, peer));
  v1::AddMemberRequest request;
  request.set_id(id);
  request.mutable_addresses()->set_peer(peer);
  v1::AddMemberResponse response;
  PANDO_RETURN_IF_ERROR(
      connection.Call(CallKind::kRepeatableWrite, &ClusterStub::AddMember, request, &response));
  const Format format = globals.FormatOr(Format::kTable);
  PrintMembers(response.members(), format);
  if (format == Format::kTable) Note(HowToStart(id, peer, response.members()));
  return absl::OkStatus();
}

absl::Status MemberPromote(const Globals& globals, int64_t id) {
  Connection connection = globals.Connect();
  v1::PromoteMemberRequest request;
  request.set_id(id);
  v1::PromoteMemberResponse response;
  PANDO_RETURN_IF_ERROR(
      connection.Call(CallKind::kRepeatableWrite, &ClusterStub::PromoteMember, request, &response));
  PrintMembers(response.members(), globals.FormatOr(Format::kTable));
  return absl::OkStatus();
}

absl::Status RemoveMember(Connection* connection, int64_t id) {
  v1::RemoveMemberRequest request;
  request.set_id(id);
  v1::RemoveMemberResponse response;
  bool lost = false;  // an earlier response was lost
  return connection->Call(
      CallKind::kRepeatableWrite, [&](const Server& server, grpc::ClientContext* context) {
        connection->Prepare(request.mutable_header());
        const grpc::Status status = server.cluster->RemoveMember(context, request, &response);
        if (status.ok()) return status;
        const ServerError error = ErrorOf(status);
        // The earlier attempt has removed the member.
        if (lost && error.reason == "NO_NODE") return grpc::Status::OK;
        lost = lost || Classify(error) == ErrorClass::kLost;
        return status;
      });
}

absl::Status MemberRm(const Globals& globals, int64_t id) {
  Connection connection = globals.Connect();
  PANDO_RETURN_IF_ERROR(RemoveMember(&connection, id));
  return ListMembers(&connection, globals);
}

absl::Status MemberShrink(const Globals& globals, int64_t count) {
  Connection connection = globals.Connect();
  const absl::StatusOr<EnsembleStatus> status = FetchEnsembleStatus(&connection);
  if (!status.ok()) return status.status();
  const absl::StatusOr<std::vector<int64_t>> surplus = PlanShrink(*status, count);
  if (!surplus.ok()) return surplus.status();
  for (const int64_t id : *surplus) {
    Note(absl::StrCat("removing server ", id));
    PANDO_RETURN_IF_ERROR(RemoveMember(&connection, id));
  }
  return ListMembers(&connection, globals);
}

absl::Status MemberCheckRestart(const Globals& globals, int64_t count) {
  Connection connection = globals.Connect();
  const absl::StatusOr<EnsembleStatus> status = FetchEnsembleStatus(&connection);
  return status.ok() ? CheckRollingRestart(*status, count) : status.status();
}

void AddId(CLI::App* command, int64_t* id, const char* name = "ID",
           const char* help = "Id of the server") {
  command->add_option(name, *id, help)
      ->required()
      ->transform(Decimal())
      ->check(CLI::Range(int64_t{1}, kIdMax));
}

}  // namespace

void AddMember(CommandLine* line) {
  CLI::App* member = line->app.add_subcommand("member", "Members of the ensemble");
  member->require_subcommand(1);
  AddCommand(line, member, "ls", "List the members", [line] {
    Connection connection = line->globals.Connect();
    return ListMembers(&connection, line->globals);
  });

  const auto id = std::make_shared<int64_t>(0);
  const auto peer = std::make_shared<std::string>();
  CLI::App* add = AddCommand(line, member, "add",
                             "Add a server as a learner, which gets all data but does not vote",
                             [line, id, peer] { return MemberAdd(line->globals, *id, *peer); });
  AddId(add, id.get());
  add->add_option("PEER", *peer, "HOST:PORT at which other servers reach it")
      ->required()
      ->check(CheckEndpoint, "");
  AddId(AddCommand(line, member, "promote",
                   "Make a learner a voter. Waits up to --timeout until it has caught up",
                   [line, id] { return MemberPromote(line->globals, *id); }),
        id.get());
  AddId(AddCommand(line, member, "rm",
                   "Remove a member permanently. A leader transfers the leadership first",
                   [line, id] { return MemberRm(line->globals, *id); }),
        id.get());
  AddId(AddCommand(line, member, "shrink",
                   "Remove all members but 1 to COUNT, if a majority of these votes and responds",
                   [line, id] { return MemberShrink(line->globals, *id); }),
        id.get(), "COUNT", "Number of servers that stay");
  AddId(AddCommand(line, member, "check-restart",
                   "Exit status 0 if the servers can be restarted one by one, from COUNT down to 1",
                   [line, id] { return MemberCheckRestart(line->globals, *id); }),
        id.get(), "COUNT", "Number of servers");
  AddMemberLifecycle(line, member);
}

}  // namespace pando::cli
