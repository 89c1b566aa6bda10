#include "api/history_call.h"

#include <utility>

#include "api/errors.h"
#include "base/check.h"

namespace pando::api {

std::function<void()> HistoryCall::WhenRead() {
  return [weak = weak_from_this()] {
    const auto self = std::static_pointer_cast<HistoryCall>(weak.lock());
    if (self == nullptr) return;
    const base::MutexLock lock(&self->mutex_);
    if (!self->done_) self->call_.server()->loop()->Schedule(self);
  };
}

void HistoryCall::StartReader(std::shared_ptr<history::PathReader> reader) {
  reader_ = std::move(reader);
  Post({.min_revision = caller_.header.min_revision,
        .consistency = caller_.header.consistency,
        .deadline = call_.Deadline(),
        .body = io::ReadHistory{reader_}});
}

void HistoryCall::OnReply(io::Completion& completion) {
  if (!finished() && !completion.reply.ok()) End(completion.reply.error);
}

void HistoryCall::Pump() {
  if (finished()) return;
  if (!reader_->error().ok()) return End(reader_->error());
  SetTenant(reader_->path(), caller_);
  Succeed(Respond());
}

void HistoryCall::OnCancel() {
  if (reader_ != nullptr) reader_->Cancel();
  SingleResponseCall::OnCancel();
}

void HistoryCall::OnDone() {
  SingleResponseCall::OnDone();
  const base::MutexLock lock(&mutex_);
  done_ = true;
}

}  // namespace pando::api
