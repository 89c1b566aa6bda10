#include "api/call.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string_view>

#include "acl/names.h"
#include "acl/permission.h"
#include "api/identity.h"
#include "base/log.h"

namespace pando::api {
namespace {

using model::Error;
using model::Reason;

// Upper bound of the time that a response takes to reach the client.
constexpr base::Duration kAnswerMax = std::chrono::milliseconds(100);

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
  if (error.ok()) error = IdentitiesOf(*context_, server_, &out->identities);
  if (error.ok()) error = CheckRequiredSchemes(options, out->identities);
  if (!error.ok()) return error;
  if (out->header.session) out->token_hash = TokenHashOf(*context_);
  const bool admitted = method_->access != Access::kAdmin ||
                        acl::Allows(options.administrators, model::kAdmin, out->identities);
  if (admitted) return {};
  return {.reason = Reason::kPermissionDenied,
          .detail =
              "this is for administrators: authenticate as the super user (--super-digest) or as "
              "one of the server's --admin-identity"};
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
  const bool administration = method_->access == Access::kAdmin;
  const Options& options = server_->options();
  if ((!denied && !administration) || !options.on_audit) return;
  std::vector<model::Identity> identities;
  // An error is ignored: with a bad credential, the other identities are recorded.
  static_cast<void>(IdentitiesOf(*context_, server_, &identities).ok());
  const std::string request =
      administration && request_ != nullptr ? request_->ShortDebugString() : "";
  options.on_audit({.denied = denied,
                    .method = method_->name,
                    .caller = acl::NamesOf(identities),
                    .path = error.path,
                    .reason = reason,
                    .request = request});
}

}  // namespace pando::api
