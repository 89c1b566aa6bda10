// Calls to addresses without a server, or with a server that is not a peer. grpc_peers_test.cc has
// calls to peers.
#include "peer/outgoing_call.h"

#include <dlfcn.h>
#include <gtest/gtest.h>
#include <netdb.h>
#include <poll.h>

#include <array>
#include <atomic>
#include <chrono>
#include <future>
#include <list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

#include "absl/strings/str_cat.h"
#include "peer/testing/server.h"
#include "protocol/wire.h"
#include "rpc/server.h"

// How often once.test was asked for.
std::atomic<int> once_test_lookups = 0;
// Lookups of held.test count themselves here, and wait until this is set to 0.
std::atomic<size_t> held_test_lookups = 0;

// Replaces name resolution for the names slow.test, two.test, partly.test and once.test, which can
// be resolved only once.
extern "C" int getaddrinfo(const char* name, const char* port, const addrinfo* hints,
                           addrinfo** found) {
  static const auto real =
      reinterpret_cast<decltype(&getaddrinfo)>(dlsym(RTLD_NEXT, "getaddrinfo"));
  const std::string_view asked = name == nullptr ? "" : name;
  if (asked == "slow.test") {
    std::promise<void>().get_future().wait_for(std::chrono::milliseconds(300));
    return real("127.0.0.1", port, hints, found);
  }
  if (asked == "held.test") {
    for (size_t held = ++held_test_lookups; held > 0; held = held_test_lookups)
      held_test_lookups.wait(held);
    return real("127.0.0.1", port, hints, found);
  }
  if (asked == "once.test") {
    return once_test_lookups++ == 0 ? real("127.0.0.1", port, hints, found) : EAI_AGAIN;
  }
  if (asked != "two.test" && asked != "partly.test") return real(name, port, hints, found);
  const int error = real(asked == "two.test" ? "127.0.0.2" : "192.0.2.1", port, hints, found);
  if (error != 0) return error;
  addrinfo* last = *found;
  while (last->ai_next != nullptr) last = last->ai_next;
  return real("127.0.0.1", port, hints, &last->ai_next);
}

namespace pando::peer {
namespace {

using asio::ip::tcp;

PeerAddresses LastKnown(const tcp::endpoint& endpoint) {
  PeerAddresses known;
  known.OnAnswered(endpoint);
  return known;
}

class OutgoingCallTest : public testing::Test {
 protected:
  std::shared_ptr<OutgoingCall> Make(const std::string& address) {
    return std::make_shared<OutgoingCall>(
        context_, OutgoingCall::Options{.address = address,
                                        .method = "/p.S/M",
                                        .tls = nullptr,
                                        .connect_timeout = std::chrono::milliseconds(100),
                                        .ping_interval = std::chrono::milliseconds(100)});
  }
  // Listens on a free port of this machine.
  tcp::acceptor Listen() { return {*context_, tcp::endpoint(asio::ip::address_v4::loopback(), 0)}; }
  static std::string AddressOf(const tcp::acceptor& acceptor) {
    return absl::StrCat("127.0.0.1:", acceptor.local_endpoint().port());
  }
  // Starts the call, and returns the status with which it ends.
  absl::Status RunCall(const std::shared_ptr<OutgoingCall>& call) {
    std::optional<absl::Status> end;
    call->Start({.on_end = [&](const absl::Status& status) { end = status; }}, "first");
    context_->restart();
    while (!end) context_->run_one();
    EXPECT_FALSE(call->Send("more"));
    EXPECT_EQ(call->unsent_bytes(), 0u);
    return *end;
  }

  const std::shared_ptr<asio::io_context> context_ = std::make_shared<asio::io_context>();
};

TEST_F(OutgoingCallTest, ReportsRefusedConnection) {
  EXPECT_EQ(RunCall(Make("127.0.0.1:1")).message(), "Connection refused");
  EXPECT_EQ(RunCall(Make("[::1]:1")).code(), absl::StatusCode::kUnavailable);
}

TEST_F(OutgoingCallTest, ReportsUnusableAddresses) {
  const absl::Status end = RunCall(Make("nobody.invalid:7401"));
  EXPECT_EQ(std::string(end.message()).find("nobody.invalid: "), 0u) << end;
  EXPECT_EQ(RunCall(Make("no address")).code(), absl::StatusCode::kUnavailable);
  EXPECT_EQ(RunCall(Make("[]:7401")).message(), "the address has no host");
  EXPECT_EQ(RunCall(Make("127.0.0.1:65537")).message(), "the address has no valid port");
}

TEST_F(OutgoingCallTest, ResolvesHostNames) {
  tcp::acceptor acceptor = Listen();
  const auto call = Make(absl::StrCat("localhost:", acceptor.local_endpoint().port()));
  acceptor.async_accept([&](const asio::error_code& error, tcp::socket) {
    EXPECT_FALSE(error);
    call->Cancel();
  });
  EXPECT_EQ(RunCall(call).code(), absl::StatusCode::kCancelled);
}

TEST_F(OutgoingCallTest, ConnectTimeoutExcludesNameResolution) {
  const tcp::acceptor acceptor = Listen();
  const auto call = Make(absl::StrCat("slow.test:", acceptor.local_endpoint().port()));
  EXPECT_EQ(RunCall(call).message(), "the peer does not answer");
}

TEST_F(OutgoingCallTest, SlowLookupFallsBackToLastKnownAddress) {
  tcp::acceptor acceptor = Listen();
  const auto call = std::make_shared<OutgoingCall>(
      context_, OutgoingCall::Options{.address = "slow.test:1",
                                      .known = LastKnown(acceptor.local_endpoint()),
                                      .lookup_timeout = std::chrono::milliseconds(1),
                                      .method = "/p.S/M",
                                      .tls = nullptr});
  acceptor.async_accept([&](const asio::error_code& error, tcp::socket) {
    EXPECT_FALSE(error);
    call->Cancel();
  });
  EXPECT_EQ(RunCall(call).code(), absl::StatusCode::kCancelled);
}

// A peer that has moved is found once its name is resolved.
TEST_F(OutgoingCallTest, UsesLookupIfLastKnownAddressFails) {
  tcp::acceptor acceptor = Listen();
  const auto call = std::make_shared<OutgoingCall>(
      context_,
      OutgoingCall::Options{.address = absl::StrCat("slow.test:", acceptor.local_endpoint().port()),
                            .known = LastKnown({asio::ip::address_v4::loopback(), 1}),
                            .lookup_timeout = std::chrono::milliseconds(1),
                            .method = "/p.S/M",
                            .tls = nullptr});
  acceptor.async_accept([&](const asio::error_code& error, tcp::socket) {
    EXPECT_FALSE(error);
    call->Cancel();
  });
  EXPECT_EQ(RunCall(call).code(), absl::StatusCode::kCancelled);
}

TEST(Link, ReconnectsWhileNameResolutionFails) {
  Server a(1);
  auto b = std::make_unique<Server>(2);
  const int port = b->port();
  a.Call({{model::ServerId(2), absl::StrCat("once.test:", port)}});
  a.Next<io::PeerReady>();
  b->Stop();
  b = std::make_unique<Server>(2, port);
  a.Next<io::PeerReady>();
  EXPECT_GT(once_test_lookups, 1);
}

// The first address of the name accepts connections, and never answers.
TEST(Link, FindsTheAddressThatAnswers) {
  Server a(1);
  Server b(2);
  asio::io_context context;
  const tcp::acceptor silent(
      context, {asio::ip::make_address("127.0.0.2"), static_cast<uint16_t>(b.port())});
  a.Call({{model::ServerId(2), absl::StrCat("two.test:", b.port())}});
  a.Next<io::PeerReady>();
}

TEST(PeerAddresses, TriesTheLastKnownFirstAndFailedOnesInTurn) {
  const auto at = [](uint16_t port) { return tcp::endpoint(tcp::v4(), port); };
  const std::vector<tcp::endpoint> all = {at(1), at(2), at(3)};
  PeerAddresses known = LastKnown(at(3));
  EXPECT_EQ(known.Order(all), std::vector({at(3), at(1), at(2)}));
  known.OnFailed(at(3));
  known.OnFailed(at(1));
  EXPECT_EQ(known.Order(all), std::vector({at(2), at(3), at(1)}));
  known.OnAnswered(at(1));
  EXPECT_EQ(known.Order(all), std::vector({at(1), at(2), at(3)}));
}

TEST_F(OutgoingCallTest, PortListensOnTheAddressesOfItsNameThatThisMachineHas) {
  const auto listener = net::Listener::Listen(
      context_.get(), {.address = "partly.test:0", .port = "test", .now = SteadyNow});
  EXPECT_TRUE(listener.ok()) << listener.status();
}

// Callers that say Hello are called back at the name that they give, so lookups are limited.
TEST_F(OutgoingCallTest, LimitsConcurrentLookups) {
  constexpr size_t kLookups = 64;
  size_t running = 0;
  // A call is refused, and tried again, while a lookup of an earlier test still counts.
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (held_test_lookups < kLookups && std::chrono::steady_clock::now() < deadline) {
    if (running < kLookups) {
      ++running;
      Make("held.test:1")->Start({.on_end = [&](const absl::Status&) { --running; }}, "first");
    }
    context_->restart();
    context_->run_for(std::chrono::milliseconds(1));
  }
  const absl::Status end = RunCall(Make("slow.test:1"));
  EXPECT_EQ(std::string(end.message()).find("slow.test: "), 0u) << end;
  EXPECT_EQ(running, kLookups);
  EXPECT_EQ(held_test_lookups.exchange(0), kLookups);
  held_test_lookups.notify_all();
  while (running > 0) context_->run_one();
  EXPECT_EQ(RunCall(Make("slow.test:1")).message(), "Connection refused");
}

TEST_F(OutgoingCallTest, TriesNextAddressAfterConnectTimeout) {
  const tcp::acceptor acceptor = Listen();
  const uint16_t port = acceptor.local_endpoint().port();
  // The backlog takes two connections that nobody accepts. Later attempts get no response.
  tcp::acceptor full(*context_);
  const tcp::endpoint nowhere(asio::ip::make_address("127.0.0.2"), port);
  full.open(tcp::v4());
  full.bind(nowhere);
  full.listen(0);
  std::list<tcp::socket> waiting;
  for (int i = 0; i < 4; ++i) {
    waiting.emplace_back(*context_).async_connect(nowhere, [](const asio::error_code&) {});
  }
  const auto call = Make(absl::StrCat("two.test:", port));
  EXPECT_EQ(RunCall(call).message(), "the peer does not answer");
}

TEST_F(OutgoingCallTest, FailsIfPeerDoesNotSpeakHttp2) {
  tcp::acceptor acceptor = Listen();
  std::optional<tcp::socket> accepted;
  acceptor.async_accept([&](const asio::error_code&, tcp::socket socket) {
    accepted.emplace(std::move(socket));
    asio::write(*accepted, asio::buffer(std::string("HTTP/1.1 400 Bad Request\r\n\r\n")));
  });
  const absl::Status end = RunCall(Make(AddressOf(acceptor)));
  EXPECT_EQ(end.code(), absl::StatusCode::kUnavailable) << end;
}

TEST_F(OutgoingCallTest, TimesOutIfPeerNeverResponds) {
  const tcp::acceptor acceptor = Listen();
  EXPECT_EQ(RunCall(Make(AddressOf(acceptor))).message(), "the peer does not answer");
}

// Accepts the next connection and speaks HTTP/2 on it, until it has given `answers_max` answers.
class FakePeer : private rpc::Server::Service {
 public:
  FakePeer(tcp::acceptor* acceptor, size_t answers_max, rpc::Metadata metadata = {})
      : answers_max_(answers_max), metadata_(std::move(metadata)) {
    acceptor->async_accept([this](const asio::error_code&, tcp::socket socket) {
      socket_.emplace(std::move(socket));
      Read();
    });
  }
  size_t answers() const { return answers_; }
  void Mute() { answers_max_ = 0; }

 private:
  void OnCall(rpc::CallId call, std::string_view) override {
    server_.SendInitialMetadata(call, metadata_);
  }
  void OnMessage(rpc::CallId, std::string_view) override {}
  void OnUnreadable(rpc::CallId, const absl::Status&) override {}
  void OnHalfClose(rpc::CallId) override {}
  void OnClose(rpc::CallId) override {}

  void Read() {
    socket_->async_read_some(asio::buffer(buffer_),
                             [this](const asio::error_code& error, size_t count) {
                               if (error || answers_ >= answers_max_) return;
                               EXPECT_TRUE(server_.Read({buffer_.data(), count}).ok());
                               std::string out;
                               server_.Write(&out);
                               asio::write(*socket_, asio::buffer(out));
                               ++answers_;
                               Read();
                             });
  }

  size_t answers_max_;
  const rpc::Metadata metadata_;
  std::optional<tcp::socket> socket_;
  std::array<char, 4096> buffer_;
  rpc::Server server_{this, {}};
  size_t answers_ = 0;
};

TEST_F(OutgoingCallTest, TimesOutIfPeerStopsResponding) {
  tcp::acceptor acceptor = Listen();
  const FakePeer peer(&acceptor, /*answers_max=*/8);
  EXPECT_EQ(RunCall(Make(AddressOf(acceptor))).message(), "the peer does not answer");
  EXPECT_EQ(peer.answers(), 8u);  // most of them to pings
}

// The call and its peer share this thread, so that a busy machine delays both alike.
class ShortPingTimeout : public OutgoingCallTest {
 protected:
  static constexpr std::chrono::milliseconds kTimeout{40};

  // Returns once the peer has sent its metadata.
  void Open(rpc::Metadata metadata) {
    metadata.emplace_back(protocol::kReadyMetadata, "1");
    peer_.emplace(&acceptor_, SIZE_MAX, std::move(metadata));
    call_->Start({.on_ready = [this] { ready_ = true; },
                  .on_end = [this](const absl::Status& status) { end_ = status; }},
                 "first");
    while (!ready_ && !end_) context_->run_one();
  }
  ~ShortPingTimeout() override {
    call_->Cancel();
    while (!end_) context_->run_one();
  }

  tcp::acceptor acceptor_ = Listen();
  std::optional<FakePeer> peer_;
  const std::shared_ptr<OutgoingCall> call_ = std::make_shared<OutgoingCall>(
      context_, OutgoingCall::Options{.address = AddressOf(acceptor_),
                                      .method = "/p.S/M",
                                      .tls = nullptr,
                                      .ping_interval = std::chrono::hours(1),
                                      .ping_timeout = kTimeout});
  bool ready_ = false;
  std::optional<absl::Status> end_;
};

TEST_F(ShortPingTimeout, EndsTheCallToASilentPeer) {
  Open({{protocol::kFragmentsMetadata, "1"}});
  peer_->Mute();
  EXPECT_TRUE(call_->Queue(std::string(100'000, 'x')));
  EXPECT_EQ(call_->unsent_bytes(), 100'000 - SendWindow::kBytesMin);
  EXPECT_EQ(call_->BulkRoom(), 0u);
  while (!end_) context_->run_one();
  EXPECT_EQ(end_->message(), "the peer does not answer");
}

TEST_F(ShortPingTimeout, DoesNotApplyToAnOlderPeer) {
  Open({});
  peer_->Mute();
  context_->run_for(5 * kTimeout);
  EXPECT_EQ(end_, std::nullopt);
}

// The queued data delays the pings, which must not count as silence. The peer and the call take
// turns, so the transfer advances between any two pings however busy the machine is.
TEST_F(OutgoingCallTest, SlowTransferDoesNotTimeOut) {
  tcp::acceptor acceptor = Listen();
  acceptor.set_option(tcp::acceptor::receive_buffer_size(64 << 10));
  tcp::socket socket(*context_);
  acceptor.async_accept(socket, [](const asio::error_code&) {});
  const auto call = Make(AddressOf(acceptor));
  EXPECT_TRUE(call->Send(std::string(64 << 20, 'x')));
  std::optional<absl::Status> end;
  call->Start({.on_end = [&](const absl::Status& status) { end = status; }}, "first");
  while (!socket.is_open()) context_->run_one();
  // Settings with the largest window for streams, and a window update of that size for the
  // connection.
  const std::string windows(
      "\0\0\x06\x04\0\0\0\0\0\0\x04\x7f\xff\xff\xff"
      "\0\0\x04\x08\0\0\0\0\0\x7f\xff\0\0",
      28);
  asio::write(socket, asio::buffer(windows));
  context_->poll();

  std::string some(64 << 10, '\0');
  pollfd readable{socket.native_handle(), POLLIN, 0};
  asio::error_code error;
  for (int turn = 0; turn < 12 && !end; ++turn) {
    // Each turn ends with a pause that is as long as the interval of the pings.
    while (!error && poll(&readable, 1, 100) == 1) socket.read_some(asio::buffer(some), error);
    context_->run_one();
  }
  EXPECT_EQ(end, std::nullopt);
  while (!end) context_->run_one();
  EXPECT_EQ(end->message(), "the peer does not answer");
}

// The core needs the same lock to send, so reading must not go on for as long as the peer sends.
TEST_F(OutgoingCallTest, ContinuousInputDoesNotBlockOtherHandlers) {
  tcp::acceptor acceptor = Listen();
  std::atomic<bool> enough = false;
  const auto patience = std::chrono::steady_clock::now() + std::chrono::minutes(2);
  std::thread peer([&] {
    tcp::socket socket = acceptor.accept();
    const std::string settings("\0\0\0\x04\0\0\0\0\0", 9);
    asio::error_code error;
    asio::write(socket, asio::buffer(settings), error);
    // Early hints: ":status: 103", and 500 headers of one byte each, which are slow to parse.
    std::string hints(
        "\0\x01\xf9\x01\x04\0\0\0\x01\x08\x03"
        "103",
        14);
    hints.append(500, '\x90');
    std::string frames;
    for (int i = 0; i < 100; ++i) frames += hints;
    while (!enough && !error && std::chrono::steady_clock::now() < patience) {
      asio::write(socket, asio::buffer(frames), error);
    }
  });
  const auto call = Make(AddressOf(acceptor));
  asio::steady_timer later(*context_, std::chrono::milliseconds(200));
  later.async_wait([&call](const asio::error_code&) { call->Cancel(); });
  EXPECT_EQ(RunCall(call).code(), absl::StatusCode::kCancelled);
  EXPECT_LT(std::chrono::steady_clock::now(), patience);
  enough = true;
  peer.join();
}

// Shutdown cancels the calls that exist, while the scan thread may be about to start one.
TEST_F(OutgoingCallTest, CanBeCancelledBeforeStart) {
  const auto call = Make("127.0.0.1:1");
  call->Cancel();
  EXPECT_EQ(RunCall(call).code(), absl::StatusCode::kCancelled);
}

}  // namespace
}  // namespace pando::peer
