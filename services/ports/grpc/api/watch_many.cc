#include "api/watch_many.h"

#include <algorithm>
#include <utility>

#include "api/errors.h"
#include "api/raw.h"
#include "api/watch_requests.h"
#include "base/check.h"
#include "model/limits.h"

namespace pando::api {

std::shared_ptr<Reactor> WatchManyCall::Start(ServerState* server, CallContext* context) {
  const auto call = std::make_shared<WatchManyCall>(
      Call(server, MethodOf("TreeService/WatchMany"), *context, nullptr));
  {
    base::MutexLock lock(&call->mutex_);
    call->Proceed();
  }
  server->AddStream(call);
  return call;
}

WatchManyCall::WatchManyCall(const Call& call)
    : server_(call.server()),
      call_(call),
      stream_(server_->NextId()),
      queue_(server_->event_cache()) {}

// --- From the client --------------------------------------------------------------------------

void WatchManyCall::OnReadDone(bool ok) {
  base::MutexLock lock(&mutex_);
  CHECK(reading_);
  reading_ = false;
  if (final_status_) return Proceed();
  if (ok) {
    if (const model::Error error = TakeRequest(); !error.ok()) EndWith(ToStatus(error), error);
  } else if (phase_ == Phase::kFirst) {
    EndWith(grpc::Status::OK);
  } else {
    half_closed_ = true;
    Post({.is_last = true});
  }
  Proceed();
}

model::Error WatchManyCall::TakeRequest() {
  v1::WatchManyRequest request;
  PANDO_RETURN_IF_INVALID(ParseMessage(&input_, &request));
  io::WatchUpdate update;
  PANDO_RETURN_IF_INVALID(FromProto(request, &update));
  if (phase_ == Phase::kFirst) {
    first_update_ = std::move(update);
    return CheckFirstHeader(request.header());
  }
  PANDO_RETURN_IF_INVALID(CheckLaterHeader(request.header()));
  Post(std::move(update));
  return {};
}

// A read checks the header's token and waits for its revision. Deliver gets its reply.
model::Error WatchManyCall::CheckFirstHeader(const v1::RequestHeader& header) {
  PANDO_RETURN_IF_INVALID(call_.Authorize(header, &caller_));
  first_cluster_ = header.cluster_id();
  phase_ = Phase::kChecking;
  io::RequestBatch batch;
  batch.sink = shared_from_this();
  batch.requests.push_back(MakeQuery(caller_, call_.Deadline(), model::GetRevision{}));
  batch.bytes = std::min(first_update_.bytes, model::kCommandBytesMax);
  if (server_->inbox()->TryPost(std::move(batch))) return {};
  return {.reason = model::Reason::kOverloaded,
          .detail = "the server has too many requests waiting"};
}

model::Error WatchManyCall::CheckLaterHeader(const v1::RequestHeader& header) const {
  Header later;
  PANDO_RETURN_IF_INVALID(FromProto(header, server_->options().cluster(), &later));
  if (header.cluster_id() != 0 && header.cluster_id() != first_cluster_) {
    return InvalidArgument(
        "header.cluster_id is set, but was not in the first message of the stream");
  }
  if (later.session && later.session != caller_.header.session) return SessionChanged();
  return {};
}

void WatchManyCall::Post(io::WatchUpdate update) {
  update.stream = stream_;
  in_flight_.push_back(update.bytes);
  in_flight_bytes_ += update.bytes;
  server_->inbox()->Post(std::move(update));
}

bool WatchManyCall::MayRead() const {
  return !reading_ && !half_closed_ && !final_status_ && phase_ != Phase::kChecking &&
         in_flight_bytes_ < kInFlightBytesMax;
}

// --- From the core ----------------------------------------------------------------------------

void WatchManyCall::Deliver(std::vector<io::Completion> completions) {
  CHECK(completions.size() == 1);
  const model::Reply& reply = completions.front().reply;
  base::MutexLock lock(&mutex_);
  if (!reply.ok()) EndWith(ToStatus(reply), reply.error);
  if (!final_status_) {
    phase_ = Phase::kOpen;
    opened_at_ = reply.revision;
    server_->inbox()->Post(io::MultiplexedOpen{stream_, shared_from_this(), caller_.header.session,
                                               std::move(caller_.identities)});
    Post(std::exchange(first_update_, {}));
  }
  Proceed();
}

bool WatchManyCall::TryWrite(model::WatchOutput output) {
  const size_t bytes = WatchManyQueue::BytesOf(output);
  base::MutexLock lock(&mutex_);
  if (!final_status_ && !queue_.empty() && queue_.bytes() + bytes > model::kOutboxBytesMax) {
    refused_ = true;
    return false;
  }
  Push(std::move(output), bytes);
  return true;
}

bool WatchManyCall::Write(model::WatchOutput output) {
  const size_t bytes = WatchManyQueue::BytesOf(output);
  base::MutexLock lock(&mutex_);
  Push(std::move(output), bytes);
  const bool full = queue_.bytes() > model::kOutboxBytesMax;
  refused_ |= full;
  return !full;
}

void WatchManyCall::Push(model::WatchOutput output, size_t bytes) {
  if (final_status_) return;  // nobody will read it
  const Options& options = server_->options();
  const bool timed =
      options.on_watch_delivery && std::holds_alternative<model::WatchEvents>(output);
  queue_.Push(std::move(output), bytes, timed ? options.now() : base::Instant());
  if (!writing_) SchedulePump();
}

void WatchManyCall::Hurry(model::Revision) {
  base::MutexLock lock(&mutex_);
  if (!writing_ && !queue_.empty()) SchedulePump();
}

void WatchManyCall::UpdateDone() {
  base::MutexLock lock(&mutex_);
  in_flight_bytes_ -= in_flight_.front();
  in_flight_.pop_front();
  if (MayRead()) SchedulePump();
}

void WatchManyCall::End(model::Error error) {
  base::MutexLock lock(&mutex_);
  if (!error.ok()) {
    EndWith(ToStatus(error), error);
  } else if (half_closed_ && server_->serving()) {
    EndWith(grpc::Status::OK);  // the last watch has ended
  } else {
    EndWith(GoingAway());
  }
  SchedulePump();
}

// The core's thread must not call gRPC or serialise messages.
void WatchManyCall::SchedulePump() {
  if (!std::exchange(scheduled_, true)) server_->loop()->Schedule(shared_from_this());
}

// --- To the client ----------------------------------------------------------------------------

void WatchManyCall::Pump() {
  base::MutexLock lock(&mutex_);
  scheduled_ = false;
  Proceed();
}

void WatchManyCall::OnWriteDone(bool ok) {
  base::MutexLock lock(&mutex_);
  const WatchManyQueue::Message written = *std::exchange(writing_, std::nullopt);
  output_.Clear();
  if (!ok) broken_ = true;
  if (ok && written.events > 0 && server_->options().on_watch_delivery) {
    server_->options().on_watch_delivery(server_->options().now() - written.oldest, written.events);
  }
  Proceed();
}

void WatchManyCall::OnCancel() {
  base::MutexLock lock(&mutex_);
  broken_ = true;
  Proceed();
}

// Normally the core ends its streams when it stops. This ends those that remain.
void WatchManyCall::GoAway() {
  base::MutexLock lock(&mutex_);
  EndWith(GoingAway());
  Proceed();
}

void WatchManyCall::OnDone() {
  server_->RemoveStream(this);
  {
    base::MutexLock lock(&mutex_);
    if (phase_ == Phase::kOpen) server_->inbox()->Post(io::WatchClose{stream_});
  }
}

void WatchManyCall::EndWith(grpc::Status status, const model::Error& error) {
  if (final_status_) return;
  final_status_ = std::move(status);
  call_.RecordResult(error);
}

void WatchManyCall::Proceed() {
  if (finished_) return;
  if (broken_ && !final_status_) {
    final_status_ = grpc::Status::CANCELLED;
    call_.RecordCancelled();
  }
  if (MayRead()) {
    reading_ = true;
    StartRead(&input_);
  }
  if (writing_) return;
  if (!broken_ && !queue_.empty()) return WriteNext();
  if (!final_status_) return;
  finished_ = true;
  queue_.Clear();
  Finish(*final_status_);
}

void WatchManyCall::WriteNext() {
  writing_ = queue_.Pop();
  std::vector<grpc::Slice> slices = std::exchange(writing_->slices, {});
  v1::WatchManyResponse head;
  server_->WriteHeader(std::max(opened_at_, writing_->revision), {}, head.mutable_header());
  slices.push_back(SerializeMessage(head));
  grpc::ByteBuffer(slices.data(), slices.size()).Swap(&output_);
  StartWrite(&output_);
  // Waits until half of the queue is free. Otherwise a slow stream would switch between lagging and
  // live with every revision.
  if (refused_ && queue_.bytes() <= model::kOutboxBytesMax / 2) {
    refused_ = false;
    server_->inbox()->Post(io::StreamDrained{stream_});
  }
}

}  // namespace pando::api
