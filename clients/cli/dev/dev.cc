#include "cli/dev/dev.h"

#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <memory>
#include <set>
#include <string>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/status.h"
#include "cli/certs/certs.h"
#include "cli/connection/connection.h"
#include "cli/console/console.h"
#include "cli/dev/command.h"
#include "cli/dev/input.h"
#include "cli/dev/peer_network.h"
#include "cli/dev/servers.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/files/files.h"
#include "cli/output/output.h"
#include "cli/process/signals.h"

namespace pando::cli {
namespace {

namespace fs = std::filesystem;
using std::chrono::milliseconds;
using Clock = std::chrono::steady_clock;

// How often to check whether a starting server is ready.
constexpr milliseconds kAskEvery{100};
// A server with much data takes long to start. This is how often a message says so.
constexpr milliseconds kTellEvery{10'000};
// How long `start N` waits for the server.
constexpr milliseconds kStartMax{5'000};
// How long `wipe N` waits for the server's vote.
constexpr milliseconds kRepairMax{30'000};
constexpr milliseconds kAddMax{60'000};
constexpr milliseconds kElectionMax{5'000};
constexpr milliseconds kStatusMax{2'000};
constexpr milliseconds kConsoleCallMax{5'000};
constexpr milliseconds kForever{3'600'000};
// Polling interval in the background of a terminal, where no event tells when that ends.
constexpr milliseconds kBackgroundTurn{1'000};

fs::path OwnBinary() {
  std::error_code error;
  return fs::read_symlink("/proc/self/exe", error);
}

// Returns the command that starts this program: its name if it is found in PATH, else its path.
std::string OwnName() {
  const fs::path binary = OwnBinary();
  const char* const path = std::getenv("PATH");
  std::error_code error;
  for (const auto folder : absl::StrSplit(path == nullptr ? "" : path, ':')) {
    const fs::path candidate = fs::path(std::string(folder)) / "pando";
    if (!fs::exists(candidate, error)) continue;
    if (fs::equivalent(candidate, binary, error)) return "pando";
    break;  // PATH finds a different program
  }
  const std::string here = fs::proximate(binary, error).string();
  return here.empty() || here.substr(0, 2) == ".." ? binary.string() : here;
}

// Returns the last line that is not empty, or "".
std::string LastLine(const std::string& path) {
  std::ifstream lines(path);
  std::string last;
  for (std::string line; std::getline(lines, line);) {
    if (!line.empty()) last = line;
  }
  return last;
}

// Lists the addresses of the servers, with examples of commands.
std::string Welcome(const DevOptions& options, const Console* console) {
  Table table({{"SERVER", true}, {"CLIENTS"}, {"PEERS"}, {"HTTP"}, {"ZOOKEEPER"}, {"DATA"}});
  for (int id = 1; id <= options.servers; ++id) {
    const DevPorts ports = DevPortsOf(options, id);
    table.Add({absl::StrCat(id), DevAddress(ports.client), DevAddress(ports.peer),
               DevAddress(ports.http), DevAddress(ports.zookeeper), DevDataDir(options, id)});
  }
  // The default endpoints of `pando` are those of three servers.
  const bool is_default = options.servers <= 3 && options.base_port == DevOptions().base_port;
  const std::string name =
      OwnName() + (is_default ? "" : " --endpoints " + absl::StrJoin(DevEndpoints(options), ","));
  const std::string logs =
      options.servers == 1 ? "" : absl::StrCat("Logs: ", options.dir, "/server-*.log\n");
  const tls::Files files = DevClientTls(options).files;
  const std::string variables = options.tls ? absl::StrCat("export PANDO_TLS_CA=", files.ca,
                                                           " PANDO_TLS_CERT=", files.certificate,
                                                           " PANDO_TLS_KEY=", files.key, "\n  ")
                                            : "";
  const std::string page =
      console == nullptr ? "" : absl::StrCat("\nConsole: ", console->url(), "\n");
  return absl::StrCat(table.Render(Format::kTable), logs, page, "\nIn another terminal:\n  ",
                      variables, name, " create /hello world\n  ", name, " get /hello\n  ", name,
                      " watch -r /\n\nHere:\n", DevHelp(), "\nCtrl-C stops ",
                      options.servers == 1 ? "it" : "them", ".\n");
}

class Dev {
 public:
  Dev(const DevOptions& options, int founders)
      : options_(options), founders_(founders), servers_(options, founders) {}

  absl::Status Run() {
    const absl::Status ran = StartAndServe();
    console_ = nullptr;
    const absl::Status stopped = servers_.Stop([this] { signals_.Wait(kAskEvery); });
    return ran.ok() ? stopped : ran;
  }

 private:
  absl::Status StartAndServe() {
    PANDO_RETURN_IF_ERROR(StartNetwork());
    for (int id = 1; id <= options_.servers; ++id) PANDO_RETURN_IF_ERROR(Start(id));
    for (int id = 1; id <= options_.servers; ++id) {
      if (id > founders_ && !signals_.Stopped()) PANDO_RETURN_IF_ERROR(AddAsVoter(id));
      PANDO_RETURN_IF_ERROR(WaitForServing(id));
    }
    if (signals_.Stopped()) return absl::OkStatus();
    StartConsole();
    Print(Welcome(options_, console_.get()));
    return Serve();
  }

  // The servers are of use without it, so it is no error if it cannot start.
  void StartConsole() {
    if (options_.console_port == 0) return;
    // Beside an ensemble on other ports, the usual one may be meant for another `pando dev`.
    const bool is_default = options_.base_port == DevOptions().base_port;
    const int port = options_.console_port.value_or(is_default ? kConsolePort : 0);
    ConsoleOptions options{.listen = DevAddress(port),
                           .connection = {.endpoints = DevEndpoints(options_),
                                          .timeout = kConsoleCallMax,
                                          .tls = DevClientTls(options_)}};
    if (options_.tls) {
      const std::string dir = DevCertsDir(options_);
      options.https = {dir + "/server.crt", dir + "/server.key", ""};
    }
    absl::StatusOr<std::unique_ptr<Console>> console = Console::Start(options);
    if (absl::IsUnavailable(console.status()) && port != 0) {
      Note(absl::StrCat("the console takes another port: ", console.status().message()));
      options.listen = DevAddress(0);
      console = Console::Start(options);
    }
    if (!console.ok()) return Note(absl::StrCat("no console: ", console.status().message()));
    console_ = *std::move(console);
  }

  absl::Status StartNetwork() {
    if (options_.servers == 1) return absl::OkStatus();
    std::vector<PeerNetwork::Route> routes;
    for (int id = 1; id <= options_.servers; ++id) {
      const DevPorts ports = DevPortsOf(options_, id);
      routes.push_back(
          {id, static_cast<uint16_t>(ports.peer), static_cast<uint16_t>(ports.own_peer)});
    }
    absl::StatusOr<std::unique_ptr<PeerNetwork>> network = PeerNetwork::Start(routes);
    if (!network.ok()) return network.status();
    network_ = *std::move(network);
    return absl::OkStatus();
  }

  absl::Status Start(int id) {
    PANDO_RETURN_IF_ERROR(servers_.Start(id));
    if (network_ != nullptr) network_->SetProcess(id, servers_.Process(id));
    return absl::OkStatus();
  }

  // Returns OK if the server is ready, or if the user has stopped everything.
  absl::Status WaitForServing(int id) {
    Clock::time_point told = Clock::now();
    while (!signals_.Stopped()) {
      if (const auto ended = servers_.TakeEnded()) return EndedByItself(*ended);
      if (servers_.Serves(id)) break;
      if (id == 1 && founders_ > 1) servers_.Bootstrap();
      if (Clock::now() - told >= kTellEvery) {
        told = Clock::now();
        Note(absl::StrCat("server ", id, " does not serve yet; still waiting", LogHint(id)));
      }
      signals_.Wait(kAskEvery);
    }
    return absl::OkStatus();
  }

  // This changes nothing for a server that is a voter already.
  absl::Status AddAsVoter(int id) {
    Connection connection(
        {.endpoints = DevEndpoints(options_), .timeout = kAddMax, .tls = DevClientTls(options_)});
    v1::AddMemberRequest request;
    request.set_id(id);
    request.mutable_addresses()->set_peer(DevAddress(DevPortsOf(options_, id).peer));
    request.set_becomes_voter(true);
    const auto added =
        connection.Call(CallKind::kRepeatableWrite, &v1::ClusterService::Stub::AddMember, request);
    return base::Annotate(added.status(), absl::StrCat("server ", id, " cannot be made a voter"));
  }

  // Returns OK if the user has stopped it.
  absl::Status Serve() {
    LineInput input;
    ShowPrompt(input);
    while (!signals_.Stopped() && !quit_) {
      if (const auto ended = servers_.TakeEnded()) {
        if (options_.servers == 1) return EndedByItself(*ended);
        Note(absl::StrCat(EndedByItself(*ended).message(), "; `start ", ended->id,
                          "` starts it again"));
        ShowPrompt(input);
      }
      const int descriptor = input.descriptor();
      const bool in_background = descriptor < 0 && !input.ended();
      if (!signals_.Wait(in_background ? kBackgroundTurn : kForever, descriptor)) continue;
      input.Read();
      while (const std::optional<std::string> line = input.TakeLine()) {
        Do(*line);
        if (!quit_) ShowPrompt(input);
      }
      if (input.ended() && input.interactive()) quit_ = true;
    }
    return absl::OkStatus();
  }

  static void ShowPrompt(const LineInput& input) {
    if (input.interactive()) Print("pando> ");
    // If stdout is closed, the servers keep running.
    FlushOutput();
  }

  void Do(const std::string& line) {
    const absl::StatusOr<DevCommand> command = ParseDevCommand(line, options_.servers);
    const absl::Status done = command.ok() ? Do(*command) : command.status();
    if (!done.ok()) Print(absl::StrCat(done.message(), "\n"));
  }

  absl::Status Do(DevCommand command) {
    if (command.server == DevCommand::kLeader) {
      const absl::StatusOr<int> leader = WaitForLeader();
      if (!leader.ok()) return leader.status();
      command.server = *leader;
    }
    switch (command.kind) {
      case DevCommand::Kind::kNothing:
        return absl::OkStatus();
      case DevCommand::Kind::kKill:
        return Kill(command.server);
      case DevCommand::Kind::kStart:
        return StartAgain(command.server);
      case DevCommand::Kind::kWipe:
        return Wipe(command.server);
      case DevCommand::Kind::kPartition:
        return Partition(command.server);
      case DevCommand::Kind::kHeal:
        return Heal(command.server);
      case DevCommand::Kind::kStatus:
        return ShowStatus();
      case DevCommand::Kind::kHelp:
        Print(DevHelp());
        return absl::OkStatus();
      case DevCommand::Kind::kQuit:
        quit_ = true;
        return absl::OkStatus();
    }
    return absl::OkStatus();
  }

  absl::Status Kill(int id) {
    if (!servers_.Runs(id)) {
      return absl::FailedPreconditionError(absl::StrCat("server ", id, " does not run"));
    }
    servers_.Kill(id);
    Print(absl::StrCat("server ", id, " is killed\n"));
    return absl::OkStatus();
  }

  absl::Status StartAgain(int id) {
    if (servers_.Runs(id)) {
      return absl::FailedPreconditionError(absl::StrCat("server ", id, " runs already"));
    }
    PANDO_RETURN_IF_ERROR(Start(id));
    const Clock::time_point deadline = Clock::now() + kStartMax;
    while (!signals_.Stopped() && Clock::now() < deadline && servers_.Runs(id)) {
      if (servers_.Serves(id)) {
        Print(absl::StrCat("server ", id, " serves\n"));
        return absl::OkStatus();
      }
      signals_.Wait(kAskEvery);
      if (servers_.AnyEnded()) return absl::OkStatus();  // reported by the caller
    }
    Print(absl::StrCat("server ", id, " runs, and does not serve yet", LogHint(id), "\n"));
    return absl::OkStatus();
  }

  // Refuses what the ensemble could not repair, because `pando dev` keeps no backup.
  absl::Status CheckWipe(int id) const {
    const int majority = options_.servers / 2 + 1;
    if (options_.servers - 1 < majority) {
      return absl::FailedPreconditionError(
          "a repair needs a majority of servers that keep their data; start with --servers 3");
    }
    if (cut_.contains(id)) {
      return absl::FailedPreconditionError(
          absl::StrCat("server ", id, " is cut off; `heal ", id, "` first"));
    }
    int others = 0;
    for (int other = 1; other <= options_.servers; ++other) {
      if (other != id && !cut_.contains(other) && servers_.ServesAsVoter(other)) ++others;
    }
    if (others >= majority) return absl::OkStatus();
    return absl::FailedPreconditionError(absl::StrCat(
        "a repair needs ", majority, " other voters that work, not ", others, "; see `status`"));
  }

  absl::Status Wipe(int id) {
    PANDO_RETURN_IF_ERROR(CheckWipe(id));
    if (servers_.Runs(id)) PANDO_RETURN_IF_ERROR(Kill(id));
    const std::string dir = DevDataDir(options_, id);
    std::error_code error;
    fs::remove_all(dir, error);
    if (error) return LocalError("cannot delete", dir, error.value());
    PANDO_RETURN_IF_ERROR(Start(id));
    Print(absl::StrCat(dir, " is deleted\nserver ", id,
                       " starts without data, and copies it from the others\n"));
    FlushOutput();
    return WatchRepair(id);
  }

  absl::Status WatchRepair(int id) {
    const Clock::time_point began = Clock::now();
    while (!servers_.ServesAsVoter(id)) {
      if (signals_.Stopped() || servers_.AnyEnded()) return absl::OkStatus();  // reported by Serve
      if (Clock::now() - began > kRepairMax) {
        return absl::DeadlineExceededError(
            absl::StrCat("server ", id, " does not vote yet", LogHint(id)));
      }
      signals_.Wait(kAskEvery);
    }
    const std::chrono::duration<double> taken = Clock::now() - began;
    Print(absl::StrFormat("server %d has caught up and votes again, after %.1f s\n", id,
                          taken.count()));
    return absl::OkStatus();
  }

  absl::Status Partition(int id) {
    if (network_ == nullptr) {
      return absl::FailedPreconditionError(
          "a single server cannot be partitioned; start with --servers 3");
    }
    if (!cut_.insert(id).second) {
      return absl::FailedPreconditionError(absl::StrCat("server ", id, " is cut off already"));
    }
    network_->Cut(id);
    Print(absl::StrCat("server ", id, " is cut off from the others\n"));
    return absl::OkStatus();
  }

  absl::Status Heal(int id) {
    if (cut_.erase(id) == 0) {
      return absl::FailedPreconditionError(absl::StrCat("server ", id, " is not cut off"));
    }
    network_->Heal(id);
    Print(absl::StrCat("server ", id, " reaches the others again\n"));
    return absl::OkStatus();
  }

  absl::StatusOr<EnsembleStatus> FetchStatus() const {
    Connection connection({.endpoints = DevEndpoints(options_),
                           .timeout = kStatusMax,
                           .tls = DevClientTls(options_)});
    return FetchEnsembleStatus(&connection);
  }

  // Right after a kill or a partition, the servers may still name the former leader.
  absl::StatusOr<int> WaitForLeader() {
    const Clock::time_point deadline = Clock::now() + kElectionMax;
    while (!signals_.Stopped() && Clock::now() < deadline) {
      const absl::StatusOr<EnsembleStatus> status = FetchStatus();
      const int id = status.ok() ? static_cast<int>(status->view.leader_id()) : 0;
      if (id >= 1 && id <= options_.servers && servers_.Runs(id) && !cut_.contains(id)) return id;
      signals_.Wait(kAskEvery);
    }
    return absl::FailedPreconditionError("none of these servers leads; see `status`");
  }

  absl::Status ShowStatus() {
    const absl::StatusOr<EnsembleStatus> status = FetchStatus();
    if (!status.ok()) return status.status();
    Print(EnsembleStatusText(*status, Format::kTable, DefaultColumns()));
    for (int id = 1; id <= options_.servers; ++id) {
      if (!servers_.Runs(id)) Print(absl::StrCat("server ", id, " does not run\n"));
    }
    for (const int id : cut_) Print(absl::StrCat("server ", id, " is cut off from the others\n"));
    return absl::OkStatus();
  }

  absl::Status EndedByItself(const DevServers::Ended& ended) const {
    return absl::InternalError(
        absl::StrCat("server ", ended.id, " ended by itself, with ", ended.how, LogHint(ended.id)));
  }

  // Returns where to find the messages of a server.
  std::string LogHint(int id) const {
    if (options_.servers == 1) return ": see its log above";
    const std::string path = DevLogPath(options_, id);
    const std::string last = LastLine(path);
    return absl::StrCat(": see ", path, last.empty() ? "" : ", which ends with: ", last);
  }

  const DevOptions& options_;
  const int founders_;
  Signals signals_;                       // must be created before any thread
  std::unique_ptr<PeerNetwork> network_;  // null if there is only one server
  DevServers servers_;
  std::unique_ptr<Console> console_;  // may be null
  std::set<int> cut_;
  bool quit_ = false;
};

}  // namespace

absl::Status RunDev(const DevOptions& options) {
  CHECK(CheckDevOptions(options).ok());
  const absl::StatusOr<int> founders = PrepareDevDir(options);
  if (!founders.ok()) return founders.status();
  if (options.tls) PANDO_RETURN_IF_ERROR(MakeCerts({.dir = DevCertsDir(options)}));
  return Dev(options, *founders).Run();
}

}  // namespace pando::cli
