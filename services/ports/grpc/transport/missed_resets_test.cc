#include "transport/missed_resets.h"

#include <gtest/gtest.h>
#include <poll.h>
#include <sys/epoll.h>
#include <unistd.h>

#include <array>
#include <asio.hpp>
#include <cstdint>

namespace pando::transport {
namespace {

constexpr int kDeadlineMs = 30'000;

class MissedResetsTest : public testing::Test {
 protected:
  MissedResetsTest() {
    asio::ip::tcp::acceptor acceptor(context_, {asio::ip::address_v4::loopback(), 0});
    client_.connect(acceptor.local_endpoint());
    acceptor.accept(server_);
    epoll_event event{.events = EPOLLIN | EPOLLET, .data = {}};
    EXPECT_EQ(epoll_ctl(epoll_, EPOLL_CTL_ADD, server_.native_handle(), &event), 0);
    resets_.Add(server_.native_handle());
  }
  ~MissedResetsTest() override { close(epoll_); }

  // Waits until the server's socket has the state `flag`. Then takes its event and reads one byte.
  void ReadOnce(int16_t flag) {
    pollfd state{.fd = server_.native_handle(), .events = flag, .revents = 0};
    ASSERT_EQ(poll(&state, 1, kDeadlineMs), 1);
    ASSERT_TRUE(TakeEvent(kDeadlineMs));
    std::array<char, 16> data{};
    ASSERT_EQ(server_.read_some(asio::buffer(data)), 1U);
  }

  bool TakeEvent(int wait_ms = 0) const {
    epoll_event event{};
    return epoll_wait(epoll_, &event, 1, wait_ms) == 1;
  }

  asio::io_context context_;
  asio::ip::tcp::socket client_{context_};
  asio::ip::tcp::socket server_{context_};
  const int epoll_ = epoll_create1(EPOLL_CLOEXEC);
  MissedResets resets_;
};

TEST_F(MissedResetsTest, SignalsAResetAgainUntilTheSocketIsRemoved) {
  asio::write(client_, asio::buffer("x", 1));
  client_.set_option(asio::socket_base::linger(true, 0));
  client_.close();
  ReadOnce(POLLHUP);
  // The kernel may signal the reset more than once while it handles it.
  TakeEvent();
  resets_.SignalAgain();
  EXPECT_TRUE(TakeEvent());
  resets_.Remove(server_.native_handle());
  resets_.SignalAgain();
  EXPECT_FALSE(TakeEvent());
}

TEST_F(MissedResetsTest, LeavesAnOpenConnectionAlone) {
  asio::write(client_, asio::buffer("x", 1));
  ReadOnce(POLLIN);
  resets_.SignalAgain();
  EXPECT_FALSE(TakeEvent());
  asio::write(client_, asio::buffer("y", 1));
  ReadOnce(POLLIN);
}

}  // namespace
}  // namespace pando::transport
