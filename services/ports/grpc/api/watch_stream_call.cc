#include "api/watch_stream_call.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>

#include "api/errors.h"
#include "api/raw.h"

namespace pando::api {
namespace {

// An event that follows another one within this time is paced.
constexpr base::Duration kBusyStreamInterval = 4 * frontend::FanOutPace::kPauseMax;
// So much output is worth a write of its own.
constexpr size_t kPacedBytesMax = model::kOutboxBytesMax / 4;

}  // namespace

WatchStreamCall::WatchStreamCall(const Call& call)
    : StreamCall(call), stream_(server_->NextId()), queue_(server_->event_cache(), call.root()) {}

model::Error WatchStreamCall::Open(io::WatchUpdate update, size_t request_bytes) {
  if (!update.add.empty() && !update.add.front().targets.empty()) {
    SetTenant(update.add.front().targets.front().path, caller_);
  } else {
    SetTenant(call_.root() != nullptr ? call_.root()->path() : "/", caller_);
  }
  PANDO_RETURN_IF_INVALID(server_->CountStream(this, tenant_));
  request_bytes_ = request_bytes;
  update.stream = stream_;
  first_update_ = std::make_unique<io::WatchUpdate>(std::move(update));
  return TryPost(MakeQuery(caller_, call_.Deadline(), model::GetRevision{}));
}

void WatchStreamCall::TakeReply(io::Completion& completion) {
  if (!completion.reply.ok()) return EndWith(completion.reply.error);
  opened_ = true;
  queue_.RaiseRevision(completion.reply.revision);
  const std::unique_ptr<io::WatchUpdate> update = std::move(first_update_);
  // Only the first update of Watch is also the last. That call promises that no reply overtakes its
  // initial state.
  server_->inbox()->Post(io::MultiplexedOpen{
      .stream = stream_,
      .outbox = std::static_pointer_cast<WatchStreamCall>(shared_from_this()),
      .session = caller_.header.session,
      .identities = std::move(caller_.identities),
      .lags_until_started = update->is_last && update->add.front().send_initial});
  server_->inbox()->Post(std::move(*update));
}

// --- From the core ----------------------------------------------------------------------------

bool WatchStreamCall::Fits(size_t bytes) {
  const bool fits = queue_.empty() || queue_.bytes() + bytes <= model::kOutboxBytesMax;
  drain_due_ |= !fits;
  return fits;
}

bool WatchStreamCall::TryWrite(model::WatchOutput output) {
  const size_t bytes = WatchQueue::BytesOf(output);
  const base::MutexLock lock(&mutex_);
  if (!ending() && !Fits(bytes)) return false;
  Push(std::move(output), bytes);
  return true;
}

bool WatchStreamCall::Write(model::WatchOutput output) {
  const size_t bytes = WatchQueue::BytesOf(output);
  const base::MutexLock lock(&mutex_);
  Push(std::move(output), bytes);
  return Fits(0);
}

void WatchStreamCall::Push(model::WatchOutput output, size_t bytes) {
  if (ending()) return;  // nobody will read it
  base::Instant now;
  bool may_wait = false;
  if (std::holds_alternative<model::WatchEvents>(output)) {
    now = server_->options().now();
    may_wait = now < std::exchange(busy_until_, now + kBusyStreamInterval) &&
               awaited_ <= written_.progress && queue_.bytes() + bytes < kPacedBytesMax;
  }
  queue_.Push(std::move(output), bytes, now);
  if (writing()) return;
  if (!may_wait) return SchedulePump();
  if (!std::exchange(paced_, true)) server_->fan_out()->Schedule(weak_from_this());
}

void WatchStreamCall::Hurry(model::Revision revision) {
  const base::MutexLock lock(&mutex_);
  awaited_ = std::max(awaited_, revision);
  if (!writing() && !queue_.empty()) SchedulePump();
}

void WatchStreamCall::End(model::Error error) {
  const base::MutexLock lock(&mutex_);
  if (ending()) return;
  if (!error.ok() || (may_complete_ && server_->serving())) {
    EndWith(error);
  } else {
    EndWithStatus(GoingAway());
  }
  SchedulePump();
}

// --- To the client ----------------------------------------------------------------------------

void WatchStreamCall::Pump() {
  {
    const base::MutexLock lock(&mutex_);
    paced_ = false;
  }
  StreamCall::Pump();
}

bool WatchStreamCall::WriteNext() {
  while (written_.slices.empty() && !queue_.empty()) written_ = NextMessage();
  // If the core heard of any free space, a slow stream would switch between lagging and live with
  // every batch.
  if (queue_.bytes() <= model::kOutboxBytesMax / 2 && std::exchange(drain_due_, false)) {
    server_->inbox()->Post(io::StreamDrained{stream_});
  }
  if (written_.slices.empty()) return false;
  static_assert(+v1::WatchResponse::kHeaderFieldNumber ==
                v1::WatchManyResponse::kHeaderFieldNumber);
  v1::WatchResponse head;
  server_->WriteHeader(written_.revision, {}, head.mutable_header());
  written_.slices.push_back(SerializeMessage(head));
  StartWrite(MakeBuffer(std::exchange(written_.slices, {})));
  return true;
}

void WatchStreamCall::OnWritten() {
  const Options& options = server_->options();
  if (written_.events > 0 && options.on_watch_delivery) {
    options.on_watch_delivery(options.now() - written_.oldest, written_.events);
  }
}

void WatchStreamCall::Release() {
  queue_.Clear();
  if (opened()) server_->inbox()->Post(io::WatchClose{stream_});
}

}  // namespace pando::api
