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
    handshakes.Forget(gone.first());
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

bool HasEnded(int fd) {
  char byte = 0;
  return recv(fd, &byte, 1, MSG_DONTWAIT) == 0;
}

TEST(OpenConnections, ClosesProvisionalConnectionsThatAreDisplacedOrExpire) {
  const std::array<Pair, 3> sockets;
  net::Refusals refusals("client", [] { return base::Instant(); });
  OpenConnections open(frontend::ConnectionLimit(0, {.reserve = 1, .provisional = 1}), &refusals);
  const base::Instant start;
  EXPECT_FALSE(open.checks_calls());
  EXPECT_EQ(open.Add(sockets[0].first(), "[fe80::1%eth0]:1", start).pause, frontend::Gate::kGrace);
  EXPECT_TRUE(open.Admit("[fe80::1%25eth0]:1", /*exempt=*/true, {}).ok());
  EXPECT_FALSE(open.checks_calls());

  open.Add(sockets[1].first(), "10.0.0.1:2", start);
  open.Add(sockets[2].first(), "10.0.0.1:3", start);
  EXPECT_TRUE(HasEnded(sockets[1].second()));
  EXPECT_FALSE(open.Admit("10.0.0.1:2", /*exempt=*/false, {}).ok());
  EXPECT_FALSE(HasEnded(sockets[2].second()));
  open.Sweep(start + frontend::Gate::kTimeout);
  EXPECT_TRUE(HasEnded(sockets[2].second()));
  EXPECT_FALSE(HasEnded(sockets[0].second()));
}

TEST(OpenConnections, PortThatIsNotFullBoundsDisplacedConnectionsInsteadOfPausing) {
  const Pair sockets;
  net::Refusals refusals("client", [] { return base::Instant(); });
  OpenConnections open(
      frontend::ConnectionLimit(9, {.per_address = 1, .reserve = 1, .provisional = 1}), &refusals);
  const auto reaches_grpc = [&] {
    const OpenConnections::Added added = open.Add(sockets.first(), "10.0.0.1:1", base::Instant());
    EXPECT_EQ(added.pause, base::Duration(0));
    return open.OnFirstByte(added.id);
  };
  for (int i = 0; i < 3; ++i) EXPECT_TRUE(reaches_grpc());
  EXPECT_FALSE(reaches_grpc());
  open.Remove(OpenConnections::Id(2));
  open.Remove(OpenConnections::Id(3));
  EXPECT_TRUE(reaches_grpc());
}

TEST(OpenConnections, ProxyOutlivesTheRefusalOfOneIdentity) {
  const Pair sockets;
  const frontend::ConnectionLimit limit(1, {.per_identity = 1});
  net::Refusals refusals("client", [] { return base::Instant(); });
  OpenConnections open(limit, &refusals);
  open.Add(sockets.first(), "10.0.0.1:1", base::Instant());
  const auto admits = [&](const std::string& user) {
    return open.Admit("10.0.0.1:1", /*exempt=*/false, {{"sasl", user}}).ok();
  };
  const frontend::ConnectionLimit::Slot elsewhere = limit.TryAcquireIdentity("sasl:bob");
  EXPECT_TRUE(admits("ann"));
  EXPECT_FALSE(admits("bob"));
  open.Sweep(base::Instant());
  EXPECT_FALSE(HasEnded(sockets.second()));
  EXPECT_TRUE(admits("ann"));
}

}  // namespace
}  // namespace pando::transport
