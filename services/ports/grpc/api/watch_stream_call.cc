#include "api/watch_stream_call.h"

#include <utility>

#include "api/errors.h"
#include "base/check.h"
#include "model/limits.h"

namespace pando::api {

WatchStreamCall::WatchStreamCall(const Call& call)
    : server_(call.server()), call_(call), stream_(server_->NextId()) {}

// The read is also sent if the header has neither a token nor a revision, because it is then
// answered immediately.
model::Error WatchStreamCall::CheckCaller(const Caller& caller, size_t bytes) {
  io::RequestBatch batch;
  batch.sink = shared_from_this();
  batch.requests.push_back(MakeQuery(caller, call_.Deadline(), model::GetRevision{}));
  batch.bytes = bytes;
  if (server_->loop()->TryPost(std::move(batch))) return {};
  return {.reason = model::Reason::kOverloaded,
          .detail = "the server has too many requests waiting"};
}

void WatchStreamCall::Deliver(std::vector<io::Completion> completions) {
  CHECK(completions.size() == 1);
  const model::Reply& reply = completions.front().reply;
  const base::MutexLock lock(&mutex_);
  if (!reply.ok()) EndWith(ToStatus(reply), reply.error);
  if (!ending()) {
    opened_ = true;
    Open(reply.revision);
  }
  Proceed();
}

// --- The Outbox -------------------------------------------------------------------------------

bool WatchStreamCall::Fits(size_t queued, size_t bytes) {
  const bool fits = queued == 0 || queued + bytes <= model::kOutboxBytesMax;
  refused_ |= !fits;
  return fits;
}

// Waits until half of the Outbox is free. Otherwise a slow stream would switch between lagging and
// live with every batch.
void WatchStreamCall::OnReleased(size_t queued) {
  if (!refused_ || queued > model::kOutboxBytesMax / 2) return;
  refused_ = false;
  server_->inbox()->Post(io::StreamDrained{stream_});
}

void WatchStreamCall::CountDelivery(base::Instant oldest, size_t events) const {
  const Options& options = server_->options();
  if (events > 0 && options.on_watch_delivery) {
    options.on_watch_delivery(options.now() - oldest, events);
  }
}

void WatchStreamCall::SchedulePump() {
  if (!std::exchange(scheduled_, true)) server_->loop()->Schedule(shared_from_this());
}

// --- On the loop ------------------------------------------------------------------------------

void WatchStreamCall::Pump() {
  const base::MutexLock lock(&mutex_);
  scheduled_ = false;
  Proceed();
}

void WatchStreamCall::OnWriteDone(bool ok) {
  const base::MutexLock lock(&mutex_);
  CHECK(writing_);
  writing_ = false;
  if (!ok) broken_ = true;
  OnWritten(ok);
  Proceed();
}

void WatchStreamCall::OnCancel() {
  const base::MutexLock lock(&mutex_);
  broken_ = true;
  Proceed();
}

// Normally the core ends its streams when it stops. This ends those that remain.
void WatchStreamCall::GoAway() {
  const base::MutexLock lock(&mutex_);
  EndWith(GoingAway());
  Proceed();
}

void WatchStreamCall::OnDone() {
  server_->RemoveStream(this);
  call_.ReleaseUnread();
  const base::MutexLock lock(&mutex_);
  if (opened_) server_->inbox()->Post(io::WatchClose{stream_});
}

void WatchStreamCall::EndWith(grpc::Status status, const model::Error& error) {
  if (final_status_) return;
  final_status_ = std::move(status);
  call_.RecordResult(error);
}

void WatchStreamCall::EndByCore(const model::Error& error, bool may_complete) {
  if (ending()) return;
  if (!error.ok()) {
    EndWith(ToStatus(error), error);
  } else {
    EndWith(may_complete && server_->serving() ? grpc::Status::OK : GoingAway());
  }
  SchedulePump();
}

void WatchStreamCall::Proceed() {
  if (finished()) return;
  if (broken_ && !final_status_) {
    final_status_ = grpc::Status::CANCELLED;
    call_.RecordCancelled();
  }
  if (!final_status_) ReadOn();
  if (writing_) return;
  writing_ = !broken_ && WriteNext();
  if (writing_ || !final_status_) return;
  DropOutput();
  Finish(*final_status_);
}

}  // namespace pando::api
