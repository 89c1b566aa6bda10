// Checks what close_hook.h and read_quantum.h assume about the installed version of gRPC.
#include "transport/acceptor.h"

#include <grpcpp/generic/async_generic_service.h>
#include <grpcpp/grpcpp.h>
#include <gtest/gtest.h>

#include <array>
#include <asio.hpp>
#include <chrono>
#include <memory>
#include <string_view>
#include <thread>

#include "transport/polling.h"
#include "transport/read_quantum.h"

namespace pando::transport {
namespace {

class GrpcLibrary : public testing::Test {
 protected:
  static void SetUpTestSuite() { PollOnCompletionQueue(); }

  GrpcLibrary() {
    grpc::ServerBuilder builder;
    acceptor_->AddTo(&builder);
    builder.RegisterCallbackGenericService(&service_);
    server_ = builder.BuildAndStart();
    acceptor_->Start();
  }
  ~GrpcLibrary() override {
    acceptor_->Stop();
    server_->Shutdown(std::chrono::system_clock::now());
  }

  // Sends `bytes` on a new connection, and reads until gRPC ends it.
  void Converse(std::string_view bytes, bool client_closes) {
    asio::io_context context;
    asio::ip::tcp::socket socket(context);
    socket.connect({asio::ip::address_v4::loopback(), static_cast<uint16_t>(acceptor_->port())});
    asio::write(socket, asio::buffer(bytes));
    std::array<char, 4096> answer{};
    if (client_closes) {
      socket.read_some(asio::buffer(answer));
      EXPECT_EQ(acceptor_->connections(), 1U);
      socket.shutdown(asio::socket_base::shutdown_send);
    }
    for (asio::error_code error; !error;) socket.read_some(asio::buffer(answer), error);
  }

  bool BecomesEmpty() const {
    const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
    while (acceptor_->connections() > 0 && std::chrono::steady_clock::now() < deadline)
      std::this_thread::yield();
    return acceptor_->connections() == 0;
  }

  static base::Instant Now() { return {}; }

  net::Refusals refusals_{"client", Now};
  grpc::CallbackGenericService service_;
  std::unique_ptr<grpc::Server> server_;
  std::unique_ptr<Acceptor> acceptor_ =
      *Acceptor::Listen({.address = "127.0.0.1:0", .now = Now, .refusals = &refusals_});
};

TEST_F(GrpcLibrary, CallsCloseForEverySocket) {
  Converse("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n", /*client_closes=*/true);
  EXPECT_TRUE(BecomesEmpty());
  Converse("This is not HTTP/2.\r\n\r\n", /*client_closes=*/false);
  EXPECT_TRUE(BecomesEmpty());
}

TEST_F(GrpcLibrary, CallsCloseForASocketThatWasResetBeforeItGotIt) {
  asio::io_context context;
  for (int i = 0; i < 50; ++i) {
    asio::ip::tcp::socket socket(context);
    socket.connect({asio::ip::address_v4::loopback(), static_cast<uint16_t>(acceptor_->port())});
    while (acceptor_->connections() == 0) std::this_thread::yield();
    socket.set_option(asio::socket_base::linger(true, 0));
    asio::write(socket, asio::buffer("P", 1));
    socket.close();
    ASSERT_TRUE(BecomesEmpty()) << i;
  }
}

TEST_F(GrpcLibrary, ReadsWithRecvmsgAndAControlBuffer) {
  TakeGrpcHasRead();
  Converse("This is not HTTP/2.\r\n\r\n", /*client_closes=*/false);
  EXPECT_TRUE(TakeGrpcHasRead());
}

}  // namespace
}  // namespace pando::transport
