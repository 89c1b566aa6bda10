#include "api/waiter_steps.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "acl/membership.h"
#include "acl/place.h"
#include "acl/scheme.h"
#include "base/check.h"
#include "io/multiplexed_stream.h"
#include "model/limits.h"

namespace pando::api {
namespace {

using model::Error;
using model::Reason;

// Returns the ACL for the caller's node (its place) in the queue `name`, whose own ACL is `queue`.
//
// A queue that does not exist yet counts as having the open ACL, and is created with the ACL of its
// first place. In a namespace, that ACL must not name the caller: other members could not enter the
// queue, and neither could the caller after a change of its password.
model::Acl AclOfNewPlace(ServerState* server, const std::string& name, const model::Acl& queue,
                         const std::vector<model::Identity>& identities) {
  const io::Tenant tenant = server->tenants()->Of(name, identities);
  const bool in_namespace = tenant.value_or(model::NamespaceId()) != model::NamespaceId();
  if (in_namespace && queue == model::OpenAcl()) return {};
  return acl::AclOfPlace(queue, identities);
}

}  // namespace

model::Error FromProto(v1::LockMode mode, int32_t permits, recipe::Mode* out) {
  if (!v1::LockMode_IsValid(mode)) {
    return InvalidArgument(absl::StrCat("there is no lock mode ", static_cast<int>(mode)));
  }
  *out = {.permits = permits};
  if (mode == v1::LOCK_MODE_SHARED) out->kind = recipe::Mode::Kind::kShared;
  if (mode == v1::LOCK_MODE_SEMAPHORE) out->kind = recipe::Mode::Kind::kSemaphore;
  return {};
}

Error CheckClaimData(const ServerState& server, const std::string& name, const std::string& data) {
  const size_t bytes_max = std::min(model::kPlaceDataBytesMax, server.options().value_bytes_max);
  if (data.size() <= bytes_max) return {};
  return {.reason = Reason::kTooLarge,
          .path = name,
          .detail = absl::StrCat("the data has ", data.size(),
                                 " bytes, and the limit for a lock or an election is ", bytes_max)};
}

recipe::Waiter NewWaiter(ServerState* server, const Caller& caller, const std::string& name,
                         const recipe::Claim& claim, const std::string& data) {
  return {name, claim, data,
          [server, name, identities = caller.identities](const model::Acl& queue) {
            return AclOfNewPlace(server, name, queue, identities);
          }};
}

Error CheckWriteRole(const ServerState& server, const Caller& caller, const std::string& path) {
  io::SharedNamespaces::View namespaces(server.options().namespaces);
  namespaces.Refresh();
  const model::Namespace* space = namespaces.get().Of(path);
  if (space == nullptr) return {};
  return acl::CheckRole(*space, model::NamespaceRole::kWrite, caller.identities);
}

io::Request RequestOf(const ServerState& server, const Caller& caller, recipe::Waiter::Step step) {
  if (auto* write = std::get_if<recipe::Waiter::Write>(&step)) {
    io::Request request = MakeCommand(server, caller, base::kNever, std::move(write->transaction));
    std::get<model::Command>(request.body).attachment = write->attachment;
    return request;
  }
  if (auto* read = std::get_if<recipe::Waiter::Read>(&step)) {
    io::Request request{.body = model::Query{{acl::kSuper}, {}, std::move(read->query)}};
    if (read->checks_session) {
      std::get<model::Query>(request.body).session = caller.header.session;
      request.token_hash = caller.token_hash;
    }
    if (read->linearizable) request.consistency = io::Consistency::kLinearizable;
    return request;
  }
  CHECK(std::holds_alternative<recipe::Waiter::Renew>(step));
  return {.token_hash = caller.token_hash, .body = io::KeepAlive{caller.header.session}};
}

// Outbox receives the events of one watch from the core, which is its only user. The first event
// that wakes the waiter fires the watch, and later events are ignored.
class WaiterWatch::Outbox : public io::MultiplexedStream {
 public:
  Outbox(WaiterWatch* owner, recipe::Waiter::Watch watch)
      : owner_(owner),
        call_(owner->call_->weak_from_this()),
        stream_(*owner->stream_),
        watch_(std::move(watch)) {}

  bool TryWrite(model::WatchOutput&& output) override { return Write(std::move(output)); }
  bool Write(model::WatchOutput output) override {
    if (const auto* ended = std::get_if<model::WatchEnded>(&output)) End(*ended->error);
    const auto* events = std::get_if<model::WatchEvents>(&output);
    if (events == nullptr) return true;
    const model::StreamBatch& batch = events->batch;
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

 private:
  void Fire(Error error) {
    const std::shared_ptr<Call> call = std::exchange(call_, {}).lock();
    if (call == nullptr) return;
    call->RunOnLoop([owner = owner_, stream = stream_, error = std::move(error)] {
      if (owner->stream_ != stream) return;  // This watch was closed meanwhile.
      owner->Close();
      owner->on_fired_(error);
    });
  }

  WaiterWatch* const owner_;
  std::weak_ptr<Call> call_;  // This is empty once the watch has fired.
  const model::StreamId stream_;
  recipe::Waiter::Watch watch_;
};

void WaiterWatch::Open(recipe::Waiter::Watch watch) {
  stream_ = model::StreamId(call_->server()->NextId());
  io::MultiplexedOpen open;
  open.stream = *stream_;
  open.identities = call_->caller().identities;
  open.purpose = model::StreamPurpose::kWaiter;
  open.only_watch = {
      .watch = model::WatchId(1), .targets = watch.targets, .start_revision = watch.from};
  open.outbox = std::make_shared<Outbox>(this, std::move(watch));
  call_->server()->inbox()->Post(std::move(open));
}

bool WaiterWatch::Close() {
  if (!is_open()) return false;
  call_->server()->inbox()->Post(io::WatchClose{*std::exchange(stream_, std::nullopt)});
  return true;
}

}  // namespace pando::api
