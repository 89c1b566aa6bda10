#include "succession.h"

#include "absl/strings/str_cat.h"
#include "core.h"
#include "errors.h"

namespace pando::client {

absl::Status Survivor::Open(std::optional<std::chrono::milliseconds> timeout,
                            const std::stop_token& stop) {
  if (absl::Status status = original_->MayBlock(); !status.ok()) return status;
  original_->Post([self = shared_from_this()] { self->original_->succession().Add(self); });
  return opened_.Wait(original_->TimeoutOf(timeout), stop);
}

void Survivor::Close() {
  original_->Post([self = shared_from_this()] { self->End(Closed()); });
}

absl::Status Survivor::status() const {
  const std::lock_guard lock(end_mutex_);
  return end_.ok() ? access_.denial() : end_;
}

void Survivor::Begin(std::shared_ptr<Core> session) {
  session_ = std::move(session);
  OnBegin();
}

void Survivor::End(const absl::Status& why) {
  if (std::exchange(has_ended_, true)) return;
  const std::shared_ptr<Survivor> self = shared_from_this();
  original_->succession().Remove(self);
  if (is_open_ && ReasonOf(why) != Reason::kClosed) {
    session_->Log(absl::LogSeverity::kError, absl::StrCat(name_, " has ended: ", why.message()));
  }
  {
    const std::lock_guard lock(end_mutex_);
    end_ = why;
  }
  OnEnd(why);
  opened_.Set(why);
}

void Survivor::Denied(const absl::Status& why) {
  if (!is_open_) return End(why);
  access_.Denied(session_.get(), why);
}

void Survivor::Opened() {
  access_.Granted(session_.get());
  if (!std::exchange(is_open_, true)) opened_.Set(absl::OkStatus());
}

bool Survivor::ShouldWatchAgain(const absl::Status& why) const {
  switch (ReasonOf(why)) {
    case Reason::kCompacted:
    // A server may say this before the session knows of its loss.
    case Reason::kSessionExpired:
      return true;
    // These errors are temporary, or specific to one server. Until the object is open, they fail
    // Open instead, because its caller can handle them.
    case Reason::kPermissionDenied:
    case Reason::kUnauthenticated:
    case Reason::kQuotaExceeded:
    case Reason::kOverloaded:
      return is_open_;
    default:
      return IsRetriable(why);
  }
}

void Survivor::RetryLater(const absl::Status& why, Loop::Task retry) {
  session_->After(IsDenial(why) ? Access::kRetryPause : kRetryPause, std::move(retry));
}

bool Survivor::is_idle() const {
  return has_ended_ || session_ == nullptr || session_->has_ended();
}

void Succession::Add(const std::shared_ptr<Survivor>& survivor) {
  if (!end_.ok()) return survivor->End(end_);
  survivors_.insert(survivor);
  if (replacing_) return;
  if (current()->has_ended()) return Replace();
  survivor->Begin(current()->shared_from_this());
}

void Succession::WhenOpen(std::chrono::milliseconds timeout, OnOpen then) {
  original_->Post(
      [this, timeout, then = std::move(then)]() mutable { AddWaiter(timeout, std::move(then)); });
}

void Succession::AddWaiter(std::chrono::milliseconds timeout, OnOpen then) {
  if (!end_.ok()) return then(end_, {});
  if (!replacing_ && !current()->has_ended()) return then(current(), timeout);
  const auto waiter =
      waiters_.insert(waiters_.end(), Waiter{Loop::Clock::now() + timeout, std::move(then)});
  waiter->expiry = loop_->At(waiter->deadline, [this, waiter, timeout] {
    const std::string problem = current()->Problem();
    waiter->then(TimedOut(timeout, Lost("a new session is not open yet: " + problem)), {});
    waiters_.erase(waiter);
  });
  if (!replacing_) Replace();
}

absl::StatusOr<std::shared_ptr<Core>> Succession::AwaitOpen(std::chrono::milliseconds timeout,
                                                            const std::stop_token& stop) {
  const auto found = std::make_shared<std::shared_ptr<Core>>();
  const auto begin = [this, timeout, found](const Core::Done& done) {
    AddWaiter(timeout, [found, done](const absl::StatusOr<Core*>& core, std::chrono::milliseconds) {
      if (core.ok()) *found = (*core)->shared_from_this();
      done(core.status());
    });
  };
  if (absl::Status status = original_->Await(kTimeoutMax, begin, stop); !status.ok()) return status;
  return *found;
}

std::shared_ptr<Core> Succession::published() const {
  const std::lock_guard lock(mutex_);
  return published_ ? published_ : original_->shared_from_this();
}

void Succession::Publish(std::shared_ptr<Core> successor) {
  const std::lock_guard lock(mutex_);
  published_.swap(successor);
}

void Succession::Replace() {
  replacing_ = true;
  // Open is posted, because the caller is the session that Open will replace.
  if (end_.ok()) next_ = loop_->After({}, [this] { Open(); });
}

void Succession::Open() {
  if (survivors_.empty() && waiters_.empty() && !original_->options().reopen) {
    replacing_ = false;
    return;
  }
  successor_ = current()->OpenSuccessor([this](const absl::Status& status) { Opened(status); });
}

void Succession::Opened(const absl::Status& status) {
  if (!end_.ok()) return;
  const bool is_denied = IsDenial(status);
  const bool was_denied = std::exchange(is_denied_, is_denied);
  replacing_ = MayPass(status) || is_denied;
  if (!status.ok()) {
    if (!is_denied || !was_denied) {
      successor_->Log(absl::LogSeverity::kWarning,
                      absl::StrCat("cannot open a new session: ", status.message()));
    }
    if (!replacing_) return EndAll(status);
    next_ =
        loop_->After(is_denied ? Access::kRetryPause : Survivor::kRetryPause, [this] { Open(); });
    if (is_denied) Denied(status);
    return;
  }
  for (const auto& survivor : std::set(survivors_)) survivor->Begin(successor_);
  for (Waiter& waiter : std::exchange(waiters_, {})) {
    waiter.then(current(),
                std::chrono::ceil<std::chrono::milliseconds>(waiter.deadline - Loop::Clock::now()));
  }
}

void Succession::Denied(const absl::Status& why) {
  for (const auto& survivor : std::set(survivors_)) survivor->Denied(why);
  for (Waiter& waiter : std::exchange(waiters_, {})) waiter.then(why, {});
}

void Succession::EndAll(const absl::Status& why) {
  for (const auto& survivor : std::set(survivors_)) survivor->End(why);
  for (Waiter& waiter : std::exchange(waiters_, {})) waiter.then(why, {});
  if (!original_->options().reopen) return;
  // Once the events have ended, the program could not learn that a further session is lost. So no
  // more successors are opened.
  original_->events().End();
  end_ = why;
}

void Succession::Close(Loop::Task over) {
  end_ = Closed();
  next_.Cancel();
  EndAll(Closed());
  if (successor_ == nullptr) return over();
  successor_->Close(std::move(over));
}

}  // namespace pando::client
