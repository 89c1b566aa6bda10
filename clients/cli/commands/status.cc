#include "cli/commands/command.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/ensemble/quorum.h"

namespace pando::cli {
namespace {

absl::Status Status(const Globals& globals) {
  Connection connection = globals.Connect();
  const absl::StatusOr<EnsembleStatus> status = FetchEnsembleStatus(&connection);
  if (!status.ok()) return status.status();
  Print(EnsembleStatusText(*status, globals.FormatOr(Format::kTable)));
  return CheckHasLeader(*status);
}

}  // namespace

void AddStatus(CommandLine* line) {
  AddCommand(line, &line->app, "status",
             "Show the status of all servers. Exit status 0 if there is a leader",
             [line] { return Status(line->globals); });
}

}  // namespace pando::cli
