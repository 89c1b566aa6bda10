#include "succession.h"

#include "core.h"
#include "errors.h"

namespace pando::client {

absl::Status Survivor::Open(std::optional<std::chrono::milliseconds> timeout) {
  if (absl::Status status = original_->MayBlock(); !status.ok()) return status;
  original_->Post([self = shared_from_this()] { self->original_->succession().Add(self); });
  return opened_.Wait(original_->TimeoutOf(timeout));
}

void Survivor::Close() {
  original_->Post([self = shared_from_this()] { self->End(Closed()); });
}

void Survivor::Begin(std::shared_ptr<Core> session) {
  session_ = std::move(session);
  OnBegin();
}

void Survivor::End(const absl::Status& why) {
  if (std::exchange(has_ended_, true)) return;
  const std::shared_ptr<Survivor> self = shared_from_this();
  original_->succession().Remove(self);
  OnEnd(why);
  opened_.Set(why);
}

void Survivor::Opened() {
  if (!std::exchange(is_open_, true)) opened_.Set(absl::OkStatus());
}

bool Survivor::ShouldWatchAgain(const absl::Status& why) const {
  switch (ReasonOf(why)) {
    case Reason::kCompacted:
      return true;
    // These pass, or the next server is different. The caller of Open can still be told.
    case Reason::kQuotaExceeded:
    case Reason::kOverloaded:
    case Reason::kUnimplemented:
      return is_open_;
    default:
      return IsRetriable(why);
  }
}

bool Survivor::is_idle() const {
  return has_ended_ || session_ == nullptr || session_->has_ended();
}

void Succession::Add(const std::shared_ptr<Survivor>& survivor) {
  if (closed_) return survivor->End(Closed());
  survivors_.insert(survivor);
  if (replacing_) return;
  const std::shared_ptr<Core> current = successor_ ? successor_ : original_->shared_from_this();
  if (current->has_ended()) return Replace();
  survivor->Begin(current);
}

void Succession::Replace() {
  replacing_ = true;
  // Not at once, because this is called by the session that is replaced.
  if (!closed_) next_ = loop_->After({}, [this] { Open(); });
}

void Succession::Open() {
  if (survivors_.empty()) {
    replacing_ = false;
    return;
  }
  const int64_t seen = (successor_ ? *successor_ : *original_).lease().revision();
  const auto opened = [this](const absl::Status& status) {
    if (closed_) return;
    if (!status.ok()) {
      next_ = loop_->After(Survivor::kRetryPause, [this] { Open(); });
      return;
    }
    replacing_ = false;
    for (const auto& survivor : std::set(survivors_)) survivor->Begin(successor_);
  };
  successor_ = original_->OpenSuccessor(seen, opened, [this] { Replace(); });
}

void Succession::Close(Loop::Task over) {
  closed_ = true;
  next_.Cancel();
  for (const auto& survivor : std::set(survivors_)) survivor->End(Closed());
  if (successor_ == nullptr) return over();
  successor_->Close(std::move(over));
}

}  // namespace pando::client
