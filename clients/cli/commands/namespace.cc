// namespace: creates, shows and removes namespaces, and changes their limits and members.
#include "model/namespace.h"

#include <algorithm>
#include <array>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "acl/digest.h"
#include "acl/scheme.h"
#include "base/status.h"
#include "base/text.h"
#include "base/utf8.h"
#include "cli/commands/command.h"
#include "cli/commands/subtree_path.h"
#include "cli/commands/take_back.h"
#include "cli/copy/recursive_plan.h"
#include "cli/subtree/reads.h"
#include "model/path.h"
#include "pando/v1/namespace.grpc.pb.h"

namespace pando::cli {
namespace {

using NamespaceStub = v1::NamespaceService::Stub;

struct NamespaceLimit {
  const char* option;
  const char* field;  // in JSON
  const char* description;
  bool is_size;
  int64_t (v1::NamespaceLimits::*get)() const;
  void (v1::NamespaceLimits::*set)(int64_t);
  int64_t (v1::Namespace::*used)() const;  // null for a rate
};

using V1Limits = v1::NamespaceLimits;
constexpr std::array<NamespaceLimit, 6> kNamespaceLimitOptions = {{
    {"--max-nodes", "nodes", "Nodes, with the top node", false, &V1Limits::max_nodes,
     &V1Limits::set_max_nodes, &v1::Namespace::nodes},
    {"--max-bytes", "bytes", "Size of the nodes' data, such as 64MiB", true, &V1Limits::max_bytes,
     &V1Limits::set_max_bytes, &v1::Namespace::bytes},
    {"--max-sessions", "sessions", "Open sessions that have used the namespace", false,
     &V1Limits::max_sessions, &V1Limits::set_max_sessions, &v1::Namespace::sessions},
    {"--max-watches", "watches", "Watches on each server", false, &V1Limits::max_watches,
     &V1Limits::set_max_watches, &v1::Namespace::watches},
    {"--writes-per-second", "writes_per_second", "Writes of the whole ensemble; more of them wait",
     false, &V1Limits::writes_per_second, &V1Limits::set_writes_per_second, nullptr},
    {"--write-bytes-per-second", "write_bytes_per_second", "Size of those writes, such as 1MiB",
     true, &V1Limits::write_bytes_per_second, &V1Limits::set_write_bytes_per_second, nullptr},
}};

const std::map<std::string, v1::NamespaceRole> kRolesByName = {{"read", v1::NAMESPACE_ROLE_READ},
                                                               {"write", v1::NAMESPACE_ROLE_WRITE},
                                                               {"admin", v1::NAMESPACE_ROLE_ADMIN}};

struct NamespaceOptions {
  std::string path;
  v1::NamespaceLimits limits;
  std::string identity;
  std::string role;
  bool recursive = false;
  bool keep_nodes = false;
  subtree::OnLoss on_loss = subtree::OnLoss::kRefuse;
};

std::string RoleText(v1::NamespaceRole role) {
  return model::RoleName(static_cast<model::NamespaceRole>(role));
}

std::string MemberText(const v1::NamespaceMember& member) {
  return absl::StrCat(member.identity().scheme(), ":", member.identity().id());
}

template <class Method, class Request>
absl::Status ChangeNamespace(const Globals& globals, Connection* connection, CallKind kind,
                             Method method, const Request& request) {
  const auto response = connection->Call(kind, method, request);
  if (response.ok() && globals.format == Format::kJson) {
    Print(Line({{"path", request.path()}, {"revision", response->header().revision()}}) + "\n");
  }
  return response.status();
}

// --- Changes ----------------------------------------------------------------------------------

absl::Status NamespaceCreate(const Globals& globals, const NamespaceOptions& options) {
  if (LooksLikeListOfPaths(options.path))
    return absl::InvalidArgumentError("a namespace has one path, so create one at a time");
  Connection connection = globals.ConnectWithoutRoot();
  v1::CreateNamespaceRequest request;
  request.set_path(options.path);
  *request.mutable_limits() = options.limits;
  PANDO_RETURN_IF_ERROR(ChangeNamespace(globals, &connection, CallKind::kWrite,
                                        &NamespaceStub::CreateNamespace, request));
  const absl::StatusOr<Caller> caller = FetchCaller(&connection);
  if (caller.ok() &&
      std::none_of(caller->identities.begin(), caller->identities.end(), acl::IsAuthenticated)) {
    Note(
        "you are an administrator without credentials, so others may be too, and could grant "
        "themselves a role: see the servers' --super-digest and --admin-identity");
  }
  return absl::OkStatus();
}

absl::Status NamespaceSet(const Globals& globals, const NamespaceOptions& options) {
  if (options.limits.ByteSizeLong() == 0) {
    return absl::InvalidArgumentError("name a limit to change, such as --max-nodes 10000");
  }
  Connection connection = globals.ConnectWithoutRoot();
  v1::UpdateNamespaceRequest request;
  request.set_path(options.path);
  *request.mutable_limits() = options.limits;
  return ChangeNamespace(globals, &connection, CallKind::kRepeatableWrite,
                         &NamespaceStub::UpdateNamespace, request);
}

absl::Status NamespaceRm(const Globals& globals, const NamespaceOptions& options) {
  const std::string root = globals.Connect().options().root;
  if (!root.empty() && !model::IsWithin(options.path, root)) {
    return absl::InvalidArgumentError(absl::StrCat(options.path, " is outside the root ", root,
                                                   ": namespaces are named by their whole paths"));
  }
  Connection connection = globals.ConnectWithoutRoot();
  if (options.recursive) {
    // These checks come first, so that no node is deleted for a caller who may not remove the
    // namespace afterwards.
    PANDO_RETURN_IF_ERROR(FetchNamespaces(&connection, options.path).status());
    const absl::StatusOr<Caller> caller = FetchCaller(&connection);
    if (!caller.ok()) return caller.status();
    if (!caller->administrator) {
      return absl::PermissionDeniedError(
          "only the ensemble's administrators remove a namespace (PERMISSION_DENIED)");
    }
    PANDO_RETURN_IF_ERROR(EmptyNamespace(&connection, options.path, options.on_loss));
  }
  v1::DeleteNamespaceRequest request;
  request.set_path(options.path);
  request.set_keep_nodes(options.keep_nodes);
  absl::Status removed = ChangeNamespace(globals, &connection, CallKind::kWrite,
                                         &NamespaceStub::DeleteNamespace, request);
  if (removed.ok() || connection.refusal().reason != "NOT_EMPTY") return removed;
  return absl::FailedPreconditionError(
      absl::StrCat("the namespace ", options.path,
                   " has nodes: -r deletes them, and --keep-nodes leaves them to their ACLs "
                   "(NOT_EMPTY)"));
}

// An error message never repeats a digest identity, because the user may have typed a password in
// place of the hash.
absl::StatusOr<v1::Identity> ParseMember(const std::string& text) {
  const size_t colon = text.find(':');
  if (colon == std::string::npos || !base::IsUtf8(text)) {
    return absl::InvalidArgumentError(
        "an identity is digest:USER:HASH, sasl:USER, x509:SUBJECT, ip:ADDRESS[/BITS] or "
        "world:anyone");
  }
  v1::Identity identity;
  identity.set_scheme(text.substr(0, colon));
  identity.set_id(text.substr(colon + 1));
  if (identity.scheme() == acl::kDigestScheme && !acl::IsDigest(identity.id())) {
    return absl::InvalidArgumentError(
        "a digest identity is digest:USER:HASH, and `pando acl digest USER` prints USER:HASH");
  }
  return identity;
}

absl::Status NamespaceGrant(const Globals& globals, const NamespaceOptions& options) {
  const absl::StatusOr<v1::Identity> identity = ParseMember(options.identity);
  if (!identity.ok()) return identity.status();
  Connection connection = globals.ConnectWithoutRoot();
  v1::GrantRequest request;
  request.set_path(options.path);
  *request.mutable_member()->mutable_identity() = *identity;
  request.mutable_member()->set_role(kRolesByName.at(options.role));
  return ChangeNamespace(globals, &connection, CallKind::kRepeatableWrite, &NamespaceStub::Grant,
                         request);
}

absl::Status NamespaceRevoke(const Globals& globals, const NamespaceOptions& options) {
  const absl::StatusOr<v1::Identity> identity = ParseMember(options.identity);
  if (!identity.ok()) return identity.status();
  Connection connection = globals.ConnectWithoutRoot();
  if (!options.role.empty()) {
    // A role that is named must be the member's role. To revoke "write" from an admin, for example,
    // could mean either to remove the member or to leave it with "read".
    const auto found = FetchNamespaces(&connection, options.path);
    if (!found.ok()) return found.status();
    for (const v1::NamespaceMember& member : found->front().members()) {
      if (MemberText(member) != options.identity || RoleText(member.role()) == options.role)
        continue;
      return absl::FailedPreconditionError(
          absl::StrCat("that member has the role ", RoleText(member.role()), ", not ", options.role,
                       ": leave the role out to remove the member, or grant it a lower one"));
    }
  }
  v1::RevokeRequest request;
  request.set_path(options.path);
  *request.mutable_identity() = *identity;
  return ChangeNamespace(globals, &connection, CallKind::kWrite, &NamespaceStub::Revoke, request);
}

// --- Output -----------------------------------------------------------------------------------

Json NamespaceJson(const v1::Namespace& space) {
  Json json = {{"path", space.path()},
               {"create_revision", space.create_revision()},
               {"role", RoleText(space.role())},
               {"members_own_top_node", space.members_own_top_node()},
               {"members", Json::array()}};
  for (const v1::NamespaceMember& member : space.members()) {
    json["members"].push_back(
        {{"identity", MemberText(member)}, {"role", RoleText(member.role())}});
  }
  for (const NamespaceLimit& limit : kNamespaceLimitOptions) {
    const int64_t max = (space.limits().*limit.get)();
    const std::string name = absl::StrCat(limit.used == nullptr ? "" : "max_", limit.field);
    json["limits"][name] = max == 0 ? Json() : Json(max);
    if (limit.used != nullptr) json["usage"][limit.field] = (space.*limit.used)();
  }
  return json;
}

// Returns "12/1000" for usage and limit, or "12" if there is no limit. A rate has no usage, so its
// cell is the limit alone, or "-".
std::string UsageCell(const v1::Namespace& space, const NamespaceLimit& limit, Format format) {
  const auto text = [&](int64_t number) {
    return limit.is_size && format == Format::kTable ? BytesText(static_cast<uint64_t>(number))
                                                     : absl::StrCat(number);
  };
  const int64_t max = (space.limits().*limit.get)();
  if (limit.used == nullptr) return max == 0 ? "-" : text(max);
  return text((space.*limit.used)()) + (max == 0 ? "" : "/" + text(max));
}

absl::Status NamespaceLs(const Globals& globals, const NamespaceOptions& /*options*/) {
  Connection connection = globals.ConnectWithoutRoot();
  const auto all = FetchNamespaces(&connection, "");
  if (!all.ok()) return all.status();
  if (const auto caller = FetchCaller(&connection); caller.ok() && !caller->administrator) {
    Note("you are not an administrator, so this lists only namespaces of which you are a member");
  }
  const Format format = globals.FormatOr(Format::kTable);
  Json json = Json::array();
  Table table({{"PATH"},
               {"NODES", true},
               {"BYTES", true},
               {"SESSIONS", true},
               {"WATCHES", true},
               {"MAX WRITES/S", true},
               {"MAX BYTES/S", true}});
  for (const v1::Namespace& space : *all) {
    json.push_back(NamespaceJson(space));
    std::vector<std::string> cells = {space.path()};
    for (const auto& limit : kNamespaceLimitOptions)
      cells.push_back(UsageCell(space, limit, format));
    table.Add(std::move(cells));
  }
  Print(format == Format::kJson ? Line(json) + "\n" : table.Render(format));
  return absl::OkStatus();
}

absl::Status NamespaceShow(const Globals& globals, const NamespaceOptions& options) {
  Connection connection = globals.ConnectWithoutRoot();
  const auto found = FetchNamespaces(&connection, options.path);
  if (!found.ok()) return found.status();
  const v1::Namespace& space = found->front();
  const Format format = globals.FormatOr(Format::kTable);
  Table table({{"FIELD"}, {"VALUE"}});
  table.Add({"path", space.path()});
  for (const auto& limit : kNamespaceLimitOptions) {
    table.Add({limit.field, UsageCell(space, limit, format)});
  }
  table.Add({"your_role", RoleText(space.role())});
  for (const v1::NamespaceMember& member : space.members()) {
    table.Add({"member", base::Printable(MemberText(member)) + " " + RoleText(member.role())});
  }
  Print(format == Format::kJson ? Line(NamespaceJson(space)) + "\n" : table.Render(format));
  return absl::OkStatus();
}

// --- The command line -------------------------------------------------------------------------

void AddNamespaceLimits(CLI::App* command, v1::NamespaceLimits* limits) {
  for (const NamespaceLimit& limit : kNamespaceLimitOptions) {
    CLI::Option* option = command->add_option_function<int64_t>(
        limit.option, [limits, limit](int64_t value) { (limits->*limit.set)(value); },
        limit.description);
    option->type_name(limit.is_size ? "SIZE" : "N")
        ->transform(limit.is_size ? SizeAtMost(uint64_t{1} << 50) : AtLeast(0));
  }
  command->footer("0 means no limit.");
}

}  // namespace

void AddNamespace(CommandLine* line) {
  CLI::App* group = line->app.add_subcommand(
      "namespace", "Subtrees with members and limits, for applications that share the ensemble");
  group->require_subcommand(1);
  const auto options = std::make_shared<NamespaceOptions>();
  const auto add = [&](const std::string& name, const std::string& description,
                       absl::Status (*run)(const Globals&, const NamespaceOptions&)) {
    CLI::App* command =
        AddCommand(line, group, name, description, [line, options, run]() -> absl::Status {
          PANDO_RETURN_IF_ERROR(RemoveTrailingSlash(options->recursive, &options->path));
          return run(line->globals, *options);
        });
    if (run == NamespaceLs) return command;
    AddPathPrefix(command, &options->path, "The top node, from the root of the whole tree")
        ->required()
        ->check([](const std::string& path) { return path.empty() ? "the path is empty" : ""; },
                "");
    return command;
  };
  const auto add_member = [&](CLI::App* command, const char* role) {
    command
        ->add_option("IDENTITY", options->identity,
                     "digest:USER:HASH, sasl:USER, x509:SUBJECT, ip:ADDRESS[/BITS] or world:anyone")
        ->required();
    return command->add_option("ROLE", options->role, role)
        ->check(CLI::IsMember({"read", "write", "admin"}));
  };

  AddNamespaceLimits(
      add("create", "Create a namespace without members; its nodes may exist", NamespaceCreate),
      &options->limits);
  AddNamespaceLimits(add("set", "Change limits", NamespaceSet), &options->limits);
  add("ls", "List namespaces with their usage and limits", NamespaceLs);
  add("show", "Show a namespace's usage, limits and members", NamespaceShow);
  CLI::App* rm = add("rm", "Remove a namespace and its top node", NamespaceRm);
  CLI::Option* recursive = rm->add_flag("-r,--recursive", options->recursive,
                                        "Delete its nodes first; you must be allowed to");
  rm->add_flag("--keep-nodes", options->keep_nodes,
               "Keep its nodes, which only their ACLs guard from then on")
      ->excludes(recursive);
  AddNoUndo(rm, &options->on_loss);
  add_member(add("grant", "Give an identity a role, in place of its present one", NamespaceGrant),
             "write includes read; admin also grants, revokes and sets quotas")
      ->required();
  add_member(add("revoke", "Remove a member, which ends its watches", NamespaceRevoke),
             "Fail unless the member has this role");
}

}  // namespace pando::cli
