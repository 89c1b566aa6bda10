// RepeatedCall: an idempotent call that is retried until a server answers it.
//
// Created by the caller's thread, then used by the session's thread only.
#ifndef PANDO_CLIENTS_CPP_SRC_REPEATED_CALL_H_
#define PANDO_CLIENTS_CPP_SRC_REPEATED_CALL_H_

#include <chrono>
#include <functional>
#include <memory>

#include "absl/functional/any_invocable.h"
#include "absl/status/status.h"
#include "link.h"
#include "loop.h"
#include "pando/client/options.h"

namespace pando::client {

class RepeatedCall final : public std::enable_shared_from_this<RepeatedCall> {
 public:
  // The timeout of a call without a limit.
  static constexpr std::chrono::milliseconds kEndless = 100 * kTimeoutMax;

  // How long an attempt of a call without progress messages may last, with RenewAttempts.
  static constexpr std::chrono::milliseconds kAttemptMax{20'000};

  using Done = absl::AnyInvocable<void(absl::Status)>;
  // Cancels an attempt.
  using Cancel = absl::AnyInvocable<void()>;
  // Makes one attempt, which calls `tried` once unless it is cancelled. `deadline`: of the call.
  using Try = absl::AnyInvocable<Cancel(Link* link, Loop::Clock::time_point deadline,
                                        std::function<void(absl::Status)> tried)>;

  enum class Kind {
    kPlain,
    kQueued,    // waits for a lock or an election
    kObserver,  // keeps a stream open
  };

  RepeatedCall(std::chrono::milliseconds timeout, Try try_once, Done done, Kind kind = Kind::kPlain)
      : timeout_(timeout), kind_(kind), try_once_(std::move(try_once)), done_(std::move(done)) {}
  // The server may answer as late as the timeout, because the call waits for other clients.
  bool waits() const { return kind_ != Kind::kPlain; }
  bool is_queued() const { return kind_ == Kind::kQueued; }
  // Makes kOverloaded end the call, for callers that have something better to do than to insist.
  void EndIfOverloaded() { ends_if_overloaded_ = true; }
  // Replaces each attempt after kAttemptMax. Nothing else would reveal that a proxy has given it to
  // a server that has fallen silent.
  void RenewAttempts() { renews_attempts_ = true; }

  // `ended` is called when the call has ended, before its caller is notified.
  void Begin(Loop* loop, absl::AnyInvocable<void()> ended);
  // The session is attached to a server.
  void Linked(Link* link);
  // The session has no server until the next Linked.
  void Unlinked();
  void End(absl::Status status);

 private:
  void TryOnce();
  void Tried(absl::Status status);
  void Stop();

  const std::chrono::milliseconds timeout_;
  const Kind kind_;
  bool ends_if_overloaded_ = false;
  bool renews_attempts_ = false;
  Try try_once_;
  Done done_;
  absl::AnyInvocable<void()> ended_;
  Loop* loop_ = nullptr;
  Link* link_ = nullptr;
  Loop::Clock::time_point deadline_;
  Loop::Timer expiry_;
  Loop::Timer again_;  // the next attempt, after a pause or instead of the current one
  Cancel cancel_;      // cancels the current attempt; null: none
  int tries_ = 0;      // number of the current attempt; results of earlier ones are ignored
  bool over_ = false;
  absl::Status last_;  // error of the last attempt
};

}  // namespace pando::client

#endif  // PANDO_CLIENTS_CPP_SRC_REPEATED_CALL_H_
