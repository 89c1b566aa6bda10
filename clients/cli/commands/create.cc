
#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/data_argument.h"
#include "cli/output/acl_text.h"
#include "cli/output/path_text.h"
#include "cli/process/signals.h"

namespace pando::cli {
namespace {

constexpr std::chrono::milliseconds kSessionCheckInterval{100};

struct CreateOptions {
  std::string path;
  DataArgument data;
  std::vector<std::string> acl;
  bool ephemeral = false;
  bool sequential = false;
  bool parents = false;
  bool container = false;
  std::optional<std::chrono::milliseconds> ttl;
};

absl::StatusOr<v1::CreateRequest> RequestOf(const CreateOptions& options) {
  const absl::StatusOr<Data> data = options.data.Read();
  if (!data.ok()) return data.status();
  v1::CreateRequest request;
  request.set_path(options.sequential ? options.path : WithoutTrailingSlash(options.path));
  if (*data) request.set_data(**data);
  const absl::StatusOr<model::Acl> acl = ParseAclEntries(options.acl);
  if (!acl.ok()) return acl.status();
  ToProto(*acl, request.mutable_acl());
  request.set_sequential(options.sequential);
  request.set_create_parents(options.parents);
  request.set_kind(v1::NODE_KIND_PERSISTENT);
  if (options.container) request.set_kind(v1::NODE_KIND_CONTAINER);
  if (options.ephemeral) request.set_kind(v1::NODE_KIND_EPHEMERAL);
  if (options.ttl) {
    request.set_kind(v1::NODE_KIND_TTL);
    request.set_ttl_ms(options.ttl->count());
  }
  return request;
}

void PrintCreated(const v1::CreateResponse& response, Format format) {
  if (format == Format::kJson) {
    Print(Line({{"path", response.path()}, {"stat", StatJson(response.stat())}}) + "\n");
  } else {
    PrintLines(response.path() + "\n", format);
  }
}

// Keeps the session, and so the ephemeral node, until the user stops the command.
absl::Status CreateAndHold(const Globals& globals, const v1::CreateRequest& request) {
  Signals signals;
  Connection connection = globals.Connect();
  const auto opened = connection.OpenSession(globals.timeout.value_or(Globals::kTimeout));
  if (!opened.ok()) return opened.status();
  client::Session& session = **opened;
  const absl::StatusOr<v1::CreateResponse> created = session.Create(request);
  if (!created.ok()) return connection.Failure(created.status());
  PrintCreated(*created, globals.FormatOr(Format::kTable));
  if (!FlushOutput()) return absl::InternalError("cannot write to the standard output");
  Note(absl::StrCat("session ", session.id(),
                    " owns the node; Ctrl-C closes the session and deletes the node"));
  while (!signals.Stopped()) {
    if (session.time_left().count() == 0) {
      // Calls fail with the reason for the end of the session.
      PANDO_RETURN_IF_ERROR(connection.Failure(session.Sync().status()));
    }
    signals.Wait(kSessionCheckInterval);
  }
  return connection.CloseSession(&session);
}

absl::Status Create(const Globals& globals, const CreateOptions& options) {
  const absl::StatusOr<v1::CreateRequest> request = RequestOf(options);
  if (!request.ok()) return request.status();
  if (options.ephemeral) return CreateAndHold(globals, *request);

  Connection connection = globals.Connect();
  const auto created = connection.Call(CallKind::kWrite, &v1::TreeService::Stub::Create, *request);
  if (created.ok()) PrintCreated(*created, globals.FormatOr(Format::kTable));
  return created.status();
}

}  // namespace

void AddCreate(CommandLine* line) {
  const auto [command, options] =
      AddCommand(line, &line->app, "create", "Create a node, and print its path", Create);
  AddPathPrefix(command, &options->path, "The node")->required();
  options->data.AddTo(line, command,
                      "Data of the node (default: null); - reads the standard input");
  command
      ->add_option("--acl", options->acl,
                   "Entry of the node's ACL, as for `pando acl set`; with -p also of the parents. "
                   "Can be repeated (default: that of its parent)")
      ->allow_extra_args(false)
      ->type_name("ENTRY");
  CLI::Option* ephemeral = command->add_flag("-e,--ephemeral", options->ephemeral,
                                             "Delete the node when this command ends");
  command->add_flag("-s,--sequential", options->sequential,
                    "Append a unique, increasing number to the name");
  command->add_flag("-p,--parents", options->parents, "Create missing parents, with null data");
  CLI::Option* container = command
                               ->add_flag("-c,--container", options->container,
                                          "Delete the node after its last child is deleted")
                               ->excludes(ephemeral);
  AddDuration(command, "--ttl", &options->ttl,
              "Delete the node after TIME without children or changes")
      ->excludes(ephemeral)
      ->excludes(container);
}

}  // namespace pando::cli
