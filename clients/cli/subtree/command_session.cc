#include "cli/subtree/command_session.h"

#include "absl/strings/str_cat.h"
#include "base/status.h"
#include "cli/subtree/changes.h"

namespace pando::cli::subtree {

absl::StatusOr<ChangeSelector> OpenPlanSession(Connection* connection, const std::string& top) {
  const ConnectionOptions& options = connection->options();
  PANDO_RETURN_IF_ERROR(connection->OpenWriteSession(WriteSession::Use::kPlan));
  if (options.session != nullptr && options.session->last_request_id == 0) {
    // If the namespace of `top` is at its limit on sessions, this empty write finds that out and
    // drops the session, before the selector is chosen.
    connection->Call(CallKind::kRepeatableWrite, &v1::TreeService::Stub::Transact, NoChangeAt(top))
        .IgnoreError();
  }
  if (options.session != nullptr) return ChangeSelector::OfSession(options.session->id);
  const absl::StatusOr<int64_t> now = SyncedRevision(connection);
  if (!now.ok()) return now.status();
  return ChangeSelector{.first = *now + 1};
}

ChangeSelector FinalChanges(const Connection& connection, const ChangeSelector& changes) {
  if (changes.session != 0 || connection.newest_revision() < changes.first) return changes;
  return {changes.first, connection.newest_revision()};
}

bool IsCommand(const v1::Author& author) {
  return IsBulkCommand(author) || author.name().ends_with(kSingleWritesMark);
}

bool IsBulkCommand(const v1::Author& author) { return author.name().ends_with(kPlanMark); }

std::string AuthorKey(const v1::Author& author) {
  return author.session_id() == 0 ? author.identities() : absl::StrCat(author.session_id());
}

}  // namespace pando::cli::subtree
