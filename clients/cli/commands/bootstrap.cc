#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/backup/destination.h"
#include "cli/backup/rclone.h"
#include "cli/commands/command.h"
#include "cli/doctor/folder_withdrawals.h"
#include "cli/ensemble/ensemble_status.h"

namespace pando::cli {
namespace {

struct BootstrapArguments {
  std::string backups;  // the place to search for backups; empty: no search
};

// Backups with this cluster id prove that the ensemble existed before. Its empty servers have then
// lost their data, and need a restore instead of a new founding.
absl::Status CheckHasNoBackups(const std::string& place, uint64_t cluster, Signals* signals) {
  const auto names = Destination(place, signals).ListNamedAfter(cluster);
  if (!names.ok()) {
    return base::Annotate(names.status(),
                          "nothing was founded, because the ensemble may have backups");
  }
  if (names->empty()) return absl::OkStatus();
  return absl::FailedPreconditionError(absl::StrCat(
      "nothing was founded, because the ensemble ", ClusterIdText(cluster), " has backups in ",
      place, ", such as ", base::Printable(std::ranges::max(*names)),
      ": get its data back with `pando restore`, or start empty with a plain `pando bootstrap`"));
}

absl::Status Bootstrap(const Globals& globals, const BootstrapArguments& arguments) {
  std::optional<Signals> signals;
  if (!arguments.backups.empty()) {
    PANDO_RETURN_IF_ERROR(CheckHasNoKeys("--unless-backups-in", arguments.backups));
    FindRcloneConfig(arguments.backups, globals.profile);
    signals.emplace();
  }
  Connection connection = globals.Connect();
  v1::StatusResponse before;
  PANDO_RETURN_IF_ERROR(AskStatus(&connection, &before));
  const bool founds = before.header().cluster_id() == 0;
  v1::BootstrapResponse response;
  if (founds) {
    if (signals) {
      PANDO_RETURN_IF_ERROR(
          CheckHasNoBackups(arguments.backups, before.server().configured_cluster_id(), &*signals));
    }
    PANDO_RETURN_IF_ERROR(doctor::CheckServersHaveWithdrawals(connection, globals.profile));
    PANDO_RETURN_IF_ERROR(connection.Call(CallKind::kRepeatableWrite,
                                          &v1::ClusterService::Stub::Bootstrap,
                                          v1::BootstrapRequest(), &response));
  }
  const std::string id = ClusterIdText((founds ? response.header() : before.header()).cluster_id());
  std::string text =
      founds ? absl::StrCat("founded the ensemble ", id, "\n")
             : absl::StrCat("the ensemble ", id, " exists already; nothing was changed\n");
  if (before.server().configured_cluster_id() == 0)
    text += "put its id into the configuration of every server: cluster-id = \"" + id + "\"\n";
  PrintResult(globals.FormatOr(Format::kTable), {{"cluster_id", id}, {"founded", founds}}, text,
              id + "\n");
  return absl::OkStatus();
}

}  // namespace

void AddBootstrap(CommandLine* line) {
  const Command<BootstrapArguments> added =
      AddCommand(line, &line->app, "bootstrap", "Found a new ensemble of empty servers", Bootstrap);
  FromVariable(added.command->add_option(
                   "--unless-backups-in", added.arguments->backups,
                   "Refuse if this folder, or REMOTE:FOLDER of rclone, has backups with that id"),
               "PANDO_UNLESS_BACKUPS_IN")
      ->type_name("PLACE");
  added.command->footer(
      "Give it the address of any one of them. All servers of --initial-cluster must run. It "
      "changes nothing if\n"
      "one of them has data. Never run it for servers whose volumes are merely missing.");
}

}  // namespace pando::cli
