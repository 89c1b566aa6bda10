#include "cli/subtree/command_session.h"

#include <string_view>

#include "absl/strings/str_cat.h"
#include "cli/subtree/changes.h"
#include "model/limits.h"

namespace pando::cli::subtree {
namespace {

// The name of a bulk command's session ends with this, whatever its client is called.
constexpr std::string_view kBulkMark = " (bulk)";

std::string BulkSessionName(const std::string& client) {
  const bool fits = client.size() + kBulkMark.size() <= model::kClientNameBytesMax;
  return std::string(fits ? client : "pando").append(kBulkMark);
}

}  // namespace

CommandSession::~CommandSession() {
  if (is_owner_) connection_.CloseWriteSession();
}

absl::Status CommandSession::Open(const std::string& top) {
  if (changes_.first != 0) return absl::OkStatus();
  const ConnectionOptions& options = connection_.options();
  if (options.session == nullptr) {
    absl::Status opened = connection_.OpenWriteSession(BulkSessionName(options.name));
    if (!opened.ok() && connection_.refusal().reason.empty() &&
        connection_.last_error().reason != "OVERLOADED") {
      return opened;
    }
    // A namespace counts a session from its first request there.
    if (opened.ok() && !WriteNothing(&connection_, top).ok() &&
        connection_.refusal().reason == "QUOTA_EXCEEDED") {
      connection_.CloseWriteSession();
    }
    is_owner_ = options.session != nullptr;
  }
  if (options.session != nullptr) {
    changes_ = ChangeSelector::OfSession(options.session->id);
    return absl::OkStatus();
  }
  const absl::StatusOr<int64_t> now = SyncedRevision(&connection_);
  if (now.ok()) changes_.first = *now + 1;
  return now.status();
}

ChangeSelector CommandSession::FinalChanges() const {
  if (changes_.session != 0 || connection_.newest_revision() < changes_.first) return changes_;
  return {changes_.first, connection_.newest_revision()};
}

bool IsBulkCommand(const v1::Author& author) { return author.name().ends_with(kBulkMark); }

bool IsUndoCommand(const v1::Author& author) {
  return author.name() == BulkSessionName("pando undo");
}

bool IsByHand(const v1::Author& author) {
  return author.session_id() == 0 ? !author.identities().empty() : IsBulkCommand(author);
}

std::string AuthorKey(const v1::Author& author) {
  return author.session_id() == 0 ? author.identities() : absl::StrCat(author.session_id());
}

}  // namespace pando::cli::subtree
