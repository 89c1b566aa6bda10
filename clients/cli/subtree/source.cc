#include "cli/subtree/source.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "base/status.h"
#include "base/text.h"
#include "cli/output/output.h"
#include "cli/subtree/backup_tree.h"
#include "cli/subtree/changes.h"
#include "cli/subtree/history_reach.h"
#include "cli/subtree/past_tree.h"
#include "pando/v1/history.grpc.pb.h"

namespace pando::cli::subtree {
namespace {

// `now` is the newest revision.
absl::StatusOr<int64_t> RevisionAtTime(Connection* connection, const std::string& path,
                                       bool recursive, const Moment& moment, int64_t now) {
  v1::ListChangesRequest request = RequestForChanges(path, recursive);
  request.set_since_ms(moment.time_ms);
  request.set_page_size(1);
  std::optional<v1::HistoryEntry> first;
  const auto take_first = [&first](const v1::HistoryEntry& entry) {
    first = entry;
    return false;
  };
  const absl::StatusOr<HistoryStart> start = ForEachChange(connection, request, take_first);
  if (!start.ok()) return start.status();
  if (first && first->time_ms() == 0) {
    return absl::FailedPreconditionError(
        "an older version of Pando has logged changes without their times; give a revision");
  }
  if (start->time_ms >= moment.time_ms) {
    return absl::FailedPreconditionError(
        absl::StrCat("the history reaches back only to about ", TimeText(start->time_ms),
                     "; for an earlier state, use --backup (COMPACTED)"));
  }
  if (!first) return now;
  const int64_t revision = first->event().revision();
  if (!moment.names_change || first->time_ms() != moment.time_ms) return revision - 1;
  request.set_start_revision(revision + 1);
  first.reset();
  PANDO_RETURN_IF_ERROR(ForEachChange(connection, request, take_first).status());
  if (!first || first->time_ms() != moment.time_ms) return revision - 1;
  return absl::FailedPreconditionError(
      absl::StrCat("several changes have the time ", PreciseTimeText(moment.time_ms),
                   "; give the revision before the one that you mean, which is ", revision - 1,
                   " for the first of them"));
}

absl::Status ReadFromHistory(Connection* connection, const std::string& top, const Moment& moment,
                             const ReadOptions& options, SortedTree* tree) {
  const absl::StatusOr<int64_t> revision = RevisionOf(connection, top, /*recursive=*/true, moment);
  if (!revision.ok()) return revision.status();
  return ExplainCompacted(*connection, ReadPastTree(connection, top, *revision, options, tree));
}

}  // namespace

absl::StatusOr<Moment> ParseMoment(const std::string& text,
                                   const std::optional<absl::TimeZone>& local) {
  if (int64_t revision = 0; absl::SimpleAtoi(text, &revision)) {
    if (revision <= 0) return absl::InvalidArgumentError("a revision is 1 or more");
    return Moment{.revision = revision};
  }
  const absl::Time now = absl::Now();
  const absl::StatusOr<TypedTime> typed = ParseTypedTime(text, now, local);
  if (!typed.ok()) return typed.status();
  const auto local_text = [&local](absl::Time time) {
    return absl::FormatTime("%a %Y-%m-%d %H:%M:%S %Z", time, local.value_or(absl::UTCTimeZone()));
  };
  // A time with milliseconds was probably copied from the history, which shows the leader's clock.
  // That may be ahead of this machine's, so up to an hour in the future is accepted.
  if (typed->time > now + absl::Hours(typed->has_milliseconds ? 1 : 0)) {
    return absl::InvalidArgumentError(
        absl::StrCat(base::Quoted(text), " is in the future: it is now ", local_text(now),
                     "; for an earlier day, add \"yesterday\" or its date"));
  }
  const int64_t time_ms = std::max<int64_t>(absl::ToUnixMillis(typed->time), 1);
  const absl::Time time = absl::FromUnixMillis(time_ms);
  return Moment{
      .time_ms = time_ms,
      .names_change = typed->has_milliseconds,
      .interpretation = absl::StrCat(
          base::Quoted(text), " is ", local_text(time), " (", PreciseTimeText(time_ms), "), ",
          absl::FormatDuration(absl::Trunc(now - time, absl::Seconds(1))), " ago")};
}

absl::Status CheckIsNoUnixTime(Connection* connection, const Moment& moment) {
  constexpr int64_t kRevisionsBehindMax = 100'000'000;
  constexpr int64_t kRevisionsAheadMax = 1'000'000;
  const int64_t number = moment.revision;
  for (const absl::Time time : {absl::FromUnixSeconds(number), absl::FromUnixMillis(number),
                                absl::FromUnixMicros(number), absl::FromUnixNanos(number)}) {
    if (absl::AbsDuration(absl::Now() - time) > absl::Hours(24 * 365 * 5)) continue;
    const absl::StatusOr<int64_t> now = SyncedRevision(connection);
    if (!now.ok()) return now.status();
    if (*now - number <= kRevisionsBehindMax && number - *now <= kRevisionsAheadMax) break;
    return absl::FailedPreconditionError(absl::StrCat(
        number, " looks like a Unix time, and the ensemble is at revision ", *now, "; for ",
        TimeText(absl::ToUnixMillis(time)), ", write @", absl::ToUnixSeconds(time)));
  }
  return absl::OkStatus();
}

absl::StatusOr<int64_t> RevisionOf(Connection* connection, const std::string& path, bool recursive,
                                   const Moment& moment) {
  PANDO_RETURN_IF_ERROR(CheckIsNoUnixTime(connection, moment));
  const absl::StatusOr<int64_t> now = SyncedRevision(connection);
  if (!now.ok()) return now.status();
  if (moment.revision > *now) {
    return absl::FailedPreconditionError(absl::StrCat(
        "revision ", moment.revision, " is in the future: the ensemble is at revision ", *now));
  }
  PANDO_RETURN_IF_ERROR(
      PreferLongestHistory(connection, path, {moment.revision + 1, moment.time_ms}));
  if (moment.time_ms == 0) return moment.revision;
  return RevisionAtTime(connection, path, recursive, moment, *now);
}

absl::Status CheckPastIsVisible(Connection* connection, const std::string& path, int64_t revision) {
  v1::GetAtRevisionRequest request;
  request.set_path(path);
  request.set_revision(revision);
  const absl::Status read =
      connection->Read(&v1::HistoryService::Stub::GetAtRevision, request).status();
  return connection->refusal().reason == "PERMISSION_DENIED" ? read : absl::OkStatus();
}

absl::Status ReadTreeAt(Connection* connection, const std::string& top, const Moment& moment,
                        const ReadOptions& options, SortedTree* tree) {
  if (moment.is_present()) return ReadTree(connection, top, options, tree);
  PANDO_RETURN_IF_ERROR(
      moment.backup.empty()
          ? ReadFromHistory(connection, top, moment, options, tree)
          : ReadBackupTree(moment.backup, connection->options().root, top, options, tree));
  if (tree->nodes.size() > 0) return absl::OkStatus();
  if (moment.backup.empty())
    PANDO_RETURN_IF_ERROR(CheckPastIsVisible(connection, top, tree->revision));
  if (options.may_be_missing) return absl::OkStatus();
  return absl::FailedPreconditionError(
      moment.backup.empty()
          ? absl::StrCat("there was no node ", top, " at revision ", tree->revision, " (NO_NODE)")
          : absl::StrCat("the backup has no node ", top, " (NO_NODE)"));
}

}  // namespace pando::cli::subtree
