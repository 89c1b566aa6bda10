#include "cli/connection/retry_policy.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "cli/connection/obstacle.h"

namespace pando::cli {
namespace {

// The outcome stays unknown if a retry is refused. The lost attempt may even have caused the
// refusal, as when it has created the node that the retry finds.
absl::Status WithRefusedRetry(const absl::Status& outcome_unknown, const std::string& refusal) {
  return absl::AbortedError(
      absl::StrCat(outcome_unknown.message(), "; its retry was refused: ", refusal));
}

}  // namespace

std::optional<absl::Status> RetryPolicy::BeforeAttempt(std::chrono::nanoseconds time_left) const {
  // A refused write is not retried shortly before the timeout: if the retry timed out, the user
  // would get "outcome unknown" instead of a definite refusal.
  const bool was_refused = !last_error_.reason.empty();
  if (IsWrite() && was_refused && time_left < std::min(timeout_ / 4, kRetryTimeMin)) {
    return best_error_;
  }
  return std::nullopt;
}

std::optional<absl::Status> RetryPolicy::OnFailure(const FailedAttempt& attempt) {
  const ServerError& error = last_error_ = attempt.error;
  if (error.reason == "RESPONSE_LOST") {
    return absl::AbortedError(
        "the transaction was applied, so do not run it again; the connection broke, and the "
        "servers have not kept the data that it read (RESPONSE_LOST)");
  }
  if (is_outcome_unknown_) {
    if (MayRetry(attempt)) return std::nullopt;
    return WithRefusedRetry(*best_error_, Describe(error));
  }
  is_outcome_unknown_ = IsWrite() && Classify(error) == ErrorClass::kLost;
  const absl::Status status = FinalStatus(error, is_outcome_unknown_);
  if (is_outcome_unknown_ || !error.reason.empty()) best_error_ = status;
  if (MayRetry(attempt)) return std::nullopt;
  return status;
}

bool RetryPolicy::MayRetry(const FailedAttempt& attempt) const {
  switch (Classify(attempt.error)) {
    case ErrorClass::kRefused:
      return false;
    case ErrorClass::kElsewhere:
      return !attempt.is_only_server;
    case ErrorClass::kTryAgain:
      // A stream's call has no deadline, so the server's TIMEOUT refers to a limit that holds for
      // the next try, too: the time to wait for a lock, or the longest duration of a backup.
      return kind_ != CallKind::kStream || attempt.error.reason != "TIMEOUT";
    case ErrorClass::kLost:
      break;
  }
  return kind_ != CallKind::kWrite;
}

absl::Status RetryPolicy::OnTimeout() const {
  if (is_outcome_unknown_) return *best_error_;
  // If the retry of a read has timed out, the error of the previous attempt tells the user more.
  const bool was_unanswered =
      last_error_.reason.empty() && last_error_.code == grpc::StatusCode::DEADLINE_EXCEEDED;
  if (best_error_ && was_unanswered && !IsWrite()) return *best_error_;
  return FinalStatus(last_error_, /*is_write=*/false);
}

absl::Status RetryPolicy::OnNoServer(const absl::Status& search_error) const {
  return best_error_.value_or(search_error);
}

absl::Status RetryPolicy::OnWrongPort(const std::string& endpoint) const {
  const std::string text = WrongPort(endpoint, "a server's peer port").text;
  if (is_outcome_unknown_) return WithRefusedRetry(*best_error_, text);
  return absl::FailedPreconditionError(text);
}

}  // namespace pando::cli
