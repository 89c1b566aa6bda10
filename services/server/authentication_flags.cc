#include "server/authentication_flags.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "acl/scheme.h"
#include "base/text.h"
#include "server/administrators.h"

namespace pando::server {
namespace {

absl::Status SetSaslName(std::string_view text, std::string* to) {
  if (base::TrimBlanks(text).empty() ||
      std::any_of(text.begin(), text.end(), absl::ascii_iscntrl)) {
    return InvalidValue(text, "a name must not be blank or contain control characters");
  }
  *to = text;
  return absl::OkStatus();
}

absl::Status SetSaslSuperUsers(std::string_view text, std::vector<std::string>* to) {
  PANDO_RETURN_IF_ERROR(CheckList(text));
  for (const std::string_view name : base::SplitList(text)) {
    PANDO_RETURN_IF_ERROR(SetSaslName(name, &to->emplace_back()));
  }
  return absl::OkStatus();
}

absl::Status SetSaslStrip(std::string_view text, sasl::Strip* to) {
  PANDO_RETURN_IF_ERROR(CheckList(text));
  for (const std::string_view part : base::SplitList(text)) {
    if (part != "host" && part != "realm")
      return InvalidValue(text, "must be host, realm, or both");
    (part == "host" ? to->host : to->realm) = true;
  }
  return absl::OkStatus();
}

absl::Status SetRequiredSchemes(std::string_view text, std::vector<std::string>* to) {
  PANDO_RETURN_IF_ERROR(CheckList(text));
  for (const std::string_view scheme : base::SplitList(text)) {
    if (!acl::IsAuthenticated({std::string(scheme), ""})) {
      return InvalidValue(text, "must be one or more of sasl, x509 and digest");
    }
    to->emplace_back(scheme);
  }
  return absl::OkStatus();
}

template <class Value>
absl::Status SetParsed(absl::StatusOr<Value> parsed, Value* to) {
  if (!parsed.ok()) return parsed.status();
  *to = *std::move(parsed);
  return absl::OkStatus();
}

const Flag kAuthenticationFlags[] = {
    {"super-digest", "USER:HASH", nullptr,
     [](std::string_view t, Written* w) {
       return SetParsed(ParseSuperDigest(t), &w->config.access.super_digest);
     },
     "The superuser, who bypasses all ACLs, as printed by 'pando acl digest USER'"},
    {"digest-algorithm", "NAME", "SHA1",
     [](std::string_view t, Written* w) {
       const std::optional<acl::DigestAlgorithm> algorithm = acl::ParseDigestAlgorithm(t);
       if (!algorithm) return InvalidValue(t, absl::StrCat("must be ", acl::kDigestAlgorithmNames));
       w->config.access.digest_algorithm = *algorithm;
       return absl::OkStatus();
     },
     "Hash of the passwords of the scheme digest, as ZooKeeper's digestAlg. ACLs that were made "
     "with another one match nobody"},
    {"admin-identity", "SCHEME:ID;…", nullptr,
     [](std::string_view t, Written* w) {
       return SetParsed(ParseAdministrators(t), &w->config.access.administrators);
     },
     "Identities of further administrators. Without this, --super-digest and --sasl-super-users, "
     "everyone is an administrator"},
    {"require-auth", "SCHEME,…", nullptr,
     [](std::string_view t, Written* w) {
       return SetRequiredSchemes(t, &w->config.access.required_schemes);
     },
     "Serve only clients that have authenticated with one of these: sasl, x509, digest. Applies to "
     "the ZooKeeper ports and the client port"},
    {"sasl-users", "FILE", nullptr,
     [](std::string_view t, Written* w) { return SetFile(t, &w->config.sasl.users_file); },
     "Users for SASL's DIGEST-MD5, one USER:PASSWORD on each line; or ZooKeeper's JAAS file, which "
     "can also name a keytab. Reloaded when it changes"},
    {"sasl-section", "NAME", "Server",
     [](std::string_view t, Written* w) { return SetSaslName(t, &w->config.sasl.section); },
     "Section of the JAAS file to use"},
    {"sasl-keytab", "FILE", nullptr,
     [](std::string_view t, Written* w) { return SetFile(t, &w->config.sasl.acceptor.keytab); },
     "Keytab of this server. Enables SASL's GSSAPI (Kerberos). Default: keyTab of the JAAS file"},
    {"sasl-principal", "PRINCIPAL", nullptr,
     [](std::string_view t, Written* w) {
       return SetSaslName(t, &w->config.sasl.acceptor.principal);
     },
     "Kerberos principal of this server, such as zookeeper/HOST@REALM. Default: principal of the "
     "JAAS file, or else any in the keytab"},
    {"sasl-strip", "PART,…", nullptr,
     [](std::string_view t, Written* w) { return SetSaslStrip(t, &w->config.sasl.strip); },
     "What to remove from a client's principal, if it is of the default realm: host, realm, or "
     "both"},
    {"sasl-super-users", "NAME,…", nullptr,
     [](std::string_view t, Written* w) {
       return SetSaslSuperUsers(t, &w->config.sasl.super_users);
     },
     "SASL users, or principals after --sasl-strip, who bypass all ACLs and are administrators"},
    {"sasl-super-password", "SOURCE", nullptr,
     [](std::string_view t, Written* w) {
       return SetPassword(t, "SASLAuthenticationProvider.superPassword",
                          &w->config.sasl.super_password);
     },
     "Where the password is that replaces that of the user super in --sasl-users"},
};

absl::Status NeedsSasl(std::string_view flag) {
  return absl::InvalidArgumentError(
      absl::StrCat("--", base::View(flag), " requires --sasl-users or --sasl-keytab"));
}

}  // namespace

std::span<const Flag> AuthenticationFlags() { return kAuthenticationFlags; }

absl::Status CheckAuthenticationFlags(Written* written) {
  Config& config = written->config;
  if (config.access.super_digest.empty() && config.access.administrators.empty() &&
      config.sasl.super_users.empty()) {
    config.access.administrators = {{model::kAdmin, acl::kAnyone}};
  }
  for (const char* flag :
       {"sasl-principal", "sasl-strip", "sasl-super-users", "sasl-super-password"}) {
    if (written->given.contains(flag) && !config.sasl.enabled()) return NeedsSasl(flag);
  }
  if (config.sasl.section != sasl::Options().section && config.sasl.users_file.empty()) {
    return absl::InvalidArgumentError("--sasl-section requires --sasl-users");
  }
  for (const std::string& scheme : config.access.required_schemes) {
    if (scheme == acl::kSaslScheme && !config.sasl.enabled()) return NeedsSasl("require-auth sasl");
    if (scheme == acl::kX509Scheme && config.client_tls.ca.empty()) {
      return absl::InvalidArgumentError("--require-auth x509 requires --tls-client-ca");
    }
    if (scheme == acl::kDigestScheme) {
      config.warnings.emplace_back(
          "--require-auth digest keeps nobody out: any user and password make a digest");
    }
  }
  for (const model::AclEntry& entry : config.access.administrators) {
    if (entry.identity.scheme != acl::kSaslScheme || !config.sasl.users_file.empty()) continue;
    config.warnings.push_back(absl::StrCat("--admin-identity ",
                                           base::Quoted("sasl:" + entry.identity.id),
                                           " has no effect without --sasl-users"));
  }
  return absl::OkStatus();
}

}  // namespace pando::server
