#include "tls/client_connection.h"

#include "base/check.h"
#include "tls/certificate.h"
#include "tls/context.h"
#include "tls/http2.h"
#include "tls/verify_error.h"

namespace pando::tls {

ClientContext::ClientContext(const Material& material, bool http2)
    : context_(MakeContext(TLS_client_method(), material)), verify_hosts_(material.verify_hosts) {
  SSL_CTX* const context = context_.get();
  // After a partial write, the remaining bytes may be at another address when the write is retried.
  SSL_CTX_set_mode(context, SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER);
  SSL_CTX_set_verify(context, SSL_VERIFY_PEER, nullptr);
  RecordVerifyErrors(context);
  if (http2) CHECK(SSL_CTX_set_alpn_protos(context, kHttp2, sizeof kHttp2) == 0);
  if (material.ca_pem.empty()) {
    CHECK(SSL_CTX_set_default_verify_paths(context) == 1);
  } else {
    const auto trust = ReadTrust(material.ca_pem);
    CHECK(trust.ok());
    CHECK(SSL_CTX_set1_verify_cert_store(context, trust->get()) == 1);
  }
}

Connection ClientContext::MakeConnection(const std::string& written) const {
  Connection connection(SSL_new(context_.get()));
  CHECK(connection != nullptr);
  SSL* const end = connection.get();
  SSL_set_connect_state(end);
  if (!verify_hosts_) return connection;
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

Connection MakeClientConnection(const Material& material, const std::string& host) {
  CHECK(!material.ca_pem.empty());
  return ClientContext(material, /*http2=*/true).MakeConnection(host);
}

}  // namespace pando::tls
