#include "sim/lock_calls.h"

#include <algorithm>
#include <chrono>
#include <utility>
#include <variant>

#include "sim/single_watch.h"
#include "sim/truth.h"

namespace pando::sim {
namespace {

// How long the core may take for one step of a call.
constexpr base::Duration kLockStepTimeout = std::chrono::seconds(10);

void PostTo(SimServer* server, std::shared_ptr<io::ReplySink> sink, io::Request request) {
  io::RequestBatch batch{.sink = std::move(sink)};
  batch.requests.push_back(std::move(request));
  server->Post(std::move(batch));
}

io::Request ReadOfQueue(model::QueryBody body, bool linearizable) {
  return {.consistency = linearizable ? io::Consistency::kLinearizable : io::Consistency::kLocal,
          .body = model::Query{.identities = {{"super", ""}}, .body = std::move(body)}};
}

}  // namespace

io::Request CommandOfSession(model::SessionId session, model::CommandBody body) {
  return {.token_hash = std::string(32, 't'),
          .body = model::Command{
              .identities = {{"world", "anyone"}}, .session = session, .body = std::move(body)}};
}

io::Request KeepAliveOf(model::SessionId session) {
  return {.token_hash = std::string(32, 't'), .body = io::KeepAlive{session}};
}

// --- Lock ---------------------------------------------------------------------------------------

class LockCall::Outbox : public WatchReceiver {
 public:
  Outbox(std::shared_ptr<LockCall> call, recipe::Waiter::Watch watch)
      : call_(std::move(call)), stream_(*call_->stream_), watch_(std::move(watch)) {}

  bool TryWrite(model::StreamBatch batch) override {
    for (const model::StreamBatch::Selected& selected : batch.selected) {
      if (watch_.Wakes(batch.batch->changes[selected.change])) Fire();
    }
    return true;
  }
  void End(model::Error /*error*/) override { Fire(); }

 private:
  void Fire() {
    call_->context_->schedule->After(std::chrono::milliseconds(1), [call = call_, id = stream_] {
      if (call->stream_ == id) call->Wake();
    });
  }

  const std::shared_ptr<LockCall> call_;
  const model::StreamId stream_;
  recipe::Waiter::Watch watch_;
};

LockCall::LockCall(ClientContext* context, SimServer* server, const recipe::Claim& claim,
                   OnDone on_done)
    : context_(context),
      server_(server),
      incarnation_(server->incarnation()),
      on_done_(std::move(on_done)),
      waiter_(kLockName, claim, std::string(), [](const model::Acl& acl) { return acl; }) {}

void LockCall::Start(base::Duration timeout, base::Duration wait) {
  context_->schedule->After(std::min(wait, timeout * 9 / 10), [self = shared_from_this()] {
    self->waiter_.OnTimeout();
    self->Wake();
  });
  context_->schedule->After(timeout, [self = shared_from_this()] { self->waiter_.Cancel(); });
  Execute(waiter_.Start());
}

void LockCall::StartKeepingPlace(base::Duration timeout, std::optional<base::Duration> wait) {
  must_keep_place_ = !wait;
  if (wait) {
    context_->schedule->After(*wait, [self = shared_from_this()] {
      self->waiter_.OnTimeout();
      self->Wake();
    });
  }
  context_->schedule->After(timeout, [self = shared_from_this()] {
    self->is_abandoned_ = !self->waiter_.LeavesWithItsCaller();
    if (!self->is_abandoned_) self->waiter_.Cancel();
    self->Wake();
  });
  Execute(waiter_.StartOrResume());
}

void LockCall::Deliver(std::vector<io::Completion> completions) {
  if (is_abandoned_) return;
  const model::Reply& reply = completions.front().reply;
  if (is_released_ && reply.ok() &&
      std::holds_alternative<model::TransactionResult>(reply.result)) {
    FailInvariant("an attempt of Lock has entered the queue after the release of its claim");
  }
  Execute(waiter_.OnReply(reply));
}

void LockCall::Execute(recipe::Waiter::Step step) {
  const model::SessionId session = waiter_.claim().session;
  if (auto* write = std::get_if<recipe::Waiter::Write>(&step)) {
    const std::vector<model::Operation>& operations = write->transaction.then_operations;
    if (must_keep_place_ && !operations.empty() &&
        std::holds_alternative<model::Delete>(operations.front())) {
      FailInvariant("a call of Lock with keep_place gives up its place, although it still waits");
    }
    io::Request request = CommandOfSession(session, std::move(write->transaction));
    std::get<model::Command>(request.body).attachment = write->attachment;
    Post(std::move(request));
  } else if (auto* read = std::get_if<recipe::Waiter::Read>(&step)) {
    io::Request request = ReadOfQueue(std::move(read->query), read->linearizable);
    if (read->checks_session) {
      std::get<model::Query>(request.body).session = session;
      request.token_hash = KeepAliveOf(session).token_hash;
    }
    Post(std::move(request));
  } else if (std::holds_alternative<recipe::Waiter::Renew>(step)) {
    Post(KeepAliveOf(session));
  } else if (auto* watch = std::get_if<recipe::Waiter::Watch>(&step)) {
    OpenWatch(std::move(*watch));
  } else {
    on_done_(std::get<recipe::Waiter::Done>(step));
  }
}

void LockCall::Post(io::Request request) {
  request.deadline = context_->schedule->now() + kLockStepTimeout;
  if (IsAlive()) PostTo(server_, shared_from_this(), std::move(request));
}

void LockCall::OpenWatch(recipe::Waiter::Watch watch) {
  stream_ = model::StreamId(++context_->last_id);
  SingleWatch open{.stream = *stream_,
                   .identities = {{"world", "anyone"}},
                   .targets = watch.targets,
                   .start_revision = watch.from,
                   .purpose = model::StreamPurpose::kWaiter,
                   .is_in_open = true};
  open.outbox = std::make_shared<Outbox>(shared_from_this(), std::move(watch));
  sim::OpenWatch(server_, std::move(open));
}

void LockCall::Wake() {
  if (!stream_ || !IsAlive()) return;
  server_->Post(io::WatchClose{*stream_});
  stream_.reset();
  if (!is_abandoned_) Execute(waiter_.OnDeleted());
}

// --- Unlock -------------------------------------------------------------------------------------

UnlockCall::UnlockCall(ClientContext* context, SimServer* server, const recipe::Claim& claim,
                       bool records_claim, OnDone on_done)
    : context_(context),
      server_(server),
      session_(claim.session),
      records_claim_(records_claim),
      on_done_(std::move(on_done)),
      releaser_(recipe::PlacePath(kLockName, claim), claim.session) {}

void UnlockCall::Start(base::Duration timeout) {
  deadline_ = context_->schedule->now() + timeout;
  Execute(releaser_.Start());
}

void UnlockCall::Deliver(std::vector<io::Completion> completions) {
  if (context_->schedule->now() >= deadline_) releaser_.Cancel();
  Execute(releaser_.OnReply(completions.front().reply));
}

void UnlockCall::Execute(recipe::Releaser::Step step) {
  if (const auto* error = std::get_if<model::Error>(&step)) return on_done_(*error);
  auto* const read = std::get_if<recipe::Releaser::Read>(&step);
  io::Request request = read != nullptr
                            ? ReadOfQueue(std::move(read->query), read->linearizable)
                            : CommandOfSession(session_, std::get<model::Transaction>(step));
  if (read == nullptr && records_claim_)
    std::get<model::Command>(request.body).released_claim = releaser_.claim_id();
  request.deadline = deadline_;
  PostTo(server_, shared_from_this(), std::move(request));
}

}  // namespace pando::sim
