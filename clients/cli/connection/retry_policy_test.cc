#include "cli/connection/retry_policy.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "cli/process/exit_code.h"

namespace pando::cli::retry_policy_test {
namespace {

using enum CallKind;
using grpc::StatusCode;
using std::chrono::milliseconds;

// An event tells the policy one thing that has happened to a call, and returns its decision.
using Event = std::function<std::optional<absl::Status>(RetryPolicy&)>;

Event Fails(const FailedAttempt& attempt) {
  return [=](RetryPolicy& policy) { return policy.OnFailure(attempt); };
}
Event Fails(const ServerError& error) { return Fails(FailedAttempt{.error = error}); }
Event FailsOnOnlyServer(const ServerError& error) {
  return Fails(FailedAttempt{.error = error, .is_only_server = true});
}
Event RetriesWithMsLeft(int left) {
  return [=](RetryPolicy& policy) { return policy.BeforeAttempt(milliseconds(left)); };
}
std::optional<absl::Status> TimesOut(RetryPolicy& policy) { return policy.OnTimeout(); }
std::optional<absl::Status> FindsNoServer(RetryPolicy& policy) {
  return policy.OnNoServer(absl::UnavailableError("no server answered"));
}
std::optional<absl::Status> FindsPeerPort(RetryPolicy& policy) {
  return policy.OnWrongPort("peer:7401");
}

ServerError Retriable(StatusCode code, const std::string& reason) {
  return {code, reason, "not now", {{"retriable", "true"}}};
}

const ServerError kBroken{StatusCode::UNAVAILABLE, "", "connection reset", {}};
const ServerError kUnanswered{StatusCode::DEADLINE_EXCEEDED, "", "deadline exceeded", {}};
const ServerError kNoNode{StatusCode::NOT_FOUND, "NO_NODE", "gone", {}};
const ServerError kWrongCluster{StatusCode::FAILED_PRECONDITION, "WRONG_CLUSTER", "other", {}};
const ServerError kMaybeApplied{
    StatusCode::DEADLINE_EXCEEDED, "TIMEOUT", "not committed", {{"maybe_applied", "true"}}};
const ServerError kNoLeader = Retriable(StatusCode::UNAVAILABLE, "NO_LEADER");
const ServerError kBehind = Retriable(StatusCode::UNAVAILABLE, "BEHIND");
const ServerError kTimeout = Retriable(StatusCode::DEADLINE_EXCEEDED, "TIMEOUT");

// In each row, the call must go on after every event but the last, and must fail after the last.
struct Row {
  const char* name;
  CallKind kind;
  std::vector<Event> events;
  int exit_status;
  const char* message_pattern;
  milliseconds timeout{10'000};
};

const Row kRows[] = {
    {"a refusal is final", kRead, {Fails(kNoNode)}, kExitRefused, "NO_NODE"},
    {"a refusal of a retry replaces the error before it",
     kWrite,
     {Fails(kNoLeader), Fails(kNoNode)},
     kExitRefused,
     "NO_NODE"},
    {"another cluster is skipped if there are other servers",
     kWrite,
     {Fails(kWrongCluster), FailsOnOnlyServer(kWrongCluster)},
     kExitRefused,
     "WRONG_CLUSTER"},
    {"a lost read is retried until the timeout",
     kRead,
     {Fails(kBroken), Fails(kBroken), TimesOut},
     kExitUnreachable,
     "^the response was lost: "},
    {"a server's TIMEOUT is retried for a read",
     kRead,
     {Fails(kTimeout), TimesOut},
     kExitRefused,
     "TIMEOUT"},
    {"a server's TIMEOUT ends a stream",
     kStream,
     {Fails(kBroken), Fails(kNoLeader), Fails(kTimeout)},
     kExitRefused,
     "TIMEOUT"},
    {"a wrong port is final",
     kRead,
     {Fails(kNoLeader), FindsPeerPort},
     kExitRefused,
     "^peer:7401 is a server's peer port"},

    // These rows say which of several errors the user gets.
    {"a failed search is reported if no server has answered",
     kRead,
     {Fails(kBroken), FindsNoServer},
     kExitUnreachable,
     "^no server answered"},
    {"the newest answer of a server is preferred to a failed search",
     kRead,
     {Fails(kNoLeader), Fails(kBehind), Fails(kBroken), FindsNoServer},
     kExitUnreachable,
     "BEHIND"},
    {"a read whose retry runs into the timeout names the refusal",
     kRead,
     {Fails(kBehind), Fails(kUnanswered), TimesOut},
     kExitUnreachable,
     "BEHIND"},
    {"a read whose last connection broke says so",
     kRead,
     {Fails(kBehind), Fails(kBroken), TimesOut},
     kExitUnreachable,
     "connection reset"},
    {"a read that was never answered says so",
     kRead,
     {Fails(kUnanswered), TimesOut},
     kExitUnreachable,
     "deadline exceeded"},

    // These rows are about giving up before the timeout.
    {"a refused write is not retried into its timeout",
     kWrite,
     {Fails(kNoLeader), RetriesWithMsLeft(500), Fails(kNoLeader), RetriesWithMsLeft(499)},
     kExitUnreachable,
     "NO_LEADER"},
    {"a quarter of a short timeout is enough for a retry",
     kWrite,
     {Fails(kNoLeader), RetriesWithMsLeft(100), Fails(kNoLeader), RetriesWithMsLeft(99)},
     kExitUnreachable,
     "NO_LEADER",
     milliseconds(400)},
    {"a write is given up early only if its last attempt was refused",
     kRepeatableWrite,
     {Fails(kNoLeader), Fails(kBroken), RetriesWithMsLeft(1), FindsNoServer},
     kExitMaybeApplied,
     "connection reset"},
    {"a first attempt is made however little time is left",
     kWrite,
     {RetriesWithMsLeft(1), Fails(kNoNode)},
     kExitRefused,
     "NO_NODE"},
    {"a read is retried however little time is left",
     kRead,
     {Fails(kBehind), RetriesWithMsLeft(1), Fails(kNoNode)},
     kExitRefused,
     "NO_NODE"},

    // These rows are about writes whose outcome may be unknown.
    {"a lost write is not sent again",
     kWrite,
     {Fails(kNoLeader), Fails(kBroken)},
     kExitMaybeApplied,
     "may have been applied"},
    {"a write that the server may have applied is not sent again",
     kWrite,
     {Fails(kMaybeApplied)},
     kExitMaybeApplied,
     "may have been applied.*TIMEOUT"},
    {"an earlier refusal does not stand for a write that runs into the timeout",
     kRepeatableWrite,
     {Fails(kNoLeader), Fails(kUnanswered), TimesOut},
     kExitMaybeApplied,
     "deadline exceeded"},
    {"the outcome stays unknown if the retry finds no server",
     kRepeatableWrite,
     {Fails(kBroken), FindsNoServer},
     kExitMaybeApplied,
     "connection reset"},
    {"the outcome stays unknown if the retries find no leader",
     kRepeatableWrite,
     {Fails(kBroken), Fails(kNoLeader), TimesOut},
     kExitMaybeApplied,
     "connection reset"},
    {"the outcome stays unknown if the retries are given up early",
     kRepeatableWrite,
     {Fails(kBroken), Fails(kNoLeader), RetriesWithMsLeft(1)},
     kExitMaybeApplied,
     "connection reset"},
    {"the outcome stays unknown if the retry is refused",
     kRepeatableWrite,
     {Fails(kBroken), Fails(kNoNode)},
     kExitMaybeApplied,
     "connection reset.*; its retry was refused: .*NO_NODE"},
    {"the outcome stays unknown if the retry finds a wrong port",
     kRepeatableWrite,
     {Fails(kBroken), FindsPeerPort},
     kExitMaybeApplied,
     "connection reset.*; its retry was refused: peer:7401 is"},
};

TEST(RetryPolicy, EndsEachCallAsTheTableSays) {
  for (const Row& row : kRows) {
    SCOPED_TRACE(row.name);
    RetryPolicy policy(row.kind, row.timeout);
    std::optional<absl::Status> decision;
    for (const Event& event : row.events) {
      EXPECT_FALSE(decision) << "the call has ended too early";
      decision = event(policy);
    }
    const absl::Status status = decision.value_or(absl::OkStatus());
    EXPECT_EQ(ExitCodeOf(status), row.exit_status) << status;
    EXPECT_THAT(std::string(status.message()), testing::ContainsRegex(row.message_pattern));
  }
}

// Continues the call of `policy` with every sequence of up to `depth` events.
void ExpectOutcomeStaysUnknown(const RetryPolicy& policy, int depth) {
  if (depth == 0) return;
  for (const Event& event : std::vector<Event>{
           Fails(kBroken), Fails(kUnanswered), Fails(kMaybeApplied), Fails(kNoLeader),
           Fails(kNoNode), Fails(kWrongCluster), FailsOnOnlyServer(kWrongCluster),
           RetriesWithMsLeft(1), TimesOut, FindsNoServer, FindsPeerPort}) {
    RetryPolicy next = policy;
    if (const std::optional<absl::Status> status = event(next)) {
      ASSERT_EQ(ExitCodeOf(*status), kExitMaybeApplied) << *status;
    } else {
      ASSERT_NO_FATAL_FAILURE(ExpectOutcomeStaysUnknown(next, depth - 1));
    }
  }
}

TEST(RetryPolicy, NoSequenceOfFailuresEndsAnUnknownOutcome) {
  RetryPolicy policy(kRepeatableWrite, milliseconds(10'000));
  ASSERT_FALSE(Fails(kBroken)(policy));
  ExpectOutcomeStaysUnknown(policy, /*depth=*/4);
}

TEST(RetryPolicy, ATransactionWhoseResponseIsGoneIsNotSentAgain) {
  RetryPolicy policy(kRepeatableWrite, milliseconds(10'000));
  ASSERT_FALSE(Fails(kBroken)(policy));
  const ServerError gone{
      StatusCode::DATA_LOSS, "RESPONSE_LOST", "gone", {{"maybe_applied", "true"}}};
  const std::optional<absl::Status> status = Fails(gone)(policy);
  ASSERT_TRUE(status);
  EXPECT_EQ(ExitCodeOf(*status), kExitMaybeApplied);
  EXPECT_THAT(std::string(status->message()), testing::HasSubstr("was applied"));
}

}  // namespace
}  // namespace pando::cli::retry_policy_test
