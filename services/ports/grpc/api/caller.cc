#include "api/caller.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "api/errors.h"
#include "api/identity.h"
#include "codec/command.h"

namespace pando::api {
namespace {

// Checks the call's connection against the limits on connections. A refusal has the reason
// NO_LEADER, like that of a server that does not serve, so that the client tries another server.
model::Error CheckConnection(const CallContext& context, const Caller& caller) {
  const ServerState& server = *context.server();
  const absl::Status status = server.connections()->Admit(
      HostPortOfPeer(context.peer()), server.options().access.IsExempt(caller.identities),
      caller.identities);
  if (status.ok()) return {};
  return {.reason = model::Reason::kNoLeader,
          .detail = absl::StrCat("the server has no room for this connection: ", status.message())};
}

bool IsPublic(const Method* method, const frontend::AccessPolicy& access) {
  return access.public_status && (method == &MethodOf("ClusterService/Status") ||
                                  method == &MethodOf("ClusterService/ListMembers"));
}

}  // namespace

void FillIn(const Caller& caller, base::Instant deadline, io::Request* request) {
  request->token_hash = caller.token_hash;
  request->deadline = deadline;
  if (auto* query = std::get_if<model::Query>(&request->body)) {
    request->min_revision = caller.header.min_revision;
    request->consistency = caller.header.consistency;
    query->identities = caller.identities;
    query->session = caller.header.session;
    return;
  }
  auto& command = std::get<model::Command>(request->body);
  command.identities = caller.identities;
  command.session = caller.header.session;
  command.request = caller.header.request;
  command.first_outstanding = caller.header.first_outstanding;
  if (command.session && command.request) command.request_hash = codec::HashBody(command.body);
}

model::Error AuthorizeCaller(const CallContext& context, const v1::RequestHeader& header,
                             Caller* out) {
  ServerState* const server = context.server();
  const Options& options = server->options();
  model::Error unusable = FromProto(header, options.cluster(), &out->header);
  // The clients of a rehearsal's original must neither end their sessions nor move here.
  if (unusable.restored_cluster && header.cluster_id() == options.original().value()) {
    return {.reason = model::Reason::kWrongCluster,
            .detail =
                "this server has only a backup of the ensemble in header.cluster_id, which "
                "still serves elsewhere"};
  }
  if (!unusable.ok()) return unusable;
  std::vector<model::Identity> identities;
  PANDO_RETURN_IF_INVALID(IdentitiesOf(context, server, &identities));
  out->identities = std::move(identities);
  const bool is_public = IsPublic(context.method(), options.access);
  if (!is_public) PANDO_RETURN_IF_INVALID(CheckRequiredSchemes(options, out->identities));
  if (server->connections()->checks_calls())
    PANDO_RETURN_IF_INVALID(CheckConnection(context, *out));
  if (context.root() != nullptr) PANDO_RETURN_IF_INVALID(context.root()->error());
  if (out->header.session) out->token_hash = TokenHashOf(context);
  if (context.method()->access != Access::kAdmin || is_public ||
      options.access.IsAdministrator(out->identities)) {
    return {};
  }
  return {.reason = model::Reason::kPermissionDenied,
          .detail =
              "this is for administrators: authenticate as the super user (--super-digest) or as "
              "one of the server's --admin-identity, or give --auth-file the file admin.auth of "
              "its data directory. To name administrators, see docs/security.md"};
}

void FillIn(const ServerState& server, const Caller& caller, base::Instant deadline,
            io::Request* request) {
  const bool needs_deadline =
      deadline == base::kNever && std::holds_alternative<model::Command>(request->body);
  FillIn(caller, needs_deadline ? server.options().now() + kWriteDeadline : deadline, request);
}

io::Request MakeCommand(const ServerState& server, const Caller& caller, base::Instant deadline,
                        model::CommandBody body) {
  io::Request request{.body = model::Command{.body = std::move(body)}};
  FillIn(server, caller, deadline, &request);
  return request;
}

io::Request MakeQuery(const Caller& caller, base::Instant deadline, model::QueryBody body) {
  io::Request request{.body = model::Query{.body = std::move(body)}};
  FillIn(caller, deadline, &request);
  return request;
}

}  // namespace pando::api
