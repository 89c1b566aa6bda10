#include "pando/client/observer.h"

#include <algorithm>
#include <cstddef>
#include <mutex>
#include <string>

#include "core.h"
#include "errors.h"
#include "pando/client/feed.h"
#include "succession.h"
#include "text.h"
#include "tries.h"

namespace pando::client {

class Observer::State final : public Survivor {
 public:
  State(std::shared_ptr<Core> core, v1::ObserveRequest request)
      : Survivor(std::move(core), "the observer of " + request.name()),
        request_(std::move(request)) {}

  Feed<std::optional<v1::ElectionLeader>>& leaders() { return leaders_; }

  // Thread-safe.
  bool is_stale() const {
    const std::lock_guard lock(mutex_);
    return Loop::Clock::now() >= follows_until_ || source_->is_behind();
  }

 private:
  static constexpr size_t kUnreadMax = 10'000;
  // The time in which a stream that replaces a healthy one must answer.
  static constexpr std::chrono::milliseconds kReplacementMax{1'000};

  void OnBegin() override {
    if (is_idle()) return;
    RepeatedCall::Try observe = ObserveTries(
        request_, last_, [self = Share(this)](const v1::ObserveResponse& now) { self->Take(now); },
        [self = Share(this)] {
          self->Follow();
          self->Opened();
        });
    auto try_once = [self = Share(this), observe = std::move(observe)](
                        Link* link, Loop::Clock::time_point deadline, Tried tried) mutable {
      RepeatedCall::Cancel cancel =
          observe(link, deadline, [self, tried = std::move(tried)](const absl::Status& why) {
            self->StopFollowing({});
            tried(why);
          });
      return [self, cancel = std::move(cancel)]() mutable {
        self->StopFollowing(kReplacementMax);
        cancel();
      };
    };
    const auto call = std::make_shared<RepeatedCall>(
        RepeatedCall::kEndless, std::move(try_once),
        [self = Share(this)](const absl::Status& why) { self->OnError(why); },
        RepeatedCall::Kind::kObserver);
    call->EndIfOverloaded();
    call->RenewAttempts();
    call_ = call;
    session()->Run(call);
  }

  void OnEnd(const absl::Status& why) override {
    leaders_.End(why);
    // Posted, because the call may not have begun yet.
    if (auto call = call_.lock())
      session()->Post([call = std::move(call)] { call->End(Closed()); });
  }

  void OnError(const absl::Status& why) {
    if (is_idle()) return;
    if (!ShouldWatchAgain(why)) return End(why);
    if (IsDenial(why)) Denied(why);
    RetryLater(why, [self = Share(this)] { self->OnBegin(); });
  }

  void Follow() {
    const std::lock_guard lock(mutex_);
    source_ = session();
    follows_until_ = Loop::Clock::time_point::max();
  }

  void StopFollowing(std::chrono::milliseconds after) {
    const std::lock_guard lock(mutex_);
    follows_until_ = std::min(follows_until_, Loop::Clock::now() + after);
  }

  void Take(const v1::ObserveResponse& now) {
    if (leaders_.size() >= kUnreadMax) leaders_.Next(std::chrono::milliseconds(0)).IgnoreError();
    leaders_.Put({now.has_leader() ? std::optional(now.leader()) : std::nullopt});
  }

  const v1::ObserveRequest request_;
  const std::shared_ptr<std::optional<v1::ObserveResponse>> last_ =
      std::make_shared<std::optional<v1::ObserveResponse>>();
  std::weak_ptr<RepeatedCall> call_;
  Feed<std::optional<v1::ElectionLeader>> leaders_;

  mutable std::mutex mutex_;  // guards the rest
  Loop::Clock::time_point follows_until_ = Loop::Clock::time_point::min();
  std::shared_ptr<Core> source_;  // the session of the last answer
};

absl::StatusOr<std::unique_ptr<Observer>> Session::Observe(std::string path, CallOptions options) {
  if (!IsUtf8(path)) return Invalid("the path is not UTF-8");
  v1::ObserveRequest request;
  request.set_name(std::move(path));
  if (options.linearizable) request.mutable_header()->set_consistency(v1::CONSISTENCY_LINEARIZABLE);
  std::unique_ptr<Observer> observer(
      new Observer(std::make_shared<Observer::State>(core_, std::move(request))));
  if (absl::Status status = observer->state_->Open(options.timeout); !status.ok()) return status;
  return observer;
}

Observer::~Observer() { Close(); }

absl::StatusOr<std::optional<v1::ElectionLeader>> Observer::Next() {
  return state_->leaders().Next();
}

absl::StatusOr<std::optional<v1::ElectionLeader>> Observer::Next(
    std::chrono::milliseconds timeout) {
  return state_->leaders().Next(timeout);
}

absl::StatusOr<std::optional<v1::ElectionLeader>> Observer::Next(const std::stop_token& stop) {
  return state_->leaders().Next(stop);
}

absl::Status Observer::status() const { return state_->status(); }

bool Observer::is_stale() const { return state_->leaders().has_ended() || state_->is_stale(); }

void Observer::Close() {
  state_->leaders().End(Closed());
  state_->Close();
}

}  // namespace pando::client
