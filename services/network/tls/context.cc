#include "tls/context.h"

#include "base/check.h"

namespace pando::tls {

Context MakeContext(const SSL_METHOD* method, const Material& material) {
  Context context(SSL_CTX_new(method));
  CHECK(context != nullptr);
  CHECK(SSL_CTX_set_min_proto_version(context.get(), TLS1_2_VERSION) == 1);
  if (material.certificate_pem.empty()) return context;
  const auto certificates = ReadCertificates(material.certificate_pem);
  const auto key = ReadPrivateKey(material.key_pem);
  CHECK(certificates.ok());
  CHECK(key.ok());
  CHECK(SSL_CTX_use_certificate(context.get(), certificates->front().get()) == 1);
  CHECK(SSL_CTX_use_PrivateKey(context.get(), key->get()) == 1);
  for (size_t i = 1; i < certificates->size(); ++i) {
    CHECK(SSL_CTX_add1_chain_cert(context.get(), (*certificates)[i].get()) == 1);
  }
  return context;
}

}  // namespace pando::tls
