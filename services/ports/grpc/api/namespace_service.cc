#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "api/list_token.h"
#include "api/service.h"
#include "api/to_proto.h"
#include "model/limits.h"
#include "pando/v1/namespace.pb.h"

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

// Refuses an identity that is too large ever to be a member. Anyone may send a Grant, so this check
// keeps such a request out of the log.
model::Error ParseMember(const v1::Identity& in, model::Identity* out) {
  if (in.scheme().size() + in.id().size() > model::kAclBytesMax) {
    return {.reason = model::Reason::kTooLarge,
            .detail = absl::StrCat("the identities of a namespace's members may have ",
                                   model::kAclBytesMax, " bytes together")};
  }
  *out = {in.scheme(), in.id()};
  return {};
}

model::Error ParseMember(const v1::NamespaceMember& in, model::NamespaceMember* out) {
  const v1::NamespaceRole role = in.role();
  if (role == v1::NAMESPACE_ROLE_UNSPECIFIED || !v1::NamespaceRole_IsValid(role)) {
    return InvalidArgument("member.role must be READ, WRITE or ADMIN");
  }
  out->role = static_cast<model::NamespaceRole>(role);
  return ParseMember(in.identity(), &out->identity);
}

model::Error ParseChange(const v1::CreateNamespaceRequest& in, model::CreateNamespace* out) {
  out->members_own_top_node = in.members_own_top_node();
  for (const v1::NamespaceMember& member : in.members()) {
    PANDO_RETURN_IF_INVALID(ParseMember(member, &out->members.emplace_back()));
  }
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
  return ParseMember(in.member(), &out->member);
}

model::Error ParseChange(const v1::RevokeRequest& in, model::SetNamespaceRole* out) {
  return ParseMember(in.identity(), &out->member.identity);
}

template <class Body, class In, class Out>
model::Error ChangeNamespace(UnaryCall* call, const In& in, Out*) {
  Body body;
  PANDO_RETURN_IF_INVALID(CheckPath(in.path()));
  PANDO_RETURN_IF_INVALID(ParseChange(in, &body));
  body.top = in.path();
  if constexpr (requires { body.by_administrator; }) {
    body.by_administrator =
        call->server()->options().access.IsAdministrator(call->caller().identities);
  }
  call->caller().ForgetHeader();
  return call->Forward(call->CommandOf(std::move(body)));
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
  out->set_members_own_top_node(in.space.members_own_top_node);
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

model::Error ListNamespaces(UnaryCall* call, const v1::ListNamespacesRequest& in,
                            v1::ListNamespacesResponse* out) {
  if (!in.path().empty()) PANDO_RETURN_IF_INVALID(CheckPath(in.path()));
  if (!in.after().empty()) PANDO_RETURN_IF_INVALID(CheckPath(in.after()));
  const Options& options = call->server()->options();
  model::ListNamespaces list{
      .top = in.path(),
      .after = in.after(),
      .by_administrator = options.access.IsAdministrator(call->caller().identities)};
  static constexpr std::string_view kList = "namespaces";
  std::optional<PlaceInList> place;
  PANDO_RETURN_IF_INVALID(ParseListToken(kList, in.page_token(), &place));
  if (place && in.after().empty()) return InvalidArgument("page_token is given without after");
  io::Request request = call->QueryOf(std::move(list));
  if (place)
    request.min_revision = std::max(request.min_revision, model::Revision(place->revision));
  const auto write = [=, shared = options.namespaces](io::Completion& done) -> model::Error {
    PANDO_RETURN_IF_INVALID(done.reply.error);
    const auto& result = ResultOf<model::NamespacesResult>(done.reply);
    PANDO_RETURN_IF_INVALID(CheckRestOfList(kList, place, result.digests.with_page));
    for (const auto& row : result.namespaces) WriteNamespace(row, shared, out->add_namespaces());
    out->set_has_more(result.has_more);
    if (result.has_more) {
      out->set_next_page_token(ListToken(
          kList, {.revision = done.reply.revision.value(), .rest = result.digests.after_page}));
    }
    call->Respond(done.reply.revision);
    return {};
  };
  return call->Ask(std::move(request), write);
}

// The answer does not depend on the state, so a server that is cut off may give it too.
model::Error GetRoot(UnaryCall* call, const v1::GetRootRequest&, v1::GetRootResponse* out) {
  call->caller().header.consistency = io::Consistency::kLocal;
  out->set_root(call->root() == nullptr ? "/" : call->root()->path());
  return call->Forward(call->QueryOf(model::GetRevision{}));
}

}  // namespace

void AddNamespaceService(ServerState* server) {
  AddUnary(server, MethodOf("NamespaceService/CreateNamespace"),
           &ChangeNamespace<model::CreateNamespace, v1::CreateNamespaceRequest,
                            v1::CreateNamespaceResponse>);
  AddUnary(server, MethodOf("NamespaceService/UpdateNamespace"),
           &ChangeNamespace<model::SetNamespaceLimits, v1::UpdateNamespaceRequest,
                            v1::UpdateNamespaceResponse>);
  AddUnary(server, MethodOf("NamespaceService/DeleteNamespace"),
           &ChangeNamespace<model::RemoveNamespace, v1::DeleteNamespaceRequest,
                            v1::DeleteNamespaceResponse>);
  AddUnary(server, MethodOf("NamespaceService/Grant"),
           &ChangeNamespace<model::SetNamespaceRole, v1::GrantRequest, v1::GrantResponse>);
  AddUnary(server, MethodOf("NamespaceService/Revoke"),
           &ChangeNamespace<model::SetNamespaceRole, v1::RevokeRequest, v1::RevokeResponse>);
  AddUnary(server, MethodOf("NamespaceService/ListNamespaces"), ListNamespaces);
  AddUnary(server, MethodOf("NamespaceService/GetRoot"), GetRoot);
}

}  // namespace pando::api
