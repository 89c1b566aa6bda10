#include "cli/connection/tls_options.h"

#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include "base/check.h"
#include "base/host_port.h"
#include "cli/files/utf8_copy.h"
#include "tls/certificate.h"
#include "tls/pem.h"

namespace pando::cli {

absl::StatusOr<tls::Material> LoadTlsFiles(const TlsOptions& options) {
  if (options.files.certificate.empty() != options.files.key.empty()) {
    return absl::InvalidArgumentError("--tls-cert and --tls-key must be used together");
  }
  const Utf8Copy certificate(options.files.certificate, tls::kPemFileBytesMax);
  const Utf8Copy key(options.files.key, tls::kPemFileBytesMax);
  const Utf8Copy ca(options.files.ca, tls::kPemFileBytesMax);
  tls::Files files = options.files;
  files.certificate = certificate.path();
  files.key = key.path();
  files.ca = ca.path();
  absl::StatusOr<tls::Material> material = tls::Load(files);
  if (material.ok()) return material;
  absl::Status error = absl::InvalidArgumentError(material.status().message());
  // The copy with the highest descriptor comes first, because a lower one may be its first digits.
  for (const Utf8Copy* copy : {&ca, &key, &certificate}) error = copy->WithOriginalName(error);
  return error;
}

std::string ExpectedName(const TlsOptions& options, const std::string& endpoint) {
  return tls::HostInCertificates(options.server_name.empty() ? base::SplitHostPort(endpoint).host
                                                             : options.server_name);
}

tls::Connection MakeTlsClient(const TlsOptions& options, const tls::Material& material,
                              const std::string& endpoint, bool verifies) {
  const tls::Context context(SSL_CTX_new(TLS_client_method()));
  CHECK(context != nullptr);
  SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION);
  if (options.on() && options.files.ca.empty()) SSL_CTX_set_default_verify_paths(context.get());
  tls::Connection connection(SSL_new(context.get()));
  SSL* const ssl = connection.get();
  CHECK(ssl != nullptr);
  SSL_set_connect_state(ssl);
  if (options.on()) tls::Use(material, ssl);
  SSL_set_verify(ssl, verifies ? SSL_VERIFY_PEER : SSL_VERIFY_NONE, nullptr);
  const std::string name = ExpectedName(options, endpoint);
  X509_VERIFY_PARAM* const expected = SSL_get0_param(ssl);
  X509_VERIFY_PARAM_set_hostflags(expected, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
  if (X509_VERIFY_PARAM_set1_ip_asc(expected, name.c_str()) != 1) {
    // If the name is empty or unusable, one that matches nothing is set, because without a name
    // OpenSSL would accept any host.
    if (name.empty() || SSL_set1_host(ssl, name.c_str()) != 1)
      CHECK(SSL_set1_host(ssl, "invalid") == 1);
    SSL_set_tlsext_host_name(ssl, name.c_str());
  }
  return connection;
}

std::optional<client::Tls> ToClientTls(const TlsOptions& options, const tls::Material& material) {
  if (!options.on()) return std::nullopt;
  return client::Tls{.ca = material.ca_pem,
                     .certificate = material.certificate_pem,
                     .key = material.key_pem,
                     .server_name = options.server_name};
}

}  // namespace pando::cli
