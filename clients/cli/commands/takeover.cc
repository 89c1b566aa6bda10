// check-zookeeper and finalize-move: the steps before and after `pandod --from-zookeeper`.
#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/text.h"
#include "cli/commands/command.h"
#include "cli/connection/blocking_socket.h"
#include "cli/files/files.h"
#include "cli/process/child.h"
#include "cli/process/exit_code.h"
#include "cli/snapshot/zookeeper_comparison.h"
#include "cli/snapshot/zookeeper_process.h"
#include "migration/backup_reader.h"
#include "migration/configuration.h"

namespace pando::cli {
namespace {

// These estimate the clients' wait from the time of a rehearsal, which does not include the
// transfer of the data, the start of the server, and the first election. `scripts/bench takeover`
// prints the estimate beside the real wait.
constexpr double kWaitPerRehearsalSecond = 1.2;
constexpr double kElectionSeconds = 0.8;

struct CheckZooKeeperOptions {
  std::string zoo_cfg;
  std::vector<std::string> pandod_flags;
  std::vector<std::string> credentials;
};

// Returns none if pandod has left no backup in `folder`.
absl::StatusOr<std::optional<migration::ZooKeeperState>> ReadRehearsed(const std::string& folder) {
  for (const std::string& name : ListFolder(folder).names) {
    const std::filesystem::path file = std::filesystem::path(folder) / name;
    if (file.extension() != ".backup") continue;
    migration::BackupReader reader(migration::NamespacePolicy::kRefuse);
    PANDO_RETURN_IF_ERROR(
        ReadInParts(file, [&](std::string_view bytes) { return reader.Feed(bytes); }));
    absl::StatusOr<migration::ZooKeeperState> state = std::move(reader).Finish();
    if (!state.ok()) return state.status();
    return std::optional(*std::move(state));
  }
  return std::optional<migration::ZooKeeperState>();
}

void PrintExpectedWait(const migration::DataTree& tree, double rehearsal_seconds) {
  const double seconds = rehearsal_seconds * kWaitPerRehearsalSecond + kElectionSeconds;
  Print(absl::StrFormat("converted %d nodes and %d sessions; clients would wait about %.1f s\n",
                        tree.nodes(), tree.sessions().size(), seconds));
  const auto at_risk = std::ranges::count_if(
      tree.sessions(), [&](const auto& session) { return session.second < seconds * 1'000; });
  if (at_risk == 0) return;
  Print(absl::StrCat("warning: ", at_risk,
                     " sessions have a shorter timeout, so their clients may give them up\n"));
}

absl::Status CompareRehearsed(const Globals& globals, const CheckZooKeeperOptions& options,
                              const migration::Configuration& configuration,
                              const migration::ZooKeeperState& state) {
  const bool refuses_this_client = std::ranges::any_of(configuration.settings, [&](auto& setting) {
    return setting.name == "require-auth" &&
           (options.credentials.empty() || !absl::StrContains(setting.value, "digest"));
  });
  if (refuses_this_client) {
    Print("warning: the trees are not compared, because ZooKeeper requires authentication\n");
    return absl::OkStatus();
  }
  std::optional<base::Address> port = configuration.replaced.client;
  if (!port) {
    Print("warning: the trees are not compared, because ZooKeeper has no port without TLS\n");
    return absl::OkStatus();
  }
  if (port->is_wildcard()) port->host = "localhost";
  const absl::StatusOr<LiveComparison> result = CompareWithZooKeeper(
      state.tree, static_cast<migration::Zxid>(state.backup.mark.revision.value()),
      {{port->ToString()}, options.credentials, globals.timeout.value_or(Globals::kTimeout)});
  if (!result.ok()) return base::Annotate(result.status(), "cannot compare the trees");
  Print(absl::StrFormat(
      "compared with ZooKeeper: %d nodes are equal, %d have changed since, %d may not be read, %d "
      "differ\n",
      result->equal, result->changed, result->unreadable, result->different.size()));
  if (result->different.empty()) return absl::OkStatus();
  return absl::DataLossError(
      absl::StrCat("ZooKeeper serves something else than its files have, for example at ",
                   base::Quoted(std::ranges::min(result->different))));
}

// Called if the rehearsal found no data. That is plausible only if no ZooKeeper runs here, or if it
// has never had a transaction. If ZooKeeper has only a TLS port, this just tries to connect.
absl::Status CheckNothingIsServed(const Globals& globals,
                                  const migration::ReplacedServer& replaced) {
  std::optional<base::Address> port = replaced.client ? replaced.client : replaced.secure_client;
  if (!port) return absl::OkStatus();
  if (port->is_wildcard()) port->host = "localhost";
  const auto socket = BlockingSocket::Connect(
      port->ToString(), BlockingSocket::Clock::now() + globals.timeout.value_or(Globals::kTimeout));
  if (!socket.ok()) return absl::OkStatus();
  if (replaced.client && absl::StrContains((*socket)->Probe("srvr").value_or(""), "Zxid: 0x0\n"))
    return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "a ZooKeeper runs at ", port->ToString(), ", but its data is not in ", replaced.data_dir,
      ": give dataDir and dataLogDir in zoo.cfg the absolute paths that it uses"));
}

absl::Status CheckZooKeeper(const Globals& globals, const CheckZooKeeperOptions& options) {
  if (globals.format == Format::kJson || options.zoo_cfg == "-") {
    return absl::InvalidArgumentError(
        "check-zookeeper neither prints JSON nor reads the standard input");
  }
  const migration::Surroundings here = migration::ThisProcess();
  const auto config = migration::ZooConfig::Read(options.zoo_cfg, {}, here);
  if (!config.ok()) return config.status();
  const auto converted = migration::ConvertConfiguration(*config, {.host = here.host_name});
  if (!converted.ok()) return converted.status();
  PANDO_RETURN_IF_ERROR(CheckCommandLineOfZooKeeper(options.zoo_cfg, *converted));

  std::string folder = here.variable("TMPDIR").value_or("/tmp") + "/pando-rehearsal-XXXXXX";
  if (::mkdtemp(folder.data()) == nullptr) return LocalError("cannot create", folder, errno);
  absl::Cleanup remove_folder = [&] {
    std::error_code error;
    std::filesystem::remove_all(folder, error);
  };
  Child::Options pandod{.binary = SiblingBinary("pandod"), .arguments = options.pandod_flags};
  pandod.arguments.push_back("--from-zookeeper=" + options.zoo_cfg);
  pandod.arguments.push_back("--rehearse=" + folder);
  const auto started = std::chrono::steady_clock::now();
  absl::StatusOr<Child> child = Child::Start(pandod);
  if (!child.ok())
    return base::Annotate(child.status(), "pandod must be in the same folder as pando");
  absl::Status verdict = StatusFromWaitStatus(child->WaitForEnd());
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - started;

  const auto state = ReadRehearsed(folder);
  std::move(remove_folder).Invoke();
  if (!state.ok()) return state.status();
  if (!*state) return verdict.ok() ? CheckNothingIsServed(globals, converted->replaced) : verdict;
  PrintExpectedWait((*state)->tree, took.count());
  PANDO_RETURN_IF_ERROR(CompareRehearsed(globals, options, *converted, **state));
  return verdict;
}

absl::Status FinalizeMove(const Globals& globals, bool enforce_quotas) {
  Connection connection = globals.Connect();
  v1::FinalizeMoveRequest request;
  request.set_enforce_quotas(enforce_quotas);
  const auto response =
      connection.Call(CallKind::kRepeatableWrite, &v1::ClusterService::Stub::FinalizeMove, request);
  if (!response.ok()) return response.status();
  Print(globals.format == Format::kJson ? Line({{"revision", response->header().revision()}}) + "\n"
                                        : "the move is final: new sessions get random passwords\n");
  return absl::OkStatus();
}

}  // namespace

void AddCheckZooKeeper(CommandLine* line) {
  const auto [command, options] =
      AddCommand(line, &line->app, "check-zookeeper",
                 "Rehearse the replacement of a ZooKeeper server, while it runs", CheckZooKeeper);
  command->add_option("FILE", options->zoo_cfg, "Its zoo.cfg")->required();
  command->add_option("FLAG", options->pandod_flags,
                      "After --, the other flags that pandod will have");
  line->inputs.AddCredentialsFile(command, "--zookeeper-auth-file", &options->credentials,
                                  "File with credentials for ZooKeeper, one per line");
  command->footer(
      "Tries the configuration and its certificates, calls the other voters, converts the data in "
      "$TMPDIR, and compares\n"
      "the result with what ZooKeeper serves. Run it as ZooKeeper's user, with ZooKeeper's "
      "environment.");
}

void AddFinalizeMove(CommandLine* line) {
  const auto [command, enforce_quotas] = AddCommand(
      line, &line->app, "finalize-move",
      "Declare a move from ZooKeeper final, and stop giving out its guessable session passwords",
      FinalizeMove);
  command->add_flag("--enforce-quotas", *enforce_quotas, "Enforce all hard quotas from now on");
}

}  // namespace pando::cli
