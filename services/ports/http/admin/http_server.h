// HttpServer: the port for whatever monitors this server.
//
//   GET /healthz      200 while the process should be left running, otherwise 503 with the reason
//   GET /readyz       200 while clients should be sent here, otherwise 503 with the reason
//   GET /metrics      Prometheus' text format
//   GET /diagnostics  JSON for `pando doctor`, if Options::diagnostics is set
//   GET /commands     what ZooKeeper's AdminServer answers, if Options::commands is set
//   GET /             a list of these
//   ?verbose          every check of the first two, not only the failing ones
//
// HEAD and OPTIONS get the status of GET, except that OPTIONS / gets that of /readyz.
//
// One thread and one request per connection. Probes must be answered even when the core hangs or
// somebody misuses the port, so the first three are answered from Metrics alone, without waiting
// for another thread, and every connection has a deadline that no client can extend. When there are
// `connections_max` of them, the oldest makes room for the next.
#ifndef PANDO_ADMIN_HTTP_SERVER_H_
#define PANDO_ADMIN_HTTP_SERVER_H_

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "admin/metrics.h"
#include "base/status.h"
#include "base/time.h"
#include "net/refusals.h"
#include "net/responder.h"
#include "tls/material.h"

namespace pando::admin {

inline constexpr size_t kHttpConnectionsMax = 64;
// Request line and headers. A body is ignored.
inline constexpr size_t kHttpHeadBytesMax = size_t{8} << 10;
// From the connection until the whole request has arrived, and until the response has been read.
inline constexpr std::chrono::seconds kHttpRequestTime{2};
inline constexpr std::chrono::seconds kHttpResponseTime{10};

struct HttpResponse {
  int status = 200;
  std::string type;
  std::string body;
};

class HttpServer {
 public:
  using Reply = std::function<void(HttpResponse)>;
  struct Options {
    std::string listen_address;         // HOST:PORT; port 0: any free one
    const Metrics* metrics = nullptr;   // outlives the server
    net::Refusals* refusals = nullptr;  // outlives the server
    size_t connections_max = kHttpConnectionsMax;
    std::function<base::Instant()> now;
    // The certificate to present, read at each connection. With a CA, clients must present a
    // certificate that it issued. Null: plaintext.
    std::function<std::shared_ptr<const tls::Material>()> tls;
    bool tls_is_optional = false;  // with `tls`, the port also takes plaintext
    // GET /commands/`name`, and /commands with "". Must not block. `reply` is called at most
    // once, from any thread, while the server exists. Null: 404.
    std::function<void(const std::string& name, Reply reply)> commands;
    // The body of GET /diagnostics. Must not wait for another thread. Null: 404.
    std::function<std::string()> diagnostics = nullptr;
    // Every path but /commands is 404, as on ZooKeeper's AdminServer.
    bool only_commands = false;
  };

  // Serves on a thread of its own. UNAVAILABLE names the address and the reason.
  static absl::StatusOr<std::unique_ptr<HttpServer>> Start(Options options);

  int port() const { return responder_->port(); }

 private:
  explicit HttpServer(Options options) : options_(std::move(options)) {}
  bool Answer(std::string_view input, const net::Responder::Reply& reply) const;

  const Options options_;
  std::unique_ptr<net::Responder> responder_;  // last, because its thread uses the options
};

}  // namespace pando::admin

#endif  // PANDO_ADMIN_HTTP_SERVER_H_
