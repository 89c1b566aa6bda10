// RetryPolicy decides whether a call is attempted again, and with which status it fails otherwise.
//
// Connection::Call makes the attempts and tells the policy what happened. A success ends the call
// and needs no decision. A method that returns an optional status returns none if the call goes on.
//
// The policy remembers whether the outcome of a write is unknown. That is so once the write was
// sent and either its response was lost, or the server said that it may have been applied.
//
// Invariants:
// - Only a success ends the state "outcome unknown". Whatever else happens to later attempts, the
//   call fails with ABORTED (exit status 75). The only other call that fails with ABORTED is a
//   transaction that was applied, and whose response is lost for good (RESPONSE_LOST).
// - A kWrite is never sent again once its outcome is unknown.
// - A call that finds no server for a retry fails with what a server has answered before, if any
//   has, because that tells the user more.
//
// Pure: it has no clock and does no I/O. One object serves one call. Not thread-safe.
#ifndef PANDO_CLIENTS_CLI_CONNECTION_RETRY_POLICY_H_
#define PANDO_CLIENTS_CLI_CONNECTION_RETRY_POLICY_H_

#include <chrono>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "cli/connection/server_error.h"

namespace pando::cli {

enum class CallKind {
  kRead,             // unary; retried until the timeout
  kWrite,            // unary; retried only if it was certainly not applied
  kRepeatableWrite,  // unary and idempotent; retried like a read
  kStream,           // without a deadline; its body must continue where it stopped if run again
};

struct FailedAttempt {
  ServerError error;
  // True if the endpoints name no other server than the one that was tried.
  bool is_only_server = false;
};

class RetryPolicy {
 public:
  // A write that a server has refused is retried only if this much time is left, or a quarter of
  // the timeout if that is less.
  static constexpr std::chrono::milliseconds kRetryTimeMin{500};

  // `timeout` is the time for all attempts of the call together.
  RetryPolicy(CallKind kind, std::chrono::milliseconds timeout) : kind_(kind), timeout_(timeout) {}

  // Decides whether to make an attempt, for which a server is connected and `time_left` remains.
  std::optional<absl::Status> BeforeAttempt(std::chrono::nanoseconds time_left) const;

  // Decides whether to try the next endpoint after `attempt`.
  std::optional<absl::Status> OnFailure(const FailedAttempt& attempt);

  // The next three methods return the status of a call that cannot go on. OnTimeout: no time is
  // left for the retry that OnFailure has just allowed.
  absl::Status OnTimeout() const;
  // The search for a server has failed with `search_error`.
  absl::Status OnNoServer(const absl::Status& search_error) const;
  // The attempt has reached the peer port of a server, at `endpoint`.
  absl::Status OnWrongPort(const std::string& endpoint) const;

 private:
  bool IsWrite() const { return kind_ == CallKind::kWrite || kind_ == CallKind::kRepeatableWrite; }
  bool MayRetry(const FailedAttempt& attempt) const;

  const CallKind kind_;
  const std::chrono::milliseconds timeout_;
  // True once a write may have been applied. It never becomes false again.
  bool is_outcome_unknown_ = false;
  // While the outcome is unknown, this is the ABORTED status of the attempt that was lost. Before
  // that, it is the newest error that a server has sent, if any. Connection errors do not count.
  std::optional<absl::Status> best_error_;
  // The error of the newest attempt that was given to OnFailure.
  ServerError last_error_;
};

}  // namespace pando::cli

#endif  // PANDO_CLIENTS_CLI_CONNECTION_RETRY_POLICY_H_
