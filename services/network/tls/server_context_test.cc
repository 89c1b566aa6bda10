#include "tls/server_context.h"

#include <openssl/err.h>

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tls/certificate.h"
#include "tls/testing/pipe.h"
#include "tls/verify_error.h"

namespace pando::tls {
namespace {

using testing::HasSubstr;

// A server that trusts `ca`, and a client, connected in memory.
class ServerContextTest : public testing::Test {
 protected:
  void Serve(const std::string& ca, const std::string& name = "service") {
    Material material;
    material.certificate_pem = Pem(name + ".crt");
    material.key_pem = Pem(name + ".key");
    material.ca_pem = ca;
    context_ = MakeServerContext(material);
    client_context_.reset(SSL_CTX_new(TLS_client_method()));
  }
  // Gives the client this certificate, to be sent together with `others`.
  void UseClientCertificate(const std::string& name, const std::string& others = "") {
    const auto certificates = ReadCertificates(Pem(name + ".crt") + others);
    const auto key = ReadPrivateKey(Pem(name + ".key"));
    ASSERT_EQ(SSL_CTX_use_certificate(client_context_.get(), certificates->front().get()), 1);
    ASSERT_EQ(SSL_CTX_use_PrivateKey(client_context_.get(), key->get()), 1);
    for (size_t i = 1; i < certificates->size(); ++i) {
      ASSERT_EQ(SSL_CTX_add1_chain_cert(client_context_.get(), (*certificates)[i].get()), 1);
    }
  }
  // Returns whether the server accepts the client.
  bool Handshake() {
    server_.reset(SSL_new(context_.get()));
    client_.reset(SSL_new(client_context_.get()));
    return tls::Shake(client_.get(), server_.get()).server;
  }
  // Returns the alert that the client receives.
  std::string ReadAlert() {
    ERR_clear_error();
    char byte = 0;
    SSL_read(client_.get(), &byte, 1);
    return TakeError();
  }

  Context context_;
  Context client_context_;
  Connection server_;
  Connection client_;
};

TEST_F(ServerContextTest, AcceptsClientWithTrustedCertificate) {
  Serve(Pem("root.crt"));
  UseClientCertificate("alice", Pem("issuing.crt"));
  EXPECT_TRUE(Handshake());
  EXPECT_EQ(Describe(SSL_get0_peer_certificate(server_.get())).subject, "CN=alice,O=Test");
  EXPECT_EQ(VerifyErrorOf(server_.get()), "");
}

TEST_F(ServerContextTest, SendsItsIssuersFromTheTrustedCasWithoutTheRoot) {
  Serve(Pem("root.crt") + Pem("issuing.crt"), "alice");
  UseClientCertificate("alice");
  ASSERT_TRUE(Handshake());
  STACK_OF(X509)* const chain = SSL_get_peer_cert_chain(client_.get());
  ASSERT_EQ(sk_X509_num(chain), 2);
  EXPECT_EQ(Describe(sk_X509_value(chain, 1)).subject, "CN=issuing,O=Test");
}

TEST_F(ServerContextTest, RequestsNoCertificateWithoutCa) {
  Serve("");
  UseClientCertificate("alice");
  EXPECT_TRUE(Handshake());
  EXPECT_EQ(SSL_get0_peer_certificate(server_.get()), nullptr);
}

TEST_F(ServerContextTest, RejectsClientWithoutCertificate) {
  Serve(Pem("root.crt"));
  EXPECT_FALSE(Handshake());
  EXPECT_EQ(VerifyErrorOf(server_.get()), "");
  EXPECT_THAT(ReadAlert(), HasSubstr("certificate required"));
}

TEST_F(ServerContextTest, ReportsRejectionReasonToBothSides) {
  Serve(Pem("root.crt"));
  UseClientCertificate("alice");
  EXPECT_FALSE(Handshake());
  EXPECT_EQ(VerifyErrorOf(server_.get()),
            "the certificate of \"CN=alice,O=Test\" is signed by \"CN=issuing,O=Test\", which is "
            "none of the trusted CAs");
  EXPECT_THAT(ReadAlert(), HasSubstr("unknown ca"));
  UseClientCertificate("service");
  EXPECT_FALSE(Handshake());
  EXPECT_THAT(VerifyErrorOf(server_.get()), HasSubstr("is not for TLS clients"));
}

TEST_F(ServerContextTest, RejectsUntrustedCertificateSentWithTrustedCa) {
  Serve(Pem("other.crt"));
  UseClientCertificate("alice", Pem("issuing.crt") + Pem("other.crt"));
  EXPECT_FALSE(Handshake());
  EXPECT_THAT(VerifyErrorOf(server_.get()), HasSubstr("none of the trusted CAs"));
}

TEST_F(ServerContextTest, DisablesSessionResumption) {
  for (const int version : {TLS1_2_VERSION, TLS1_3_VERSION}) {
    Serve("");
    SSL_CTX_set_max_proto_version(client_context_.get(), version);
    EXPECT_TRUE(Handshake());
    ReadAlert();
    EXPECT_FALSE(SSL_SESSION_is_resumable(SSL_get0_session(client_.get()))) << version;
  }
}

TEST_F(ServerContextTest, RejectsTls11) {
  Serve("");
  SSL_CTX_set_cipher_list(client_context_.get(), "ALL:@SECLEVEL=0");
  SSL_CTX_set_max_proto_version(client_context_.get(), TLS1_1_VERSION);
  EXPECT_FALSE(Handshake());
}

}  // namespace
}  // namespace pando::tls
