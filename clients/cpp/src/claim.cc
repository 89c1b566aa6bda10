#include "claim.h"

#include <algorithm>
#include <chrono>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "access.h"
#include "calls.h"
#include "errors.h"
#include "own_node.h"
#include "pando/v1/election.grpc.pb.h"
#include "pando/v1/lock.grpc.pb.h"
#include "text.h"
#include "tries.h"

namespace pando::client {
namespace {

// How often a holder reads its node if it cannot watch it.
constexpr std::chrono::milliseconds kPollInterval{500};

// Converts a server's answer to Lock or Campaign. Only a TIMEOUT that is not retriable says that
// others hold the lock. Any other TIMEOUT, and an error of the server's own reads, says nothing
// about the lock, so the call is repeated.
absl::Status AnswerToWait(const absl::Status& status) {
  const Reason reason = ReasonOf(status);
  if (reason == Reason::kTimeout && !IsRetriable(status)) return AsLockBusy(status);
  const bool is_repeated =
      reason == Reason::kTimeout || reason == Reason::kCompacted || reason == Reason::kSessionMoved;
  return is_repeated ? NoServer(std::string{status.message()}) : status;
}

// Returns true if a server has refused a call for its credentials or its arguments.
bool IsRefusal(const absl::Status& status) {
  const Reason reason = ReasonOf(status);
  return IsDenial(status) || reason == Reason::kInvalidArgument || reason == Reason::kTooLarge;
}

// Turns a timeout of the client's own clock into kNoServer, so that it does not look like a lock
// that is busy. `problem`: why the session has no server; may be empty.
absl::Status ErrorOfWait(const absl::Status& error, const std::string& problem = "") {
  if (ReasonOf(error) != Reason::kTimeout || IsLockBusy(error)) return error;
  return NoServer(absl::StrCat("no server has said whether the lock is free: ", error.message(),
                               problem.empty() ? "" : ": ", problem));
}

}  // namespace

Claim::Claim(std::shared_ptr<Core> core, std::string name, std::optional<LockMode> mode,
             WaitOptions options)
    : core_(std::move(core)), name_(std::move(name)), mode_(mode), options_(std::move(options)) {}

// --- Thread-safe ---------------------------------------------------------------------------------

absl::Status Claim::Acquire(bool on_successor) {
  if (absl::Status status = core_->MayBlock(); !status.ok()) return status;
  if (options_.timeout && options_.timeout->count() < 0) return Invalid("the timeout is negative");
  if (mode_ && mode_->shared && mode_->permits) return Invalid("a shared lock has no permits");
  if (!IsUtf8(name_)) return Invalid("the path is not UTF-8");
  if (options_.stop.stop_requested()) return Cancelled();
  if (options_.timeout) deadline_ = Loop::Clock::now() + std::min(*options_.timeout, kTimeoutMax);
  if (on_successor) {
    const auto timeout = std::min(options_.timeout.value_or(kTimeoutMax), kTimeoutMax);
    auto open = core_->succession().AwaitOpen(
        timeout.count() > 0 ? timeout : core_->TimeoutOf(std::nullopt), options_.stop);
    if (!open.ok()) return ErrorOfWait(open.status());
    core_ = *std::move(open);
  }
  const auto begin = [self = shared_from_this()](const Core::Done& done) {
    self->core_->own_holds().BeginWait(self.get(), self->name_);
    self->Wait();
    done(absl::OkStatus());
  };
  if (absl::Status begun = core_->Await(kTimeoutMax, begin); !begun.ok()) return begun;
  const std::stop_callback cancel(options_.stop, [this] { acquired_.Set(Cancelled()); });
  absl::Status status = acquired_.Wait();
  if (!status.ok()) ReleaseAsync();
  return status;
}

absl::Status Claim::Release() {
  if (absl::Status status = core_->MayBlock(); !status.ok()) return status;
  const bool was_lost = lost_.stop_requested();
  released_ = true;
  const absl::Status status = core_->Await(
      core_->TimeoutOf(std::nullopt),
      [self = shared_from_this()](Core::Done done) { self->MakeWay(std::move(done)); });
  return was_lost || core_->has_ended() ? absl::OkStatus() : status;
}

void Claim::ReleaseAsync() {
  released_ = true;
  core_->Post([self = shared_from_this()] { self->MakeWay(); });
}

std::stop_token Claim::lost() {
  if (core_->is_inherited()) {
    // In a forked child, a stopped token of its own is returned, because stopping `lost_` would run
    // the callbacks that the parent has registered.
    const std::stop_source stopped;
    stopped.request_stop();
    return stopped.get_token();
  }
  const std::lock_guard lock(mutex_);
  has_token_ = true;
  return lost_.get_token();
}

// --- Waiting -------------------------------------------------------------------------------------

void Claim::Wait() {
  if (core_->has_ended()) return Fail(core_->end());
  id_ = core_->NewClaimId();
  ownership_path_.clear();
  attempts_count_ = 0;
  if (!mode_) return Wait(&v1::ElectionService::Stub::PrepareAsyncCampaign, v1::CampaignRequest());
  v1::LockRequest request;
  if (mode_->shared) request.set_mode(v1::LOCK_MODE_SHARED);
  if (mode_->permits) {
    request.set_mode(v1::LOCK_MODE_SEMAPHORE);
    request.set_permits(*mode_->permits);
  }
  Wait(&v1::LockService::Stub::PrepareAsyncLock, std::move(request));
}

template <class Stub, class Request, class Response>
void Claim::Wait(internal::UnaryMethod<Stub, Request, Response> method, Request request) {
  request.set_name(name_);
  request.set_data(options_.data);
  request.set_claim_id(id_);
  request.set_keep_place(true);
  const auto time_left = [deadline = deadline_] {
    const auto left = std::chrono::ceil<std::chrono::milliseconds>(*deadline - Loop::Clock::now());
    return std::max(left, std::chrono::milliseconds(0));
  };
  const auto place = std::make_shared<Response>();
  // The server measures the wait, so that a lock that is free is granted even with a timeout of 0.
  auto try_once = [self = shared_from_this(), method, request, place, time_left](
                      Link* link, Loop::Clock::time_point, Tried tried) mutable {
    ++self->attempts_count_;
    if (self->deadline_) request.set_wait_timeout_ms(time_left().count());
    const auto call =
        std::make_shared<internal::UnaryCallOf<Stub, Request, Response>>(method, request);
    return TryUnary(call, /*linearizable=*/false, link, std::nullopt,
                    [call, place, tried = std::move(tried)](const absl::Status& status) {
                      *place = std::move(call->response());
                      tried(AnswerToWait(status));
                    });
  };
  const auto done = [self = shared_from_this(), place](const absl::Status& status) {
    if (self->stopped_) return;
    if (status.ok()) return self->Granted(place->ownership_path(), place->fencing_token());
    if (ReasonOf(status) == Reason::kNoNode) return self->Wait();
    self->was_refused_entry_ = self->attempts_count_ == 1 && IsRefusal(status);
    self->Fail(ErrorOfWait(status, self->core_->Problem()));
  };
  const auto call = std::make_shared<RepeatedCall>(
      deadline_ ? time_left() + core_->TimeoutOf(std::nullopt) : RepeatedCall::kEndless,
      std::move(try_once), done, RepeatedCall::Kind::kQueued);
  call->RenewAttempts();
  wait_ = call;
  core_->Run(call);
}

void Claim::Granted(const std::string& ownership_path, int64_t fencing_token) {
  ownership_path_ = ownership_path;
  fencing_token_ = fencing_token;
  Watch();
}

// --- Holding -------------------------------------------------------------------------------------

void Claim::Watch() {
  if (stopped_) return;
  v1::WatchTarget target = WatchNode(ownership_path_);
  target.set_with_data(false);
  watch_ = Subscribe(std::move(target), /*send_initial=*/true);
  // The callbacks keep this claim alive, until Stop or Gone drops the watch.
  const auto is_current = [self = shared_from_this(), watch = watch_.get()] {
    return self->watch_.get() == watch;
  };
  watch_->on_events = [this, is_current](const std::vector<v1::WatchEvent>& events) {
    for (const v1::WatchEvent& event : events) {
      if (event.kind() == v1::EVENT_KIND_DELETED && is_current()) Gone();
    }
  };
  watch_->on_stalled = [this, is_current] {
    if (is_current()) Check();
  };
  watch_->on_end = [this, is_current](const absl::Status& why) {
    if (!is_current()) return;
    if (ReasonOf(why) == Reason::kCompacted) return Watch();
    // Polling would not help after access is revoked: reads would not show a deletion either.
    if (ReasonOf(why) == Reason::kPermissionDenied) return Fail(why);
    Poll();
  };
  StartObjectWatch(core_.get(), watch_,
                   [this, is_current, watch = watch_](const absl::Status& status) {
                     if (!is_current()) return;
                     if (ReasonOf(status) == Reason::kPermissionDenied) return Fail(status);
                     if (!status.ok()) return Poll();
                     if (watch->initial.empty() ||
                         watch->initial.front().stat().create_revision() != fencing_token_) {
                       return Gone();
                     }
                     Confirmed();
                   });
}

void Claim::Poll() {
  if (core_->has_ended()) return Fail(core_->end());
  core_->Unwatch(std::exchange(watch_, nullptr));
  Check();
  core_->After(kPollInterval, [self = shared_from_this(), id = id_] {
    if (self->id_ == id) self->Watch();
  });
}

void Claim::Check() {
  CheckOwnNode(core_.get(), ownership_path_, fencing_token_,
               [self = shared_from_this(), id = id_](bool exists) {
                 // The watch may have reported a deletion meanwhile.
                 if (self->stopped_ || self->id_ != id) return;
                 exists ? self->Confirmed() : self->Gone();
               });
}

void Claim::Confirmed() {
  if (std::exchange(was_held_, true)) return;
  core_->own_holds().BeginHold(this, name_);
  acquired_.Set(absl::OkStatus());
}

void Claim::Gone() {
  if (was_held_) {
    return Fail(MakeError(Reason::kNoNode, absl::StatusCode::kNotFound,
                          "its node " + ownership_path_ + " was deleted",
                          {{"path", ownership_path_}}));
  }
  if (watch_) core_->Unwatch(std::exchange(watch_, nullptr));
  Wait();
}

void Claim::Fail(const absl::Status& why) {
  Stop();
  if (!was_held_) return acquired_.Set(why);
  if (released_) return;
  loss_ = why;
  SignalLoss();
  // The session's heartbeats would otherwise keep a place whose holder has stopped working.
  if (IsDenial(why) && options_.release_when_shut_out) MakeWay();
}

void Claim::SignalLoss() {
  const std::lock_guard lock(mutex_);
  if (!has_token_) {
    lost_.request_stop();
    return;
  }
  // request_stop runs the program's callbacks, which must delay neither the session nor the report
  // of another loss, so it gets its own thread. It sets the flag before it runs them, so the wait
  // below is short.
  std::thread([lost = lost_]() mutable { lost.request_stop(); }).detach();
  while (!lost_.stop_requested()) std::this_thread::sleep_for(std::chrono::microseconds(20));
}

// --- Leaving -------------------------------------------------------------------------------------

void Claim::Stop() {
  stopped_ = true;
  core_->own_holds().End(this, name_);
  if (watch_) core_->Unwatch(std::exchange(watch_, nullptr));
  // Posted, because the call may not have begun yet.
  if (auto call = wait_.lock()) core_->Post([call = std::move(call)] { call->End(Closed()); });
}

void Claim::MakeWay(Core::Done done) {
  Leave([this, self = shared_from_this(), done = std::move(done)](const absl::Status& status) {
    // A claim that was never let into the queue has no place to leave. Repeating its request would
    // add one more endless retry for each attempt of a client that has no access.
    const bool may_have_place = !was_refused_entry_ && ReasonOf(status) != Reason::kInvalidPath;
    const bool is_over = status.ok() || core_->has_ended() || !may_have_place;
    if (!is_over && !std::exchange(is_repeat_scheduled_, true)) {
      core_->After(Access::kRetryPause, [self] {
        self->is_repeat_scheduled_ = false;
        self->MakeWay();
      });
    }
    if (done) done(status);
  });
}

void Claim::Leave(Core::Done done) {
  Stop();
  if (has_left_) return done(absl::OkStatus());
  if (mode_) return Leave(&v1::LockService::Stub::PrepareAsyncUnlock, std::move(done));
  Leave(&v1::ElectionService::Stub::PrepareAsyncResign, std::move(done));
}

template <class Stub, class Request, class Response>
void Claim::Leave(internal::UnaryMethod<Stub, Request, Response> method, Core::Done done) {
  Request request;
  if (ownership_path_.empty()) {
    request.set_name(name_);
    request.set_claim_id(id_);
  } else {
    request.set_ownership_path(ownership_path_);
  }
  RunUnary(
      core_.get(),
      std::make_shared<internal::UnaryCallOf<Stub, Request, Response>>(method, std::move(request)),
      [self = shared_from_this(), done = std::move(done)](const absl::Status& status) {
        const Reason reason = ReasonOf(status);
        if (reason == Reason::kTimeout || reason == Reason::kNoSpace) {
          return self->core_->After(kPollInterval, [self, done] { self->Leave(done); });
        }
        if (status.ok()) self->has_left_ = true;
        done(status);
      },
      // An attempt is given up early, because a proxy may have sent it to a silent server.
      {.timeout = std::min(core_->timeout() / 2, RepeatedCall::kAttemptMax)});
}

}  // namespace pando::client
