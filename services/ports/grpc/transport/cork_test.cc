#include "transport/cork.h"

#include <gtest/gtest.h>
#include <linux/sockios.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

#include <asio.hpp>
#include <thread>

namespace pando::transport {
namespace {

class CorkTest : public testing::Test {
 protected:
  CorkTest() {
    socket_.connect(listener_.local_endpoint());
    socket_.set_option(asio::ip::tcp::no_delay(true));
  }

  void SendByte() {
    char byte = 'x';
    iovec part{&byte, 1};
    const msghdr message{.msg_iov = &part, .msg_iovlen = 1};
    ASSERT_EQ(sendmsg(socket_.native_handle(), &message, 0), 1);
  }

  int UnsentBytes() {
    int bytes = -1;
    ioctl(socket_.native_handle(), SIOCOUTQNSD, &bytes);
    return bytes;
  }

 private:
  asio::io_context context_;
  asio::ip::tcp::acceptor listener_{context_, {asio::ip::address_v4::loopback(), 0}};
  asio::ip::tcp::socket socket_{context_};
};

TEST_F(CorkTest, OnlyLaterWritesWaitAndOnlyUntilItEnds) {
  // The kernel also sends waiting bytes after a time, or when an acknowledgement arrives.
  constexpr int kAttempts = 3;
  bool has_waited = false;
  for (int i = 0; i < kAttempts && !has_waited; ++i) {
    {
      const Cork cork;
      SendByte();
      EXPECT_EQ(UnsentBytes(), 0);
      SendByte();
      SendByte();
      has_waited = UnsentBytes() == 2;
    }
    EXPECT_EQ(UnsentBytes(), 0);
  }
  EXPECT_TRUE(has_waited);
}

TEST_F(CorkTest, WritesOfOtherThreadsDoNotWait) {
  const Cork cork;
  SendByte();
  std::thread([this] { SendByte(); }).join();
  EXPECT_EQ(UnsentBytes(), 0);
}

}  // namespace
}  // namespace pando::transport
