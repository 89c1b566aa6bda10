#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/commands/command.h"

namespace pando::cli {
namespace {

absl::Status Transfer(const Globals& globals, int64_t id) {
  Connection connection = globals.Connect();
  v1::TransferLeadershipRequest request;
  request.set_id(id);
  const auto response = connection.Call(CallKind::kRepeatableWrite,
                                        &v1::ClusterService::Stub::TransferLeadership, request);
  if (!response.ok()) return response.status();
  const int64_t leader = response->leader_id();
  PrintResult(globals.FormatOr(Format::kTable), {{"leader_id", leader}},
              absl::StrCat("server ", leader, " leads\n"), absl::StrCat(leader, "\n"));
  return absl::OkStatus();
}

}  // namespace

void AddLeader(CommandLine* line) {
  CLI::App* leader = line->app.add_subcommand("leader", "The leader of the ensemble");
  leader->require_subcommand(1);
  const auto [transfer, id] =
      AddCommand(line, leader, "transfer",
                 "Transfer the leadership to another server. Writes wait meanwhile", Transfer);
  transfer
      ->add_option("ID", *id, "Id of the new leader (default: the voter that is most up to date)")
      ->transform(AtLeast(1));
}

}  // namespace pando::cli
