#include "cli/setup/issuer.h"

#include <openssl/rand.h>

#include <ctime>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status.h"
#include "cli/files/utf8_copy.h"
#include "tls/certificate.h"
#include "tls/pem.h"

namespace pando::cli::setup {
namespace {

// gRPC's clients trust a chain only if it ends with a root, so the trial does the same.
absl::Status TrySigning(Issuer* issuer) {
  const auto chain = tls::ReadCertificates(issuer->chain);
  if (X509_self_signed(chain->back().get(), /*verify_signature=*/0) != 1) {
    tls::TakeError();
    return absl::InvalidArgumentError(
        "the last certificate is not a root: append those of the CAs above it");
  }
  const absl::StatusOr<tls::X509Store> trust =
      tls::ReadTrust(issuer->chain.substr(issuer->chain.rfind("-----BEGIN ")));
  if (!trust.ok()) return trust.status();
  const PemPair trial = issuer->authority.SignClient("trial", /*days=*/1);
  const base::WallTime now{int64_t{std::time(nullptr)} * 1'000};
  return tls::VerifyClient(trial.certificate, issuer->chain, trust->get(), now).status();
}

}  // namespace

absl::StatusOr<Issuer> MakeIssuer(const OwnCa& own, const std::string& organization) {
  if (own.certificate.empty()) {
    // The name is unique, because some libraries look a CA up only by its name.
    Authority made = Authority::Make(kCaDays, "CA " + RandomHex(4), organization);
    std::string chain = made.Pem().certificate;
    return Issuer{std::move(made), std::move(chain)};
  }
  std::string text;
  for (const std::string& file : {own.certificate, own.key}) {
    const Utf8Copy copy(file, tls::kPemFileBytesMax);
    const absl::StatusOr<std::string> pem = tls::ReadPemFile(copy.path());
    if (!pem.ok()) return copy.WithOriginalName(pem.status());
    if (text != *pem) text += *pem;
  }
  absl::StatusOr<Issuer> issuer = ParseIssuer(text, organization);
  const absl::Status usable = issuer.ok() ? TrySigning(&*issuer) : issuer.status();
  if (usable.ok()) return issuer;
  return absl::InvalidArgumentError(
      absl::StrCat("cannot sign with ", own.certificate, " and ", own.key, ": ", usable.message()));
}

absl::StatusOr<Issuer> ParseIssuer(const std::string& text, const std::string& organization) {
  const auto chain = tls::ReadCertificates(text);
  if (!chain.ok()) return chain.status();
  PANDO_RETURN_IF_ERROR(tls::ReadPrivateKey(text).status());
  absl::StatusOr<Authority> authority = Authority::Read({text, text}, organization);
  if (!authority.ok()) {
    return absl::InvalidArgumentError("the first certificate is not that of a CA with this key");
  }
  return Issuer{*std::move(authority), tls::WritePem(*chain)};
}

std::string RandomHex(size_t bytes) {
  std::string random(bytes, '\0');
  CHECK(RAND_bytes(reinterpret_cast<unsigned char*>(random.data()), static_cast<int>(bytes)) == 1);
  return absl::BytesToHexString(random);
}

}  // namespace pando::cli::setup
