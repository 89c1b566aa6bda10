#include "net/tls_socket.h"

#include <gtest/gtest.h>

#include <csignal>
#include <future>
#include <memory>
#include <string>
#include <thread>

#include "base/check.h"

namespace pando::net {
namespace {

using asio::ip::tcp;

// The thread that last looked for the server's certificate, which is part of every handshake.
std::thread::id handshake_thread;

// A context with a new certificate, signed by itself.
tls::Context MakeContext(const tls::Material&) {
  const tls::PrivateKey key(EVP_EC_gen("P-256"));
  const tls::X509Certificate certificate(X509_new());
  X509_gmtime_adj(X509_getm_notBefore(certificate.get()), 0);
  X509_gmtime_adj(X509_getm_notAfter(certificate.get()), 60);
  CHECK(X509_set_pubkey(certificate.get(), key.get()) == 1);
  CHECK(X509_sign(certificate.get(), key.get(), EVP_sha256()) > 0);
  tls::Context context(SSL_CTX_new(TLS_server_method()));
  CHECK(SSL_CTX_use_certificate(context.get(), certificate.get()) == 1);
  CHECK(SSL_CTX_use_PrivateKey(context.get(), key.get()) == 1);
  const auto note = [](SSL*, void*) {
    handshake_thread = std::this_thread::get_id();
    return 1;
  };
  SSL_CTX_set_cert_cb(context.get(), note, nullptr);
  return context;
}

class TlsSocketTest : public testing::Test {
 protected:
  TlsSocketTest() { std::signal(SIGPIPE, SIG_IGN); }

  // Connects `client_` and returns the server's end.
  std::unique_ptr<Socket> Accept() {
    tcp::acceptor acceptor(context_, {asio::ip::address_v4::loopback(), 0});
    client_.connect(acceptor.local_endpoint());
    return sockets_.Make(acceptor.accept());
  }

  asio::io_context context_;
  TlsSockets sockets_{[] { return std::make_shared<const tls::Material>(); }, MakeContext};
  tcp::socket client_{context_};
};

TEST_F(TlsSocketTest, HandshakesRunOnAnotherThread) {
  const std::unique_ptr<Socket> server = Accept();
  auto client = std::async(std::launch::async, [this] {
    const tls::Context context(SSL_CTX_new(TLS_client_method()));
    const tls::Connection connection(SSL_new(context.get()));
    CHECK(SSL_set_fd(connection.get(), client_.native_handle()) == 1);
    CHECK(SSL_connect(connection.get()) == 1);
    CHECK(SSL_write(connection.get(), "question", 8) == 8);
    std::string answer(6, '\0');
    CHECK(SSL_read(connection.get(), answer.data(), 6) == 6);
    return answer;
  });
  bool written = false;
  server->Start({.on_input =
                     [&] {
                       EXPECT_EQ(*server->input(), "question");
                       std::string answer = "answer";
                       server->Write(&answer);
                     },
                 .on_written = [&] { written = true; }});
  while (!written) context_.run_one();
  EXPECT_EQ(client.get(), "answer");
  EXPECT_NE(handshake_thread, std::this_thread::get_id());
}

TEST_F(TlsSocketTest, EventOfAClosedSocketDoesNotEndANewOne) {
  tcp::acceptor acceptor(context_, {asio::ip::address_v4::loopback(), 0});
  const auto connect = [&](tcp::socket& client) {
    client.connect(acceptor.local_endpoint());
    return acceptor.accept();
  };
  tcp::socket first_client(context_);
  tcp::socket second_client(context_);
  tcp::socket first = connect(first_client);
  tcp::socket second = connect(second_client);
  client_.connect(acceptor.local_endpoint());

  // One poll finds both sockets readable, and the handler of the first replaces the second.
  std::unique_ptr<Socket> server;
  bool ended = false;
  first.async_wait(tcp::socket::wait_read, [&](const asio::error_code&) {
    second.close();
    server = sockets_.Make(acceptor.accept());
    server->Start({.on_end = [&](const std::string&) { ended = true; }});
  });
  context_.poll();
  first_client.close();
  first.wait(tcp::socket::wait_read);
  second_client.close();
  second.wait(tcp::socket::wait_read);
  context_.poll();
  ASSERT_NE(server, nullptr);
  EXPECT_FALSE(ended);

  client_.close();
  while (!ended) context_.run_one();
}

// The handshake thread may use the socket at that time.
TEST_F(TlsSocketTest, CanBeClosedDuringHandshake) {
  std::unique_ptr<Socket> server = Accept();
  server->Start({});
  constexpr unsigned char kRecord[] = {SSL3_RT_HANDSHAKE, 3, 1, 0, 1, 0};
  asio::write(client_, asio::buffer(kRecord));
  context_.run_one();  // the first byte has arrived, and the handshake begins
  server.reset();
  asio::error_code end;
  while (!end) {
    context_.poll();
    char byte = 0;
    client_.read_some(asio::buffer(&byte, 1), end);
  }
}

}  // namespace
}  // namespace pando::net
