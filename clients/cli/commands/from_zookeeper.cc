// snapshot from-zookeeper and config from-zookeeper: convert the files of a ZooKeeper server.
#include <unistd.h>

#include <chrono>
#include <filesystem>
#include <optional>
#include <string>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/quantity.h"
#include "base/text.h"
#include "cli/commands/command.h"
#include "cli/snapshot/snapshot_from_zookeeper.h"
#include "migration/configuration.h"
#include "migration/data_tree.h"

namespace pando::cli {
namespace {

struct ConvertOptions {
  ZooKeeperFiles files;
  std::string path;
};

Json ConversionJson(const Conversion& conversion, bool keep_sessions) {
  const migration::BackupSummary& backup = conversion.backup;
  return {{"last_zxid", conversion.last_zxid},
          {"revision", backup.revision},
          {"nodes", backup.nodes},
          {"sessions", backup.sessions},
          {"ephemeral_nodes", backup.ephemerals},
          {"sessions_kept", keep_sessions},
          {"snapshot", conversion.snapshot},
          {"transactions", conversion.transactions},
          {"digest_matches", conversion.digest_matches},
          {"bytes", backup.bytes}};
}

std::string ConversionText(const Conversion& conversion, bool keep_sessions, double seconds) {
  const migration::BackupSummary& backup = conversion.backup;
  return absl::StrFormat(
      "read %s and %d transactions, up to zxid %s%s\n"
      "saved %d nodes at revision %d, %s, in %.1f s; %s %d sessions with %d ephemeral nodes\n",
      conversion.snapshot.empty() ? "no snapshot" : base::Printable(conversion.snapshot),
      conversion.transactions, migration::ZxidText(conversion.last_zxid),
      conversion.digest_matches ? "; ZooKeeper's digest matches" : "", backup.nodes,
      backup.revision, BytesText(backup.bytes), seconds, keep_sessions ? "kept" : "left out",
      backup.sessions, backup.ephemerals);
}

absl::Status ConvertDataDir(const Globals& globals, const ConvertOptions& options) {
  const auto started = std::chrono::steady_clock::now();
  const absl::StatusOr<Conversion> conversion = ConvertZooKeeperFiles(options.files, options.path);
  if (!conversion.ok()) return conversion.status();
  const std::chrono::duration<double> took = std::chrono::steady_clock::now() - started;
  for (const std::string& warning : conversion->backup.warnings) Note(warning);
  // No summary is printed if the backup itself went to the standard output.
  if (options.path == "-") return absl::OkStatus();
  const bool kept = options.files.keep_sessions;
  Print(globals.format == Format::kJson ? Line(ConversionJson(*conversion, kept)) + "\n"
                                        : ConversionText(*conversion, kept, took.count()));
  return absl::OkStatus();
}

struct ZooConfigOptions {
  std::string path;
  std::optional<int64_t> id;
  migration::ConfigurationOptions more;
};

absl::Status CompleteOptions(migration::ConfigurationOptions* options) {
  if (options->host.empty()) {
    options->host = migration::ThisProcess().host_name;
  } else {
    const bool bare = options->host.find(':') != std::string::npos && options->host[0] != '[';
    const absl::StatusOr<base::Address> address =
        base::ParseAddress(bare ? "[" + options->host + "]:1" : options->host + ":1");
    if (!address.ok() || address->is_wildcard()) {
      return absl::InvalidArgumentError(absl::StrCat(
          "--host ", base::Quoted(options->host), " is not the name or IP address of a machine"));
    }
    options->host = address->host;
  }
  // The paths become absolute, because pandod will be started in another directory.
  for (std::string* path : {&options->data_dir, &options->jaas_file}) {
    std::error_code error;
    if (!path->empty()) *path = std::filesystem::absolute(*path, error).string();
    if (error) return absl::InternalError("cannot find the current directory: " + error.message());
  }
  return absl::OkStatus();
}

Json ConfigurationJson(const migration::Configuration& configuration) {
  Json settings = Json::object();
  for (const auto& [name, value] : configuration.settings) settings[name] = value;
  Json omissions = Json::array();
  for (const auto& [key, why] : configuration.omissions) {
    omissions.push_back({{"key", key}, {"why", why}});
  }
  return {{"settings", settings},
          {"not_carried", omissions},
          {"warnings", configuration.WarningsAndDifferences()}};
}

absl::Status ConvertZooConfig(const Globals& globals, ZooConfigOptions options) {
  PANDO_RETURN_IF_ERROR(CompleteOptions(&options.more));
  absl::StatusOr<migration::ZooConfig> config =
      migration::ZooConfig::Read(options.path, options.id, migration::ThisProcess());
  if (!config.ok()) return config.status();
  const absl::StatusOr<migration::Configuration> configuration =
      migration::ConvertConfiguration(*std::move(config), options.more);
  if (!configuration.ok()) return configuration.status();
  Print(globals.format == Format::kJson ? Line(ConfigurationJson(*configuration)) + "\n"
                                        : migration::ConfigurationText(*configuration));
  // The warnings are part of the output. They are repeated on stderr only if that is redirected.
  if (::isatty(STDOUT_FILENO) == 0) {
    for (const std::string& warning : configuration->WarningsAndDifferences()) Note(warning);
  }
  return absl::OkStatus();
}

}  // namespace

void AddConfig(CommandLine* line) {
  CLI::App* config = line->app.add_subcommand("config", "Configuration files of pandod");
  config->require_subcommand(1);
  const auto [command, options] =
      AddCommand(line, config, "from-zookeeper",
                 "Print the configuration that replaces a ZooKeeper server", ConvertZooConfig);
  command->add_option("FILE", options->path, "Its zoo.cfg; - is the standard input")->required();
  command
      ->add_option_function<int64_t>(
          "--id", [options = options](int64_t id) { options->id = id; },
          "Its number (default: the file myid in its dataDir)")
      ->type_name("ID");
  command
      ->add_option("--data-dir", options->more.data_dir,
                   "Data directory of pandod (default: pando in the dataDir, or in a dataLogDir on "
                   "another disk)")
      ->type_name("DIR");
  command
      ->add_option("--host", options->more.host,
                   "Its host, if its line server.N has 0.0.0.0 (default: that of this machine)")
      ->type_name("NAME");
  command->add_option("--jaas", options->more.jaas_file, "Its JAAS file, if it uses SASL")
      ->type_name("FILE");
  command
      ->add_option("--zookeeper-release", options->more.release,
                   "Its release, for its defaults, such as the AdminServer")
      ->type_name("VERSION");
  command->footer(
      "The output is a file for `pandod --config`, with the same ports. Comments at its end list "
      "each key\nthat is not carried, and why.");
}

void AddSnapshotFromZooKeeper(CommandLine* line, CLI::App* snapshot) {
  const auto [command, options] =
      AddCommand(line, snapshot, "from-zookeeper",
                 "Convert the data directory of a ZooKeeper to a backup", ConvertDataDir);
  command->add_option("DATA_DIR", options->files.data_dir, "ZooKeeper's dataDir; it is only read")
      ->required();
  command->add_option("FILE", options->path, "File to write; - is the standard output")->required();
  CLI::Option* log_dir = AddOptionalText(command, "--log-dir", &options->files.log_dir,
                                         "ZooKeeper's dataLogDir, if it has one")
                             ->type_name("DIR");
  command->add_flag("--keep-sessions", options->files.keep_sessions,
                    "Keep sessions and ephemeral nodes, so that running clients only reconnect");
  command->add_flag("--stopped", options->files.stopped,
                    "Trust that ZooKeeper has stopped, where the system cannot prove it");
  command->add_flag(
      "--reversible", options->files.move.reversible,
      "Give new sessions ZooKeeper's guessable passwords, so that they survive a move back");
  command->add_flag("--enforce-quotas", options->files.move.enforces_quotas,
                    "ZooKeeper ran with enforceQuota");
  command
      ->add_flag("--without-log", options->files.without_log,
                 "Convert the newest snapshot alone, and lose the writes after it")
      ->excludes(log_dir);
  command->footer(
      "Reads the snapshots and transaction logs of ZooKeeper 3.4 to 3.9. Nodes keep their data, "
      "ACLs, Stats,\nsequence numbers and kinds. Stop all servers first, convert the one with the "
      "highest zxid, and run\n`pando snapshot restore` with the same FILE for each server of "
      "Pando.");
}

}  // namespace pando::cli
