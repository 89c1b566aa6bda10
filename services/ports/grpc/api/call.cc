#include "api/call.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string_view>

#include "absl/strings/str_cat.h"
#include "acl/describe.h"
#include "acl/names.h"
#include "acl/scheme.h"
#include "api/errors.h"
#include "api/identity.h"
#include "base/log.h"

namespace pando::api {
namespace {

using model::Error;
using model::Reason;

// Upper bound of the time that a response takes to reach the client.
constexpr base::Duration kAnswerMax = std::chrono::milliseconds(100);

// The member in a Grant may be a digest, whose hash must not get into the audit log.
void RemoveSecrets(google::protobuf::Message* message) {
  if (message->GetDescriptor() == v1::Identity::descriptor()) {
    auto* const identity = static_cast<v1::Identity*>(message);
    identity->set_id(acl::WithoutSecret({identity->scheme(), identity->id()}).id);
    return;
  }
  std::vector<const google::protobuf::FieldDescriptor*> fields;
  message->GetReflection()->ListFields(*message, &fields);
  for (const google::protobuf::FieldDescriptor* field : fields) {
    if (field->message_type() == nullptr || field->is_repeated()) continue;
    RemoveSecrets(message->GetReflection()->MutableMessage(message, field));
  }
}

std::string AuditedText(const google::protobuf::Message& request) {
  const std::unique_ptr<google::protobuf::Message> copy(request.New());
  copy->CopyFrom(request);
  RemoveSecrets(copy.get());
  return copy->ShortDebugString();
}

}  // namespace

Call::Call(ServerState* server, const Method& method, const CallContext& context,
           const google::protobuf::Message* request)
    : server_(server),
      method_(&method),
      context_(&context),
      request_(request),
      began_(server->options().now()) {}

Error Call::Authorize(const v1::RequestHeader& header, Caller* out) const {
  const Options& options = server_->options();
  Error error = FromProto(header, options.cluster(), &out->header);
  std::vector<model::Identity> identities;
  if (error.ok()) error = IdentitiesOf(*context_, server_, &identities);
  out->identities = std::move(identities);
  if (error.ok()) error = CheckRequiredSchemes(options, out->identities);
  if (error.ok() && server_->connections()->checks_calls())
    error = CheckConnection(out->identities);
  if (error.ok() && root() != nullptr) error = CheckRoot();
  if (!error.ok()) return error;
  if (out->header.session) out->token_hash = TokenHashOf(*context_);
  if (method_->access != Access::kAdmin || options.access.IsAdministrator(out->identities))
    return {};
  return {.reason = Reason::kPermissionDenied,
          .detail =
              "this is for administrators: authenticate as the super user (--super-digest) or as "
              "one of the server's --admin-identity"};
}

Error Call::ReadLaterHeader(const v1::RequestHeader& in, uint64_t first_cluster,
                            Header* current) const {
  Header header;
  if (Error error = FromProto(in, server_->options().cluster(), &header); !error.ok()) return error;
  if (in.cluster_id() != 0 && in.cluster_id() != first_cluster) {
    return InvalidArgument(
        "header.cluster_id is set, but was not in the first message of the stream");
  }
  if (header.session && header.session != current->session) return SessionChanged();
  header.session = current->session;
  *current = header;
  return {};
}

// The reason is that of a server that does not serve, so that clients try another.
Error Call::CheckConnection(const std::vector<model::Identity>& identities) const {
  const std::string peer = context_->peer();
  const absl::Status status = server_->connections()->Admit(
      absl::StrCat("[", AddressOfPeer(peer), "]:", peer.substr(peer.rfind(':') + 1)),
      server_->options().access.IsExempt(identities), identities);
  if (status.ok()) return {};
  return {.reason = Reason::kNoLeader,
          .detail = absl::StrCat("the server has no room for this connection: ", status.message())};
}

// While some servers would ignore a root, no client may come to rely on one. GetRoot asks the core.
Error Call::CheckRoot() const {
  if (!root()->error().ok()) return root()->error();
  if (server_->KnowsRoots() || method_ == &MethodOf("NamespaceService/GetRoot")) return {};
  if (!server_->serving()) {
    return {.reason = Reason::kNoLeader,
            .detail = "the server does not know yet whether its ensemble accepts a root"};
  }
  return InvalidArgument(
      "a root (pando-root-bin) needs a newer pandod on every member of the ensemble: finish "
      "the upgrade");
}

bool Call::IsFirstOfItsConnection() const {
  InboxQuota* const quota = server_->loop()->inbox_quota();
  return quota->in_use() && quota->connections()->Add(context_->peer());
}

base::Instant Call::Deadline() const {
  const std::optional<base::Duration> left = context_->TimeLeft();
  if (!left) return base::kNever;
  // gRPC has rounded the client's timeout up, by up to one percent.
  return server_->options().now() + *left - std::min(*left / 10, kAnswerMax + *left / 100);
}

void Call::RecordResult(base::Instant began, const Error& error) const {
  const char* reason = model::ReasonName(error.reason);
  server_->CountRequest(method_->name, began, reason);
  Audit(reason, error);
}

void Call::RecordOutcome(const char* outcome) const {
  server_->CountRequest(method_->name, began_, outcome);
  Audit(outcome, {});
}

void Call::Audit(const char* reason, const Error& error) const {
  const bool denied =
      error.reason == Reason::kPermissionDenied || error.reason == Reason::kUnauthenticated;
  const bool administration = IsAdministration(method_->access);
  const Options& options = server_->options();
  if ((!denied && !administration) || !options.on_audit) return;
  std::vector<model::Identity> identities;
  // An error is ignored: with a bad credential, the other identities are recorded.
  static_cast<void>(IdentitiesOf(*context_, server_, &identities).ok());
  const std::string request = administration && request_ != nullptr ? AuditedText(*request_) : "";
  options.on_audit({.denied = denied,
                    .method = method_->name,
                    .caller = acl::NamesOf(identities),
                    .path = error.path,
                    .reason = reason,
                    .request = request});
}

}  // namespace pando::api
