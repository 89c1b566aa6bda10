#include "api/watch.h"

#include <algorithm>
#include <utility>

#include "api/errors.h"
#include "api/raw.h"
#include "api/to_proto.h"
#include "base/check.h"
#include "model/limits.h"
#include "model/watch_output.h"

namespace pando::api {
namespace {

// Upper bounds of a message's size without its events and nodes, and of the encoding overhead of
// each of those.
constexpr size_t kHeaderBytesMax = 256;
constexpr size_t kFramingBytesMax = 8;
// Limit of the revisions that share a message, measured by StreamBatch::bytes. Far below that of a
// message, so that only a single revision is ever split.
constexpr size_t kBatchedBytesMax = 64 * model::kKiB;
static_assert(kBatchedBytesMax * 16 <= model::kWatchMessageBytesMax);

}  // namespace

std::shared_ptr<Reactor> WatchCall::Start(ServerState* server, const CallContext& context,
                                          grpc::ByteBuffer request_bytes) {
  v1::WatchRequest request;
  model::Error error = ParseMessage(&request_bytes, &request);
  const Call call(server, MethodOf("TreeService/Watch"), context, nullptr);
  const auto self = std::make_shared<WatchCall>(call, request.batch_revisions());
  Caller caller;
  io::WatchOpen open;
  if (error.ok()) error = call.ResolveRoot(&request);
  if (error.ok()) error = call.Authorize(request.header(), &caller);
  if (error.ok()) error = FromProto(request, &open);
  Share share;
  if (error.ok()) {
    share = server->loop()->inbox_shares()->ShareOf(open.targets.front().path, caller.identities);
    error = server->CountStream(self.get(), share);
  }
  if (error.ok()) {
    server->AddStream(self);
    error = self->CheckCaller(caller, request.ByteSizeLong());
  }
  base::MutexLock lock(&self->mutex_);
  if (!error.ok()) {
    self->EndWith(ToStatus(error), error);
    self->Proceed();
    return self;
  }
  self->share_ = share;
  self->all_once_ = true;
  for (const model::WatchTarget& target : open.targets) self->all_once_ &= target.once;
  open.stream = self->stream_;
  open.session = caller.header.session;
  open.identities = std::move(caller.identities);
  self->open_ = std::move(open);
  return self;
}

WatchCall::WatchCall(const Call& call, bool batch_revisions)
    : WatchStreamCall(call), batch_revisions_(batch_revisions) {}

size_t WatchCall::Item::events() const {
  const auto* batch = std::get_if<model::StreamBatch>(&body);
  return batch == nullptr ? 0 : batch->selected.size();
}

// --- From the core ----------------------------------------------------------------------------

void WatchCall::Open(model::Revision) {
  open_.outbox = std::static_pointer_cast<WatchCall>(shared_from_this());
  server_->inbox()->Post(std::exchange(open_, {}));
}

bool WatchCall::TryWrite(model::StreamBatch batch) {
  const size_t bytes = batch.bytes();
  return TryPush({.body = std::move(batch), .bytes = bytes});
}

bool WatchCall::TryWriteInitial(model::Revision revision, model::WalkResult part) {
  const size_t bytes = model::BytesOf(part);
  return TryPush({.body = Initial{revision, std::move(part)}, .bytes = bytes});
}

void WatchCall::WriteInitialDone(model::Revision revision, model::WalkResult rest) {
  const size_t bytes = model::BytesOf(rest);
  base::MutexLock lock(&mutex_);
  Push({.body = Initial{revision, std::move(rest), true}, .bytes = bytes});
}

bool WatchCall::TryPush(Item item) {
  if (server_->options().on_watch_delivery) item.taken = server_->options().now();
  base::MutexLock lock(&mutex_);
  if (!Fits(bytes_, item.bytes)) return false;
  Push(std::move(item));
  return true;
}

void WatchCall::Push(Item item) {
  if (ending()) return;  // nobody will read it
  bytes_ += item.bytes;
  queue_.push_back(std::move(item));
  if (!writing()) SchedulePump();
}

void WatchCall::End(model::Error error) {
  base::MutexLock lock(&mutex_);
  if (!ending() && !error.ok()) DropIncompleteInitial();
  EndByCore(error, all_once_);
}

// The client has to start again anyway. It may be paused, which is why the scan was ended.
void WatchCall::DropIncompleteInitial() {
  const auto* last = queue_.empty() ? nullptr : std::get_if<Initial>(&queue_.back().body);
  if (last == nullptr || last->done) return;
  for (; queue_.size() > sending_; queue_.pop_back()) bytes_ -= queue_.back().bytes;
  call_.HoldUnread(2 * bytes_, share_);  // as items and as messages
}

// --- To the client ----------------------------------------------------------------------------

bool WatchCall::WriteNext() {
  if (messages_.empty()) {
    if (queue_.empty()) return false;
    sending_ = CountSendable();
    if (const auto* initial = std::get_if<Initial>(&queue_.front().body)) {
      ExpandInitial(*initial);
    } else {
      ExpandEvents();
    }
  }
  StartWrite(&messages_.front());
  return true;
}

void WatchCall::OnWritten(bool ok) {
  messages_.pop_front();
  if (!messages_.empty() || partly_sent_ > 0) return;
  const base::Instant oldest = queue_.front().taken;
  size_t events = 0;
  for (; sending_ > 0; --sending_, queue_.pop_front()) {
    events += queue_.front().events();
    bytes_ -= queue_.front().bytes;
  }
  if (ok) CountDelivery(oldest, events);
  OnReleased(bytes_);
}

void WatchCall::DropOutput() {
  queue_.clear();
  bytes_ = 0;
}

size_t WatchCall::CountSendable() const {
  if (!batch_revisions_) return 1;
  size_t count = 0;
  size_t bytes = 0;
  for (const Item& item : queue_) {
    bytes += item.bytes;
    if (item.events() == 0 || bytes > kBatchedBytesMax) break;
    ++count;
  }
  return std::max<size_t>(count, 1);
}

void WatchCall::AddMessage(model::Revision revision, v1::WatchResponse message,
                           std::vector<grpc::Slice> events) {
  server_->WriteHeader(revision, {}, message.mutable_header());
  message.set_progress_revision(static_cast<int64_t>(progress_.value()));
  call_.StripRoot(&message);
  std::vector<grpc::Slice> slices = std::move(events);
  slices.push_back(SerializeMessage(message));
  messages_.emplace_back(slices.data(), slices.size());
}

void WatchCall::ExpandEvents() {
  std::vector<grpc::Slice> events;
  size_t bytes = kHeaderBytesMax;
  model::Revision revision;
  for (size_t i = 0; i < sending_; ++i) {
    const auto& batch = std::get<model::StreamBatch>(queue_[i].body);
    revision = batch.revision;
    for (size_t next = std::exchange(partly_sent_, 0); next < batch.selected.size(); ++next) {
      grpc::Slice event =
          server_->event_cache()->Serialize(*batch.batch, batch.selected[next], call_.root());
      if (!events.empty() && bytes + event.size() > model::kWatchMessageBytesMax) {
        CHECK(sending_ == 1);  // by kBatchedBytesMax
        partly_sent_ = next;
        v1::WatchResponse message;
        message.set_partial(true);
        return AddMessage(revision, std::move(message), std::move(events));
      }
      bytes += event.size();
      events.push_back(std::move(event));
    }
  }
  progress_ = std::max(progress_, revision);
  AddMessage(revision, {}, std::move(events));
}

// The progress revision does not advance before the initial state is complete. A client that
// disconnects earlier has to start again.
void WatchCall::ExpandInitial(const Initial& initial) {
  v1::WatchResponse message;
  size_t bytes = kHeaderBytesMax;
  for (const model::WalkResult::Node& node : initial.part.nodes) {
    v1::WalkEntry entry;
    ToProto(node, &entry);
    const size_t entry_bytes = entry.ByteSizeLong() + kFramingBytesMax;
    if (message.initial_nodes_size() > 0 && bytes + entry_bytes > model::kWatchMessageBytesMax) {
      AddMessage(initial.revision, std::exchange(message, {}));
      bytes = kHeaderBytesMax;
    }
    bytes += entry_bytes;
    *message.add_initial_nodes() = std::move(entry);
  }
  if (initial.done) progress_ = std::max(progress_, initial.revision);
  message.set_initial_done(initial.done);
  AddMessage(initial.revision, std::move(message));
}

}  // namespace pando::api
