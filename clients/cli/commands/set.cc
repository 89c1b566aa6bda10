
#include "cli/commands/command.h"
#include "cli/commands/data_argument.h"
#include "cli/connection/set_or_create.h"

namespace pando::cli {
namespace {

struct SetOptions {
  std::string path;
  DataArgument data;
  bool null = false;
  bool create = false;
  bool parents = false;
  std::optional<int64_t> if_version;
};

absl::Status RunSet(const Globals& globals, const SetOptions& options) {
  // Null data requires --null, because a missing argument is more likely a mistake.
  if (options.data.given() == options.null) {
    return absl::InvalidArgumentError("set requires one of DATA, --file FILE and --null");
  }
  const absl::StatusOr<Data> data = options.data.Read();
  if (!data.ok()) return data.status();
  v1::SetRequest request;
  request.set_path(options.path);
  if (*data) request.set_data(**data);
  if (options.if_version) request.set_expected_version(*options.if_version);

  Connection connection = globals.Connect();
  IfMissing if_missing = options.create ? IfMissing::kCreate : IfMissing::kFail;
  if (options.parents) if_missing = IfMissing::kCreateWithParents;
  const absl::StatusOr<v1::Stat> stat = SetOrCreate(&connection, request, if_missing);
  if (stat.ok() && globals.format == Format::kJson) {
    Print(Line({{"path", options.path}, {"stat", StatJson(*stat)}}) + "\n");
  }
  return stat.status();
}

}  // namespace

void AddSet(CommandLine* line) {
  const auto [command, options] =
      AddCommand(line, &line->app, "set", "Replace a node's data", RunSet);
  AddPath(command, &options->path, "The node")->required();
  options->data.AddTo(line, command, "New data; - reads the standard input");
  command->add_flag("--null", options->null, "Set null data, which is different from empty data");
  CLI::Option* create = command->add_flag("--create", options->create,
                                          "Create a missing node, which inherits its ACL");
  CLI::Option* parents =
      command->add_flag("-p,--parents", options->parents,
                        "Like --create, and create missing parents, with null data");
  command->add_option("--if-version", options->if_version, "Fail unless the node has this version")
      ->transform(Decimal())
      ->type_name("N")
      ->excludes(create)
      ->excludes(parents);
}

}  // namespace pando::cli
