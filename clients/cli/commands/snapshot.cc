// snapshot: saves, inspects and restores backups, and converts them to ZooKeeper's files.
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <memory>
#include <optional>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "base/text.h"
#include "cli/commands/command.h"
#include "cli/files/files.h"
#include "cli/process/child.h"
#include "cli/snapshot/snapshot_check.h"
#include "cli/snapshot/snapshot_offline.h"
#include "cli/snapshot/snapshot_save.h"
#include "cli/snapshot/snapshot_to_zookeeper.h"

namespace pando::cli {
namespace {

Json FactsJson(const SnapshotFacts& facts) {
  return {{"cluster_id", ClusterIdText(facts.header.cluster.value())},
          {"revision", facts.header.mark.revision.value()},
          {"term", facts.header.mark.term.value()},
          {"time_ms", facts.time.ms},
          {"nodes", facts.nodes},
          {"sessions", facts.sessions},
          {"records", facts.records},
          {"bytes", facts.bytes},
          {"format", codec::kSnapshotFormat},
          {"digest", absl::StrFormat("%016x", facts.header.mark.digest)},
          {"checksum", "ok"}};
}

// Returns one line per fact.
std::string FactsText(const SnapshotFacts& facts, Format format) {
  Table table({{"WHAT"}, {"VALUE"}});
  const bool raw = format == Format::kRaw;
  table.Add({"cluster", ClusterIdText(facts.header.cluster.value())});
  table.Add({"revision", absl::StrCat(facts.header.mark.revision.value())});
  table.Add({"time", TimeText(facts.time.ms)});
  table.Add({"nodes", absl::StrCat(facts.nodes)});
  table.Add({"sessions", absl::StrCat(facts.sessions)});
  table.Add({"size", raw ? absl::StrCat(facts.bytes) : BytesText(facts.bytes)});
  table.Add({"format", absl::StrCat(codec::kSnapshotFormat)});
  table.Add({"checksum", "ok"});
  return table.Render(format);
}

void PrintFacts(const SnapshotFacts& facts, Format format) {
  Print(format == Format::kJson ? Line(FactsJson(facts)) + "\n" : FactsText(facts, format));
}

struct SaveOptions {
  std::string path;
  bool local = false;
  std::optional<std::string> data_dir;
  bool without_log = false;
};

absl::StatusOr<SnapshotFacts> SaveFromSource(const Globals& globals, const SaveOptions& options,
                                             Progress* progress) {
  if (options.data_dir) {
    if (options.data_dir->empty()) return absl::InvalidArgumentError("--from-data-dir is empty");
    return SaveDataDir({*options.data_dir, options.without_log}, options.path, progress);
  }
  Connection connection = globals.Connect();
  return SaveSnapshot(&connection, options.local ? SaveFrom::kOneServer : SaveFrom::kEnsemble,
                      options.path, progress);
}

absl::Status Save(const Globals& globals, const SaveOptions& options) {
  const std::string& path = options.path;
  absl::StatusOr<SnapshotFacts> facts;
  double seconds = 0;
  {
    Progress progress(/*total=*/0);
    facts = SaveFromSource(globals, options, &progress);
    seconds = static_cast<double>(progress.elapsed().count()) / 1000;
  }
  if (!facts.ok()) return facts.status();
  if (options.local) {
    Note(
        "--local leaves out acknowledged writes that this server has not applied; if the majority "
        "is lost, stop the server and use --from-data-dir, which includes its log");
  }
  // The standard output has the backup.
  if (path == "-") return absl::OkStatus();
  if (globals.format) {
    PrintFacts(*facts, *globals.format);
    return absl::OkStatus();
  }
  Print(absl::StrFormat("saved %d nodes at revision %d, %s, in %.1f s\n", facts->nodes,
                        facts->header.mark.revision.value(), BytesText(facts->bytes), seconds));
  return absl::OkStatus();
}

absl::Status Inspect(const Globals& globals, const std::string& path) {
  const absl::StatusOr<SnapshotFacts> facts = CheckSnapshotFile(path);
  if (!facts.ok()) return facts.status();
  PrintFacts(*facts, globals.FormatOr(Format::kTable));
  return absl::OkStatus();
}

struct RestoreOptions {
  std::string file;
  std::string data_dir;
  std::string id = "1";
  std::string above;
};

// Replaces this process by `pandod --restore`.
absl::Status Restore(const RestoreOptions& options) {
  const std::string binary = SiblingBinary("pandod");
  std::vector<std::string> words = {binary,           "--restore", options.file, "--data-dir",
                                    options.data_dir, "--id",      options.id};
  if (!options.above.empty()) words.insert(words.end(), {"--restore-above", options.above});
  std::vector<char*> argv;
  for (std::string& word : words) argv.push_back(word.data());
  argv.push_back(nullptr);
  ::execv(binary.c_str(), argv.data());
  return LocalError("pandod must be in the same folder as pando: cannot run", binary, errno);
}

// The last argument is zoo.cfg if it is the only one, or if it is a file.
absl::Status ResolveZooCfg(WayBack* way) {
  std::error_code error;
  if (!way->data_dir.empty()) {
    if (!std::filesystem::is_regular_file(way->data_dir, error)) return absl::OkStatus();
    return ReadZooCfg(std::exchange(way->data_dir, ""), way);
  }
  if (std::filesystem::is_directory(way->source, error)) {
    return absl::InvalidArgumentError(
        absl::StrCat(way->source, " is a directory: name ZooKeeper's zoo.cfg, alone or after it"));
  }
  return ReadZooCfg(std::exchange(way->source, ""), way);
}

absl::Status ToZooKeeper(const Globals& globals, WayBack way) {
  PANDO_RETURN_IF_ERROR(ResolveZooCfg(&way));
  const absl::StatusOr<WrittenFiles> written = WriteZooKeeperFiles(way);
  if (!written.ok()) return written.status();
  const migration::ZooKeeperState& state = written->state;
  for (const std::string& warning : state.warnings) Note(warning);
  if (globals.format == Format::kJson) {
    Print(Line(Json{{"snapshot", written->snapshot},
                    {"zxid", state.zxid},
                    {"revision", state.backup.mark.revision.value()},
                    {"nodes", state.tree.nodes()},
                    {"sessions", state.tree.sessions().size()},
                    {"sessions_with_random_passwords", state.sessions_with_random_passwords},
                    {"set_aside", written->set_aside}}) +
          "\n");
    return absl::OkStatus();
  }
  Print(absl::StrFormat("wrote %d nodes and %d sessions of revision %d to %s\n", state.tree.nodes(),
                        state.tree.sessions().size(), state.backup.mark.revision.value(),
                        base::Printable(written->snapshot)));
  for (const std::string& folder : written->set_aside) {
    Print(absl::StrCat("moved the earlier files to ", base::Printable(folder), "\n"));
  }
  return absl::OkStatus();
}

void AddToZooKeeper(CommandLine* line, CLI::App* snapshot) {
  const auto [command, way] = AddCommand(
      line, snapshot, "to-zookeeper", "Write the files on which a ZooKeeper starts", ToZooKeeper);
  command
      ->add_option("FILE", way->source,
                   "ZooKeeper's zoo.cfg. With a second argument: the data directory of a stopped "
                   "server, or a backup; - is the standard input")
      ->required();
  command->add_option("DATA_DIR", way->data_dir, "ZooKeeper's zoo.cfg, or only its dataDir");
  AddOptionalText(command, "--log-dir", &way->log_dir,
                  "Without zoo.cfg: ZooKeeper's dataLogDir, if it has one")
      ->type_name("DIR");
  command->add_flag("--namespaces-as-acls", way->namespaces_as_acls,
                    "Limit the ACLs in each namespace to its members, instead of refusing");
  command->add_flag("--new-members", way->new_members,
                    "Without zoo.cfg: confirm that it has the voters as they are now");
  command->add_flag("--allow-stale", way->allow_stale,
                    "Use data although it may lack writes that this server has acknowledged");
  command->footer(
      "For ZooKeeper 3.6 or newer. Nodes keep their data, ACLs, Stats, sequence numbers and kinds, "
      "and sessions\ngo on. Run it on each server, after pandod has stopped there. What `pandod "
      "--from-zookeeper` has left in\nthe dataDir is moved to a folder in it; any other files of "
      "ZooKeeper are refused.");
}

}  // namespace

void AddSnapshot(CommandLine* line) {
  CLI::App* snapshot = line->app.add_subcommand("snapshot", "Backups of the ensemble");
  snapshot->require_subcommand(1);

  const auto [save, what] =
      AddCommand(line, snapshot, "save", "Save a backup, while the ensemble is in use", Save);
  save->add_option("FILE", what->path, "File to write; - is the standard output")->required();
  CLI::Option* local =
      save->add_flag("--local", what->local,
                     "Save what the server that answers has applied, even without a leader");
  CLI::Option* data_dir =
      AddOptionalText(save, "--from-data-dir", &what->data_dir,
                      "Save the data directory of a stopped server, with its log; DIR is only read")
          ->type_name("DIR")
          ->excludes(local);
  save->add_flag("--without-log", what->without_log,
                 "Leave out a log that is damaged, and with it the newest writes")
      ->needs(data_dir);
  save->footer(
      "The backup has all nodes, ACLs and sessions at one revision. FILE is written atomically, "
      "and is "
      "readable\nonly by its owner. --timeout limits the time in which nothing arrives, not the "
      "whole backup.");

  const auto [inspect, from] =
      AddCommand(line, snapshot, "inspect", "Verify a backup, and show a summary", Inspect);
  inspect->add_option("FILE", *from, "The backup; - is the standard input")->required();

  const auto options = std::make_shared<RestoreOptions>();
  CLI::App* restore = AddCommand(line, snapshot, "restore",
                                 "Create the data directory of a server for a new ensemble",
                                 [options] { return Restore(*options); });
  restore->add_option("FILE", options->file, "The backup")->required();
  restore->add_option("--data-dir", options->data_dir, "Data directory to create")
      ->type_name("DIR")
      ->required();
  restore->add_option("--id", options->id, "Id of the server (default 1)")->type_name("ID");
  restore
      ->add_option("--above", options->above,
                   "Last revision of the ensemble being replaced, if a clock is or was wrong")
      ->type_name("REVISION");
  restore->footer(
      "Run this for each server of the new ensemble, with the same FILE. Then start the servers "
      "with "
      "the same\n--initial-cluster. Restores nodes and ACLs, but no sessions and ephemeral nodes,\n"
      "except those that `from-zookeeper --keep-sessions` has kept.");

  AddSnapshotFromZooKeeper(line, snapshot);
  AddToZooKeeper(line, snapshot);
}

}  // namespace pando::cli
