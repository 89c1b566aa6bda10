#include "tls/ca_name.h"

#include <array>

#include "absl/strings/escaping.h"
#include "base/check.h"
#include "tls/certificate.h"

namespace pando::tls {

std::string FingerprintOf(const X509* certificate) {
  std::array<unsigned char, EVP_MAX_MD_SIZE> hash{};
  unsigned int size = 0;
  CHECK(X509_digest(certificate, EVP_sha256(), hash.data(), &size) == 1);
  return absl::BytesToHexString(std::string(hash.begin(), hash.begin() + size));
}

std::string CaNameOf(const X509* certificate) { return kCaNamePrefix + FingerprintOf(certificate); }

std::vector<X509Certificate> TrustedIssuers(std::string_view chain, const Material& material) {
  const absl::StatusOr<X509Store> trust = ReadTrust(material.ca_pem);
  const auto presented = ReadCertificates(chain);
  if (!trust.ok() || !presented.ok()) return {};
  const base::WallTime issued = Describe(presented->front().get()).not_before;
  const absl::StatusOr<std::string> issuers =
      VerifyIssuers(chain, chain, trust->get(), issued, material.java_rules);
  return ReadCertificates(issuers.value_or("")).value_or(std::vector<X509Certificate>());
}

}  // namespace pando::tls
