#include "cli/certs/authority.h"

#include <arpa/inet.h>
#include <openssl/rand.h>

#include <algorithm>
#include <array>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/host_name.h"
#include "base/host_port.h"
#include "base/status.h"
#include "tls/pem.h"

namespace pando::cli {
namespace {

using Extension = std::unique_ptr<X509_EXTENSION, tls::Freed<X509_EXTENSION_free>>;

constexpr long kVersion3 = 2;
// New certificates must also be valid for clients whose clock is slow.
constexpr long kBackdateSeconds = 5 * 60;

tls::PrivateKey NewKey() {
  tls::PrivateKey key(EVP_EC_gen("P-256"));
  CHECK(key != nullptr);
  return key;
}

void SetSerial(X509* certificate) {
  std::array<unsigned char, 16> bytes{};
  CHECK(RAND_bytes(bytes.data(), bytes.size()) == 1);
  bytes[0] &= 0x7f;  // positive
  const std::unique_ptr<BIGNUM, tls::Freed<BN_free>> number(
      BN_bin2bn(bytes.data(), bytes.size(), nullptr));
  CHECK(BN_to_ASN1_INTEGER(number.get(), X509_get_serialNumber(certificate)) != nullptr);
}

void AddName(X509* certificate, const std::string& name, const std::string& organization) {
  X509_NAME* const subject = X509_get_subject_name(certificate);
  for (const auto& [field, value] : {std::pair<const char*, std::string>("O", organization),
                                     std::pair<const char*, std::string>("CN", name)}) {
    CHECK(X509_NAME_add_entry_by_txt(subject, field, MBSTRING_UTF8,
                                     reinterpret_cast<const unsigned char*>(value.data()),
                                     static_cast<int>(value.size()), -1, 0) == 1);
  }
}

void AddExtension(X509* certificate, X509* issuer, int kind, const std::string& value) {
  X509V3_CTX context;
  X509V3_set_ctx(&context, issuer, certificate, nullptr, nullptr, 0);
  const Extension extension(X509V3_EXT_conf_nid(nullptr, &context, kind, value.c_str()));
  CHECK(extension != nullptr);
  CHECK(X509_add_ext(certificate, extension.get(), -1) == 1);
}

tls::X509Certificate NewCertificate(const std::string& name, const std::string& organization,
                                    EVP_PKEY* key, int days) {
  tls::X509Certificate certificate(X509_new());
  CHECK(certificate != nullptr);
  CHECK(X509_set_version(certificate.get(), kVersion3) == 1);
  SetSerial(certificate.get());
  X509_gmtime_adj(X509_getm_notBefore(certificate.get()), -kBackdateSeconds);
  X509_time_adj_ex(X509_getm_notAfter(certificate.get()), days, 0, nullptr);
  AddName(certificate.get(), name, organization);
  CHECK(X509_set_pubkey(certificate.get(), key) == 1);
  return certificate;
}

PemPair PemPairOf(X509* certificate, const tls::PrivateKey& key) {
  std::vector<tls::X509Certificate> chain;
  chain.emplace_back(X509_dup(certificate));
  PemPair pair{tls::WritePem(chain), tls::WritePem(key)};
  CHECK(!pair.certificate.empty());
  CHECK(!pair.key.empty());
  return pair;
}

}  // namespace

PemPair Authority::Sign(const std::string& name, const std::string& usage,
                        const std::vector<std::string>& hosts, int days, int64_t after_s) {
  X509* const issuer = certificate_.get();
  const tls::PrivateKey key = NewKey();
  const tls::X509Certificate certificate = NewCertificate(name, organization_, key.get(), days);
  X509* const c = certificate.get();
  if (ASN1_TIME_cmp_time_t(X509_get0_notBefore(c), after_s) <= 0) {
    ASN1_TIME_set(X509_getm_notBefore(c), after_s + 1);
  }
  CHECK(X509_set_issuer_name(c, X509_get_subject_name(issuer)) == 1);
  AddExtension(c, issuer, NID_basic_constraints, "critical,CA:FALSE");
  AddExtension(c, issuer, NID_key_usage, "critical,digitalSignature");
  AddExtension(c, issuer, NID_ext_key_usage, usage);
  AddExtension(c, issuer, NID_subject_key_identifier, "hash");
  AddExtension(c, issuer, NID_authority_key_identifier, "keyid,issuer");
  if (!hosts.empty()) {
    const std::string names = absl::StrJoin(hosts, ",", [](std::string* out, const auto& host) {
      absl::StrAppend(out, IsIpAddress(host) ? "IP:" : "DNS:", host);
    });
    AddExtension(c, issuer, NID_subject_alt_name, names);
  }
  // OpenSSL chooses the hash that suits the key: SHA-256, or none for Ed25519.
  CHECK(X509_sign(c, key_.get(), nullptr) > 0);
  return PemPairOf(c, key);
}

Authority Authority::Make(int days, const std::string& name, const std::string& organization) {
  tls::PrivateKey key = NewKey();
  tls::X509Certificate certificate = NewCertificate(name, organization, key.get(), days);
  X509* const c = certificate.get();
  CHECK(X509_set_issuer_name(c, X509_get_subject_name(c)) == 1);
  AddExtension(c, c, NID_basic_constraints, "critical,CA:TRUE");
  AddExtension(c, c, NID_key_usage, "critical,keyCertSign,cRLSign");
  AddExtension(c, c, NID_subject_key_identifier, "hash");
  CHECK(X509_sign(c, key.get(), EVP_sha256()) > 0);
  return {std::move(certificate), std::move(key), organization};
}

absl::StatusOr<Authority> Authority::Read(const PemPair& pem, const std::string& organization) {
  absl::StatusOr<std::vector<tls::X509Certificate>> certificates =
      tls::ReadCertificates(pem.certificate);
  if (!certificates.ok()) return certificates.status();
  absl::StatusOr<tls::PrivateKey> key = tls::ReadPrivateKey(pem.key);
  if (!key.ok()) return key.status();
  X509* const own = certificates->front().get();
  const bool good = X509_check_ca(own) == 1 && X509_check_private_key(own, key->get()) == 1;
  tls::TakeError();
  if (!good)
    return absl::InvalidArgumentError(
        "this is not a CA certificate, or ca.key is not its key; use another folder");
  return Authority(std::move(certificates->front()), *std::move(key), organization);
}

PemPair Authority::SignServer(const std::string& name, const std::vector<std::string>& hosts,
                              int days) {
  return Sign(name, "serverAuth,clientAuth", hosts, days, /*after_s=*/0);
}

PemPair Authority::SignClient(const std::string& name, int days, int64_t after_s) {
  return Sign(name, "clientAuth", {}, days, after_s);
}

PemPair Authority::Pem() const { return PemPairOf(certificate_.get(), key_); }

bool HasOnly(const std::string& text, std::string_view punctuation) {
  return std::ranges::all_of(text, [&](char c) {
    return absl::ascii_isalnum(static_cast<unsigned char>(c)) ||
           punctuation.find(c) != punctuation.npos;
  });
}

bool IsIpAddress(const std::string& host) {
  in6_addr address{};
  return ::inet_pton(AF_INET, host.c_str(), &address) == 1 ||
         ::inet_pton(AF_INET6, host.c_str(), &address) == 1;
}

bool IsOnLoopback(const std::string& host_and_port) {
  const std::string host = base::CanonicalHost(base::SplitHostPort(host_and_port).host);
  return host == "::1" || host == "localhost" || (IsIpAddress(host) && host.starts_with("127."));
}

std::optional<tls::Certificate> FirstCertificateIn(const std::string& pem) {
  const auto chain = tls::ReadCertificates(pem);
  return chain.ok() ? std::optional(tls::Describe(chain->front().get())) : std::nullopt;
}

}  // namespace pando::cli
