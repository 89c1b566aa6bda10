#include "api/observe_call.h"

#include <utility>

#include "api/errors.h"
#include "base/check.h"

namespace pando::api {

using model::Error;
using model::Reason;

void ToProto(const recipe::Place& in, v1::ElectionLeader* out) {
  out->set_session_id(static_cast<int64_t>(in.session.value()));
  out->set_ownership_path(in.path);
  out->set_fencing_token(static_cast<int64_t>(in.token.value()));
  if (in.data) out->set_data(*in.data);
}

std::shared_ptr<Reactor> ObserveCall::Start(ServerState* server, const CallContext& context,
                                            const v1::ObserveRequest& request) {
  const Call call(server, MethodOf("ElectionService/Observe"), context, &request);
  const auto self = std::make_shared<ObserveCall>(call, request.name());
  server->AddStream(self);  // first, so that it misses no outage that follows its requests
  {
    base::MutexLock lock(&self->mutex_);
    Error error = call.Authorize(request.header(), &self->caller_);
    if (error.ok()) error = CheckPath(request.name());
    if (error.ok()) {
      InboxQuota* const quota = server->loop()->inbox_quota();
      error = server->CountStream(self.get(),
                                  quota->TenantOf(request.name(), self->caller_.identities));
    }
    if (!error.ok()) {
      self->EndWith(error);
      self->Proceed();
      return self;
    }
    // The watch ignores ACLs, because it only triggers listings, and those are checked. It is
    // opened first, so that no change between the two is missed.
    io::WatchOpen open;
    open.stream = self->stream_;
    open.outbox = self;
    open.identities = self->caller_.identities;
    open.ignores_acls = true;
    open.targets = {{.path = request.name(), .kind = model::WatchTarget::Kind::kSubtree}};
    server->inbox()->Post(std::move(open));
    self->posted_ = true;
    self->Proceed();
  }
  return self;
}

ObserveCall::ObserveCall(const Call& call, const std::string& name)
    : StreamCall(call), name_(name), stream_(server_->NextId()) {}

// --- From the core ----------------------------------------------------------------------------

bool ObserveCall::TryWrite(model::StreamBatch batch) {
  if (batch.selected.empty()) return true;
  base::MutexLock lock(&mutex_);
  if (!std::exchange(changed_, true)) SchedulePump();
  return true;
}

void ObserveCall::End(Error error) {
  base::MutexLock lock(&mutex_);
  EndWithStatus(error.ok() ? GoingAway() : ToStatus(error), error);
  SchedulePump();
}

void ObserveCall::TakeReply(io::Completion& completion) {
  CHECK(listing_);
  model::Reply& reply = completion.reply;
  if (recipe::Listing::IsError(reply)) return EndWith(reply.error);
  const model::Revision revision = reply.revision;
  if (!listing_->Add(std::move(reply))) return PostPage();
  if (const Error error = listing_->CheckNoContender(); !error.ok()) return EndWith(error);
  const std::vector<recipe::Place> places = listing_->TakePlaces();
  listing_.reset();
  SendIfChanged(revision, places.empty() ? nullptr : &places.front());
}

// --- To the client ----------------------------------------------------------------------------

void ObserveCall::SendIfChanged(model::Revision revision, const recipe::Place* leader) {
  v1::ObserveResponse now;
  if (leader != nullptr) ToProto(*leader, now.mutable_leader());
  if (last_sent_ && last_sent_->SerializeAsString() == now.SerializeAsString()) return;
  last_sent_ = now;
  server_->WriteHeader(revision, {}, now.mutable_header());
  call_.StripRoot(&now);
  unsent_ = std::move(now);
}

void ObserveCall::OnNotServing() {
  base::MutexLock lock(&mutex_);
  EndWithStatus(NotServing());
  Proceed();
}

bool ObserveCall::WriteNext() {
  if (const std::optional<v1::ObserveResponse> message = std::exchange(unsent_, std::nullopt)) {
    StartWrite(&*message);
    return true;
  }
  if (!ending() && !listing_ && std::exchange(changed_, false)) {
    listing_.emplace(name_, recipe::Listing::Data::kOfHead);
    PostPage();
  }
  return false;
}

// The tenant's quota does not apply, so that a burst of its other requests does not end the stream.
void ObserveCall::PostPage() {
  if (!server_->inbox()->TryPost(BatchOf(MakeQuery(caller_, base::kNever, listing_->NextPage())))) {
    EndWith({.reason = Reason::kOverloaded});
  }
}

void ObserveCall::Release() {
  if (posted_) server_->inbox()->Post(io::WatchClose{stream_});
}

}  // namespace pando::api
