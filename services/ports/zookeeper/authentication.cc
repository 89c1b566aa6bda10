// How a client proves who it is: with addauth, or with SASL. As in ZooKeeper, both are answered
// ahead of the requests before them, with the xid of the request and without a zxid.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "acl/digest.h"
#include "acl/permission.h"
#include "acl/scheme.h"
#include "base/check.h"
#include "jute/encode.h"
#include "model/limits.h"
#include "zookeeper/connection.h"

namespace pando::zookeeper {
namespace {

using jute::ErrorCode;
using jute::Opcode;

std::string WhyTooManyIdentities() {
  return absl::StrCat("it tried to add more than ", model::kIdentitiesMax, " identities");
}

// Java's client reads a token from every reply to SASL, also from an error. Without one it takes
// the reply for a broken connection, and tries again for ever.
void AppendSaslReply(int32_t xid, ErrorCode error, const std::optional<std::string>& token,
                     std::string* out) {
  jute::FrameWriter frame(out, {xid, 0, error});
  frame.Buffer(token ? std::optional<std::string_view>(*token) : std::nullopt);
}

}  // namespace

bool Connection::Requires(std::string_view scheme) const {
  const std::vector<std::string>& schemes = options_.required_schemes;
  return std::find(schemes.begin(), schemes.end(), scheme) != schemes.end();
}

void Connection::AddIdentity(model::Identity identity) {
  CHECK(awaiting_handshake());
  CHECK(Grant(std::move(identity), /*super=*/false));
}

bool Connection::Grant(model::Identity identity, bool super) {
  const auto lacks = [this](const model::Identity& one) {
    return std::find(identities_.begin(), identities_.end(), one) == identities_.end();
  };
  if (lacks(identity)) {
    if (identities_.size() >= model::kIdentitiesMax) return false;
    if (Requires(identity.scheme)) must_authenticate_ = false;
    identities_.push_back(std::move(identity));
  }
  if (super && lacks(acl::kSuper)) identities_.push_back(acl::kSuper);
  return true;
}

void Connection::RefuseUnauthenticated(const jute::RequestHeader& header) {
  jute::AppendReply({header.xid, 0, ErrorCode::kAuthenticationRequired}, &output_);
  EndUnauthenticated(header.type, state_->now(),
                     absl::StrCat("it sent a request before it had authenticated with ",
                                  absl::StrJoin(options_.required_schemes, " or ")));
}

void Connection::EndUnauthenticated(Opcode type, base::Instant began, std::string why) {
  CountSent();
  host_->Answered(type, state_->now() - began, model::Reason::kUnauthenticated);
  Deny(type, {}, model::Reason::kUnauthenticated);
  CloseAfterFlush(std::move(why));
}

// --- addauth ----------------------------------------------------------------------------------

// Disconnects a client whose credential is refused, because it does not want to continue without.
void Connection::Authenticate(int32_t xid, const jute::Auth& auth) {
  const size_t known = identities_.size();
  if (std::optional<std::string> why = TakeCredential(auth)) {
    jute::AppendReply({xid, 0, ErrorCode::kAuthFailed}, &output_);
    return EndUnauthenticated(Opcode::kAuth, state_->now(), *std::move(why));
  }
  if (identities_.size() > known && !OnNewIdentities()) return;
  jute::AppendReply({xid, 0, ErrorCode::kOk}, &output_);
  CountSent();
}

std::optional<std::string> Connection::TakeCredential(const jute::Auth& auth) {
  // The address and the certificate are known already, and the credential is ignored.
  if (auth.scheme == acl::kIpScheme) return std::nullopt;
  if (auth.scheme == acl::kX509Scheme) {
    const auto is_subject = [](const model::Identity& one) {
      return one.scheme == acl::kX509Scheme;
    };
    if (std::any_of(identities_.begin(), identities_.end(), is_subject)) return std::nullopt;
    return "it tried to authenticate with x509, but has no certificate: see "
           "--listen-zookeeper-tls and --tls-client-ca";
  }
  if (auth.scheme != acl::kDigestScheme) {
    return absl::StrCat("it tried addauth with the scheme '", auth.scheme.substr(0, 32),
                        "', which is not digest, ip or x509");
  }
  if (!auth.credential) return "it tried addauth with the scheme digest, but without a credential";
  if (auth.credential->size() > model::kIdentityBytesMax) {
    return absl::StrCat("its credential is longer than ", model::kIdentityBytesMax, " bytes");
  }
  std::string digest = acl::DigestOf(*auth.credential, options_.digest_algorithm);
  const bool super = digest == options_.super_digest;
  if (!Grant({acl::kDigestScheme, std::move(digest)}, super)) return WhyTooManyIdentities();
  return std::nullopt;
}

// --- SASL -------------------------------------------------------------------------------------

void Connection::OnSaslToken(int32_t xid, std::string token) {
  if (sasl_ == nullptr) sasl_ = std::make_unique<SaslRequest>(SaslRequest{.began = state_->now()});
  sasl_->xid = xid;
  if (!options_.sasl) {
    return FailSasl("it asked for SASL, which needs --sasl-users or --sasl-keytab on the server");
  }
  if (token.size() > sasl::kTokenBytesMax) {
    return FailSasl(absl::StrCat("its SASL token is longer than ", sasl::kTokenBytesMax, " bytes"));
  }
  sasl_->token = std::move(token);
  phase_ = Phase::kAuthenticating;
}

std::optional<std::string> Connection::TakeSaslToken() {
  if (phase_ != Phase::kAuthenticating) return std::nullopt;
  return std::exchange(sasl_->token, std::nullopt);
}

void Connection::OnSaslStep(sasl::Step step) {
  if (ended()) return;
  CHECK(phase_ == Phase::kAuthenticating);
  if (step.outcome == sasl::Step::Outcome::kFailed) {
    return FailSasl("its SASL authentication failed: " + step.why);
  }
  const bool done = step.outcome == sasl::Step::Outcome::kAuthenticated;
  if (done && !Grant({acl::kSaslScheme, std::move(step.user)}, step.super)) {
    return FailSasl(WhyTooManyIdentities());
  }
  if (done && !OnNewIdentities()) return;
  AppendSaslReply(sasl_->xid, ErrorCode::kOk, step.token, &output_);
  CountSent();
  phase_ = Phase::kOpen;
  if (!done) return;
  host_->Answered(Opcode::kSasl, state_->now() - sasl_->began, model::Reason::kOk);
  sasl_ = nullptr;
}

void Connection::FailSasl(std::string why) {
  const ErrorCode error =
      Requires(acl::kSaslScheme) ? ErrorCode::kAuthenticationRequired : ErrorCode::kAuthFailed;
  AppendSaslReply(sasl_->xid, error, std::nullopt, &output_);
  EndUnauthenticated(Opcode::kSasl, sasl_->began, std::move(why));
}

}  // namespace pando::zookeeper
