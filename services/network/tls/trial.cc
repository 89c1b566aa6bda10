#include "tls/trial.h"

#include <openssl/core_names.h>
#include <openssl/err.h>

#include <vector>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "tls/server_context.h"

namespace pando::tls {
namespace {

absl::Status Unusable(const std::string& why) {
  return absl::InvalidArgumentError(
      absl::StrCat(why,
                   ": use RSA keys of at least 2048 bits or ECDSA keys on P-256 or P-384, and "
                   "signatures with SHA-256 or better"));
}

absl::Status ShakeInMemory(SSL* client, SSL* server) {
  // Each turn moves up to 17 KiB, and OpenSSL takes chains of up to 100 KiB.
  constexpr int kTurnsMax = 32;
  BIO* near = nullptr;
  BIO* far = nullptr;
  CHECK(BIO_new_bio_pair(&near, 0, &far, 0) == 1);
  SSL_set_bio(client, near, near);
  SSL_set_bio(server, far, far);
  SSL_set_connect_state(client);
  SSL_set_accept_state(server);
  for (int turn = 0; turn < kTurnsMax; ++turn) {
    for (SSL* const end : {client, server}) {
      ERR_clear_error();
      const int error = SSL_get_error(end, SSL_do_handshake(end));
      if (error == SSL_ERROR_NONE && end == server) return absl::OkStatus();
      if (error != SSL_ERROR_SSL && error != SSL_ERROR_SYSCALL) continue;
      return Unusable(
          absl::StrCat("a TLS handshake with this certificate fails (", TakeError(), ")"));
    }
  }
  return Unusable("a TLS handshake with this certificate does not finish");
}

bool HasExplicitCurve(const X509* certificate) {
  int is_explicit = 0;
  const bool known =
      EVP_PKEY_get_int_param(X509_get0_pubkey(certificate),
                             OSSL_PKEY_PARAM_EC_DECODED_FROM_EXPLICIT_PARAMS, &is_explicit) == 1;
  TakeError();
  return known && is_explicit != 0;
}

}  // namespace

absl::Status TryHandshake(const Material& material) {
  const Context client_context(SSL_CTX_new(TLS_client_method()));
  if (client_context == nullptr) {
    return absl::InternalError(
        absl::StrCat("OpenSSL cannot be used (", TakeError(), "): check its openssl.cnf"));
  }
  const Connection client(SSL_new(client_context.get()));
  CHECK(client != nullptr);
  // A Material with an empty certificate means a client without one.
  PANDO_RETURN_IF_ERROR(ReadCertificates(material.certificate_pem).status());
  if (const absl::Status used = TryUse(material, client.get()); !used.ok()) {
    return Unusable(static_cast<std::string>(used.message()));
  }
  // A server's context makes the same checks as a connection.
  const Context server_context = MakeServerContext(material);
  SSL_CTX_set_verify(server_context.get(), SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                     nullptr);
  SSL_CTX_set_cert_verify_callback(
      server_context.get(), [](X509_STORE_CTX*, void*) { return 1; }, nullptr);
  const Connection server(SSL_new(server_context.get()));
  CHECK(server != nullptr);
  return ShakeInMemory(client.get(), server.get());
}

std::string FindRejection(const Material& material, base::WallTime now, bool mutual) {
  const absl::StatusOr<std::vector<X509Certificate>> chain =
      ReadCertificates(material.certificate_pem);
  if (!chain.ok()) return "";  // there is none
  const Certificate& own = material.own;
  const std::string whose = absl::StrCat("the certificate of \"", own.subject, "\"");
  if (own.not_after < now) return absl::StrCat(whose, " has expired at ", TimeText(own.not_after));
  if (now < own.not_before) {
    return absl::StrCat(whose, " is not valid before ", TimeText(own.not_before));
  }
  if (X509_check_purpose(chain->front().get(), X509_PURPOSE_SSL_SERVER, 0) != 1) {
    TakeError();
    return absl::StrCat(whose, " is not for TLS servers (extended key usage)");
  }
  if (HasExplicitCurve(chain->front().get())) {
    return absl::StrCat(whose, " has explicit curve parameters instead of a named curve");
  }
  // Between servers the trusted CAs are known, and may have a renewal of one in the chain. A CA
  // above the issuer may be a cross-signed root, which clients trust by itself.
  const Certificate& first = material.first_to_end;
  if (!mutual && first.not_after < now && first.subject == material.own.issuer) {
    return absl::StrCat(whose, " depends on that of \"", first.subject, "\", which has expired at ",
                        TimeText(first.not_after));
  }
  if (!mutual) return "";
  const absl::StatusOr<X509Store> trust = ReadTrust(material.ca_pem);
  CHECK(trust.ok());
  // As in a handshake, a CA must not be too weak either.
  X509_VERIFY_PARAM_set_auth_level(X509_STORE_get0_param(trust->get()),
                                   SSL_CTX_get_security_level(MakeServerContext(material).get()));
  const std::string& pem = material.certificate_pem;
  return std::string(VerifyClient(pem, pem, trust->get(), now).status().message());
}

}  // namespace pando::tls
