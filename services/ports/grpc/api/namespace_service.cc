#include "api/namespace_service.h"

#include <cstdint>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "api/identity.h"
#include "api/to_proto.h"
#include "api/unary.h"
#include "model/limits.h"

namespace pando::api {
namespace {

static_assert(static_cast<int>(model::NamespaceRole::kRead) == v1::NAMESPACE_ROLE_READ);
static_assert(static_cast<int>(model::NamespaceRole::kWrite) == v1::NAMESPACE_ROLE_WRITE);
static_assert(static_cast<int>(model::NamespaceRole::kAdmin) == v1::NamespaceRole_MAX);

// Limits that the request lacks get the value `absent`.
model::Error ParseLimits(const v1::NamespaceLimits& in, int64_t absent,
                         model::NamespaceLimits* out) {
  model::Error error;
  const auto parse = [&](const char* name, bool present, int64_t value) {
    if (value < 0) error = InvalidArgument(absl::StrCat(name, " is negative"));
    return present ? value : absent;
  };
  out->nodes_max = parse("max_nodes", in.has_max_nodes(), in.max_nodes());
  out->bytes_max = parse("max_bytes", in.has_max_bytes(), in.max_bytes());
  out->sessions_max = parse("max_sessions", in.has_max_sessions(), in.max_sessions());
  out->watches_max = parse("max_watches", in.has_max_watches(), in.max_watches());
  out->writes_per_second =
      parse("writes_per_second", in.has_writes_per_second(), in.writes_per_second());
  out->write_bytes_per_second =
      parse("write_bytes_per_second", in.has_write_bytes_per_second(), in.write_bytes_per_second());
  return error;
}

// Anyone may send a Grant, so one that cannot succeed for its size does not enter the log.
model::Error ParseMember(const v1::Identity& in, model::Identity* out) {
  if (in.scheme().size() + in.id().size() > model::kAclBytesMax) {
    return {.reason = model::Reason::kTooLarge,
            .detail = absl::StrCat("the identities of a namespace's members may have ",
                                   model::kAclBytesMax, " bytes together")};
  }
  *out = {in.scheme(), in.id()};
  return {};
}

model::Error ParseChange(const v1::CreateNamespaceRequest& in, model::CreateNamespace* out) {
  return ParseLimits(in.limits(), 0, &out->limits);
}

model::Error ParseChange(const v1::UpdateNamespaceRequest& in, model::SetNamespaceLimits* out) {
  return ParseLimits(in.limits(), model::SetNamespaceLimits::kUnchanged, &out->limits);
}

model::Error ParseChange(const v1::DeleteNamespaceRequest& in, model::RemoveNamespace* out) {
  out->keep_nodes = in.keep_nodes();
  return {};
}

model::Error ParseChange(const v1::GrantRequest& in, model::SetNamespaceRole* out) {
  const v1::NamespaceRole role = in.member().role();
  if (role == v1::NAMESPACE_ROLE_UNSPECIFIED || !v1::NamespaceRole_IsValid(role)) {
    return InvalidArgument("member.role must be READ, WRITE or ADMIN");
  }
  out->member.role = static_cast<model::NamespaceRole>(role);
  return ParseMember(in.member().identity(), &out->member.identity);
}

model::Error ParseChange(const v1::RevokeRequest& in, model::SetNamespaceRole* out) {
  return ParseMember(in.identity(), &out->member.identity);
}

template <class Body, class In, class Out>
std::shared_ptr<Reactor> StartChange(const Call& call, const In& in, Out* out) {
  ServerState* const server = call.server();
  Caller caller;
  Body body;
  model::Error error = call.Authorize(in.header(), &caller);
  if (error.ok()) error = CheckPath(in.path());
  if (error.ok()) error = ParseChange(in, &body);
  if (!error.ok()) return UnaryCall::Fail(call, error);
  body.top = in.path();
  if constexpr (requires { body.by_administrator; }) {
    body.by_administrator = server->options().access.IsAdministrator(caller.identities);
  }
  const Caller without_session{.identities = std::move(caller.identities)};
  return UnaryCall::Post(call,
                         MakeCommand(*server, without_session, call.Deadline(), std::move(body)),
                         MakeResponseWriter(server, out, [](const model::Reply&, Out*) {}));
}

void WriteLimits(const model::NamespaceLimits& in, v1::NamespaceLimits* out) {
  if (in.nodes_max != 0) out->set_max_nodes(in.nodes_max);
  if (in.bytes_max != 0) out->set_max_bytes(in.bytes_max);
  if (in.sessions_max != 0) out->set_max_sessions(in.sessions_max);
  if (in.watches_max != 0) out->set_max_watches(in.watches_max);
  if (in.writes_per_second != 0) out->set_writes_per_second(in.writes_per_second);
  if (in.write_bytes_per_second != 0) out->set_write_bytes_per_second(in.write_bytes_per_second);
}

void WriteNamespace(const model::NamespacesResult::Row& in, const io::SharedNamespaces* shared,
                    v1::Namespace* out) {
  out->set_path(in.space.path);
  WriteLimits(in.space.limits, out->mutable_limits());
  for (const model::NamespaceMember& member : in.space.members) {
    v1::NamespaceMember* row = out->add_members();
    ToProto(member.identity, row->mutable_identity());
    row->set_role(static_cast<v1::NamespaceRole>(member.role));
  }
  out->set_role(static_cast<v1::NamespaceRole>(in.role));
  out->set_nodes(in.usage.nodes);
  out->set_bytes(in.usage.bytes);
  out->set_sessions(in.sessions);
  if (shared != nullptr) out->set_watches(shared->watches(in.space.id));
  out->set_create_revision(Number(in.space.id));
}

}  // namespace

NamespaceService::NamespaceService(ServerState* server) : Service(server) {
  Add(MethodOf("NamespaceService/CreateNamespace"), &NamespaceService::Create);
  Add(MethodOf("NamespaceService/UpdateNamespace"), &NamespaceService::Update);
  Add(MethodOf("NamespaceService/DeleteNamespace"), &NamespaceService::Delete);
  Add(MethodOf("NamespaceService/ListNamespaces"), &NamespaceService::List);
  Add(MethodOf("NamespaceService/Grant"), &NamespaceService::Grant);
  Add(MethodOf("NamespaceService/Revoke"), &NamespaceService::Revoke);
  Add(MethodOf("NamespaceService/GetRoot"), &NamespaceService::GetRoot);
}

std::shared_ptr<Reactor> NamespaceService::Create(CallContext* context,
                                                  const v1::CreateNamespaceRequest* request,
                                                  v1::CreateNamespaceResponse* response) {
  const Call call(server_, MethodOf("NamespaceService/CreateNamespace"), *context, request);
  return StartChange<model::CreateNamespace>(call, *request, response);
}

std::shared_ptr<Reactor> NamespaceService::Update(CallContext* context,
                                                  const v1::UpdateNamespaceRequest* request,
                                                  v1::UpdateNamespaceResponse* response) {
  const Call call(server_, MethodOf("NamespaceService/UpdateNamespace"), *context, request);
  return StartChange<model::SetNamespaceLimits>(call, *request, response);
}

std::shared_ptr<Reactor> NamespaceService::Delete(CallContext* context,
                                                  const v1::DeleteNamespaceRequest* request,
                                                  v1::DeleteNamespaceResponse* response) {
  const Call call(server_, MethodOf("NamespaceService/DeleteNamespace"), *context, request);
  return StartChange<model::RemoveNamespace>(call, *request, response);
}

std::shared_ptr<Reactor> NamespaceService::Grant(CallContext* context,
                                                 const v1::GrantRequest* request,
                                                 v1::GrantResponse* response) {
  const Call call(server_, MethodOf("NamespaceService/Grant"), *context, request);
  return StartChange<model::SetNamespaceRole>(call, *request, response);
}

std::shared_ptr<Reactor> NamespaceService::Revoke(CallContext* context,
                                                  const v1::RevokeRequest* request,
                                                  v1::RevokeResponse* response) {
  const Call call(server_, MethodOf("NamespaceService/Revoke"), *context, request);
  return StartChange<model::SetNamespaceRole>(call, *request, response);
}

std::shared_ptr<Reactor> NamespaceService::List(CallContext* context,
                                                const v1::ListNamespacesRequest* request,
                                                v1::ListNamespacesResponse* response) {
  const Call call(server_, MethodOf("NamespaceService/ListNamespaces"), *context, request);
  Caller caller;
  model::Error error = call.Authorize(request->header(), &caller);
  if (error.ok() && !request->path().empty()) error = CheckPath(request->path());
  if (error.ok() && !request->after().empty()) error = CheckPath(request->after());
  if (!error.ok()) return UnaryCall::Fail(call, error);
  model::ListNamespaces list{
      .top = request->path(),
      .after = request->after(),
      .by_administrator = server_->options().access.IsAdministrator(caller.identities)};
  const auto write = [shared = server_->options().namespaces](const model::Reply& reply,
                                                              v1::ListNamespacesResponse* out) {
    const auto& result = ResultOf<model::NamespacesResult>(reply);
    for (const auto& row : result.namespaces) WriteNamespace(row, shared, out->add_namespaces());
    out->set_has_more(result.has_more);
  };
  return UnaryCall::Post(call, MakeQuery(caller, call.Deadline(), std::move(list)),
                         MakeResponseWriter(server_, response, write));
}

// Asks for an empty page of namespaces, which the state machine refuses until it knows them.
std::shared_ptr<Reactor> NamespaceService::GetRoot(CallContext* context,
                                                   const v1::GetRootRequest* request,
                                                   v1::GetRootResponse* response) {
  const Call call(server_, MethodOf("NamespaceService/GetRoot"), *context, request);
  Caller caller;
  const model::Error error = call.Authorize(request->header(), &caller);
  if (!error.ok()) return UnaryCall::Fail(call, error);
  // A server that lags must not take its own state for an unfinished upgrade.
  if (!server_->KnowsRoots()) caller.header.consistency = io::Consistency::kLinearizable;
  constexpr char kAfterAllPaths[] = {'/' + 1, '\0'};
  std::string root = call.root() == nullptr ? "/" : call.root()->path();
  const auto write = [root = std::move(root)](const model::Reply&, v1::GetRootResponse* out) {
    out->set_root(root);
  };
  return UnaryCall::Post(
      call, MakeQuery(caller, call.Deadline(), model::ListNamespaces{.after = kAfterAllPaths}),
      MakeResponseWriter(server_, response, write));
}

}  // namespace pando::api
