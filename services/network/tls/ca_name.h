// A withdrawal names a CA by the fingerprint of its certificate, because two CAs can have the same
// subject:
//
//   ca-sha256=64_HEXADECIMAL_DIGITS
//
// This name has the syntax of a subject, but no certificate has such an attribute.
#ifndef PANDO_TLS_CA_NAME_H_
#define PANDO_TLS_CA_NAME_H_

#include <string>
#include <string_view>
#include <vector>

#include "tls/material.h"
#include "tls/openssl.h"

namespace pando::tls {

inline constexpr char kCaNamePrefix[] = "ca-sha256=";

// Returns the SHA-256 of the certificate, in lowercase hexadecimal digits.
std::string FingerprintOf(const X509* certificate);
std::string CaNameOf(const X509* certificate);

// Returns the CAs through which `material` trusts the first certificate of the PEM text `chain`.
// Validity dates are ignored. The result is empty if `material` does not trust that certificate.
std::vector<X509Certificate> TrustedIssuers(std::string_view chain, const Material& material);

}  // namespace pando::tls

#endif  // PANDO_TLS_CA_NAME_H_
