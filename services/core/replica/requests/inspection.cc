#include "replica/requests/inspection.h"

#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "model/path.h"

namespace pando::replica {

model::Reply InspectWatches(const AppliedState& state, const model::WatchFilter& filter) {
  const absl::Status valid =
      filter.path.empty() ? absl::OkStatus() : model::ValidatePath(filter.path);
  if (!valid.ok()) {
    return {.revision = state.applied(),
            .error = {.reason = model::Reason::kInvalidPath,
                      .path = filter.path,
                      .detail = std::string{valid.message()}}};
  }
  return {.revision = state.applied(), .result = state.streams().Inspect(filter)};
}

model::Reply InspectActivity(const AppliedState& state, size_t sessions_max) {
  using Row = model::SessionActivity::Row;
  const auto watches = state.streams().TargetsBySession();
  std::vector<Row> rows;
  for (const auto& [id, session] : state.sessions()) {
    const auto found = watches.find(id);
    const Row row{id, session.requests, found == watches.end() ? 0 : found->second};
    if (row.requests > 0 || row.watches > 0) rows.push_back(row);
  }
  if (rows.size() > sessions_max) {
    const auto end = rows.begin() + static_cast<ptrdiff_t>(sessions_max);
    std::nth_element(rows.begin(), end, rows.end(), [](const Row& a, const Row& b) {
      return std::pair(b.requests, a.session) < std::pair(a.requests, b.session);
    });
    rows.erase(end, rows.end());
  }
  std::sort(rows.begin(), rows.end(),
            [](const Row& a, const Row& b) { return a.session < b.session; });
  return {.revision = state.applied(), .result = model::SessionActivity{std::move(rows)}};
}

}  // namespace pando::replica
