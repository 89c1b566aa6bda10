#include "tls/client_connection.h"

#include "base/check.h"
#include "tls/certificate.h"
#include "tls/http2.h"
#include "tls/verify_error.h"

namespace pando::tls {

Connection MakeClientConnection(const Material& material, const std::string& written) {
  CHECK(!material.ca_pem.empty());
  const Context context(SSL_CTX_new(TLS_client_method()));
  CHECK(context != nullptr);
  CHECK(SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION) == 1);
  // After a partial write, the remaining bytes may be at another address when the write is retried.
  SSL_CTX_set_mode(context.get(),
                   SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  RecordVerifyErrors(context.get());

  Connection connection(SSL_new(context.get()));
  CHECK(connection != nullptr);
  SSL* const end = connection.get();
  Use(material, end);
  CHECK(SSL_set_alpn_protos(end, kHttp2, sizeof kHttp2) == 0);
  SSL_set_connect_state(end);
  if (!material.verify_hosts) return connection;
  std::string host = HostInCertificates(written);
  // To OpenSSL, an empty name means any host, and a first dot any host in that domain.
  if (host.empty() || host[0] == '.' || host[0] == 0) host = "invalid";
  X509_VERIFY_PARAM* const expected = SSL_get0_param(end);
  X509_VERIFY_PARAM_set_hostflags(expected, X509_CHECK_FLAG_NEVER_CHECK_SUBJECT);
  if (X509_VERIFY_PARAM_set1_ip_asc(expected, host.c_str()) != 1) {
    CHECK(X509_VERIFY_PARAM_set1_host(expected, host.c_str(), 0) == 1);
    // Fails for a name that is too long for SNI. No certificate matches such a name, so that the
    // handshake fails anyway.
    (void)SSL_set_tlsext_host_name(end, host.c_str());
  }
  TakeError();  // left by X509_VERIFY_PARAM_set1_ip_asc for a host that is a DNS name
  return connection;
}

}  // namespace pando::tls
