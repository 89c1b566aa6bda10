#include "monitoring/limit_hits.h"

#include <optional>

#include "acl/names.h"
#include "base/text.h"
#include "posix/clock.h"

namespace pando::server {

void LimitHits::Count(model::LimitKind limit) {
  Kind& kind = kinds_[static_cast<size_t>(limit)];
  kind.last = posix::Now();
  ++kind.count;
}

void LimitHits::Record(const model::Error& error, const std::vector<model::Identity>& client) {
  const std::optional<model::LimitKind> limit = model::LimitOf(error);
  if (!limit) return;
  Count(*limit);
  const auto index = static_cast<size_t>(*limit);
  uint64_t suppressed = 0;
  if (!kinds_[index].log_limit.Due(posix::Now(), &suppressed)) return;
  base::Log(base::Severity::kWarning, "a client has met a limit",
            {{"limit", model::kLimitDescriptions[index].name},
             {"client", acl::NamesOf(client)},
             {"path", error.path.substr(0, base::kQuotedBytesMax)},
             {"why", error.detail},
             {"advice", model::kLimitDescriptions[index].advice},
             {"not_logged", suppressed}});
}

std::vector<LimitHits::Summary> LimitHits::Summarize() const {
  std::vector<Summary> hit;
  for (size_t i = 0; i < kinds_.size(); ++i) {
    if (kinds_[i].count == 0) continue;
    hit.push_back({model::kLimitDescriptions[i].name, kinds_[i].count, kinds_[i].last});
  }
  return hit;
}

void LimitHits::Collect(admin::Exposition* out) const {
  admin::Family& hits =
      out->Counter("pando_limit_hits_total",
                   "Requests that a limit has refused and clients that it has closed, by limit");
  for (size_t i = 0; i < kinds_.size(); ++i) {
    hits.Add(kinds_[i].count.load(), {{"limit", model::kLimitDescriptions[i].name}});
  }
}

}  // namespace pando::server
