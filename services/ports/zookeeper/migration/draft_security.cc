// The part of a configuration that says who may connect. Whatever protects ZooKeeper and is not
// carried gets a warning.
#include <algorithm>
#include <optional>
#include <set>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "acl/digest.h"
#include "base/text.h"
#include "migration/draft.h"

namespace pando::migration {
namespace {

constexpr char kNeedsJaas[] = "it needs the users of SASL: name ZooKeeper's JAAS file with --jaas";

bool HasValue(const ZooConfig& config, std::string_view key, absl::string_view value) {
  const Property* const property = config.Find(key);
  return property != nullptr && absl::EqualsIgnoreCase(property->value, value);
}

// Returns the file of `store`, such as "ssl.keyStore", if it is PEM without a password.
std::optional<std::string> FindPem(const ZooConfig& config, const std::string& store) {
  const Property* const file = config.Find(store + ".location");
  if (file == nullptr) return std::nullopt;
  const bool is_pem = config.Find(store + ".type") != nullptr
                          ? HasValue(config, store + ".type", "PEM")
                          : absl::EndsWithIgnoreCase(file->value, ".pem");
  const bool locked =
      store.ends_with("keyStore") && (config.Find(store + ".password") != nullptr ||
                                      config.Find(store + ".passwordPath") != nullptr);
  return is_pem && !locked ? std::optional(file->value) : std::nullopt;
}

// Sets `flags`cert and `flags`key, and `ca_flag` unless it is empty. `keys` is "ssl." or
// "ssl.quorum.". Returns false, and sets nothing, if a store is not PEM.
bool ConvertStores(const std::string& keys, const std::string& flags, const std::string& ca_flag,
                   Draft* draft) {
  const std::optional<std::string> own = FindPem(draft->from, keys + "keyStore");
  const std::optional<std::string> trusted = FindPem(draft->from, keys + "trustStore");
  if (!own || (!ca_flag.empty() && !trusted)) return false;
  draft->Set(flags + "cert", *own);
  draft->Set(flags + "key", *own);
  for (const char* key : {"keyStore.location", "keyStore.type"}) draft->from.Take(keys + key);
  if (ca_flag.empty()) return true;
  draft->Set(ca_flag, *trusted);
  for (const char* key : {"trustStore.location", "trustStore.type"}) draft->from.Take(keys + key);
  return true;
}

// Returns whether clients present certificates.
bool ConvertClientTls(Draft* draft) {
  ZooConfig& from = draft->from;
  const std::optional<base::Address> port =
      from.TakeAddress("secureClientPortAddress", "secureClientPort");
  draft->to.replaced.secure_client = port;
  if (!port) return false;
  const bool wanted = HasValue(from, "ssl.clientAuth", "want");
  const bool required = !wanted && !HasValue(from, "ssl.clientAuth", "none");
  if (!ConvertStores("ssl.", "tls-", required ? "tls-client-ca" : "", draft)) {
    for (const char* key : {"secureClientPort", "secureClientPortAddress"}) {
      draft->omitted[key] = "it needs the key and the certificates as PEM files without a password";
    }
    draft->Warn(absl::StrCat(
        "clients with TLS cannot connect yet: export the key store and the trust store as PEM "
        "files, then set tls-cert, tls-key, ",
        required ? "tls-client-ca, " : "", "and listen-zookeeper-tls = ", port->ToString()));
    return false;
  }
  draft->Set("listen-zookeeper-tls", port->ToString());
  draft->Warn("tls-cert also turns on TLS for listen-client and listen-http");
  from.Take("ssl.clientAuth");
  if (wanted) {
    draft->omitted["ssl.clientAuth"] = "Pando asks no client for a certificate, or all of them";
    draft->Warn("clients have no x509 identity until you set tls-client-ca");
  }
  return required;
}

void ConvertPeerProtection(Draft* draft) {
  const bool tls = draft->from.TakeFlag("sslQuorum");
  if (tls && ConvertStores("ssl.quorum.", "peer-tls-", "peer-tls-ca", draft)) return;
  if (tls) {
    draft->omitted["sslQuorum"] =
        "it needs the key and the certificates as PEM files without a password";
  }
  if (tls || HasValue(draft->from, "quorum.auth.enableSasl", "true")) {
    draft->Warn(
        "the servers do not authenticate each other, as ZooKeeper's did, until you set "
        "peer-tls-cert, peer-tls-key and peer-tls-ca");
  }
}

void ConvertSuperDigest(Draft* draft) {
  const Property* const digest = draft->from.Take("DigestAuthenticationProvider.superDigest");
  if (digest != nullptr && acl::IsDigest(digest->value)) {
    draft->Set("super-digest", digest->value);
  } else if (digest != nullptr) {
    draft->omitted[digest->key] = "it is not USER:HASH, as `pando acl digest USER` prints it";
  }
  if (HasValue(draft->from, "skipACL", "yes")) {
    draft->Warn("ZooKeeper did not check ACLs (skipACL), but Pando does");
  }
}

void ConvertSasl(Draft* draft) {
  ZooConfig& from = draft->from;
  const bool has_users = !draft->options.jaas_file.empty();
  const auto set = [&](const char* name, const std::vector<const Property*>& sources,
                       const std::vector<std::string>& values) {
    for (const Property* source : sources) {
      from.Take(source->key);
      if (!has_users) draft->omitted[source->key] = kNeedsJaas;
    }
    if (has_users && !values.empty()) draft->Set(name, absl::StrJoin(values, ","));
  };
  if (has_users) draft->Set("sasl-users", draft->options.jaas_file);
  if (const Property* const section = from.Find("sasl.serverconfig")) {
    set("sasl-section", {section}, {section->value});
  }
  std::vector<const Property*> sources;
  std::vector<std::string> values;
  for (const auto& [key, part] : {std::pair("kerberos.removeHostFromPrincipal", "host"),
                                  std::pair("kerberos.removeRealmFromPrincipal", "realm")}) {
    if (!from.TakeFlag(key)) continue;
    sources.push_back(from.Find(key));
    values.emplace_back(part);
  }
  set("sasl-strip", sources, values);
  sources.clear();
  values.clear();
  for (const Property* user : from.FindNumbered("superUser")) {
    if (absl::StrContains(user->value, ',')) {
      draft->omitted[user->key] = "a name in sasl-super-users cannot have a comma";
      continue;
    }
    sources.push_back(user);
    values.push_back(user->value);
  }
  set("sasl-super-users", sources, values);

  const bool used = std::ranges::any_of(from.FindNumbered("authProvider"), [](const Property* p) {
    return p->value.ends_with(".SASLAuthenticationProvider");
  });
  if (used && !has_users) {
    draft->Warn("clients with SASL cannot connect yet: name ZooKeeper's JAAS file with --jaas");
  }
}

void ConvertRequiredSchemes(bool has_certificates, Draft* draft) {
  ZooConfig& from = draft->from;
  std::string key = "sessionRequireClientSASLAuth";
  std::string list = "sasl";
  if (!from.TakeFlag(key)) {
    key = "enforce.auth.schemes";
    if (from.Find(key) == nullptr || !from.TakeFlag("enforce.auth.enabled")) return;
    list = from.Take(key)->value;
  }
  std::set<std::string> usable;
  for (const std::string_view scheme : base::SplitList(list)) {
    if (scheme == "digest" || (scheme == "x509" && has_certificates) ||
        (scheme == "sasl" && !draft->options.jaas_file.empty())) {
      usable.emplace(scheme);
    } else {
      draft->omitted[key] = "require-auth takes digest, x509 with tls-client-ca, sasl with --jaas";
    }
  }
  if (usable.empty()) {
    draft->Warn(absl::StrCat("clients need no authentication, unlike under ZooKeeper's ", key,
                             ", until you set require-auth"));
  } else {
    draft->Set("require-auth", absl::StrJoin(usable, ","));
  }
}

}  // namespace

void ConvertSecurity(Draft* draft) {
  const bool has_certificates = ConvertClientTls(draft);
  ConvertPeerProtection(draft);
  ConvertSuperDigest(draft);
  ConvertSasl(draft);
  ConvertRequiredSchemes(has_certificates, draft);
  if (draft->from.TakeFlag("audit.enable")) {
    draft->Set("audit-log", "-");
    draft->Set("audit-include", "writes");
  }
}

}  // namespace pando::migration
