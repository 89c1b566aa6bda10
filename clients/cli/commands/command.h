// The command line of `pando`. Each command has a function that adds it.
#ifndef PANDO_CLIENTS_CLI_COMMANDS_COMMAND_H_
#define PANDO_CLIENTS_CLI_COMMANDS_COMMAND_H_

#include <CLI/CLI.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <type_traits>
#include <vector>

#include "absl/status/status.h"
#include "cli/commands/inputs.h"
#include "cli/commands/options.h"
#include "cli/connection/connection.h"
#include "cli/output/output.h"

namespace pando::cli {

// The global options that were given on the command line, as opposed to variables.
struct TypedOptions {
  std::string text;           // as a shell needs them, each after a blank
  bool has_password = false;  // `text` lacks an --auth
};

// The global options, which can be given before or after the command.
struct Globals {
  static constexpr std::chrono::milliseconds kTimeout{10'000};

  std::vector<std::string> endpoints{"127.0.0.1:7400", "127.0.0.1:7410", "127.0.0.1:7420"};
  std::optional<std::chrono::milliseconds> timeout;  // nullopt: kTimeout
  uint64_t cluster = 0;                              // 0: the cluster that answers first
  int64_t min_revision = 0;                          // 0: any
  bool stale = false;
  bool linearizable = false;  // The user has named the default of all commands but `bench`.
  std::vector<std::string> credentials;  // SCHEME:CREDENTIAL each
  TlsOptions tls;
  std::string name;              // of sessions; CommandLine::Execute gives it a default
  std::optional<Format> format;  // nullopt: the default of the command
  TypedOptions typed;
  std::string profile;  // the file of --profile; empty: none

  Format FormatOr(Format own) const { return format.value_or(own); }
  // With -o, a table has all its columns even on a terminal.
  Columns ShownColumns() const { return format ? Columns::kAll : DefaultColumns(); }
  ConnectionOptions ToConnectionOptions() const;
  Connection Connect() const { return Connection(ToConnectionOptions()); }
  // For commands whose paths are those of the whole tree.
  Connection ConnectWithoutRoot() const;
};

struct CommandLine {
  CommandLine();  // with all commands added

  // Reads the files with credentials, and runs the command. REQUIRES: `app` has parsed.
  absl::Status Execute();

  CLI::App app{"pando: a replicated tree of small nodes.", "pando"};
  Globals globals;
  Inputs inputs;
  // Runs the given command. Set by parsing the command line.
  std::function<absl::Status()> run;
};

// Adds the command `name` to `parent`. `run` executes it.
CLI::App* AddCommand(CommandLine* line, CLI::App* parent, const std::string& name,
                     const std::string& description, std::function<absl::Status()> run);

// The same for a command whose options fill `arguments`, with which `run` is called.
template <class Arguments>
struct Command {
  CLI::App* command;
  Arguments* arguments;
};
template <class Given, class Arguments = std::remove_cvref_t<Given>>
Command<Arguments> AddCommand(CommandLine* line, CLI::App* parent, const std::string& name,
                              const std::string& description,
                              absl::Status (*run)(const Globals&, Given)) {
  const auto arguments = std::make_shared<Arguments>();
  return {AddCommand(line, parent, name, description,
                     [line, arguments, run] { return run(line->globals, *arguments); }),
          arguments.get()};
}

void AddLs(CommandLine* line);
void AddTree(CommandLine* line);
void AddGet(CommandLine* line);
void AddStat(CommandLine* line);
void AddSet(CommandLine* line);
void AddCreate(CommandLine* line);
void AddRm(CommandLine* line);
void AddEdit(CommandLine* line);
void AddFind(CommandLine* line);
void AddDu(CommandLine* line);
void AddCp(CommandLine* line);
void AddMv(CommandLine* line);
void AddUndo(CommandLine* line);
void AddDiff(CommandLine* line);
void AddDump(CommandLine* line);
void AddLoad(CommandLine* line);
void AddWatch(CommandLine* line);
void AddHistory(CommandLine* line);
void AddTxn(CommandLine* line);
void AddImport(CommandLine* line);
void AddImportZooKeeper(CommandLine* line, CLI::App* parent);
void AddExport(CommandLine* line);
void AddExportZooKeeper(CommandLine* line, CLI::App* parent);
void AddAcl(CommandLine* line);
void AddQuota(CommandLine* line);
void AddWhoAmI(CommandLine* line);
void AddLock(CommandLine* line);
void AddElect(CommandLine* line);
void AddSession(CommandLine* line);
void AddWatchers(CommandLine* line);
void AddNamespace(CommandLine* line);
void AddSetup(CommandLine* line);
void AddBootstrap(CommandLine* line);
void AddMember(CommandLine* line);
void AddMemberLifecycle(CommandLine* line, CLI::App* member);
void AddLeader(CommandLine* line);
void AddFinalizeUpgrade(CommandLine* line);
void AddRestore(CommandLine* line);
void AddRecoverQuorum(CommandLine* line);
void AddBackup(CommandLine* line);
void AddSnapshot(CommandLine* line);
void AddSnapshotFromZooKeeper(CommandLine* line, CLI::App* snapshot);
void AddConfig(CommandLine* line);
void AddCheckZooKeeper(CommandLine* line);
void AddFinalizeMove(CommandLine* line);
void AddStatus(CommandLine* line);
void AddHealth(CommandLine* line);
void AddDoctor(CommandLine* line);
void AddConsole(CommandLine* line);
void AddDev(CommandLine* line);
void AddBench(CommandLine* line);
void AddCerts(CommandLine* line);
void AddCompletion(CommandLine* line);
void AddHelp(CommandLine* line);

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COMMANDS_COMMAND_H_
