#include "admin/http_server.h"

#include <arpa/inet.h>
#include <netinet/in.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "admin/health.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace pando::admin {
namespace {

using std::chrono::seconds;
using testing::EndsWith;
using testing::HasSubstr;
using testing::StartsWith;

class HttpServerTest : public testing::Test {
 protected:
  HttpServerTest() : metrics_("1", {"Get"}), refusals_("http", [this] { return now_.load(); }) {
    metrics_.RecordTurn(now_);
    Restart(nullptr);
  }

  using Commands = std::function<void(const std::string&, HttpServer::Reply)>;
  absl::StatusOr<std::unique_ptr<HttpServer>> Start(const std::string& address, Commands commands) {
    return HttpServer::Start({.listen_address = address,
                              .metrics = &metrics_,
                              .refusals = &refusals_,
                              .now = [this] { return now_.load(); },
                              .tls = nullptr,
                              .commands = std::move(commands)});
  }
  void Restart(Commands commands) {
    server_.reset();
    server_ = *Start("127.0.0.1:0", std::move(commands));
  }

  int Connect() {
    const int connection = socket(AF_INET, SOCK_STREAM, 0);
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<uint16_t>(server_->port()));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(connect(connection, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
    return connection;
  }

  // Returns the whole response: status line, headers and body.
  std::string Ask(const std::string& request) {
    const int connection = Connect();
    EXPECT_EQ(send(connection, request.data(), request.size(), MSG_NOSIGNAL),
              static_cast<ssize_t>(request.size()));
    std::string answer;
    char bytes[4096];
    ssize_t size = 0;
    while ((size = recv(connection, bytes, sizeof bytes, 0)) > 0) {
      answer.append(bytes, static_cast<size_t>(size));
    }
    close(connection);
    return answer;
  }
  std::string Get(const std::string& path) { return Ask("GET " + path + " HTTP/1.1\r\n\r\n"); }

  std::atomic<base::Instant> now_{base::Instant{seconds(100)}};
  Metrics metrics_;
  net::Refusals refusals_;
  std::unique_ptr<HttpServer> server_;
};

TEST_F(HttpServerTest, IsAliveUntilTheCoreStalls) {
  EXPECT_THAT(Get("/healthz"), StartsWith("HTTP/1.1 200"));
  now_ = now_.load() + kCoreStallMax;
  EXPECT_THAT(Get("/healthz"), StartsWith("HTTP/1.1 200"));
  now_ = now_.load() + base::Duration(1);
  const std::string stalled = Get("/healthz");
  EXPECT_THAT(stalled, StartsWith("HTTP/1.1 503"));
  EXPECT_THAT(stalled, HasSubstr("FAIL core: the core loop last ran 10000 ms ago"));
  metrics_.RecordTurn(now_);
  EXPECT_THAT(Get("/healthz"), StartsWith("HTTP/1.1 200"));
}

TEST_F(HttpServerTest, CanCountAStartButNoStallAsAlive) {
  metrics_.RecordTurn({});
  now_ = now_.load() + 2 * kCoreStallMax;
  EXPECT_THAT(Get("/healthz"), StartsWith("HTTP/1.1 503"));
  EXPECT_THAT(Get("/healthz?allow-starting"), StartsWith("HTTP/1.1 200"));
  metrics_.RecordTurn(now_);
  now_ = now_.load() + 2 * kCoreStallMax;
  EXPECT_THAT(Get("/healthz?allow-starting"), StartsWith("HTTP/1.1 503"));
}

TEST_F(HttpServerTest, IsReadyWhileTheServerServes) {
  EXPECT_THAT(Get("/readyz"), HasSubstr("FAIL serving: the server is starting"));
  const model::Revision seven(7);
  metrics_.status().Publish({.not_serving = "it catches up", .known_committed = seven});
  std::string answer = Get("/readyz");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 503"));
  EXPECT_THAT(answer, HasSubstr("FAIL leader: no leader is known"));
  EXPECT_THAT(answer, HasSubstr("FAIL applied: revision 0; up to date from 7 on"));

  metrics_.status().Publish({.known_committed = seven});
  EXPECT_THAT(Get("/readyz"), StartsWith("HTTP/1.1 200")) << "also during an election";
  metrics_.status().Publish({.leader = model::ServerId(2), .applied = seven});
  EXPECT_THAT(Get("/readyz"), HasSubstr("\r\n\r\nok\n"));
  EXPECT_THAT(Get("/readyz?verbose"), HasSubstr("ok   leader: server 2\n"));

  metrics_.status().Publish({.not_serving = "the disk\nis full", .leader = model::ServerId(2)});
  answer = Get("/readyz");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 503"));
  EXPECT_THAT(answer, testing::EndsWith("\r\n\r\nFAIL serving: the disk\\nis full\n"));
}

TEST_F(HttpServerTest, MetricsAreInPrometheusTextFormat) {
  metrics_.status().Publish({.nodes = 42});
  const std::string answer = Get("/metrics");
  EXPECT_THAT(answer, StartsWith("HTTP/1.1 200"));
  EXPECT_THAT(answer, HasSubstr("Content-Type: text/plain; version=0.0.4"));
  EXPECT_THAT(answer, HasSubstr("\npando_tree_nodes 42\n"));
}

TEST_F(HttpServerTest, ForwardsCommandsToTheHandler) {
  EXPECT_THAT(Get("/commands/ruok"), StartsWith("HTTP/1.1 404"));
  Restart([](const std::string& name, const HttpServer::Reply& reply) {
    reply({name == "secret" ? 403 : 200, "application/json", "<" + name + ">"});
  });
  EXPECT_THAT(Get("/commands/ruok"), StartsWith("HTTP/1.1 200"));
  EXPECT_THAT(Get("/commands/ruok"), HasSubstr("Content-Type: application/json"));
  EXPECT_THAT(Get("/commands/ruok"), HasSubstr("\r\n\r\n<ruok>"));
  EXPECT_THAT(Get("/commands/secret"), StartsWith("HTTP/1.1 403"));
  EXPECT_THAT(Get("/commands"), HasSubstr("\r\n\r\n<>"));
  EXPECT_THAT(Get("/commands/"), HasSubstr("\r\n\r\n<>"));
  EXPECT_THAT(Get("/commands/a/b"), StartsWith("HTTP/1.1 404"));
}

TEST_F(HttpServerTest, PendingCommandsDoNotDelayProbes) {
  std::promise<HttpServer::Reply> asked;
  Restart(
      [&asked](const std::string&, HttpServer::Reply reply) { asked.set_value(std::move(reply)); });
  std::thread caller([this] { EXPECT_THAT(Get("/commands/slow"), HasSubstr("\r\n\r\nat last")); });
  const HttpServer::Reply reply = asked.get_future().get();
  EXPECT_THAT(Get("/healthz"), StartsWith("HTTP/1.1 200"));
  reply({200, "text/plain", "at last"});
  caller.join();
}

TEST_F(HttpServerTest, ListsItsEndpoints) {
  EXPECT_THAT(Get("/"), HasSubstr("/readyz"));
  const std::string missing = Get("/nonsense");
  EXPECT_THAT(missing, StartsWith("HTTP/1.1 404"));
  EXPECT_THAT(missing, HasSubstr("/metrics"));
}

TEST_F(HttpServerTest, RejectsBadRequests) {
  for (const std::string& request :
       {std::string("nonsense\r\n\r\n"), std::string("GET / HTTP/9.9\r\n\r\n"),
        "GET /" + std::string(100'000, 'a') + " HTTP/1.1\r\n\r\n",
        std::string("POST / HTTP/1.1\r\nContent-Length: 5\r\n\r\nhello")}) {
    EXPECT_THAT(Ask(request), StartsWith("HTTP/1.1 4")) << request.substr(0, 40);
  }
  EXPECT_THAT(Get("/healthz"), StartsWith("HTTP/1.1 200"));
}

TEST_F(HttpServerTest, HeadResponseHasNoBody) {
  const std::string answer = Ask("HEAD /healthz HTTP/1.1\r\n\r\n");
  EXPECT_THAT(answer, HasSubstr("Content-Length: 3\r\n"));
  EXPECT_THAT(answer, EndsWith("\r\n\r\n"));
}

TEST_F(HttpServerTest, UnfinishedRequestsDoNotBlockOthers) {
  std::vector<int> slow;
  for (size_t i = 0; i < 3 * kHttpConnectionsMax; ++i) {
    slow.push_back(Connect());
    EXPECT_EQ(send(slow.back(), "GET ", 4, MSG_NOSIGNAL), 4);
  }
  EXPECT_THAT(Get("/healthz"), StartsWith("HTTP/1.1 200"));
  EXPECT_EQ(refusals_.count(net::Refusals::Reason::kCrowded), 2 * kHttpConnectionsMax + 1);
  // The oldest connections have been closed.
  char byte = 0;
  EXPECT_LE(recv(slow.front(), &byte, 1, 0), 0);
  for (const int connection : slow) close(connection);
}

TEST_F(HttpServerTest, TrickledRequestTimesOut) {
  const int connection = Connect();
  const auto began = std::chrono::steady_clock::now();
  // Sends single bytes until the server closes the connection.
  pollfd closed{connection, POLLIN, 0};
  while (poll(&closed, 1, 100) == 0) send(connection, "a", 1, MSG_NOSIGNAL);
  const auto took = std::chrono::steady_clock::now() - began;
  EXPECT_GE(took, kHttpRequestTime - std::chrono::milliseconds(10));
  // `scripts/bench unit-bounds` sets this, because it has the machine to itself.
  if (std::getenv("TIME_BOUNDS") != nullptr) {
    EXPECT_LT(took, kHttpResponseTime);
  }
  EXPECT_EQ(refusals_.count(net::Refusals::Reason::kSilent), 1U);
  close(connection);
}

TEST_F(HttpServerTest, WildcardAddressServesIpv4AndIpv6) {
  server_ = *Start("0.0.0.0:0", nullptr);
  EXPECT_THAT(Get("/healthz"), StartsWith("HTTP/1.1 200"));
  sockaddr_in6 address{};
  address.sin6_family = AF_INET6;
  address.sin6_port = htons(static_cast<uint16_t>(server_->port()));
  address.sin6_addr = in6addr_loopback;
  const int connection = socket(AF_INET6, SOCK_STREAM, 0);
  EXPECT_EQ(connect(connection, reinterpret_cast<sockaddr*>(&address), sizeof address), 0);
  close(connection);
}

TEST_F(HttpServerTest, ReportsAddressInUse) {
  const std::string taken = "127.0.0.1:" + std::to_string(server_->port());
  const auto second = Start(taken, nullptr);
  ASSERT_FALSE(second.ok());
  EXPECT_EQ(second.status().code(), absl::StatusCode::kUnavailable);
  EXPECT_THAT(std::string(second.status().message()), HasSubstr(taken));
}

}  // namespace
}  // namespace pando::admin
