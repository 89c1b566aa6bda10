#include "api/identity.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "acl/digest.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "api/certificate_identity.h"
#include "api/raw.h"
#include "base/check.h"
#include "base/status.h"
#include "model/limits.h"

namespace pando::api {
namespace {

using model::Error;
using model::Reason;

constexpr char kAuth[] = "pando-auth";
constexpr char kBinaryAuth[] = "pando-auth-bin";
// The value of pando-auth with which a proxy gives up the identities of its connection.
constexpr char kProxy[] = "proxy";
constexpr char kSessionToken[] = "pando-session-token-bin";
constexpr char kClientName[] = "pando-client-name-bin";

Error Unauthenticated(std::string detail) {
  return {.reason = Reason::kUnauthenticated, .detail = std::move(detail)};
}

// `credential` is USER:PASSWORD.
Error LogInSaslUser(const Options& options, std::string_view credential, model::Identity* out,
                    bool* super) {
  const size_t colon = credential.find(':');
  if (colon == std::string_view::npos) {
    return Unauthenticated("a sasl credential must have the form sasl:USER:PASSWORD");
  }
  if (options.check_password == nullptr) {
    return Unauthenticated("this server has no SASL users: start it with --sasl-users");
  }
  sasl::Step step =
      options.check_password(credential.substr(0, colon), credential.substr(colon + 1));
  if (step.outcome != sasl::Step::Outcome::kAuthenticated) {
    return Unauthenticated(absl::StrCat("the sasl credential is refused: ", step.why));
  }
  *out = {acl::kSaslScheme, std::move(step.user)};
  *super = step.super;
  return {};
}

Error LogIn(const Options& options, std::string_view text, model::Identity* out, bool* super) {
  constexpr std::string_view kSasl = "sasl:";
  if (text.starts_with(kSasl)) return LogInSaslUser(options, text.substr(kSasl.size()), out, super);
  Error error = ParseCredential(text, out, options.access.digest_algorithm);
  *super = error.ok() && out->id == options.access.super_digest;
  return error;
}

void AddCertificateIdentities(const CallContext& context, ServerState* server,
                              std::vector<model::Identity>* out) {
  const std::shared_ptr<const grpc::AuthContext> connection = context.auth_context();
  if (connection == nullptr) return;
  std::optional<model::Identity> subject = CertificateIdentity(*connection);
  if (!subject) return;
  std::optional<model::Identity> in_java = server->java_subjects()->Find(*connection, subject->id);
  out->push_back(*std::move(subject));
  if (in_java) out->push_back(*std::move(in_java));
}

bool IsProxyMark(const grpc_metadata& entry) {
  return TextOf(entry.key) == kAuth && TextOf(entry.value) == kProxy;
}

bool IsFromProxy(const CallContext& context) {
  for (const grpc_metadata& entry : context.metadata()) {
    if (IsProxyMark(entry)) return true;
  }
  return false;
}

}  // namespace

Error ParseCredential(std::string_view text, model::Identity* out, acl::DigestAlgorithm algorithm) {
  const size_t colon = text.find(':');
  if (colon == std::string_view::npos) {
    return Unauthenticated("a credential (pando-auth) must have the form digest:USER:PASSWORD");
  }
  const std::string_view scheme = text.substr(0, colon);
  const std::string_view credential = text.substr(colon + 1);
  if (scheme != acl::kDigestScheme) {
    return Unauthenticated("a credential (pando-auth) must have the scheme digest or sasl");
  }
  if (credential.size() > model::kIdentityBytesMax) {
    return Unauthenticated(
        absl::StrCat("a credential may have at most ", model::kIdentityBytesMax, " bytes"));
  }
  const size_t user_end = credential.find(':');
  if (user_end == std::string_view::npos || user_end == 0) {
    return Unauthenticated("a digest credential must have the form digest:USER:PASSWORD");
  }
  *out = {acl::kDigestScheme, acl::DigestOf(credential, algorithm)};
  return {};
}

std::string AddressOfPeer(std::string_view peer) {
  absl::string_view rest = base::View(peer);
  const bool v6 = absl::StartsWith(rest, "ipv6:");
  if (!v6 && !absl::StartsWith(rest, "ipv4:")) return {};
  rest.remove_prefix(5);
  const size_t port = rest.rfind(':');
  if (port == absl::string_view::npos) return {};
  rest = rest.substr(0, port);
  if (v6 && (absl::ConsumePrefix(&rest, "%5B") || absl::ConsumePrefix(&rest, "["))) {
    if (!absl::ConsumeSuffix(&rest, "%5D")) absl::ConsumeSuffix(&rest, "]");
  }
  return std::string(rest);
}

Error IdentitiesOf(const CallContext& context, ServerState* server,
                   std::vector<model::Identity>* out) {
  out->reserve(2);
  out->push_back(acl::kAnyone);
  if (!IsFromProxy(context)) {
    if (std::string address = AddressOfPeer(context.peer()); !address.empty()) {
      out->push_back({acl::kIpScheme, std::move(address)});
    }
    if (server->options().tls != nullptr) AddCertificateIdentities(context, server, out);
  }
  bool super = std::ranges::any_of(*out, [&](const model::Identity& identity) {
    return server->options().access.IsSuperCertificate(identity);
  });
  for (const grpc_metadata& entry : context.metadata()) {
    if (TextOf(entry.key) != kAuth && TextOf(entry.key) != kBinaryAuth) continue;
    if (IsProxyMark(entry)) continue;
    if (out->size() == model::kIdentitiesMax) {
      return Unauthenticated(absl::StrCat("too many credentials: a caller may have at most ",
                                          model::kIdentitiesMax, " identities"));
    }
    model::Identity identity;
    bool is_super = false;
    Error error = LogIn(server->options(), TextOf(entry.value), &identity, &is_super);
    if (!error.ok()) return error;
    super = super || is_super;
    out->push_back(std::move(identity));
  }
  if (super) out->push_back(acl::kSuper);
  return CheckPasswords(server->options(), *out);
}

Error CheckPasswords(const Options& options, const std::vector<model::Identity>& identities) {
  std::optional<std::string> why = options.access.withdrawn->Find(identities);
  return why ? Unauthenticated(*std::move(why)) : Error();
}

Error CheckRequiredSchemes(const Options& options, const std::vector<model::Identity>& identities) {
  const frontend::AccessPolicy& access = options.access;
  if (access.HasRequiredScheme(identities) || access.IsExempt(identities)) return {};
  return Unauthenticated(absl::StrCat("this server requires authentication by ",
                                      absl::StrJoin(access.required_schemes, " or "),
                                      " (--require-auth): send a credential SCHEME:USER:PASSWORD, "
                                      "or for x509 a client certificate"));
}

std::string TokenHashOf(const CallContext& context) {
  for (const grpc_metadata& entry : context.metadata()) {
    if (TextOf(entry.key) == kSessionToken) return acl::Sha256(TextOf(entry.value));
  }
  return {};
}

std::string_view ClientNameOf(const CallContext& context) {
  for (const grpc_metadata& entry : context.metadata()) {
    if (TextOf(entry.key) == kClientName) return TextOf(entry.value);
  }
  return {};
}

std::string HostPortOfPeer(const std::string& peer) {
  return absl::StrCat("[", AddressOfPeer(peer), "]:", peer.substr(peer.rfind(':') + 1));
}

}  // namespace pando::api
