// DataArgument: the data of a node on the command line.
#ifndef PANDO_CLIENTS_CLI_COMMANDS_DATA_ARGUMENT_H_
#define PANDO_CLIENTS_CLI_COMMANDS_DATA_ARGUMENT_H_

#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "cli/commands/command.h"
#include "cli/output/output.h"

namespace pando::cli {

// At most one of [DATA] and --file FILE. "-" is the standard input for both.
struct DataArgument {
  std::optional<std::string> word;
  std::string file;

  void AddTo(CommandLine* line, CLI::App* command, const std::string& description);
  bool given() const { return word.has_value() || !file.empty(); }
  // Returns null if neither is given.
  absl::StatusOr<Data> Read() const;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_COMMANDS_DATA_ARGUMENT_H_
