#include "cli/commands/command.h"

#include <unistd.h>

#include <initializer_list>
#include <map>
#include <utility>

#include "base/status.h"
#include "cli/commands/help_format.h"
#include "cli/commands/profile_option.h"
#include "cli/commands/take_back.h"
#include "cli/commands/version.h"
#include "cli/connection/cluster_id.h"
#include "cli/subtree/reads.h"

namespace pando::cli {
namespace {

const std::map<std::string, Format> kFormats = {
    {"table", Format::kTable}, {"json", Format::kJson}, {"raw", Format::kRaw}};

constexpr char kMainFooter[] = R"(
Exit status: 0 all that was asked is done; 1 refused by the server or by the local disk, or done
only in part; 2 invalid usage; 69 no server answered within --timeout; 75 the response was lost, and
the write was applied or may have been, so do not simply repeat it.

Servers: commands use one of --endpoints at a time. They switch to the next one at once if a server
refuses the connection, cannot serve, or belongs to another cluster. They also switch if a server
does not respond within 1 s when connecting, within its share of --timeout for a call, or within
15 s on a stream. Watches, imports and sessions continue where they were. A write to a node is sent
again if its response was lost, and is applied only once. A read sees all earlier writes, so it
fails while no server has a leader, unless you give --stale.)";

std::string CheckClusterId(const std::string& text) {
  return ParseClusterId(text)
             ? ""
             : "'" + text + "' is not a cluster id, which has 16 hexadecimal digits";
}

// Adds commands that --help lists under `heading`. The heading must end in "commands", because the
// scripts that write the reference and the manual pages look for that word.
void AddGroup(CommandLine* line, const std::string& heading,
              std::initializer_list<void (*)(CommandLine*)> adders) {
  const size_t before = line->app.get_subcommands({}).size();
  for (const auto add : adders) add(line);
  const std::vector<CLI::App*> commands = line->app.get_subcommands({});
  for (size_t i = before; i < commands.size(); ++i) commands[i]->group(heading);
}

}  // namespace

CommandLine::CommandLine() {
  app.require_subcommand(1);
  app.fallthrough();      // global options may come after the command
  app.group("Commands");  // Commands inherit this heading, unless AddGroup gives them another.
  app.formatter(std::make_shared<HelpFormat>());
  app.set_version_flag("--version", NameAndVersion());

  AddProfileOption(this);
  FromVariable(
      AddRootedEndpoints(&app, "--endpoints", &globals.endpoints,
                         "Servers (default: those of `pando dev`, 127.0.0.1:7400, 7410 and 7420). "
                         "With /PATH after the last, paths of nodes are relative to that one"),
      "PANDO_ENDPOINTS");
  FromVariable(
      app.add_option_function<std::string>(
          "--cluster", [this](const std::string& text) { globals.cluster = *ParseClusterId(text); },
          "Id of the cluster, from its configuration or `pando status`. A restore keeps it valid "
          "(default: the cluster that answers first)"),
      "PANDO_CLUSTER")
      ->check(CheckClusterId, "ID");
  FromVariable(AddDuration(&app, "--timeout", &globals.timeout,
                           "How long to look for a server that answers (default 10s)"),
               "PANDO_TIMEOUT");
  app.add_flag("--tls", globals.tls.asked,
               "Use TLS with the system's CAs. Implied by the other --tls options");
  const auto add_file = [this](const char* name, const char* variable, std::string* to,
                               const char* description) {
    inputs.AddFile(
        FromVariable(app.add_option(name, *to, description), variable)->type_name("FILE"));
  };
  add_file("--tls-ca", "PANDO_TLS_CA", &globals.tls.files.ca,
           "PEM certificates of the CAs of the servers' certificates");
  add_file("--tls-cert", "PANDO_TLS_CERT", &globals.tls.files.certificate,
           "PEM certificate of this client, for servers that require one");
  add_file("--tls-key", "PANDO_TLS_KEY", &globals.tls.files.key, "PEM private key of --tls-cert");
  FromVariable(
      app.add_option("--tls-server-name", globals.tls.server_name,
                     "Name in the servers' certificates (default: the host in --endpoints)"),
      "PANDO_TLS_SERVER_NAME")
      ->type_name("NAME");
  app.add_option("--min-revision", globals.min_revision, "Read at this revision or a newer one")
      ->transform(AtLeast(0))
      ->type_name("REV");
  CLI::Option* const linearizable =
      app.add_flag("--linearizable", globals.linearizable,
                   "Reads see all earlier writes. This is the default, except in `pando bench`");
  app.add_flag("--stale", globals.stale,
               "Read what one server has, even if it is cut off. The answer may be of any age")
      ->excludes(linearizable);
  FromVariable(AddCredential(&app, "--auth", &globals.credentials,
                             "Credential digest:USER:PASSWORD. Visible in the process list: prefer "
                             "--auth-file. Can be repeated"),
               "PANDO_AUTH", Blanks::kKeep);
  FromVariable(
      inputs.AddCredentialsFile(&app, "--auth-file", &globals.credentials,
                                "File with credentials, one per line; - reads the standard input"),
      "PANDO_AUTH_FILE");
  FromVariable(app.add_option("--client-name", globals.name,
                              "Name of this client's session in `pando session ls` (default: "
                              "pando COMMAND)"),
               "PANDO_CLIENT_NAME")
      ->type_name("NAME");
  app.add_option_function<std::string>(
         "-o,--output", [this](const std::string& name) { globals.format = kFormats.at(name); },
         "Output format")
      ->check(CLI::IsMember({"table", "json", "raw"}));

  AddGroup(this, "Everyday commands",
           {AddLs, AddTree, AddGet, AddStat, AddSet, AddCreate, AddEdit, AddRm, AddWatch,
            AddHistory, AddUndo, AddStatus, AddDoctor, AddConsole});
  AddGroup(this, "Subtree commands",
           {AddFind, AddDu, AddCp, AddMv, AddDiff, AddDump, AddLoad, AddImport, AddExport});
  AddGroup(this, "Coordination commands", {AddTxn, AddLock, AddElect, AddSession, AddWatchers});
  AddGroup(this, "Access and quota commands", {AddWhoAmI, AddAcl, AddNamespace, AddQuota});
  AddGroup(this, "Setup commands", {AddSetup, AddBootstrap});
  AddGroup(this, "Maintenance commands", {AddHealth, AddMember, AddLeader, AddFinalizeUpgrade});
  AddGroup(this, "Backup and recovery commands",
           {AddBackup, AddRestore, AddSnapshot, AddRecoverQuorum});
  AddGroup(this, "ZooKeeper migration commands", {AddCheckZooKeeper, AddConfig, AddFinalizeMove});
  AddGroup(this, "Testing commands", {AddDev, AddBench});
  // `init` and `dev --tls` have taken its place, so the help leaves it out.
  AddGroup(this, "", {AddCerts});
  AddGroup(this, "Help commands", {AddCompletion, AddHelp});
  inputs.AddFile(app.get_subcommand("snapshot")->get_subcommand("inspect")->get_option("FILE"));
  // A command inherits the footer that its parent has when it is added, so this one is set last.
  app.footer(kMainFooter);
}

absl::Status CommandLine::Execute() {
  PANDO_RETURN_IF_ERROR(inputs.CheckNoneIsShared());
  PANDO_RETURN_IF_ERROR(inputs.ReadCredentialsFiles());
  PANDO_RETURN_IF_ERROR(ApplyProfile(this));
  if (globals.name.empty()) globals.name = "pando " + app.get_subcommands().front()->get_name();
  globals.typed = TypedGlobalOptions(app);
  return run();
}

ConnectionOptions Globals::ToConnectionOptions() const {
  return {.endpoints = endpoints,
          .timeout = timeout.value_or(kTimeout),
          .cluster = cluster,
          .min_revision = min_revision,
          .stale = stale,
          .credentials = credentials,
          .tls = tls,
          .announce_wait = ::isatty(STDERR_FILENO) != 0,
          .name = name,
          .warn_of_stale_reads = true,
          .is_cluster_typed = cluster != 0};
}

Connection Globals::ConnectWithoutRoot() const { return Connection(OptionsWithoutRoot(Connect())); }

CLI::App* AddCommand(CommandLine* line, CLI::App* parent, const std::string& name,
                     const std::string& description, std::function<absl::Status()> run) {
  CLI::App* command = parent->add_subcommand(name, description);
  // A subcommand, such as that of `import zookeeper`, replaces its parent.
  command->callback([line, command, run = std::move(run)] {
    if (command->get_subcommands().empty()) line->run = run;
  });
  return command;
}

}  // namespace pando::cli
