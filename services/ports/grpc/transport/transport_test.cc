#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <fstream>
#include <sstream>
#include <string>

#include "gtest/gtest.h"
#include "transport/handshakes.h"
#include "transport/intermediates.h"
#include "transport/memory_file.h"
#include "transport/open_connections.h"

namespace pando::transport {
namespace {

std::string Read(const std::string& path) {
  std::stringstream text;
  text << std::ifstream(path).rdbuf();
  return text.str();
}

TEST(MemoryFile, ReplaceIsAtomicAndKeepsPath) {
  const auto file = MemoryFile::Create("first");
  ASSERT_TRUE(file.ok()) << file.status();
  const std::string path = (*file)->path();
  std::ifstream before(path);
  EXPECT_EQ(Read(path), "first");
  EXPECT_TRUE((*file)->Replace("2nd").ok());
  EXPECT_EQ((*file)->path(), path);
  EXPECT_EQ(Read(path), "2nd");
  // A reader that opened the file before Replace sees the old contents.
  std::stringstream still;
  still << before.rdbuf();
  EXPECT_EQ(still.str(), "first");
}

// A pair of connected sockets, closed by the destructor.
class Pair {
 public:
  Pair() { EXPECT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, fds_.data()), 0); }
  ~Pair() {
    for (const int fd : fds_) close(fd);
  }
  Pair(const Pair&) = delete;
  Pair& operator=(const Pair&) = delete;

  int first() const { return fds_[0]; }
  int second() const { return fds_[1]; }

 private:
  std::array<int, 2> fds_{};
};

TEST(Handshakes, FinishReturnsCallerOfSlot) {
  const Pair sockets;
  Handshakes handshakes(3);
  const size_t alice = handshakes.Begin(sockets.first(), "alice");
  const size_t bob = handshakes.Begin(sockets.second(), "bob");
  EXPECT_EQ(handshakes.Finish(bob), "bob");
  EXPECT_EQ(handshakes.Finish(alice), "alice");
}

TEST(Handshakes, ExcessHandshakesShareAnonymousSlot) {
  const Pair sockets;
  Handshakes handshakes(2);
  const size_t own = handshakes.Begin(sockets.first(), "alice");
  const size_t shared = handshakes.Begin(sockets.second(), "bob");
  EXPECT_EQ(handshakes.Begin(sockets.second(), "carol"), shared);
  EXPECT_LT(shared, handshakes.slots());
  EXPECT_EQ(handshakes.Finish(shared), "");
  EXPECT_EQ(handshakes.Finish(own), "alice");
  // A verified connection frees its slot.
  EXPECT_EQ(handshakes.Begin(sockets.first(), "dave"), own);
  EXPECT_EQ(handshakes.Finish(own), "dave");
}

TEST(Handshakes, ClosedConnectionFreesSlot) {
  Handshakes handshakes(2);
  const Pair stays;
  size_t own = 0;
  {
    const Pair gone;
    own = handshakes.Begin(gone.first(), "alice");
  }
  EXPECT_EQ(handshakes.Begin(stays.first(), "bob"), own);
  EXPECT_EQ(handshakes.Finish(own), "bob");
}

TEST(Handshakes, SingleSlotIsAnonymous) {
  const Pair sockets;
  Handshakes handshakes(1);
  EXPECT_EQ(handshakes.Begin(sockets.first(), "alice"), 0u);
  EXPECT_EQ(handshakes.Finish(0), "");
}

TEST(Intermediates, IgnoresDuplicatesAndClearsWhenFull) {
  Intermediates intermediates;
  for (size_t i = 0; i < Intermediates::kChainsMax; ++i) {
    intermediates.Add(std::string(1, static_cast<char>('0' + i)));
    intermediates.Add("0");
  }
  EXPECT_EQ(intermediates.All().size(), Intermediates::kChainsMax);
  intermediates.Add("new");
  EXPECT_EQ(intermediates.All(), "new");
}

TEST(OpenConnections, ForgetsClosedAndReusedDescriptors) {
  std::array<int, 2> first{};
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, first.data()), 0);
  const net::ConnectionLimit limit(2);
  net::Refusals refusals("client", [] { return base::Instant(); });
  OpenConnections open(limit, &refusals);
  open.Add(first[0], "10.0.0.1:1", limit.TryAcquire());
  open.Add(first[1], "10.0.0.1:2", limit.TryAcquire());
  open.Count();
  EXPECT_EQ(open.size(), 2u);
  close(first[1]);
  EXPECT_EQ(open.size(), 2u);
  EXPECT_FALSE(limit.TryAcquire());
  open.Count();
  EXPECT_EQ(open.size(), 1u);
  EXPECT_TRUE(limit.TryAcquire());
  std::array<int, 2> second{};
  ASSERT_EQ(socketpair(AF_UNIX, SOCK_STREAM, 0, second.data()), 0);
  ASSERT_EQ(dup2(second[0], first[0]), first[0]);
  open.Count();
  EXPECT_EQ(open.size(), 0u);
  for (const int fd : {first[0], second[0], second[1]}) close(fd);
}

bool HasEnded(int fd) {
  char byte = 0;
  return recv(fd, &byte, 1, MSG_DONTWAIT) == 0;
}

TEST(OpenConnections, ClosesTrialsThatAreDisplacedOrExpire) {
  const std::array<Pair, 3> sockets;
  net::Refusals refusals("client", [] { return base::Instant(); });
  OpenConnections open(net::ConnectionLimit(0, {.reserve = 1, .trials = 1}), &refusals);
  const base::Instant start;
  EXPECT_FALSE(open.checks_calls());
  EXPECT_EQ(open.AddOnTrial(sockets[0].first(), "[fe80::1%eth0]:1", start), net::Trials::kGrace);
  EXPECT_TRUE(open.Admit("[fe80::1%25eth0]:1", /*administrator=*/true, {}).ok());
  EXPECT_FALSE(open.checks_calls());

  open.AddOnTrial(sockets[1].first(), "10.0.0.1:2", start);
  open.AddOnTrial(sockets[2].first(), "10.0.0.1:3", start);
  EXPECT_TRUE(HasEnded(sockets[1].second()));
  EXPECT_FALSE(open.Admit("10.0.0.1:2", /*administrator=*/false, {}).ok());
  EXPECT_FALSE(HasEnded(sockets[2].second()));
  open.Sweep(start + net::Trials::kTimeout);
  EXPECT_TRUE(HasEnded(sockets[2].second()));
  EXPECT_FALSE(HasEnded(sockets[0].second()));
}

TEST(OpenConnections, PortWithRoomBoundsDisplacedTrialsInsteadOfPausing) {
  const Pair second;
  net::Refusals refusals("client", [] { return base::Instant(); });
  OpenConnections open(net::ConnectionLimit(9, {.reserve = 1, .trials = 1}), &refusals);
  {
    const Pair first;
    EXPECT_EQ(open.AddOnTrial(first.first(), "10.0.0.1:1", base::Instant()), base::Duration(0));
    EXPECT_TRUE(open.TakesTrials());
    EXPECT_EQ(open.AddOnTrial(second.first(), "10.0.0.1:2", base::Instant()), base::Duration(0));
    open.Count();
    EXPECT_FALSE(open.TakesTrials());
  }
  open.Count();
  EXPECT_TRUE(open.TakesTrials());
}

TEST(OpenConnections, ProxyCountsForItsNewestIdentitiesAndOutlivesARefusal) {
  const Pair sockets;
  const net::ConnectionLimit limit(1, {.per_identity = 1});
  net::Refusals refusals("client", [] { return base::Instant(); });
  OpenConnections open(limit, &refusals);
  open.Add(sockets.first(), "10.0.0.1:1", limit.TryAcquire());
  const auto admits = [&](const std::string& id) {
    return open.Admit("10.0.0.1:1", /*administrator=*/false, {{id, id}}).ok();
  };
  for (size_t i = 0; i < OpenConnections::kIdentitiesMax; ++i)
    EXPECT_TRUE(admits(std::to_string(i)));
  EXPECT_FALSE(limit.TryAcquireIdentity("0"));
  EXPECT_TRUE(admits("one more"));
  const net::ConnectionLimit::Slot elsewhere = limit.TryAcquireIdentity("0");
  EXPECT_TRUE(elsewhere);

  EXPECT_FALSE(admits("0"));
  open.Sweep(base::Instant());
  EXPECT_FALSE(HasEnded(sockets.second()));
  EXPECT_TRUE(admits("1"));
}

}  // namespace
}  // namespace pando::transport
