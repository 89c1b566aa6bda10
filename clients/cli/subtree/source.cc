#include "cli/subtree/source.h"

#include <algorithm>
#include <chrono>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/quantity.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/output/output.h"
#include "cli/subtree/backup_tree.h"
#include "cli/subtree/changes.h"
#include "cli/subtree/past_tree.h"

namespace pando::cli::subtree {
namespace {

// Returns a revision at which the subtree was as at `time_ms`. `now` is the newest revision.
absl::StatusOr<int64_t> RevisionAtTime(Connection* connection, const std::string& top,
                                       int64_t time_ms, int64_t now) {
  v1::ListChangesRequest request;
  request.set_path(top);
  request.set_recursive(true);
  request.set_since_ms(time_ms);
  request.set_without_data(true);
  request.set_with_previous(true);
  request.set_page_size(1);
  int64_t revision = now;
  const absl::StatusOr<HistoryStart> start = ForEachChange(
      connection, request, [&](const v1::HistoryEntry& first) -> absl::StatusOr<bool> {
        if (first.time_ms() == 0)
          return absl::FailedPreconditionError(
              "an older version of Pando has logged changes without their times; give a revision");
        revision = first.event().revision() - 1;
        return false;
      });
  if (!start.ok()) return start.status();
  if (start->time_ms < time_ms) return revision;
  return absl::FailedPreconditionError(
      absl::StrCat("the history reaches back only to about ", TimeText(start->time_ms),
                   "; for an earlier state, use --backup (COMPACTED)"));
}

absl::Status ReadFromHistory(Connection* connection, const std::string& top, const Moment& moment,
                             const ReadOptions& options, SortedTree* tree) {
  const absl::StatusOr<int64_t> now = SyncedRevision(connection);
  if (!now.ok()) return now.status();
  if (moment.revision > *now) {
    return absl::FailedPreconditionError(absl::StrCat(
        "revision ", moment.revision, " is in the future: the ensemble is at revision ", *now));
  }
  absl::StatusOr<int64_t> revision = moment.revision;
  if (moment.time_ms != 0) revision = RevisionAtTime(connection, top, moment.time_ms, *now);
  if (!revision.ok()) return revision.status();
  absl::Status read = ReadPastTree(connection, top, *revision, options, tree);
  int64_t oldest = 0;
  if (!absl::SimpleAtoi(connection->refusal().Metadata("oldest_revision"), &oldest)) return read;
  return absl::FailedPreconditionError(
      absl::StrCat("the history reaches back only to revision ", oldest - 1,
                   "; for an earlier state, use --backup (COMPACTED)"));
}

}  // namespace

absl::StatusOr<Moment> ParseMoment(const std::string& text) {
  const std::string word(absl::StripAsciiWhitespace(text));
  if (int64_t revision = 0; absl::SimpleAtoi(word, &revision)) {
    if (revision <= 0) return absl::InvalidArgumentError("a revision is 1 or more");
    return Moment{.revision = revision};
  }
  absl::Time time;
  if (const auto ago = base::ParseDuration(std::string(absl::StripSuffix(word, " ago")));
      ago.ok()) {
    time =
        absl::Now() - absl::FromChrono(std::chrono::duration_cast<std::chrono::milliseconds>(*ago));
  } else if (!absl::ParseTime(absl::RFC3339_full, word, &time, nullptr) &&
             !absl::ParseTime("%Y-%m-%d %H:%M:%E*S %Ez", word, &time, nullptr)) {
    return absl::InvalidArgumentError(
        absl::StrCat(base::Quoted(text),
                     " is neither a revision, nor a time with its zone such as "
                     "2026-01-31T09:30:00Z, nor how long ago such as 10m"));
  }
  if (time > absl::Now())
    return absl::InvalidArgumentError(absl::StrCat(word, " is in the future: it is now ",
                                                   TimeText(absl::ToUnixMillis(absl::Now()))));
  return Moment{.time_ms = std::max<int64_t>(absl::ToUnixMillis(time), 1)};
}

absl::Status ReadTreeAt(Connection* connection, const std::string& top, const Moment& moment,
                        const ReadOptions& options, SortedTree* tree) {
  if (moment.is_present()) return ReadTree(connection, top, options, tree);
  PANDO_RETURN_IF_ERROR(
      moment.backup.empty()
          ? ReadFromHistory(connection, top, moment, options, tree)
          : ReadBackupTree(moment.backup, connection->options().root, top, options, tree));
  if (tree->nodes.size() > 0 || options.may_be_missing) return absl::OkStatus();
  return absl::FailedPreconditionError(
      moment.backup.empty()
          ? absl::StrCat("there was no node ", top, " at revision ", tree->revision, " (NO_NODE)")
          : absl::StrCat("the backup has no node ", top, " (NO_NODE)"));
}

}  // namespace pando::cli::subtree
