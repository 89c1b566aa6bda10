#include "api/watch_stream_call.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>

#include "api/raw.h"

namespace pando::api {
namespace {

// An event that follows another one within this time is paced.
constexpr base::Duration kBusyStreamInterval = 4 * frontend::FanOutPace::kPauseMax;
// Events are not paced once the queue has this many bytes, which are worth a write of their own.
constexpr size_t kPacedBytesMax = model::kOutboxBytesMax / 4;

}  // namespace

WatchStreamCall::WatchStreamCall(CallContext* context)
    : Call(context, Lifetime::kUntilShutdown),
      stream_(server_->NextId()),
      queue_(server_->event_cache(), root()) {}

model::Error WatchStreamCall::Open(io::WatchUpdate update) {
  if (!update.add.empty() && !update.add.front().targets.empty()) {
    SetTenant(update.add.front().targets.front().path);
  } else {
    SetTenant(root() != nullptr ? root()->path() : "/");
  }
  PANDO_RETURN_IF_INVALID(CountStream());
  update.stream = stream_;
  first_update_ = std::make_unique<io::WatchUpdate>(std::move(update));
  return TryPost(QueryOf(model::GetRevision{}));
}

model::Error WatchStreamCall::OnReply(io::Completion& completion) {
  PANDO_RETURN_IF_INVALID(completion.reply.error);
  opened_ = true;
  const base::MutexLock lock(&mutex_);
  queue_.RaiseRevision(completion.reply.revision);
  const std::unique_ptr<io::WatchUpdate> update = std::move(first_update_);
  // Only the first update of Watch is also the last. That call promises that no reply overtakes its
  // initial state.
  server_->inbox()->Post(io::MultiplexedOpen{
      .stream = stream_,
      .outbox = std::static_pointer_cast<WatchStreamCall>(shared_from_this()),
      .session = caller_.header.session,
      .identities = caller_.identities,
      .lags_until_started = update->is_last && update->add.front().send_initial});
  server_->inbox()->Post(std::move(*update));
  return {};
}

// --- From the core ----------------------------------------------------------------------------

bool WatchStreamCall::Fits(size_t bytes) {
  const bool fits = queue_.empty() || queue_.bytes() + bytes <= model::kOutboxBytesMax;
  drain_due_ |= !fits;
  return fits;
}

bool WatchStreamCall::TryWrite(model::WatchOutput&& output) {
  const size_t bytes = WatchQueue::BytesOf(output);
  const base::MutexLock lock(&mutex_);
  if (!DropsOutput() && !Fits(bytes)) return false;
  Push(std::move(output), bytes);
  return true;
}

bool WatchStreamCall::Write(model::WatchOutput output) {
  const auto* ended = std::get_if<model::WatchEnded>(&output);
  if (ended != nullptr && ended->error != nullptr) {
    RunOnLoop(
        [this, error = ended->error] { server_->options().on_limit(*error, caller_.identities); });
  }
  const size_t bytes = WatchQueue::BytesOf(output);
  const base::MutexLock lock(&mutex_);
  Push(std::move(output), bytes);
  return Fits(0);
}

void WatchStreamCall::Push(model::WatchOutput&& output, size_t bytes) {
  if (DropsOutput()) return;
  base::Instant now;
  bool may_wait = false;
  if (std::holds_alternative<model::WatchEvents>(output)) {
    now = server_->options().now();
    may_wait = now < std::exchange(busy_until_, now + kBusyStreamInterval) &&
               awaited_ <= written_.progress && queue_.bytes() + bytes < kPacedBytesMax;
  }
  queue_.Push(std::move(output), bytes, now);
  if (sending_) return;
  if (!may_wait) return SchedulePump();
  if (!std::exchange(paced_, true)) server_->fan_out()->Schedule(weak_from_this());
}

void WatchStreamCall::Hurry(model::Revision revision) {
  const base::MutexLock lock(&mutex_);
  awaited_ = std::max(awaited_, revision);
  if (!ending() && !sending_ && !queue_.empty()) SchedulePump();
}

void WatchStreamCall::End(model::Error error) {
  bool serving = false;
  {
    const base::MutexLock lock(&mutex_);
    ended_by_core_ = true;
    serving = !ending() && server_->serving();
  }
  RunOnLoop([this, serving, error = std::move(error)] {
    if (!error.ok() || (may_complete_ && serving)) return EndWith(error);
    EndWithStatus(GoingAway());
  });
}

// --- To the client ----------------------------------------------------------------------------

Buffer WatchStreamCall::NextResponse() {
  const base::MutexLock lock(&mutex_);
  paced_ = false;
  while (written_.slices.empty() && !queue_.empty()) written_ = NextMessage();
  // The core is told only when the queue is half empty. If it were told of any free space, a slow
  // stream would switch between lagging and live with every batch.
  if (queue_.bytes() <= model::kOutboxBytesMax / 2 && std::exchange(drain_due_, false)) {
    server_->inbox()->Post(io::StreamDrained{stream_});
  }
  sending_ = !written_.slices.empty();
  if (!sending_) return nullptr;
  static_assert(+v1::WatchResponse::kHeaderFieldNumber ==
                v1::WatchManyResponse::kHeaderFieldNumber);
  v1::WatchResponse head;
  // The header needs no stream_revision: that makes a response wait for the watch events before it,
  // and these responses are the events themselves.
  WriteHeader(written_.revision, {}, head.mutable_header());
  written_.slices.push_back(SerializeMessage(head));
  return MakeBuffer(std::exchange(written_.slices, {}));
}

void WatchStreamCall::OnWritten() {
  const Options& options = server_->options();
  const base::MutexLock lock(&mutex_);
  if (written_.events > 0 && options.on_watch_delivery) {
    options.on_watch_delivery(options.now() - written_.oldest, written_.events);
  }
}

void WatchStreamCall::Release() {
  const base::MutexLock lock(&mutex_);
  queue_.Clear();
  if (opened()) server_->inbox()->Post(io::WatchClose{stream_});
}

}  // namespace pando::api
