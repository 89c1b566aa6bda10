#include "cli/dev/command.h"

#include <algorithm>
#include <array>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_split.h"
#include "base/status.h"
#include "base/text.h"

namespace pando::cli {
namespace {

using Kind = DevCommand::Kind;

struct Row {
  std::string_view name;
  Kind kind;
  bool names_server;
  std::string_view help;
};

constexpr std::array kRows = {
    Row{"kill", Kind::kKill, true,
        "kill server N with SIGKILL; the others continue if they are a majority"},
    Row{"start", Kind::kStart, true, "start it again with its data"},
    Row{"wipe", Kind::kWipe, true,
        "kill it, delete its data and start it again; it repairs itself from the others"},
    Row{"partition", Kind::kPartition, true,
        "disconnect it from the other servers, but not from clients"},
    Row{"heal", Kind::kHeal, true, "reconnect it"},
    Row{"status", Kind::kStatus, false, "show the status of each server"},
    Row{"help", Kind::kHelp, false, "show this list"},
    Row{"quit", Kind::kQuit, false, "stop all servers, like Ctrl-C"},
};

}  // namespace

absl::StatusOr<DevCommand> ParseDevCommand(std::string_view line, int servers) {
  const std::vector<std::string> words = absl::StrSplit(
      absl::string_view(line.data(), line.size()), absl::ByAnyChar(" \t\r"), absl::SkipEmpty());
  if (words.empty()) return DevCommand{};
  const auto row = std::find_if(kRows.begin(), kRows.end(),
                                [&](const Row& candidate) { return candidate.name == words[0]; });
  if (row == kRows.end()) {
    std::vector<std::string_view> names;
    names.reserve(kRows.size());
    for (const Row& known : kRows) names.push_back(known.name);
    const std::optional<std::string_view> nearest = base::NearestWord(words[0], names);
    return absl::InvalidArgumentError(absl::StrCat(
        "there is no command ", base::Printable(words[0]), "; ",
        nearest ? absl::StrCat("did you mean ", std::string(*nearest), "?") : "help lists them"));
  }
  DevCommand command{.kind = row->kind};
  if (!row->names_server) {
    if (words.size() == 1) return command;
    return absl::InvalidArgumentError(absl::StrCat(words[0], " takes no arguments"));
  }
  if (words.size() == 2 && words[1] == "leader") return DevCommand{row->kind, DevCommand::kLeader};
  const bool is_number = words.size() == 2 && absl::SimpleAtoi(words[1], &command.server);
  if (is_number && command.server >= 1 && command.server <= servers) return command;
  return absl::InvalidArgumentError(
      absl::StrCat(words[0], " takes the number of a server, 1 to ", servers, ", or `leader`"));
}

std::string DevHelp() {
  std::string text;
  for (const Row& row : kRows) {
    const std::string usage = absl::StrCat(base::View(row.name), row.names_server ? " N" : "");
    absl::StrAppendFormat(&text, "  %-12s  %s\n", usage, std::string(row.help));
  }
  return text + "  N is the number of a server, or `leader`.\n";
}

}  // namespace pando::cli
