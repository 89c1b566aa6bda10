#include "cli/console/console.h"

#include <atomic>
#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/host_port.h"
#include "base/quantity.h"
#include "cli/console/browser_guard.h"
#include "cli/console/http_server.h"
#include "cli/console/page_files.h"
#include "cli/console/routes.h"
#include "cli/console/user_guard.h"

namespace pando::cli {
namespace console {
namespace {

constexpr std::pair<std::string_view, const char*> kMediaTypes[] = {
    {".css", "text/css; charset=utf-8"},
    {".html", "text/html; charset=utf-8"},
    {".js", "text/javascript; charset=utf-8"},
    {".json", "application/json"},
    {".svg", "image/svg+xml"},
};

// Returns what needs no server and no credentials.
std::optional<Response> FixedResponse(const std::string& path) {
  if (path == "/healthz") return Response{200, {{"Content-Type", "text/plain"}}, "ok\n"};
  const std::string name = path == "/"                  ? "index.html"
                           : path == "/v1/openapi.json" ? "openapi.json"
                                                        : path.substr(1);
  for (const PageFile& file : PageFiles()) {
    if (file.name != name) continue;
    for (const auto& [suffix, type] : kMediaTypes) {
      if (name.ends_with(suffix)) {
        return Response{200, {{"Content-Type", type}}, std::string(file.contents)};
      }
    }
  }
  return std::nullopt;
}

class WebConsole final : public Console {
 public:
  explicit WebConsole(ConsoleOptions options)
      : options_(std::move(options)), shared_{Backend(options_), options_.read_only} {
    options_.hosts.push_back(base::SplitHostPort(options_.listen).host);
  }

  absl::Status Listen() {
    auto server =
        HttpServer::Start({.address = options_.listen,
                           .https = options_.https,
                           .client_timeout = options_.client_timeout,
                           .handle = [this](const Request& request) { return Handle(request); }});
    if (!server.ok()) return server.status();
    server_ = *std::move(server);
    port_ = static_cast<uint16_t>(server_->port());
    port_.notify_all();
    return absl::OkStatus();
  }

  std::string url() const override {
    return absl::StrCat(https() ? "https://" : "http://", address().ToString(), "/");
  }

 private:
  bool https() const { return !options_.https.certificate.empty(); }

  base::Address address() const {
    port_.wait(0);  // A request can arrive before Listen has returned.
    base::Address own{base::SplitHostPort(options_.listen).host, port_};
    if (own.is_wildcard()) own.host = "localhost";
    return own;
  }

  std::optional<Response> RefuseHost(const Request& request) const {
    if (!options_.personal) return RefuseUnknownHost(request, options_.hosts);
    std::string host = address().ToString();
    // Browsers leave out the default port of the scheme.
    if (host.ends_with(https() ? ":443" : ":80")) host.resize(host.rfind(':'));
    return RefuseOtherHost(request, host, url());
  }

  Response Handle(const Request& request) {
    bool is_page = false;
    Response response = Answer(request, &is_page);
    Confine(is_page, &response);
    return response;
  }

  Response Answer(const Request& request, bool* is_page) {
    // A load balancer's check may have no Host header, which a browser always sends.
    const bool is_probe = request.target == "/" || request.target == "/healthz";
    if (request.method == "OPTIONS" && (is_probe || request.target == "*")) {
      return {200, {{"Allow", "GET, HEAD, OPTIONS"}}};
    }
    if (!is_probe || ValueOf(request.headers, "host")) {
      if (auto refusal = RefuseHost(request)) return *std::move(refusal);
    }
    const absl::StatusOr<Target> target = ParseTarget(request.target);
    if (!target.ok()) return Invalid(target.status());
    // Other sites may link to the page. It changes nothing until its user does.
    if (request.method == "GET" || request.method == "HEAD") {
      std::optional<Response> fixed = FixedResponse(target->path);
      *is_page = fixed.has_value();
      if (fixed) return *std::move(fixed);
    }
    if (auto refusal = RefuseOtherSite(request, https())) return *std::move(refusal);
    if (options_.personal) {
      if (auto refusal = RefuseOtherUser(request)) return *std::move(refusal);
    }
    return Route(request, *target, &shared_);
  }

  ConsoleOptions options_;
  Shared shared_;
  std::atomic<uint16_t> port_ = 0;      // 0 until it listens
  std::unique_ptr<HttpServer> server_;  // last, because its threads use the others
};

}  // namespace
}  // namespace console

absl::StatusOr<std::unique_ptr<Console>> Console::Start(ConsoleOptions options) {
  auto made = std::make_unique<console::WebConsole>(std::move(options));
  if (const absl::Status listening = made->Listen(); !listening.ok()) return listening;
  return std::unique_ptr<Console>(std::move(made));
}

}  // namespace pando::cli
