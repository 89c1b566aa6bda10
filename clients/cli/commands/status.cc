#include <map>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/text.h"
#include "cli/commands/command.h"
#include "cli/ensemble/comparison.h"
#include "cli/ensemble/ensemble_status.h"
#include "cli/ensemble/quorum.h"
#include "cli/ensemble/survey.h"

namespace pando::cli {
namespace {

absl::Status Status(const Globals& globals) {
  Connection connection = globals.Connect();
  const absl::StatusOr<Survey> survey = TakeSurvey(&connection, kStatusTimeMax);
  if (!survey.ok()) return survey.status();
  std::vector<v1::StatusResponse> views;
  for (const Survey::Answer* answer : survey->OfEnsemble()) views.push_back(answer->status);
  const EnsembleStatus status = CombineStatus(views.front(), {views.begin() + 1, views.end()});
  Print(EnsembleStatusText(status, globals.FormatOr(Format::kTable), globals.ShownColumns()));
  std::map<int64_t, std::string> phases;
  for (const Survey::Answer& answer : survey->answers)
    phases[answer.id()] = answer.status.server().phase();
  for (const auto& [id, phase] : phases) {
    if (phase.empty() || phase == "member") continue;
    Note(absl::StrCat("server ", id, " is in the phase \"", base::Printable(phase),
                      "\", and no member yet"));
  }
  if (const absl::Status one = CheckOneEnsemble(*survey); !one.ok()) {
    return absl::FailedPreconditionError(absl::StrCat(one.message(), "; see `pando doctor`"));
  }
  if (status.view.leader_id() != 0) return absl::OkStatus();
  if (const Census census = TakeCensus(*survey); census.HasLostMajority()) {
    return absl::FailedPreconditionError(
        absl::StrCat("the ensemble has no leader, and can elect none without the lost data of ",
                     ServersText(census.lost), "; see `pando doctor`"));
  }
  if (survey->cluster == 0 && !views.front().server().not_serving().empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat("the ensemble has no leader: ", views.front().server().not_serving()));
  }
  return CheckHasLeader(status);
}

}  // namespace

void AddStatus(CommandLine* line) {
  AddCommand(line, &line->app, "status",
             "Show the status of all servers. Exit status 0 if they are one ensemble with a leader",
             [line] { return Status(line->globals); })
      ->footer(
          "A terminal gets the main columns. With -o table, or in a pipe, there are all of them.");
}

}  // namespace pando::cli
