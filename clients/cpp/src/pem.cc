#include "pem.h"

#ifdef PANDO_CLIENT_OPENSSL
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#endif

#include <array>
#include <ctime>
#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "text.h"

namespace pando::client {
namespace {

// Returns "" if `*text` is empty or has a block with `label`, else what is wrong.
std::string CleanPem(const std::string& name, bool is_file, const char* label, std::string* text) {
  if (text->empty()) return "";
  std::string pem;
  for (const std::string& line : TrimmedLines(*text)) {
    if (!line.empty()) absl::StrAppend(&pem, line, "\n");
  }
  *text = std::move(pem);
  if (absl::StrContains(*text, absl::StrCat(" ", label, "-----\n"))) return "";
  return absl::StrCat(name, ": there is no PEM ", label, " in it",
                      is_file ? "" : "; pass the file's contents");
}

#ifdef PANDO_CLIENT_OPENSSL
std::unique_ptr<BIO, decltype(&BIO_free)> OpenText(const std::string& text) {
  return {BIO_new_mem_buf(text.data(), static_cast<int>(text.size())), BIO_free};
}

// Returns null if the text has no intact certificate at its start.
std::unique_ptr<X509, decltype(&X509_free)> FirstCertificate(const std::string& text) {
  X509* const certificate = PEM_read_bio_X509_AUX(OpenText(text).get(), nullptr, nullptr, nullptr);
  ERR_clear_error();
  return {certificate, X509_free};
}

std::string DateOf(const ASN1_TIME* time) {
  std::tm fields{};
  ASN1_TIME_to_tm(time, &fields);
  std::array<char, 64> text{};
  return {text.data(), std::strftime(text.data(), text.size(), "%Y-%m-%d %H:%M:%S UTC", &fields)};
}

std::string CheckContents(const Tls& tls, const PemNames& names) {
  if (!tls.ca.empty() && !FirstCertificate(tls.ca)) return names.ca + ": its PEM text is damaged";
  if (tls.key.empty()) return "";
  const auto certificate = FirstCertificate(tls.certificate);
  const std::unique_ptr<EVP_PKEY, decltype(&EVP_PKEY_free)> key(
      PEM_read_bio_PrivateKey(OpenText(tls.key).get(), nullptr, nullptr, nullptr), EVP_PKEY_free);
  const bool match =
      certificate && key && X509_check_private_key(certificate.get(), key.get()) == 1;
  ERR_clear_error();
  if (certificate == nullptr) return names.certificate + ": its PEM text is damaged";
  if (key == nullptr) return names.key + ": its PEM text is damaged";
  if (match) return "";
  return absl::StrCat(names.key, ": it is not the key of the certificate",
                      names.are_files ? " " + names.certificate : "");
}
#else
// This build cannot check the contents: gRPC has its own TLS library, whose symbols would clash
// with OpenSSL's.
std::string CheckContents(const Tls&, const PemNames&) { return ""; }
#endif

}  // namespace

std::string PrepareTls(Tls* tls, const PemNames& names) {
  if (tls->certificate.empty() != tls->key.empty()) {
    return "tls: the certificate and the key must be given together";
  }
  for (const std::string& wrong :
       {CleanPem(names.ca, names.are_files, "CERTIFICATE", &tls->ca),
        CleanPem(names.certificate, names.are_files, "CERTIFICATE", &tls->certificate),
        CleanPem(names.key, names.are_files, "PRIVATE KEY", &tls->key)}) {
    if (!wrong.empty()) return wrong;
  }
  if (absl::StrContains(tls->key, "BEGIN ENCRYPTED ") ||
      absl::StrContains(tls->key, "4,ENCRYPTED")) {
    return names.key + ": it is encrypted; decrypt it with `openssl pkey`";
  }
  return CheckContents(*tls, names);
}

std::string CheckValidity([[maybe_unused]] const std::string& certificate) {
#ifdef PANDO_CLIENT_OPENSSL
  const auto parsed = FirstCertificate(certificate);
  if (parsed == nullptr) return "";
  const ASN1_TIME* const from = X509_get0_notBefore(parsed.get());
  const ASN1_TIME* const until = X509_get0_notAfter(parsed.get());
  if (X509_cmp_current_time(until) < 0) {
    return "the client certificate has expired: it was valid until " + DateOf(until);
  }
  if (X509_cmp_current_time(from) > 0) {
    return "the client certificate is not valid yet: it is valid from " + DateOf(from);
  }
#endif
  return "";
}

}  // namespace pando::client
