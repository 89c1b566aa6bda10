#include "net/client_socket.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <array>
#include <csignal>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>

#include "net/socket.h"
#include "net/tls_socket.h"
#include "tls/server_context.h"

namespace pando::net {
namespace {

using asio::ip::tcp;

tls::Material TestMaterial(const std::string& name, const std::string& ca) {
  const std::string folder =
      std::filesystem::path(PANDO_TESTDATA "/../../tls/testdata/").lexically_normal();
  return *tls::Load({folder + name + ".crt", folder + name + ".key", folder + ca + ".crt"});
}

// A client, and a server that sends back what it receives. The parameter says whether with TLS.
class ClientSocketTest : public testing::TestWithParam<bool> {
 protected:
  ClientSocketTest() { std::signal(SIGPIPE, SIG_IGN); }

  void Connect() {
    tcp::acceptor acceptor(context_, {asio::ip::address_v4::loopback(), 0});
    tcp::socket socket(context_);
    socket.connect(acceptor.local_endpoint());
    socket.non_blocking(true);
    client_.Open(std::move(socket));
    server_ = GetParam() ? sockets_.Make(acceptor.accept()) : MakePlainSocket(acceptor.accept());
    server_->Start({.on_certificate = [](X509*) {},
                    .on_refused = [](Refusals::Reason, const std::string&) {},
                    .on_input = [this] { server_->Write(server_->input()); },
                    .on_written = [] {},
                    .on_end = [](const std::string&) {}});
  }
  absl::Status Open(const std::string& host = "pando-0.pando.svc") {
    Connect();
    if (!GetParam()) return absl::OkStatus();
    std::optional<absl::Status> shaken;
    client_.StartTls(TestMaterial("alice", "root"), host,
                     [&](const absl::Status& status) { shaken = status; });
    while (!shaken) context_.run_one();
    return *shaken;
  }
  // Returns the next input, or the text of the error.
  std::string Read() {
    for (;;) {
      const absl::StatusOr<size_t> count = client_.ReadSome(buffer_);
      if (!count.ok()) return static_cast<std::string>(count.status().message());
      if (*count > 0) return {buffer_.data(), *count};
      bool readable = false;
      client_.AwaitInput([&](const asio::error_code&) { readable = true; });
      while (!readable) context_.run_one();
    }
  }

  asio::io_context context_;
  const asio::executor_work_guard<asio::io_context::executor_type> work_{context_.get_executor()};
  TlsSockets sockets_{
      [] { return std::make_shared<const tls::Material>(TestMaterial("service", "issuing")); },
      [](const tls::Material& material) { return tls::MakeServerContext(material); }};
  std::unique_ptr<Socket> server_;
  ClientSocket client_{&context_};
  std::array<char, 16 << 10> buffer_{};
};

TEST_P(ClientSocketTest, ExchangesBytesUntilTheServerCloses) {
  ASSERT_EQ(Open(), absl::OkStatus());
  EXPECT_EQ(client_.ReadSome(buffer_).value(), 0u);
  EXPECT_EQ(client_.WriteSome("hello").value(), 5u);
  EXPECT_EQ(Read(), "hello");
  server_->Close();
  EXPECT_THAT(Read(), testing::AnyOf("the peer closed the connection",
                                     testing::HasSubstr("unexpected eof")));
}

TEST_P(ClientSocketTest, WritesNothingWhenThereIsNoRoom) {
  ASSERT_EQ(Open(), absl::OkStatus());
  const std::string bytes(64 << 10, 'x');
  size_t total = 0;
  while (const size_t count = client_.WriteSome(bytes).value()) total += count;
  EXPECT_GT(total, 0u);
}

INSTANTIATE_TEST_SUITE_P(PlainAndTls, ClientSocketTest, testing::Bool());

using ClientHandshakeTest = ClientSocketTest;

TEST_P(ClientHandshakeTest, RejectsCertificateForAnotherHost) {
  const absl::Status shaken = Open("pando.example");
  EXPECT_EQ(shaken.code(), absl::StatusCode::kUnauthenticated);
  EXPECT_THAT(std::string(shaken.message()), testing::HasSubstr("is for pando-0.pando.svc"));
}

TEST_P(ClientHandshakeTest, EndsWithoutCallWhenClosed) {
  Connect();
  const auto held_by_caller = std::make_shared<int>();
  client_.StartTls(TestMaterial("alice", "root"), "pando-0.pando.svc",
                   [held_by_caller](const absl::Status&) { ADD_FAILURE(); });
  client_.Close();
  while (held_by_caller.use_count() > 1) context_.run_one();
}

INSTANTIATE_TEST_SUITE_P(Tls, ClientHandshakeTest, testing::Values(true));

}  // namespace
}  // namespace pando::net
