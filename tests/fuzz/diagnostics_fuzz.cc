// Fuzzes what `pando doctor` reads from an HTTP port.
#include "cli/doctor/server_diagnostics.h"
#include "cli/http/reader.h"
#include "fuzz.h"

FUZZ(bytes) {
  using pando::cli::doctor::kDiagnosticsNumberMax;
  int status = 0;
  std::string body;
  const auto on_head = [&](const pando::cli::http::Head& head) {
    status = head.status;
    return absl::OkStatus();
  };
  const auto on_body = [&](std::string_view part) {
    body += part;
    return absl::OkStatus();
  };
  if (!pando::cli::http::Reader(bytes).ReadResponse(on_head, on_body).ok()) return;
  const auto server = pando::cli::doctor::ParseDiagnostics(status, body);
  if (!server.ok()) return;
  // The checks subtract and multiply these.
  for (const int64_t number : {server->time_ms, server->tree_bytes, server->resident_bytes}) {
    CHECK(number >= 0);
    CHECK(number <= kDiagnosticsNumberMax);
  }
}
