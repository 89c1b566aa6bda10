#include "api/wait_call.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "acl/membership.h"
#include "acl/permission.h"
#include "acl/place.h"
#include "api/errors.h"
#include "base/check.h"
#include "base/mutex.h"
#include "model/limits.h"

namespace pando::api {
namespace {

using model::Error;
using model::Reason;

// A missing queue counts as open, and is created with the ACL of its first place. In a namespace
// that must not name the caller: other members could not queue, nor the caller with a new password.
model::Acl AclOfNewPlace(ServerState* server, const std::string& name, const model::Acl& queue,
                         const std::vector<model::Identity>& identities) {
  const frontend::Tenant tenant = server->loop()->inbox_quota()->TenantOf(name, identities);
  const bool in_namespace = tenant.value_or(model::NamespaceId()) != model::NamespaceId();
  if (in_namespace && queue == model::OpenAcl()) return {};
  return acl::AclOfPlace(queue, identities);
}

}  // namespace

// Receives the events of one watch. The first that wakes the waiter ends it.
class WaitCall::OneShotWatch : public io::Stream,
                               public Writer,
                               public std::enable_shared_from_this<OneShotWatch> {
 public:
  OneShotWatch(std::weak_ptr<WaitCall> call, EventLoop* loop, model::StreamId stream,
               recipe::Waiter::Watch watch)
      : call_(std::move(call)), loop_(loop), stream_(stream), watch_(std::move(watch)) {}

  bool TryWrite(model::StreamBatch batch) override {
    for (const model::StreamBatch::Selected& selected : batch.selected) {
      if (watch_.Wakes(batch.batch->changes[selected.change])) Fire({});
    }
    return true;
  }
  void End(Error error) override {
    // If the change log was compacted in the meantime, reading the queue again shows what has
    // changed.
    Fire(error.reason == Reason::kCompacted ? Error() : std::move(error));
  }
  // The methods above are called by the core's thread, which must not do more than schedule this.
  void Pump() override {
    Error error;
    {
      base::MutexLock lock(&mutex_);
      error = *result_;
    }
    if (const auto call = call_.lock()) call->OnWatchFired(stream_, error);
  }

 private:
  void Fire(Error error) {
    {
      base::MutexLock lock(&mutex_);
      if (result_) return;
      result_ = std::move(error);
    }
    loop_->Schedule(shared_from_this());
  }

  const std::weak_ptr<WaitCall> call_;
  EventLoop* const loop_;
  const model::StreamId stream_;
  recipe::Waiter::Watch watch_;  // used only by the core
  base::Mutex mutex_;
  std::optional<Error> result_ PANDO_GUARDED_BY(mutex_);
};

std::shared_ptr<Reactor> WaitCall::Start(const Call& call, const v1::RequestHeader& header,
                                         const std::string& name, recipe::Claim claim,
                                         const std::string& data,
                                         std::optional<int64_t> wait_timeout_ms,
                                         WriteResponse write) {
  const auto self = std::make_shared<WaitCall>(call, std::move(write));
  Error error = call.Authorize(header, &self->caller_);
  if (error.ok() && !self->caller_.header.session) {
    error = SessionRequired();
  }
  claim.session = self->caller_.header.session;
  if (error.ok()) error = CheckPath(name);
  if (error.ok()) error = recipe::CheckClaim(claim);
  if (error.ok() && wait_timeout_ms && *wait_timeout_ms < 0) {
    error = InvalidArgument("wait_timeout_ms is negative");
  }
  const size_t data_bytes_max =
      std::min(model::kPlaceDataBytesMax, call.server()->options().value_bytes_max);
  if (error.ok() && data.size() > data_bytes_max) {
    error = {.reason = Reason::kTooLarge,
             .path = name,
             .detail = absl::StrCat("the data has ", data.size(),
                                    " bytes, and the limit for a lock or an election is ",
                                    data_bytes_max)};
  }
  if (error.ok()) {
    InboxQuota* const quota = call.server()->loop()->inbox_quota();
    error = call.server()->CountStream(self.get(), quota->TenantOf(name, self->caller_.identities));
  }
  if (!error.ok()) {
    self->End(error);
    return self;
  }
  // A retry must take a place again, and not get the reply to the first attempt. The request
  // therefore has no id.
  self->caller_.header.request = {};
  self->waiter_.emplace(
      name, claim, data,
      [server = call.server(), name, identities = self->caller_.identities](
          const model::Acl& queue) { return AclOfNewPlace(server, name, queue, identities); });
  if (wait_timeout_ms == 0) self->waiter_->OnTimeout();
  self->SetAlarm(wait_timeout_ms);
  call.server()->AddStream(self);  // first, so that it misses no outage that follows its request
  if (!self->finished()) self->Execute(self->waiter_->Start());
  return self;
}

// Compares in milliseconds, because `wait` may exceed the range of Duration.
base::Instant DeadlineAfter(base::Instant now, std::chrono::milliseconds wait) {
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(base::kNever - now);
  return wait < left ? now + wait : base::kNever;
}

WaitCall::WaitCall(const Call& call, WriteResponse write)
    : CoreCall(call), write_(std::move(write)), alarm_(server_->loop()) {
  ListenForCancel();
}

void WaitCall::SetAlarm(std::optional<int64_t> wait_timeout_ms) {
  const base::Instant now = server_->options().now();
  due_ = call_.Deadline();
  if (wait_timeout_ms) {
    due_ = std::min(due_, DeadlineAfter(now, std::chrono::milliseconds(*wait_timeout_ms)));
  }
  if (due_ != base::kNever) alarm_.Set(due_ - now, [this] { OnTimeout(); });
}

// --- Events -----------------------------------------------------------------------------------

void WaitCall::OnReply(io::Completion& completion) {
  if (!waiter_) return;
  const model::Reply& reply = completion.reply;
  revision_ = std::max(revision_, reply.revision);
  Execute(waiter_->OnReply(reply));
}

void WaitCall::OnWatchFired(model::StreamId stream, const Error& error) {
  if (finished() || stream != stream_) return;
  Unwatch();
  if (error.reason == Reason::kPermissionDenied) return OnRevoked(error);
  if (const Error denied = CheckStillWriter(); !denied.ok()) return OnRevoked(denied);
  if (!error.ok()) return End(error);
  Execute(waiter_->OnDeleted());
}

// A member whose role was lowered to read keeps its watch, but must not get the lock.
Error WaitCall::CheckStillWriter() const {
  io::SharedNamespaces::View namespaces(server_->options().namespaces);
  namespaces.Refresh();
  const model::Namespace* space = namespaces.get().Of(watched_);
  return space == nullptr
             ? Error()
             : acl::CheckRole(*space, model::NamespaceRole::kWrite, caller_.identities);
}

// The caller can no longer release its place, which would block the queue until its session ends.
void WaitCall::OnRevoked(const Error& error) {
  call_.RecordResult(error);
  FinishWith(ToStatus(error));
  caller_.identities.push_back(acl::kSuper);
  waiter_->Cancel();
  Execute(waiter_->OnDeleted());
}

void WaitCall::OnTimeout() {
  waiter_->OnTimeout();
  if (!stream_) return;  // a reply is pending
  Unwatch();
  if (const Error denied = CheckStillWriter(); !denied.ok()) return OnRevoked(denied);
  Execute(waiter_->OnDeleted());
}

void WaitCall::OnCancel() {
  call_.RecordCancelled();
  const bool watching = static_cast<bool>(stream_);
  FinishWith(grpc::Status::CANCELLED);
  // If the client's own clock ended the call, that is a timeout, too.
  if (waiter_->claim().id == 0 && server_->options().now() < due_) {
    waiter_.reset();
    return;
  }
  if (!CheckStillWriter().ok()) caller_.identities.push_back(acl::kSuper);
  waiter_->Cancel();
  if (watching) Execute(waiter_->OnDeleted());
}

void WaitCall::GoAway() { Interrupt(GoingAway()); }

void WaitCall::OnNotServing() { Interrupt(NotServing()); }

void WaitCall::Interrupt(const grpc::Status& status) {
  if (finished()) return;
  call_.RecordResult({});
  FinishWith(status);
  waiter_.reset();
}

void WaitCall::OnDone() { server_->RemoveStream(this); }

// --- Actions ----------------------------------------------------------------------------------

void WaitCall::Execute(recipe::Waiter::Step step) {
  if (auto* write = std::get_if<recipe::Waiter::Write>(&step)) {
    io::Request request =
        MakeCommand(*server_, caller_, base::kNever, std::move(write->transaction));
    std::get<model::Command>(request.body).attachment = write->attachment;
    Post(std::move(request));
  } else if (std::holds_alternative<recipe::Waiter::Renew>(step)) {
    Post({.token_hash = caller_.token_hash, .body = io::KeepAlive{caller_.header.session}});
  } else if (auto* read = std::get_if<recipe::Waiter::Read>(&step)) {
    io::Request request{.body = model::Query{{acl::kSuper}, {}, std::move(read->query)}};
    if (read->linearizable) request.consistency = io::Consistency::kLinearizable;
    Post(std::move(request));
  } else if (auto* watch = std::get_if<recipe::Waiter::Watch>(&step)) {
    Watch(std::move(*watch));
  } else {
    const auto& done = std::get<recipe::Waiter::Done>(step);
    CHECK(!finished() || !done.error.ok());
    if (done.error.ok()) write_(revision_, done.place);
    End(done.error);
  }
}

void WaitCall::Post(io::Request request) {
  // No client would repeat the request of a call that has finished.
  if (finished()) return server_->inbox()->Post(BatchOf(std::move(request)));
  if (const Error error = TryPost(std::move(request)); !error.ok()) End(error);
}

void WaitCall::Watch(recipe::Waiter::Watch watch) {
  stream_ = model::StreamId(server_->NextId());
  watched_ = watch.targets.front().path;
  io::WatchOpen open;
  open.stream = stream_;
  open.identities = caller_.identities;
  open.ignores_acls = true;
  open.targets = watch.targets;
  open.start_revision = watch.from;
  open.outbox =
      std::make_shared<OneShotWatch>(std::static_pointer_cast<WaitCall>(shared_from_this()),
                                     server_->loop(), stream_, std::move(watch));
  server_->inbox()->Post(std::move(open));
}

void WaitCall::Unwatch() {
  if (stream_) server_->inbox()->Post(io::WatchClose{stream_});
  stream_ = {};
}

void WaitCall::End(const Error& error) {
  waiter_.reset();
  if (finished()) return;
  call_.RecordResult(error);
  const bool wait_is_over = error.reason == Reason::kTimeout;
  FinishWith(wait_is_over ? ToFinalStatus(error) : ToStatus(error));
}

void WaitCall::FinishWith(const grpc::Status& status) {
  Unwatch();
  alarm_.Cancel();
  Finish(status);
}

}  // namespace pando::api
