#include "cli/mirror/quota_forecast.h"

#include <optional>

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/connection/walk.h"
#include "cli/subtree/quotas.h"
#include "model/path.h"

namespace pando::cli {
namespace {

bool Exceeds(int64_t used, int64_t more, std::optional<int64_t> limit) {
  return limit && more > 0 && used + more > *limit;
}

}  // namespace

absl::StatusOr<QuotaForecast> QuotaForecast::Read(Connection* connection, const std::string& top) {
  QuotaForecast forecast;
  const auto quotas = subtree::ReadQuotas(connection, top);
  if (connection->refusal().reason == "PERMISSION_DENIED") return forecast;
  if (!quotas.ok()) return quotas.status();
  for (const subtree::Quota& found : *quotas) {
    Quota& quota = forecast.quotas_.emplace_back(Quota{found.path, found.limits, {}});
    v1::WalkRequest request;
    request.set_path(quota.path);
    request.set_without_data(true);
    const absl::Status walked = Walk(connection, request, [&](const v1::WalkEntry& entry) {
      quota.usage += {1, entry.stat().data_length()};
      forecast.bytes_[entry.path()] = entry.stat().data_length();
      return absl::OkStatus();
    });
    // A subtree that is missing or unreadable counts as empty.
    const std::string& reason = connection->refusal().reason;
    if (reason != "NO_NODE" && reason != "PERMISSION_DENIED") PANDO_RETURN_IF_ERROR(walked);
  }
  return forecast;
}

std::string QuotaForecast::Admit(const Write& write) {
  const bool removes = write.kind == Write::Kind::kRemove;
  if (!removes && !write.sets_data) return "";
  const auto bytes = static_cast<int64_t>(write.bytes());
  model::Usage more{removes ? 0 : 1, bytes};
  if (const auto old = bytes_.find(write.path); old != bytes_.end()) more -= {1, old->second};
  std::vector<Quota*> concerned;
  for (Quota& quota : quotas_) {
    if (!model::IsWithin(write.path, quota.path)) continue;
    if (Exceeds(quota.usage.nodes, more.nodes, quota.limits.nodes_max) ||
        Exceeds(quota.usage.bytes, more.bytes, quota.limits.bytes_max)) {
      return absl::StrCat("the quota of ", quota.path, " would be exceeded (QUOTA_EXCEEDED)");
    }
    concerned.push_back(&quota);
  }
  for (Quota* quota : concerned) quota->usage += more;
  if (removes) {
    bytes_.erase(write.path);
  } else if (!concerned.empty()) {
    bytes_[write.path] = bytes;
  }
  return "";
}

}  // namespace pando::cli
