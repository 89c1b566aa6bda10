#include "admin/http_server.h"

#include <pthread.h>

#include <algorithm>
#include <asio.hpp>
#include <cstdint>
#include <map>
#include <optional>
#include <string_view>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "admin/health.h"
#include "net/listener.h"
#include "net/socket.h"
#include "net/tls_socket.h"
#include "tls/server_context.h"

namespace pando::admin {
namespace {

using asio::ip::tcp;
using Refusal = net::Refusals::Reason;

constexpr char kPlain[] = "text/plain; charset=utf-8";
constexpr char kPrometheus[] = "text/plain; version=0.0.4; charset=utf-8";
constexpr char kIndex[] =
    "/healthz     liveness: 200 while the process runs normally; ?allow-starting: also while it "
    "starts\n"
    "/readyz      readiness: 200 while the server serves clients; ?verbose shows every check\n"
    "/metrics     metrics in the Prometheus text format\n"
    "/diagnostics clock, settings and resources in JSON, for `pando doctor`\n"
    "/commands    the commands of ZooKeeper's AdminServer\n";

const char* ReasonPhrase(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 400:
      return "Bad Request";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 405:
      return "Method Not Allowed";
    case 431:
      return "Request Header Fields Too Large";
    case 503:
      return "Service Unavailable";
    default:
      return "Other";
  }
}

struct Request {
  int error = 0;  // the status to refuse it with; 0: none
  bool head_only = false;
  std::string path;
  std::string query;  // with its question mark
};

// None: the end of the headers has not arrived yet.
std::optional<Request> Parse(std::string_view input) {
  const size_t end = input.find("\r\n\r\n");
  if (end > kHttpHeadBytesMax && input.size() > kHttpHeadBytesMax) return Request{.error = 431};
  if (end == std::string_view::npos) return std::nullopt;
  std::string_view line = input.substr(0, input.find("\r\n"));
  const size_t method_end = line.find(' ');
  const size_t target_end = line.rfind(' ');
  if (method_end >= target_end) return Request{.error = 400};
  const std::string_view method = line.substr(0, method_end);
  std::string_view target = line.substr(method_end + 1, target_end - method_end - 1);
  // HAProxy's default check, which must not find a server up that does not serve.
  if (method == "OPTIONS" && (target == "/" || target == "*")) target = "/readyz";
  if (!line.substr(target_end + 1).starts_with("HTTP/1.") || !target.starts_with('/')) {
    return Request{.error = 400};
  }
  if (method != "GET" && method != "HEAD" && method != "OPTIONS") return Request{.error = 405};
  const size_t path_end = std::min(target.find('?'), target.size());
  return Request{.head_only = method == "HEAD",
                 .path = std::string(target.substr(0, path_end)),
                 .query = std::string(target.substr(path_end))};
}

// NAME of /commands/NAME; "" of /commands.
std::optional<std::string> CommandOf(std::string_view path) {
  constexpr std::string_view kCommands = "/commands";
  if (!path.starts_with(kCommands)) return std::nullopt;
  path.remove_prefix(kCommands.size());
  if (!path.empty() && path.front() != '/') return std::nullopt;
  path.remove_prefix(path.empty() ? 0 : 1);
  if (path.find_first_not_of("abcdefghijklmnopqrstuvwxyz_") != path.npos) return std::nullopt;
  return std::string(path);
}

std::string Format(const HttpResponse& answer, bool head_only) {
  return absl::StrCat("HTTP/1.1 ", answer.status, " ", ReasonPhrase(answer.status),
                      "\r\nContent-Type: ", answer.type, "\r\nContent-Length: ", answer.body.size(),
                      "\r\nConnection: close\r\nAllow: GET, HEAD, OPTIONS\r\n\r\n",
                      head_only ? "" : answer.body.c_str());
}

}  // namespace

class HttpServer::Impl {
 public:
  explicit Impl(Options options)
      : options_(std::move(options)), tls_sockets_(options_.tls, tls::MakeServerContext) {}

  ~Impl() {
    context_.stop();
    if (thread_.joinable()) thread_.join();
  }

  absl::Status Start() {
    auto listener = net::Listener::Listen(&context_, {.address = options_.listen_address,
                                                      .port = options_.refusals->port(),
                                                      .now = options_.now});
    if (!listener.ok()) return listener.status();
    listener_ = *std::move(listener);
    listener_->Start([this](tcp::socket socket) { Accept(std::move(socket)); });
    thread_ = std::thread([this] {
      pthread_setname_np(pthread_self(), "pando-http");
      context_.run();
    });
    return absl::OkStatus();
  }

  int port() const { return listener_->port(); }

 private:
  struct Client {
    explicit Client(asio::io_context& context) : deadline(context) {}
    std::unique_ptr<net::Socket> socket;
    std::string caller;
    asio::steady_timer deadline;
    bool asked = false;  // the request is complete; further input is discarded
  };

  void Accept(tcp::socket accepted) {
    if (clients_.size() >= options_.connections_max) {
      const auto oldest = clients_.begin();
      options_.refusals->Record(Refusal::kCrowded, oldest->second.caller,
                                absl::StrCat("closed the oldest of ", clients_.size(),
                                             " HTTP connections to make room for a new one"));
      clients_.erase(oldest);
    }
    const uint64_t id = ++last_id_;
    Client& client = clients_.try_emplace(id, context_).first->second;
    client.caller = net::RemoteAddress(accepted);
    client.socket = options_.tls ? tls_sockets_.Make(std::move(accepted))
                                 : net::MakePlainSocket(std::move(accepted));
    EndAfter(kHttpRequestTime, id, &client);
    net::Socket::Events events;
    events.on_certificate = [](const X509*) {};
    events.on_refused = [this, id](Refusal reason, const std::string& why) {
      if (Client* refused = Find(id)) options_.refusals->Record(reason, refused->caller, why);
    };
    events.on_input = [this, id] { OnInput(id); };
    events.on_written = [this, id] {
      if (Client* answered = Find(id)) answered->socket->CloseWrite();
    };
    events.on_end = [this, id](const std::string&) { clients_.erase(id); };
    client.socket->Start(std::move(events));
  }

  Client* Find(uint64_t id) {
    const auto found = clients_.find(id);
    return found == clients_.end() ? nullptr : &found->second;
  }

  void EndAfter(base::Duration time, uint64_t id, Client* client) {
    client->deadline.expires_after(time);
    client->deadline.async_wait([this, id](const asio::error_code& error) {
      const Client* late = error ? nullptr : Find(id);
      // The deadline may have been extended while this was already due.
      if (late == nullptr || late->deadline.expiry() > asio::steady_timer::clock_type::now())
        return;
      if (!late->asked) {
        options_.refusals->Record(Refusal::kSilent, late->caller,
                                  "it sent no complete HTTP request within 2 s");
      }
      clients_.erase(id);
    });
  }

  void OnInput(uint64_t id) {
    Client* client = Find(id);
    if (client == nullptr) return;
    std::string* input = client->socket->input();
    if (!client->asked) {
      if (const std::optional<Request> request = Parse(*input)) {
        client->asked = true;
        EndAfter(kHttpResponseTime, id, client);
        Answer(id, *request);
      }
    }
    if (client->asked) input->clear();
    client->socket->Read();
  }

  void Answer(uint64_t id, const Request& request) {
    const auto reply = [this, id, head_only = request.head_only](const HttpResponse& answer) {
      std::string bytes = Format(answer, head_only);
      if (Client* client = Find(id)) client->socket->Write(&bytes);
    };
    const std::optional<std::string> command = CommandOf(request.path);
    if (!options_.commands || !command) return reply(MakeResponse(request));
    options_.commands(*command, [this, reply](HttpResponse answer) {
      asio::post(context_, [reply, answer = std::move(answer)] { reply(answer); });
    });
  }

  HttpResponse MakeResponse(const Request& request) const {
    if (options_.only_commands) {
      return {request.error != 0 ? request.error : 404, kPlain, "this port has only /commands\n"};
    }
    if (request.error != 0) return {request.error, kPlain, kIndex};
    if (request.path == "/") return {200, kPlain, kIndex};
    if (request.path == "/metrics") {
      return {200, kPrometheus, options_.metrics->Scrape(options_.now())};
    }
    if (request.path == "/diagnostics" && options_.diagnostics) {
      return {200, "application/json", options_.diagnostics()};
    }
    const bool alive = request.path == "/healthz";
    if (!alive && request.path != "/readyz") return {404, kPlain, kIndex};
    const Status status = options_.metrics->status().Read(options_.now());
    // A server that repairs itself starts again in its process, unknown to a startup probe.
    if (alive && status.starting && request.query == "?allow-starting")
      return {200, kPlain, "starting\n"};
    const std::vector<HealthCheck> checks = (alive ? CheckAlive : CheckReady)(status);
    return {AllOk(checks) ? 200 : 503, kPlain,
            FormatChecks(checks, request.query.starts_with("?verbose"))};
  }

  const Options options_;
  asio::io_context context_{1};
  net::TlsSockets tls_sockets_;
  std::unique_ptr<net::Listener> listener_;
  std::map<uint64_t, Client> clients_;  // the oldest first
  uint64_t last_id_ = 0;
  std::thread thread_;
};

HttpServer::HttpServer(std::unique_ptr<Impl> impl) : impl_(std::move(impl)) {}
HttpServer::~HttpServer() = default;

absl::StatusOr<std::unique_ptr<HttpServer>> HttpServer::Start(Options options) {
  auto impl = std::make_unique<Impl>(std::move(options));
  PANDO_RETURN_IF_ERROR(impl->Start());
  return std::unique_ptr<HttpServer>(new HttpServer(std::move(impl)));
}

int HttpServer::port() const { return impl_->port(); }

}  // namespace pando::admin
