#include "repeated_call.h"

#include <utility>

#include "errors.h"

namespace pando::client {
namespace {

// Pause between two attempts on the same link.
constexpr std::chrono::milliseconds kPause{20};
// The same for an observer, which has no timeout to end its attempts.
constexpr std::chrono::milliseconds kObserverPause{200};

// A TIMEOUT from the server is final, because every attempt has the deadline of the call.
bool ShouldRetry(const absl::Status& error) {
  const Reason reason = ReasonOf(error);
  return reason != Reason::kTimeout && (IsRetriable(error) || reason == Reason::kNoServer);
}

}  // namespace

void RepeatedCall::Begin(Loop* loop, absl::AnyInvocable<void()> ended) {
  loop_ = loop;
  ended_ = std::move(ended);
  deadline_ = Loop::Clock::now() + timeout_;
  expiry_ = loop_->At(
      deadline_, [self = shared_from_this()] { self->End(TimedOut(self->timeout_, self->last_)); });
}

void RepeatedCall::Linked(Link* link) {
  link_ = link;
  TryOnce();
}

void RepeatedCall::Unlinked() {
  link_ = nullptr;
  Stop();
}

void RepeatedCall::TryOnce() {
  if (over_ || link_ == nullptr) return;
  if (renews_attempts_) {
    again_ = loop_->After(kAttemptMax, [self = shared_from_this()] {
      self->Stop();
      self->TryOnce();
    });
  }
  cancel_ = try_once_(link_, deadline_,
                      [self = shared_from_this(), number = ++tries_](absl::Status status) {
                        if (number == self->tries_) self->Tried(std::move(status));
                      });
}

void RepeatedCall::Tried(absl::Status status) {
  cancel_ = nullptr;
  link_->NoteError(status);
  const bool gives_up = ends_if_overloaded_ && ReasonOf(status) == Reason::kOverloaded;
  if (ShouldRetry(status) && !gives_up) {
    last_ = std::move(status);
    again_ = loop_->After(kind_ == Kind::kObserver ? kObserverPause : kPause,
                          [self = shared_from_this()] { self->TryOnce(); });
  } else {
    End(std::move(status));
  }
}

void RepeatedCall::End(absl::Status status) {
  if (std::exchange(over_, true)) return;
  const auto self = shared_from_this();  // ended_ may drop the last reference
  expiry_.Cancel();
  Stop();
  ended_();
  done_(std::move(status));
}

void RepeatedCall::Stop() {
  ++tries_;
  again_.Cancel();
  if (cancel_) std::exchange(cancel_, nullptr)();
}

}  // namespace pando::client
