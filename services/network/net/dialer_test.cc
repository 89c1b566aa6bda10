#include "net/dialer.h"

#include <dlfcn.h>
#include <gtest/gtest.h>
#include <netdb.h>

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/mutex.h"

namespace pando::net {
namespace {

// Holds up the lookups of held.test.
class NameServer {
 public:
  void SetAnswering(bool answering) {
    const base::MutexLock lock(&mutex_);
    answering_ = answering;
    changed_.NotifyAll();
  }
  void AwaitAnswer() {
    const base::MutexLock lock(&mutex_);
    while (!answering_) changed_.Wait(&mutex_);
  }

 private:
  base::Mutex mutex_;
  base::CondVar changed_;
  bool answering_ PANDO_GUARDED_BY(mutex_) = true;
};

// Never destroyed: lookups may outlive the tests.
NameServer& name_server = *new NameServer();

}  // namespace
}  // namespace pando::net

// held.test is 127.0.0.1, both.test is 127.0.0.2 and 127.0.0.1, and unknown.test does not exist.
extern "C" int getaddrinfo(const char* name, const char* port, const addrinfo* hints,
                           addrinfo** found) {
  static const auto real =
      reinterpret_cast<decltype(&getaddrinfo)>(dlsym(RTLD_NEXT, "getaddrinfo"));
  const std::string_view asked = name == nullptr ? "" : name;
  if (asked == "unknown.test") return EAI_NONAME;
  if (asked == "held.test") {
    pando::net::name_server.AwaitAnswer();
    return real("127.0.0.1", port, hints, found);
  }
  if (asked != "both.test") return real(name, port, hints, found);
  if (const int error = real("127.0.0.2", port, hints, found)) return error;
  return real("127.0.0.1", port, hints, &(*found)->ai_next);
}

namespace pando::net {
namespace {

using asio::ip::tcp;

class DialerTest : public testing::Test {
 protected:
  ~DialerTest() override { name_server.SetAnswering(true); }

  std::string At(std::string_view host) const {
    return absl::StrCat(std::string(host), ":", port_);
  }
  tcp::endpoint Second() const { return {asio::ip::make_address("127.0.0.2"), port_}; }

  void Start(Dialer::Options options) {
    error_.reset();
    dialer_.Dial(std::move(options), [this](const DialError& error, tcp::socket socket) {
      error_ = error;
      socket_ = std::move(socket);
    });
    EXPECT_FALSE(error_) << "called from within Dial";
  }
  // Returns the address that was reached, or the error's text.
  std::string Result() {
    context_.restart();
    while (!error_) context_.run_one();
    EXPECT_EQ(socket_.is_open(), !*error_);
    return *error_ ? error_->text : socket_.remote_endpoint().address().to_string();
  }
  std::string Dial(Dialer::Options options) {
    Start(std::move(options));
    return Result();
  }
  // Listens at Second() with a full backlog, so that attempts to connect get no response.
  void SwallowConnections() {
    full_.open(tcp::v4());
    full_.bind(Second());
    full_.listen(0);
    filling_.connect(Second());
    full_.wait(tcp::acceptor::wait_read);
  }

  asio::io_context context_;
  tcp::acceptor acceptor_{context_, {asio::ip::address_v4::loopback(), 0}};
  const uint16_t port_ = acceptor_.local_endpoint().port();
  tcp::acceptor full_{context_};
  tcp::socket filling_{context_};
  Dialer dialer_{&context_};
  std::optional<DialError> error_;
  tcp::socket socket_{context_};
};

TEST_F(DialerTest, GivesSocketThatNeitherBlocksNorDelays) {
  EXPECT_EQ(Dial({.address = At("127.0.0.1")}), "127.0.0.1");
  EXPECT_TRUE(socket_.non_blocking());
  tcp::no_delay no_delay;
  socket_.get_option(no_delay);
  EXPECT_TRUE(no_delay.value());
}

TEST_F(DialerTest, SaysWhyThereIsNoConnection) {
  EXPECT_EQ(Dial({.address = At("[]")}), "the address has no host");
  EXPECT_EQ(Dial({.address = "127.0.0.1:65536"}), "the address has no valid port");
  EXPECT_EQ(Dial({.address = "127.0.0.1"}), "the address has no valid port");
  EXPECT_EQ(Dial({.address = At("127.0.0.2")}), "Connection refused");
  EXPECT_FALSE(error_->in_lookup);
  EXPECT_TRUE(Dial({.address = At("unknown.test")}).starts_with("unknown.test: cannot resolve"));
  EXPECT_TRUE(error_->in_lookup);
}

TEST_F(DialerTest, TriesAddressesInTheGivenOrder) {
  EXPECT_EQ(Dial({.address = At("both.test")}), "127.0.0.1");
  const tcp::acceptor second(context_, Second());
  EXPECT_EQ(Dial({.address = At("both.test")}), "127.0.0.2");
  const auto reversed = [](Endpoints all) { return Endpoints(all.rbegin(), all.rend()); };
  EXPECT_EQ(Dial({.address = At("both.test"), .order = reversed}), "127.0.0.1");
}

TEST_F(DialerTest, ReportsRefusalRatherThanLaterTimeout) {
  SwallowConnections();
  const auto timeout = std::chrono::milliseconds(200);
  EXPECT_EQ(Dial({.address = At("127.0.0.2"), .connect_timeout = timeout}),
            "the attempt to connect timed out");
  const auto refusing_first = [this](const Endpoints&) {
    return Endpoints{{asio::ip::make_address("127.0.0.3"), port_}, Second()};
  };
  EXPECT_EQ(Dial({.address = At("both.test"), .connect_timeout = timeout, .order = refusing_first}),
            "Connection refused");
}

TEST_F(DialerTest, UsesFallbackIfLookupFailsOrIsSlow) {
  const tcp::acceptor second(context_, Second());
  EXPECT_EQ(Dial({.address = At("unknown.test"), .fallback = Second()}), "127.0.0.2");
  name_server.SetAnswering(false);
  EXPECT_EQ(Dial({.address = At("held.test"), .fallback = Second(), .lookup_timeout = {}}),
            "127.0.0.2");
}

TEST_F(DialerTest, WaitsForLookupIfFallbackFails) {
  name_server.SetAnswering(false);
  Start({.address = At("held.test"), .fallback = Second(), .lookup_timeout = {}});
  context_.run_one();  // the timer
  context_.run_one();  // the refusal
  EXPECT_TRUE(dialer_.resolving());
  name_server.SetAnswering(true);
  EXPECT_EQ(Result(), "127.0.0.1");
  EXPECT_FALSE(dialer_.resolving());
}

TEST_F(DialerTest, CancelledAttemptIsNotReported) {
  for (const char* host : {"127.0.0.1", "both.test", "[]"}) {
    Start({.address = At(host)});
    dialer_.Cancel();
    context_.restart();
    context_.run();
    EXPECT_FALSE(error_) << host;
  }
}

TEST_F(DialerTest, ContextEndsWithoutWaitingForLookup) {
  name_server.SetAnswering(false);
  const auto held_by_caller = std::make_shared<int>();
  {
    asio::io_context context;
    LookUp(context, {"held.test", "1"},
           [held_by_caller](const asio::error_code&, const Endpoints&) { ADD_FAILURE(); });
    EXPECT_EQ(held_by_caller.use_count(), 2);
  }
  EXPECT_EQ(held_by_caller.use_count(), 1);
}

}  // namespace
}  // namespace pando::net
