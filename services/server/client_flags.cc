#include "server/client_flags.h"

#include <cstdint>
#include <string_view>

#include "acl/permission.h"
#include "base/text.h"
#include "model/limits.h"

namespace pando::server {
namespace {

constexpr uint64_t kClientsMax = 1'000'000;
constexpr uint64_t kAdminConnectionsMax = 1'000;

absl::Status SetAuditInclude(std::string_view text, Config* to) {
  for (const std::string_view name : base::SplitList(text)) {
    if (name != "writes") return InvalidValue(text, "must be writes");
    to->audit_writes = true;
  }
  return absl::OkStatus();
}

const Flag kClientFlags[] = {
    {"max-connections", "N", "10000",
     [](std::string_view t, Written* w) {
       return SetCount(t, 1, kClientsMax, &w->config.connections_max);
     },
     "Maximum number of gRPC client connections, and separately of ZooKeeper client connections"},
    {"max-connections-per-address", "N", "0",
     [](std::string_view t, Written* w) {
       return SetCount(t, 0, kClientsMax, &w->config.connections_per_address_max);
     },
     "Maximum number of connections from one IP address to this server, gRPC and ZooKeeper "
     "together. 0: no limit"},
    {"max-connections-per-identity", "N", "0",
     [](std::string_view t, Written* w) {
       return SetCount(t, 0, kClientsMax, &w->config.connections_per_identity_max);
     },
     "Maximum number of connections to this server that have authenticated as one identity. 0: no "
     "limit"},
    {"max-sessions", "N", "0",
     [](std::string_view t, Written* w) {
       return SetCount(t, 0, model::kSessionsMax, &w->config.sessions_max);
     },
     "Maximum number of sessions in the ensemble, beyond which only administrators get one. 0: no "
     "limit"},
    {"max-sessions-per-address", "N", "0",
     [](std::string_view t, Written* w) {
       return SetCount(t, 0, model::kSessionsMax, &w->config.sessions_per_address_max);
     },
     "Maximum number of sessions of one IP address in the ensemble. 0: no limit"},
    {"max-sessions-per-identity", "N", "0",
     [](std::string_view t, Written* w) {
       return SetCount(t, 0, model::kSessionsMax, &w->config.sessions_per_identity_max);
     },
     "Maximum number of sessions of one authenticated identity in the ensemble. 0: no limit"},
    {"admin-connections", "N", "16",
     [](std::string_view t, Written* w) {
       return SetCount(t, 0, kAdminConnectionsMax, &w->config.admin_connections);
     },
     "Connections beyond all limits that are reserved for administrators, for gRPC and again for "
     "ZooKeeper clients"},
    {"namespace-fairness", "SWITCH", "on",
     [](std::string_view t, Written* w) {
       w->config.fair_namespaces = t == "on";
       return t == "on" || t == "off" ? absl::OkStatus() : InvalidValue(t, "must be on or off");
     },
     "Slow a namespace that floods this server while another is active: on or off"},
    {"audit-log", "FILE", nullptr,
     [](std::string_view t, Written* w) {
       w->config.audit_log = t;
       return absl::OkStatus();
     },
     "File for the audit log: one JSON line for each denied call and each administrator's call. - "
     "is standard error"},
    {"audit-include", "NAME,…", nullptr,
     [](std::string_view t, Written* w) { return SetAuditInclude(t, &w->config); },
     "What else the audit log records: writes, every change of a node in the ensemble with its "
     "author, without data"},
};

}  // namespace

std::span<const Flag> ClientFlags() { return kClientFlags; }

absl::Status CheckClientFlags(Written* written) {
  Config& config = written->config;
  if (config.audit_writes && config.audit_log.empty()) {
    return absl::InvalidArgumentError("--audit-include requires --audit-log");
  }
  if (!acl::Allows(config.access.administrators, model::kAdmin, {})) return absl::OkStatus();
  if (written->given.contains("admin-connections") && config.admin_connections != 0) {
    config.warnings.emplace_back(
        "--admin-connections has no effect while everyone is an administrator: set --super-digest "
        "or --admin-identity");
  }
  config.admin_connections = 0;
  return absl::OkStatus();
}

}  // namespace pando::server
