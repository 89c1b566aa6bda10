#include "base/status.h"
#include "cli/commands/command.h"

namespace pando::cli {
namespace {

absl::Status FinalizeUpgrade(const Globals& globals) {
  Connection connection = globals.Connect();
  const auto response =
      connection.Call(CallKind::kRepeatableWrite, &v1::ClusterService::Stub::FinalizeUpgrade,
                      v1::FinalizeUpgradeRequest());
  if (!response.ok()) return response.status();
  Print(globals.format == Format::kJson
            ? Line({{"revision", response->header().revision()}}) + "\n"
            : "the upgrade is final: the ensemble has all features of its servers' release\n");
  return absl::OkStatus();
}

}  // namespace

void AddFinalizeUpgrade(CommandLine* line) {
  AddCommand(line, &line->app, "finalize-upgrade",
             "Declare an upgrade final, and turn on the features of the new release",
             [line] { return FinalizeUpgrade(line->globals); })
      ->footer(
          "Every upgrade waits for this command. All members must run the new release.\n"
          "Afterwards, the only way back to the previous release is a backup from before.");
}

}  // namespace pando::cli
