// acl: reads and sets ACLs. whoami: shows the identities of this client.
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/digest.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "base/status.h"
#include "cli/commands/command.h"
#include "cli/commands/subtree_path.h"
#include "cli/commands/take_back.h"
#include "cli/connection/credentials.h"
#include "cli/connection/unread_nodes.h"
#include "cli/connection/walk.h"
#include "cli/copy/recursive_plan.h"
#include "cli/copy/report.h"
#include "cli/files/text_file.h"
#include "cli/output/acl_text.h"
#include "cli/subtree/dump.h"
#include "cli/subtree/namespaces.h"
#include "cli/subtree/reads.h"
#include "model/limits.h"

namespace pando::cli {
namespace {

using Stub = v1::TreeService::Stub;

struct AclOptions {
  std::string path;
  std::vector<std::string> entries;
  std::optional<int64_t> version;
  bool recursive = false;
  bool atomic = false;
  subtree::OnLoss on_loss = subtree::OnLoss::kRefuse;
  bool dry_run = false;
};

// --- get --------------------------------------------------------------------------------------

// Calls `take` for each node selected by the options, with its ACL. Sets `complete` to an error if
// the caller may not read some of them.
absl::Status ForEach(Connection* connection, const AclOptions& options, absl::Status* complete,
                     const std::function<void(const std::string& path, const model::Acl&)>& take) {
  if (!options.recursive) {
    const absl::StatusOr<model::Acl> acl = FetchAcl(connection, options.path);
    if (acl.ok()) take(options.path, *acl);
    return acl.status();
  }
  v1::WalkRequest request;
  request.set_path(options.path);
  request.set_without_data(true);
  request.set_with_acl(true);
  UnreadNodes unread(options.path);
  PANDO_RETURN_IF_ERROR(Walk(connection, request, [&](const v1::WalkEntry& node) {
    unread.OnRead(node);
    take(node.path(), ToModel(node.acl()));
    return absl::OkStatus();
  }));
  if (unread.count() > 0) {
    *complete = absl::FailedPreconditionError(
        absl::StrCat("nodes that you may not read are left out: at least ", unread.count()));
  }
  return absl::OkStatus();
}

absl::Status Get(const Globals& globals, const AclOptions& options) {
  Connection connection = globals.Connect();
  const Format format = globals.FormatOr(Format::kTable);
  const auto print = [&](const std::string& path, const model::Acl& acl) {
    if (format == Format::kJson) {
      Print(Line({{"path", path}, {"acl", subtree::AclStrings(acl)}}) + "\n");
    } else if (options.recursive) {
      PrintLines(absl::StrCat(path, "\t", FieldText(AclText(acl), format), "\n"), format);
    } else {
      for (const model::AclEntry& entry : acl) {
        Print(FieldText(AclEntryText(entry), format) + "\n");
      }
    }
  };
  absl::Status complete;
  PANDO_RETURN_IF_ERROR(ForEach(&connection, options, &complete, print));
  const absl::StatusOr<subtree::Origin> origin = subtree::ReadOrigin(&connection, options.path);
  if (!origin.ok()) return origin.status();
  for (const subtree::SourceNamespace& one : origin->namespaces) {
    if (!options.recursive && !model::IsWithin(origin->WholePath(options.path), one.space.path))
      continue;
    Note(absl::StrCat("only members of the namespace ", one.space.path,
                      " reach its nodes, whatever their ACLs say"));
  }
  return complete;
}

// --- set --------------------------------------------------------------------------------------

absl::Status Set(const Globals& globals, const AclOptions& options) {
  const absl::StatusOr<model::Acl> acl = ParseAclEntries(options.entries);
  if (!acl.ok()) return acl.status();
  RecursiveChange change;
  v1::SetAclRequest& request = *change.operation.mutable_set_acl();
  request.set_path(options.path);
  ToProto(*acl, request.mutable_acl());
  request.set_recursive(options.recursive);
  if (options.version) request.set_expected_acl_version(*options.version);
  Connection connection = globals.Connect();
  const Format format = globals.FormatOr(Format::kTable);
  const auto print = [&](const v1::SetAclResponse& top) {
    if (format == Format::kJson)
      Print(Line({{"path", options.path}, {"stat", StatJson(top.stat())}}) + "\n");
  };
  if (!options.recursive) {
    v1::SetAclResponse response;
    PANDO_RETURN_IF_ERROR(connection.Call(CallKind::kWrite, &Stub::SetAcl, request, &response));
    print(response);
    return absl::OkStatus();
  }
  CopyPlan plan;
  PANDO_RETURN_IF_ERROR(PlanRecursiveChange(
      &connection, std::move(change),
      {.on_loss = options.on_loss, .show_progress = true, .atomic_only = options.atomic}, &plan));
  PANDO_RETURN_IF_ERROR(PrintPlan(&plan, format));
  return UndoableCommand(globals.typed, &connection).Apply(&plan, [&] {
    print(plan.recursive->result.set_acl());
  });
}

// Shows what Set would do with the nodes that the client may read.
absl::Status SetDry(const Globals& globals, const AclOptions& options) {
  const absl::StatusOr<model::Acl> asked = ParseAclEntries(options.entries);
  if (!asked.ok()) return asked.status();
  Connection connection = globals.Connect();
  const absl::StatusOr<Caller> caller = FetchCaller(&connection);
  if (!caller.ok()) return caller.status();
  model::Acl acl;
  if (const model::Error error = acl::Resolve(*asked, caller->identities, &acl); !error.ok()) {
    return absl::InvalidArgumentError(error.detail);
  }

  const Format format = globals.FormatOr(Format::kTable);
  int64_t changed = 0, denied = 0;
  Table table({{"PATH"}, {"WOULD BE"}, {"IS"}});
  const auto take = [&](const std::string& path, const model::Acl& is) {
    const bool may = acl::Allows(is, model::kAdmin, caller->identities);
    if (may && is == acl) return;
    ++(may ? changed : denied);
    if (format == Format::kJson) {
      Print(Line({{"path", path},
                  {"change", may ? "changed" : "denied"},
                  {"acl", subtree::AclStrings(acl)},
                  {"acl_now", subtree::AclStrings(is)}}) +
            "\n");
    } else {
      table.Add({path, may ? AclText(acl) : "denied: no ADMIN", AclText(is)});
    }
  };
  absl::Status complete;
  PANDO_RETURN_IF_ERROR(ForEach(&connection, options, &complete, take));
  if (!table.empty()) Print(table.Render(format));
  const std::string summary = absl::StrCat("dry run: the ACLs of ", changed, " nodes would change");
  if (denied > 0) {
    return absl::FailedPreconditionError(
        absl::StrCat(summary, ", but you lack ADMIN on ", denied, " nodes, so nothing would"));
  }
  if (format != Format::kJson) Note(summary);
  return complete;
}

// --- whoami and digest ------------------------------------------------------------------------

absl::Status WhoAmI(const Globals& globals) {
  Connection connection = globals.Connect();
  const absl::StatusOr<Caller> caller = FetchCaller(&connection);
  if (!caller.ok()) return caller.status();
  const Format format = globals.FormatOr(Format::kTable);
  if (format == Format::kJson) {
    Json rows = Json::array();
    for (const model::Identity& identity : caller->identities) {
      rows.push_back(absl::StrCat(identity.scheme, ":", identity.id));
    }
    Print(Line({{"identities", rows}, {"administrator", caller->administrator}}) + "\n");
    return absl::OkStatus();
  }
  for (const model::Identity& identity : caller->identities) {
    Print(absl::StrCat(identity.scheme, ":", FieldText(identity.id, format), "\n"));
  }
  Note(caller->administrator ? "administrator: yes" : "administrator: no");
  return absl::OkStatus();
}

absl::Status PrintDigest(const std::string& user, const std::string& algorithm_name) {
  const std::optional<acl::DigestAlgorithm> algorithm = acl::ParseDigestAlgorithm(algorithm_name);
  if (!algorithm)
    return absl::InvalidArgumentError(
        absl::StrCat("--algorithm must be ", acl::kDigestAlgorithmNames));
  // Room for UTF-16 and blank lines.
  constexpr size_t kInputBytesMax = 8 * model::kIdentityBytesMax;
  if (!IsCredentialText(user)) {
    return absl::InvalidArgumentError("a user must be UTF-8 without control characters");
  }
  const absl::StatusOr<std::string> input = ReadUserText("-", kInputBytesMax);
  if (!input.ok()) return input.status();
  const absl::StatusOr<std::string> password = ParsePassword(*input);
  if (!password.ok()) return base::Annotate(password.status(), "standard input");
  if (password->size() > model::kIdentityBytesMax) {
    return absl::OutOfRangeError(
        absl::StrCat("a password has at most ", model::kIdentityBytesMax, " bytes"));
  }
  if (password->front() == ' ' || password->back() == ' ') {
    Note("the password begins or ends with a blank, which counts as a part of it");
  }
  Print(acl::DigestOf(absl::StrCat(user, ":", *password), *algorithm) + "\n");
  return absl::OkStatus();
}

}  // namespace

void AddAcl(CommandLine* line) {
  CLI::App* acl = line->app.add_subcommand("acl", "Access control lists of nodes");
  acl->require_subcommand(1);

  const auto [get, get_options] =
      AddCommand(line, acl, "get", "Print the ACL of a node, one entry per line", Get);
  AddPath(get, &get_options->path, "The node")->required();
  get->add_flag("-R,--recursive", get_options->recursive, "Include all descendants");

  const auto set_options = std::make_shared<AclOptions>();
  CLI::App* set =
      AddCommand(line, acl, "set", "Replace a node's ACL", [line, set_options]() -> absl::Status {
        PANDO_RETURN_IF_ERROR(RemoveTrailingSlash(set_options->recursive, &set_options->path));
        return (set_options->dry_run ? SetDry : Set)(line->globals, *set_options);
      });
  AddPathPrefix(set, &set_options->path, "The node")->required();
  set->add_option("ENTRY", set_options->entries,
                  "SCHEME:ID:PERMISSIONS, such as world:anyone:r or digest:ann:HASH:cdrwa")
      ->required();
  set->add_flag("-R,--recursive", set_options->recursive,
                "Include all descendants: in one transaction, or in batches if they are too many");
  set->add_flag("--atomic", set_options->atomic, "With -R: fail instead of working in batches");
  AddNoUndo(set, &set_options->on_loss);
  set->add_flag("-n,--dry-run", set_options->dry_run,
                "Show which ACLs would change, without changing them");
  set->add_option("--version", set_options->version, "Fail unless the ACL has this version")
      ->transform(AtLeast(0));
  set->footer(
      "Schemes: world:anyone; digest:USER:HASH, with the hash from 'pando acl digest'; ip:ADDRESS "
      "or"
      "\nip:ADDRESS/BITS; x509:SUBJECT of a client certificate; and auth: (without an id) for your "
      "own"
      "\nidentities. Permissions: c create children, d delete children, r read, w write, a change "
      "the "
      "ACL.");

  const auto user = std::make_shared<std::string>();
  const auto algorithm = std::make_shared<std::string>("SHA1");
  CLI::App* digest = AddCommand(
      line, acl, "digest", "Read a password from the standard input, and print USER:HASH for ACLs",
      [user, algorithm] { return PrintDigest(*user, *algorithm); });
  digest->add_option("--algorithm", *algorithm, "The servers' --digest-algorithm (default SHA1)")
      ->type_name("NAME");
  line->inputs.AddReader(digest);
  digest->add_option("USER", *user, "The user")->required()->check([](const std::string& text) {
    return text.find(':') == std::string::npos ? "" : "a user must not contain ':'";
  });
}

void AddWhoAmI(CommandLine* line) {
  AddCommand(line, &line->app, "whoami", "Print your identities, as seen by the server",
             [line] { return WhoAmI(line->globals); });
}

}  // namespace pando::cli
