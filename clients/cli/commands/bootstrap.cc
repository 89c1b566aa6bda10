#include <string>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/doctor/folder_withdrawals.h"
#include "cli/ensemble/ensemble_status.h"

namespace pando::cli {
namespace {

absl::Status Bootstrap(const Globals& globals) {
  Connection connection = globals.Connect();
  v1::StatusResponse before;
  PANDO_RETURN_IF_ERROR(AskStatus(&connection, &before));
  const bool founds = before.header().cluster_id() == 0;
  v1::BootstrapResponse response;
  if (founds) {
    PANDO_RETURN_IF_ERROR(doctor::CheckServersHaveWithdrawals(connection, globals.profile));
    PANDO_RETURN_IF_ERROR(connection.Call(CallKind::kRepeatableWrite,
                                          &v1::ClusterService::Stub::Bootstrap,
                                          v1::BootstrapRequest(), &response));
  }
  const std::string id = ClusterIdText((founds ? response.header() : before.header()).cluster_id());
  switch (globals.FormatOr(Format::kTable)) {
    case Format::kTable:
      Print(founds ? absl::StrCat("founded the ensemble ", id, "\n")
                   : absl::StrCat("the ensemble ", id, " exists already; nothing was changed\n"));
      if (before.server().configured_cluster_id() == 0) {
        Print(absl::StrCat("put its id into the configuration of every server: cluster-id = \"", id,
                           "\"\n"));
      }
      break;
    case Format::kRaw:
      Print(id + "\n");
      break;
    case Format::kJson:
      Print(Line({{"cluster_id", id}, {"founded", founds}}) + "\n");
      break;
  }
  return absl::OkStatus();
}

}  // namespace

void AddBootstrap(CommandLine* line) {
  AddCommand(line, &line->app, "bootstrap",
             "Found a new ensemble of empty servers that have --cluster-id",
             [line] { return Bootstrap(line->globals); })
      ->footer(
          "Give it the address of any one of them. All servers of --initial-cluster must run. It "
          "changes nothing if\n"
          "one of them has data. Never run it for servers whose volumes are merely missing.");
}

}  // namespace pando::cli
