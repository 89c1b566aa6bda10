#include "cli/subtree/changes.h"

#include "base/status.h"
#include "pando/v1/history.grpc.pb.h"

namespace pando::cli::subtree {
namespace {

absl::Status HistoryTooOld() {
  return absl::FailedPreconditionError(
      "this version of the server reads its history only oldest first, and not for whole subtrees; "
      "upgrade it");
}

bool LacksPrevious(const v1::HistoryEntry& entry) {
  return entry.event().kind() != v1::EVENT_KIND_CREATED && !entry.has_previous() &&
         !entry.unreadable();
}

}  // namespace

absl::StatusOr<int64_t> SyncedRevision(Connection* connection) {
  v1::SyncResponse response;
  PANDO_RETURN_IF_ERROR(connection->Call(CallKind::kRead, &v1::TreeService::Stub::Sync,
                                         v1::SyncRequest(), &response));
  return response.header().revision();
}

absl::StatusOr<HistoryStart> ForEachChange(
    Connection* connection, v1::ListChangesRequest request,
    const std::function<absl::StatusOr<bool>(const v1::HistoryEntry&)>& take) {
  HistoryStart start;
  do {
    v1::ListChangesResponse page;
    PANDO_RETURN_IF_ERROR(
        connection->Call(CallKind::kRead, &v1::HistoryService::Stub::ListChanges, request, &page));
    if (page.newest_first() != request.newest_first()) return HistoryTooOld();
    // The log may shrink meanwhile, so the page with the oldest changes counts.
    if (request.newest_first() || request.page_token().empty())
      start = {page.oldest_revision(), page.oldest_time_ms()};
    for (const v1::HistoryEntry& entry : page.entries()) {
      if (request.with_previous() && LacksPrevious(entry)) return HistoryTooOld();
      const absl::StatusOr<bool> goes_on = take(entry);
      if (!goes_on.ok()) return goes_on.status();
      if (!*goes_on) return start;
    }
    request.set_page_token(page.next_page_token());
  } while (!request.page_token().empty());
  return start;
}

}  // namespace pando::cli::subtree
