#include "cli/subtree/changes.h"

#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status.h"
#include "cli/output/output.h"
#include "pando/v1/history.grpc.pb.h"

namespace pando::cli::subtree {

absl::StatusOr<int64_t> SyncedRevision(Connection* connection) {
  const auto synced = connection->Read(&v1::TreeService::Stub::Sync);
  if (!synced.ok()) return synced.status();
  return synced->header().revision();
}

v1::TransactRequest NoChangeAt(const std::string& path) {
  v1::TransactRequest request;
  request.add_else_operations()->mutable_check()->set_path(path);
  return request;
}

v1::ListChangesRequest RequestForChanges(const std::string& path, bool recursive) {
  v1::ListChangesRequest request;
  request.set_path(path);
  request.set_recursive(recursive);
  request.set_without_data(true);
  request.set_with_previous(true);
  return request;
}

absl::StatusOr<HistoryStart> ForEachChange(
    Connection* connection, v1::ListChangesRequest request,
    const std::function<absl::StatusOr<bool>(const v1::HistoryEntry&)>& take) {
  HistoryStart start;
  do {
    const auto page = connection->Read(&v1::HistoryService::Stub::ListChanges, request);
    if (!page.ok()) return page.status();
    // The start of the log is taken from the page with the oldest changes, because the log may be
    // trimmed between two pages.
    if (request.newest_first() || request.page_token().empty())
      start = {page->oldest_revision(), page->oldest_time_ms()};
    for (const v1::HistoryEntry& entry : page->entries()) {
      const absl::StatusOr<bool> goes_on = take(entry);
      if (!goes_on.ok()) return goes_on.status();
      if (!*goes_on) return start;
    }
    request.set_page_token(page->next_page_token());
  } while (!request.page_token().empty());
  return start;
}

absl::Status ExplainCompacted(const Connection& connection, absl::Status read) {
  int64_t oldest = 0;
  if (read.ok() || !absl::SimpleAtoi(connection.refusal().Metadata("oldest_revision"), &oldest))
    return read;
  return absl::FailedPreconditionError(
      absl::StrCat("the history reaches back only to revision ", oldest - 1,
                   "; for an earlier state, use --backup (COMPACTED)"));
}

bool IsExpiry(const v1::HistoryEntry& entry) {
  const v1::NodeKind kind = entry.previous().kind();
  return entry.event().kind() == v1::EVENT_KIND_DELETED && entry.author().identities().empty() &&
         entry.author().session_id() == 0 &&
         (kind == v1::NODE_KIND_CONTAINER || kind == v1::NODE_KIND_TTL);
}

// A client can choose any name. So the name comes last and in quotes, where it cannot be mistaken
// for an identity.
std::string AuthorText(const v1::Author& author) {
  std::vector<std::string> parts;
  if (!author.identities().empty()) parts.push_back(FieldText(author.identities(), Format::kTable));
  if (author.session_id() != 0) parts.push_back(absl::StrCat("session ", author.session_id()));
  if (!author.name().empty()) parts.push_back(Preview(author.name()));
  return parts.empty() ? "the ensemble" : absl::StrJoin(parts, " ");
}

}  // namespace pando::cli::subtree
