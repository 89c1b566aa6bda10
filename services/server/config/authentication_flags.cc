// The flags that say how clients authenticate, and who is an administrator.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "acl/scheme.h"
#include "base/text.h"
#include "config/administrators.h"
#include "config/flags.h"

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

absl::Status SetSuperSubject(std::string_view text, std::string* to) {
  if (!text.contains('=') || text.starts_with('*') || std::ranges::count(text, '*') > 1)
    return InvalidValue(text, "must be a subject like CN=admin-*,O=Example, with at most one *");
  *to = text;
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

absl::Status SetDigestAlgorithm(std::string_view text, acl::DigestAlgorithm* to) {
  const std::optional<acl::DigestAlgorithm> algorithm = acl::ParseDigestAlgorithm(text);
  if (!algorithm) return InvalidValue(text, absl::StrCat("must be ", acl::kDigestAlgorithmNames));
  *to = *algorithm;
  return absl::OkStatus();
}

std::string ShowAdministrators(const model::Acl& all) {
  const auto anyone = std::ranges::count(all, acl::kAnyone, &model::AclEntry::identity);
  return ItemCount(all.size() - static_cast<size_t>(anyone));
}

std::string ShowSaslStrip(const sasl::Strip& strip) {
  return SortedList({strip.host ? "host" : "", strip.realm ? "realm" : ""});
}

absl::Status NeedsSasl(std::string_view flag) {
  return absl::InvalidArgumentError(
      absl::StrCat("--", base::View(flag), " requires --sasl-users or --sasl-keytab"));
}

}  // namespace

std::vector<Flag> AuthenticationFlags(Config& config) {
  return {
      {"super-digest", "USER:HASH",
       Bind(&config.access.super_digest, SetSuperDigest,
            [&] { return SetOrNot(!config.access.super_digest.empty()); }),
       "The superuser, who bypasses all ACLs, as printed by 'pando acl digest USER'"},
      {"super-subject", "SUBJECT",
       Bind(&config.access.super_subject, SetSuperSubject,
            [&] { return config.access.super_subject; }),
       "Subject of the client certificates whose holders are superusers. A * stands for any name, "
       "as in the certificates of 'pando add-admin'"},
      {"digest-algorithm", "NAME",
       WithDefault(acl::NameOf(config.access.digest_algorithm),
                   Bind(&config.access.digest_algorithm, SetDigestAlgorithm,
                        [&] { return acl::NameOf(config.access.digest_algorithm); })),
       "Hash of the passwords of the scheme digest, as ZooKeeper's digestAlg. ACLs that were made "
       "with another one match nobody"},
      {"admin-identity", "SCHEME:ID;...",
       Bind(&config.access.administrators, SetAdministrators,
            [&] { return ShowAdministrators(config.access.administrators); }),
       "Identities of further administrators. If no flag names one, everyone administers a server "
       "whose clients can only be on its own machine"},
      {"admin-credential", "SWITCH", BindSwitch(&config.has_admin_credential),
       "Keep the credential of an administrator in the file admin.auth of --data-dir, for the "
       "--auth-file of pando. A missing file gets a random one. It is also kept if other machines "
       "can connect and no flag names an administrator"},
      {"closed-root", "SWITCH", BindSwitch(&config.replica.founds_closed_root),
       "Found the ensemble with a root and a /zookeeper that only the superuser can change. It "
       "does not change an ensemble that exists"},
      {"public-status", "SWITCH", BindSwitch(&config.access.public_status),
       "Let every client read the status and the members, as 'pando status' and 'pando doctor' "
       "do, even with --require-auth"},
      {"require-auth", "SCHEME,...",
       Bind(&config.access.required_schemes, SetRequiredSchemes,
            [&] { return SortedList(config.access.required_schemes); }),
       "Serve only clients that have authenticated with one of these: sasl, x509, digest. Applies "
       "to the ZooKeeper ports and the client port"},
      {"sasl-users", "FILE", BindFile(&config.sasl.users_file),
       "Users for SASL's DIGEST-MD5, one USER:PASSWORD on each line; or ZooKeeper's JAAS file, "
       "which can also name a keytab. Reloaded when it changes"},
      {"sasl-section", "NAME",
       WithDefault(config.sasl.section, Bind(&config.sasl.section, SetSaslName)),
       "Section of the JAAS file to use"},
      {"sasl-keytab", "FILE", BindFile(&config.sasl.acceptor.keytab),
       "Keytab of this server (default: keyTab of the JAAS file). Enables SASL's GSSAPI "
       "(Kerberos)"},
      {"sasl-principal", "PRINCIPAL", Bind(&config.sasl.acceptor.principal, SetSaslName),
       "Kerberos principal of this server, such as zookeeper/HOST@REALM (default: principal of the "
       "JAAS file, or else any in the keytab)"},
      {"sasl-strip", "PART,...",
       Bind(&config.sasl.strip, SetSaslStrip, [&] { return ShowSaslStrip(config.sasl.strip); }),
       "What to remove from a client's principal, if it is of the default realm: host, realm, or "
       "both"},
      {"sasl-super-users", "NAME,...",
       Bind(&config.sasl.super_users, SetSaslSuperUsers,
            [&] { return ItemCount(config.sasl.super_users.size()); }),
       "SASL users, or principals after --sasl-strip, who bypass all ACLs and are administrators"},
      {"sasl-super-password", "SOURCE",
       Binding{BindPassword(&config.sasl.super_password, "SASLAuthenticationProvider.superPassword",
                            &config.surroundings)
                   .set,
               [&] { return SetOrNot(!config.sasl.super_password.empty()); }},
       "Where the password is that replaces that of the user super in --sasl-users"},
  };
}

absl::Status CheckAuthenticationFlags(ParsedFlags* parsed) {
  Config& config = parsed->config;
  const bool has_superuser = !config.access.super_digest.empty() ||
                             !config.access.super_subject.empty() ||
                             !config.sasl.super_users.empty();
  if (!has_superuser && config.access.administrators.empty() && !config.has_admin_credential) {
    config.has_admin_credential = config.ports.AdmitRemoteClients();
    if (!config.has_admin_credential)
      config.access.administrators = {{model::kAdmin, acl::kAnyone}};
  }
  // Only a bootstrap proves that all founders are new enough to close the root.
  if (config.replica.founds_closed_root && (!config.replica.needs_bootstrap || !has_superuser)) {
    return absl::InvalidArgumentError(
        "--closed-root requires --cluster-id, and a superuser: --super-digest or "
        "--sasl-super-users");
  }
  for (const char* flag :
       {"sasl-principal", "sasl-strip", "sasl-super-users", "sasl-super-password"}) {
    if (parsed->given.contains(flag) && !config.sasl.enabled()) return NeedsSasl(flag);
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
