
#include <netdb.h>

#include <chrono>
#include <memory>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/host_port.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/connection/health.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/ensemble/lifecycle.h"

namespace pando::cli {
namespace {

struct LifecycleArguments {
  int64_t id = 0;
  int64_t count = 0;
  std::string data_dir;
  std::string address_pattern;
  std::string known_host;
  std::vector<std::string> ensemble;
};

bool HostResolves(const std::string& host) {
  addrinfo* found = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, nullptr, &found) != 0) return false;
  ::freeaddrinfo(found);
  return true;
}

std::string AddressFromPattern(const std::string& pattern, int64_t id) {
  return absl::StrReplaceAll(pattern, {{"{}", absl::StrCat(id)}});
}

std::string CheckAddressPattern(const std::string& pattern) {
  if (pattern.find("{}") == std::string::npos) return "'" + pattern + "' has no {} for the id";
  return CheckEndpoint(AddressFromPattern(pattern, 1));
}

OtherServer AskOtherServer(Globals globals, const std::string& address) {
  if (!HostResolves(base::SplitHostPort(address).host)) return OtherServer::kAbsent;
  globals.endpoints = {address};
  Connection connection = globals.Connect();
  const absl::StatusOr<EnsembleStatus> status = FetchEnsembleStatus(&connection);
  if (!status.ok()) return OtherServer::kSilent;
  return status->view.header().cluster_id() == 0 ? OtherServer::kNew : OtherServer::kMember;
}

void PrintDecision(const Globals& globals, const char* key, const std::string& word) {
  Print((globals.format == Format::kJson ? Line({{key, word}}) : word) + "\n");
}

absl::Status MemberPlanStart(const Globals& globals, const LifecycleArguments& arguments) {
  std::string awaited;
  const Surroundings surroundings{
      .ensemble_serves = [&] { return CheckHealth(globals.ToConnectionOptions()).ok(); },
      .dns_responds =
          [&] { return arguments.known_host.empty() || HostResolves(arguments.known_host); },
      .ask =
          [&](int64_t id) {
            return AskOtherServer(globals, AddressFromPattern(arguments.address_pattern, id));
          },
      .wait =
          [&](const std::string& for_what) {
            if (std::exchange(awaited, for_what) != for_what) {
              Note(absl::StrCat("waiting for ", for_what,
                                " to respond, to learn whether an ensemble exists"));
            }
            std::this_thread::sleep_for(std::chrono::seconds(1));
          }};
  const absl::StatusOr<StartPlan> plan =
      PlanStart(arguments.id, arguments.count, arguments.data_dir, surroundings);
  if (plan.ok()) PrintDecision(globals, "plan", *plan == StartPlan::kForm ? "form" : "join");
  return plan.status();
}

absl::StatusOr<v1::ListMembersResponse> FetchMemberList(const Globals& globals) {
  Connection connection = globals.Connect();
  return FetchMembers(&connection);
}

absl::Status MemberRole(const Globals& globals, const LifecycleArguments& arguments) {
  Connection connection = globals.Connect();
  const absl::StatusOr<EnsembleStatus> status = FetchEnsembleStatus(&connection);
  if (!status.ok()) return status.status();
  const absl::StatusOr<std::string> role =
      RoleOfServer(arguments.id, status->view, [&](uint64_t cluster) {
        Globals others = globals;
        if (!arguments.ensemble.empty()) others.endpoints = arguments.ensemble;
        others.cluster = cluster;
        others.stale = false;
        return FetchMemberList(others);
      });
  if (role.ok()) PrintDecision(globals, "role", *role);
  return role.status();
}

}  // namespace

void AddMemberLifecycle(CommandLine* line, CLI::App* member) {
  const auto given = std::make_shared<LifecycleArguments>();
  CLI::App* voters = AddCommand(
      line, member, "check-voters", "Exit status 0 if exactly COUNT members vote", [line, given] {
        const auto list = FetchMemberList(line->globals);
        return list.ok() ? CheckVoters(*list, given->count) : list.status();
      });
  AddServerNumber(voters, "COUNT", &given->count, "Number of voters");

  CLI::App* role =
      AddCommand(line, member, "role", "Print the role of a server, such as LEADER, or REMOVED",
                 [line, given] { return MemberRole(line->globals, *given); });
  AddServerNumber(role, "ID", &given->id, "Id of the server");
  AddEndpoints(role, "--confirm-with", &given->ensemble,
               "Servers of the same ensemble that confirm a removal (default: --endpoints)");

  CLI::App* start = AddCommand(
      line, member, "plan-start",
      "Print `form` if a server is to start with --initial-cluster, and `join` if with --join",
      [line, given] { return MemberPlanStart(line->globals, *given); });
  start->footer(
      "Initial servers form an ensemble unless one serves at --endpoints. A single initial server\n"
      "without data first waits for servers 2 to 9, if their names resolve, and joins if one is a\n"
      "member. A server that is to join gets a mark in its empty DIR, and never forms an "
      "ensemble.");
  AddServerNumber(start, "ID", &given->id, "Id of the server");
  start->add_option("DIR", given->data_dir, "Its data directory")
      ->required()
      ->check([](const std::string& dir) { return dir.empty() ? "must name a directory" : ""; });
  AddServerNumber(start, "--initial-count", &given->count,
                  "Servers 1 to this number form the ensemble");
  start
      ->add_option("--address-pattern", given->address_pattern,
                   "HOST:PORT of each server for clients, with {} for its id")
      ->required()
      ->check(CheckAddressPattern, "");
  start->add_option("--known-host", given->known_host,
                    "A name that always exists. While it does not resolve, DNS counts as down");

  // Only the chart's scripts call these. CLI11 leaves a command without a group out of --help.
  for (CLI::App* command : {voters, role, start}) command->group("");
}

}  // namespace pando::cli
