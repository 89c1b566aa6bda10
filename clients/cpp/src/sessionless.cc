#include "pando/client/internal/sessionless.h"

#include <optional>
#include <utility>

#include "core.h"
#include "operation.h"
#include "tries.h"

namespace pando::client::internal {

Sessionless::Sessionless(Options options)
    : core_(std::make_shared<Core>(std::move(options), Core::Kind::kSessionless)),
      thread_(core_->Start([](const absl::Status&) {})) {}

Sessionless::~Sessionless() {
  core_->Close([core = core_.get()] { core->Stop(); });
  thread_.join();
}

void Sessionless::Advance(int64_t revision) {
  core_->Post([core = core_.get(), revision] { core->lease().Advance(revision); });
}

void Sessionless::Send(v1::PipelineOperation operation, bool linearizable, Callback<Answer> done) {
  auto pending = std::make_shared<Operation>();
  if (linearizable) pending->consistency = v1::CONSISTENCY_LINEARIZABLE;
  pending->timeout = kTimeoutMax;
  pending->message = std::move(operation);
  pending->done = [sent = pending.get(), done = std::move(done)](
                      const absl::StatusOr<v1::PipelineResult*>& result,
                      const v1::ResponseHeader&) mutable {
    if (!result.ok()) return done(result.status());
    done(Answer{std::move(sent->message), std::move(**result)});
  };
  core_->Submit(std::move(pending));
}

void Sessionless::Watch(v1::WatchRequest request, WatchHandlers handlers, OnEnd on_end) {
  struct Position {
    v1::WatchRequest request;  // start_revision is that of the next stream
    WatchHandlers handlers;
    v1::WatchResponse whole = {};  // gathers the parts of a revision
    bool has_begun = false;
    bool is_resuming = false;
  };
  request.set_batch_revisions(true);
  const auto at = std::make_shared<Position>(Position{std::move(request), std::move(handlers)});
  const auto take = [at](v1::WatchResponse message) {
    if (std::exchange(at->is_resuming, false) && at->handlers.on_resume) {
      at->handlers.on_resume(at->request.start_revision() - 1);
    }
    at->has_begun = true;
    for (v1::WatchEvent& event : *message.mutable_events())
      *at->whole.add_events() = std::move(event);
    if (message.partial()) return absl::OkStatus();
    at->whole.set_progress_revision(message.progress_revision());
    at->request.set_start_revision(message.progress_revision() + 1);
    return at->handlers.on_message(std::exchange(at->whole, {}));
  };
  const auto try_once = [at, take, silence = StreamSilence{kWatchSilenceBase}](
                            Link* link, Loop::Clock::time_point, Tried tried) {
    at->whole.Clear();
    at->is_resuming = at->has_begun;
    at->request.mutable_header()->set_cluster_id(link->lease()->cluster_id());
    return TryStream(&v1::TreeService::Stub::PrepareAsyncWatch, at->request, link, silence, take,
                     std::move(tried));
  };
  core_->Run(std::make_shared<RepeatedCall>(RepeatedCall::kEndless, try_once, std::move(on_end)));
}

void Sessionless::Observe(v1::ObserveRequest request,
                          std::function<void(const v1::ObserveResponse&)> on_change, OnEnd on_end) {
  const auto call = std::make_shared<RepeatedCall>(
      RepeatedCall::kEndless,
      ObserveTries(std::move(request), std::make_shared<std::optional<v1::ObserveResponse>>(),
                   std::move(on_change)),
      std::move(on_end));
  call->RenewAttempts();
  core_->Run(call);
}

}  // namespace pando::client::internal
