#include "api/stream_call.h"

#include <utility>

#include "api/errors.h"
#include "base/check.h"

namespace pando::api {

void StreamCall::Post(io::Request&& request) {
  if (const model::Error error = TryPost(std::move(request)); !error.ok()) EndWith(error);
}

void StreamCall::OnReply(io::Completion& completion) {
  const base::MutexLock lock(&mutex_);
  if (!ending()) TakeReply(completion);
  Proceed();
}

void StreamCall::SchedulePump() {
  if (!std::exchange(scheduled_, true)) server_->loop()->Schedule(shared_from_this());
}

void StreamCall::Pump() {
  const base::MutexLock lock(&mutex_);
  scheduled_ = false;
  Proceed();
}

void StreamCall::OnWriteDone(bool ok) {
  const base::MutexLock lock(&mutex_);
  CHECK(writing_);
  writing_ = false;
  if (!ok) broken_ = true;
  if (ok) OnWritten();
  Proceed();
}

void StreamCall::OnCancel() {
  const base::MutexLock lock(&mutex_);
  broken_ = true;
  Proceed();
}

// Normally the core ends its streams when it stops. This ends those that remain.
void StreamCall::GoAway() {
  const base::MutexLock lock(&mutex_);
  EndWithStatus(GoingAway());
  Proceed();
}

void StreamCall::OnDone() {
  server_->RemoveStream(this);
  call_.SetUnread(0);
  const base::MutexLock lock(&mutex_);
  Release();
}

void StreamCall::EndWith(const model::Error& error) {
  EndWithStatus(error.ok() ? grpc::Status::OK : ToStatus(error), error);
}

void StreamCall::EndWithStatus(grpc::Status status, const model::Error& error) {
  if (ending()) return;
  if (status.error_code() == grpc::StatusCode::CANCELLED) {
    call_.RecordCancelled();
  } else if (status.error_code() == grpc::StatusCode::INTERNAL) {
    call_.RecordInternalError();
  } else {
    call_.RecordResult(error);
  }
  final_status_ = std::move(status);
}

void StreamCall::Proceed() {
  if (finished()) return;
  if (broken_) EndWithStatus(grpc::Status::CANCELLED);
  if (!ending()) ReadOn();
  if (writing_) return;
  writing_ = !broken_ && WriteNext();
  if (!writing_ && ending()) Finish(*final_status_);
}

}  // namespace pando::api
