// The part of a configuration that says who may connect. Whatever protects ZooKeeper and is not
// carried is a Difference.
#include <algorithm>
#include <filesystem>
#include <optional>
#include <set>
#include <system_error>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "acl/digest.h"
#include "base/text.h"
#include "migration/draft.h"

namespace pando::migration {
namespace {

constexpr char kNeedsJaas[] =
    "it needs the users of SASL: name ZooKeeper's JAAS file with --jaas, or --sasl-users of pandod";

bool HasValue(const ZooConfig& config, std::string_view key, absl::string_view value) {
  const Property* const property = config.Find(key);
  return property != nullptr && absl::EqualsIgnoreCase(property->value, value);
}

// Sets `flag` to the place of the password `key`, so that no converted file has the password.
void ConvertPassword(const std::string& key, const std::string& flag, Draft* draft) {
  const Property* const password = draft->from.Take(key);
  const std::string& zoo_cfg = draft->from.server().config_file;
  std::error_code error;
  if (const Property* const file = draft->from.Take(key + "Path")) {
    draft->Set(flag, "file:" + file->value);
  } else if (password != nullptr && zoo_cfg == "-") {
    draft->Differs(key, "pandod cannot read it from the standard input: set " + flag, flag);
  } else if (password != nullptr) {
    draft->Set(flag, "zookeeper:" + std::filesystem::absolute(zoo_cfg, error).string());
  }
}

// Returns the file of `store`, such as "ssl.keyStore", if Pando can read its type.
std::optional<std::string> FindStore(const ZooConfig& config, const std::string& store) {
  const Property* const file = config.Find(store + ".location");
  if (file == nullptr || HasValue(config, store + ".type", "BCFKS") ||
      absl::EndsWithIgnoreCase(file->value, ".bcfks")) {
    return std::nullopt;
  }
  return file->value;
}

// Sets `flags`cert and `flags`key, and `ca_flag` unless it is empty. `keys` is "ssl." or
// "ssl.quorum.". Returns false, and sets nothing, if a store is missing or of an unknown type.
bool ConvertStores(const std::string& keys, const std::string& flags, const std::string& ca_flag,
                   Draft* draft) {
  const std::optional<std::string> own = FindStore(draft->from, keys + "keyStore");
  const std::optional<std::string> trusted = FindStore(draft->from, keys + "trustStore");
  if (!own || (!ca_flag.empty() && !trusted)) return false;
  draft->Set(flags + "cert", *own);
  draft->Set(flags + "key", *own);
  ConvertPassword(keys + "keyStore.password", flags + "key-password", draft);
  for (const char* key : {"keyStore.location", "keyStore.type"}) draft->from.Take(keys + key);
  if (ca_flag.empty()) return true;
  draft->Set(ca_flag, *trusted);
  ConvertPassword(keys + "trustStore.password", ca_flag + "-password", draft);
  for (const char* key : {"trustStore.location", "trustStore.type"}) draft->from.Take(keys + key);
  return true;
}

// Returns whether clients present certificates. Adds to the ports of tls-optional.
bool ConvertClientTls(Draft* draft, std::vector<std::string>* optional_ports) {
  ZooConfig& from = draft->from;
  const std::optional<base::Address> port =
      from.TakeAddress("secureClientPortAddress", "secureClientPort");
  draft->to.replaced.secure_client = port;
  const bool is_unified =
      draft->TakeJavaBoolean("client.portUnification") && draft->to.replaced.client;
  if (!port && !is_unified) return false;
  const bool wanted = HasValue(from, "ssl.clientAuth", "want");
  const bool required = !wanted && !HasValue(from, "ssl.clientAuth", "none");
  if (!ConvertStores("ssl.", "tls-", required ? "tls-client-ca" : "", draft)) {
    draft->Differs(port ? "secureClientPort" : "client.portUnification",
                   absl::StrCat("clients with TLS cannot connect: a store is missing, or is not "
                                "PEM, JKS or PKCS #12. Set tls-cert, tls-key, ",
                                required ? "tls-client-ca, " : "",
                                port ? "and listen-zookeeper-tls = " + port->ToString()
                                     : "and tls-optional = zookeeper"),
                   port ? "listen-zookeeper-tls" : "tls-optional");
    return false;
  }
  if (port) draft->Set("listen-zookeeper-tls", port->ToString());
  if (is_unified) optional_ports->emplace_back("zookeeper");
  // If no port has demanded TLS, the certificate must not lock the clients of the other ports out.
  if (!port) optional_ports->emplace_back("client");
  if (!port && !draft->has_http_clients) optional_ports->emplace_back("http");
  if (required) draft->Set("tls-client-rules", "java");
  if (draft->has_http_clients) draft->Set("http-tls", "off");
  if (port) {
    draft->Warn(absl::StrCat("tls-cert also turns on TLS for listen-client",
                             draft->has_http_clients ? "" : " and listen-http"));
  }
  from.Take("ssl.clientAuth");
  if (wanted) {
    draft->Differs(port ? "ssl.clientAuth" : "client.portUnification",
                   "clients have no x509 identity: Pando asks none for a certificate, or with "
                   "tls-client-ca all of them",
                   "tls-client-ca");
  }
  return required;
}

// Adds to the ports of tls-optional.
void ConvertPeerProtection(Draft* draft, std::vector<std::string>* optional_ports) {
  ZooConfig& from = draft->from;
  const bool tls = from.TakeFlag("sslQuorum");
  const bool sasl = HasValue(from, "quorum.auth.enableSasl", "true");
  // With SASL, ZooKeeper authenticates the servers that call without TLS. Pando could not, so it
  // must not take such calls.
  const bool is_unified = !sasl && !draft->is_standalone && from.TakeFlag("portUnification");
  draft->to.replaced.has_open_quorum_port = !draft->is_standalone && !sasl && (!tls || is_unified);
  if ((tls || is_unified) && ConvertStores("ssl.quorum.", "peer-tls-", "peer-tls-ca", draft)) {
    // With sslQuorum, all servers take TLS already, and Pando's then call with it.
    if (!tls) optional_ports->emplace_back("peer");
    if (!from.TakeFlag("ssl.quorum.hostnameVerification", /*if_missing=*/true)) {
      draft->Set("peer-tls-verify-hosts", "off");
    }
  } else if (tls || sasl) {
    draft->Differs(tls ? "sslQuorum" : "quorum.auth.enableSasl",
                   "the servers do not authenticate each other until you set peer-tls-cert, "
                   "peer-tls-key and peer-tls-ca",
                   "peer-tls-cert");
  } else if (is_unified) {
    draft->omitted["portUnification"] =
        "the servers use no TLS, because a store is missing or is not PEM, JKS or PKCS #12";
  }
}

void ConvertDigests(Draft* draft) {
  const Property* const digest = draft->from.Take("DigestAuthenticationProvider.superDigest");
  if (digest != nullptr && acl::IsDigest(digest->value)) {
    draft->Set("super-digest", digest->value);
  } else if (digest != nullptr) {
    draft->Differs(digest->key, "it is not USER:HASH, as `pando acl digest USER` prints it",
                   "super-digest");
  }
  const Property* const algorithm = draft->from.Take("DigestAuthenticationProvider.digestAlg");
  if (algorithm != nullptr && acl::ParseDigestAlgorithm(algorithm->value)) {
    draft->Set("digest-algorithm", algorithm->value);
  } else if (algorithm != nullptr) {
    draft->Differs(algorithm->key,
                   absl::StrCat("no password will match its digest: Pando has only ",
                                acl::kDigestAlgorithmNames));
  }
}

// Returns the JVM's JAAS file, or "" if it has none with a section for the server's clients.
std::string TakeJaasFile(ZooConfig* from) {
  const Property* const jaas = from->Take("java.security.auth.login.config");
  if (jaas == nullptr) return "";
  // Java also takes "=FILE", and a URL.
  const std::string file(absl::StripPrefix(absl::StripPrefix(jaas->value, "="), "file:"));
  const absl::StatusOr<std::string> text = from->surroundings().read_text(file);
  if (!text.ok() || from->Find("sasl.serverconfig") != nullptr) return file;
  const std::set<absl::string_view> words =
      absl::StrSplit(*text, absl::ByAnyChar(" \t\n{};\"/\u00a0"));
  return words.contains("Server") ? file : "";
}

void ConvertSasl(Draft* draft) {
  ZooConfig& from = draft->from;
  const std::string jaas_file = TakeJaasFile(&from);
  if (draft->options.jaas_file.empty()) draft->options.jaas_file = jaas_file;
  const std::string krb5 = from.surroundings().variable("KRB5_CONFIG").value_or("/etc/krb5.conf");
  if (HasValue(from, "java.security.krb5.conf", krb5)) from.Take("java.security.krb5.conf");
  const bool has_users = !draft->options.jaas_file.empty();
  const auto set = [&](const char* name, const std::vector<const Property*>& sources,
                       const std::vector<std::string>& values) {
    for (const Property* source : sources) {
      from.Take(source->key);
      if (!has_users) draft->Differs(source->key, kNeedsJaas);
    }
    if (has_users && !values.empty()) draft->Set(name, absl::StrJoin(values, ","));
  };
  if (has_users) {
    draft->Set("sasl-users", draft->options.jaas_file);
    ConvertPassword("SASLAuthenticationProvider.superPassword", "sasl-super-password", draft);
  }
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
      draft->Differs(user->key, "a name in sasl-super-users cannot have a comma");
      continue;
    }
    sources.push_back(user);
    values.push_back(user->value);
  }
  set("sasl-super-users", sources, values);

  for (const Property* provider : from.FindNumbered("authProvider")) {
    if (!has_users && provider->value.ends_with(".SASLAuthenticationProvider")) {
      draft->Differs(provider->key,
                     absl::StrCat("clients with SASL cannot connect, because ", kNeedsJaas));
    }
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
  bool all_usable = true;
  for (const std::string_view scheme : base::SplitList(list)) {
    if (scheme == "digest" || (scheme == "x509" && has_certificates) ||
        (scheme == "sasl" && !draft->options.jaas_file.empty())) {
      usable.emplace(scheme);
    } else {
      all_usable = false;
    }
  }
  if (!usable.empty()) draft->Set("require-auth", absl::StrJoin(usable, ","));
  if (all_usable) return;
  draft->Differs(
      key,
      absl::StrCat(
          usable.empty() ? "clients need no authentication" : "some clients are refused",
          ": require-auth takes digest, x509 with tls-client-ca, and sasl with a JAAS file"),
      "require-auth");
}

}  // namespace

void ConvertSecurity(Draft* draft) {
  std::vector<std::string> optional_ports;
  const bool has_certificates = ConvertClientTls(draft, &optional_ports);
  ConvertPeerProtection(draft, &optional_ports);
  if (!optional_ports.empty()) draft->Set("tls-optional", absl::StrJoin(optional_ports, ","));
  ConvertDigests(draft);
  ConvertSasl(draft);
  ConvertRequiredSchemes(has_certificates, draft);
  // ZooKeeper gives its whole tree only to its superusers and to those who can read its files, but
  // it tells everyone its status.
  draft->Set("admin-credential", "on");
  draft->Set("public-status", "on");
  if (draft->from.TakeFlag("audit.enable")) {
    draft->Set("audit-log", "-");
    draft->Set("audit-include", "writes");
  }
}

}  // namespace pando::migration
