#include "api/observe_call.h"

#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "acl/digest.h"

namespace pando::api {

void ToProto(const recipe::Place& in, v1::ElectionLeader* out) {
  out->set_session_id(static_cast<int64_t>(in.session.value()));
  out->set_ownership_path(in.path);
  out->set_fencing_token(static_cast<int64_t>(in.token.value()));
  if (in.data) out->set_data(*in.data);
}

model::Error ObserveCall::Serve(const v1::ObserveRequest& request) {
  name_ = request.name();
  PANDO_RETURN_IF_INVALID(CheckPath(name_));
  SetTenant(name_);
  PANDO_RETURN_IF_INVALID(CountStream());
  OpenWatch();
  return {};
}

// The watch ignores ACLs, because it only triggers listings, and those are checked. It is opened
// before the next listing, so that no change between the two is missed.
void ObserveCall::OpenWatch() {
  io::MultiplexedOpen open;
  open.stream = stream_ = model::StreamId(server_->NextId());
  open.outbox = std::static_pointer_cast<ObserveCall>(shared_from_this());
  open.identities = caller_.identities;
  open.purpose = model::StreamPurpose::kWaiter;
  open.only_watch = {.watch = model::WatchId(1),
                     .targets = {{.path = name_, .kind = model::WatchTarget::Kind::kSubtree}}};
  server_->inbox()->Post(std::move(open));
  changed_ = true;
}

// The empty task makes the loop call Advance.
bool ObserveCall::Write(model::WatchOutput output) {
  if (const auto* ended = std::get_if<model::WatchEnded>(&output)) {
    // The caller needs none of the changes that the watch has missed, but only the present leader.
    if (ended->error->reason == model::Reason::kCompacted) {
      is_replacing_watch_ = true;
    } else {
      End(*ended->error);
    }
  }
  if (std::holds_alternative<model::WatchEvents>(output) && !changed_.exchange(true)) {
    RunOnLoop([] {});
  }
  return true;
}

// The core calls this after the stream's only watch has ended, too.
void ObserveCall::End(model::Error error) {
  if (is_replacing_watch_.exchange(false) && error.ok()) {
    return RunOnLoop([this] { OpenWatch(); });
  }
  RunOnLoop([this, error = std::move(error)] {
    EndWithStatus(error.ok() ? GoingAway() : ToStatus(error), error);
  });
}

void ObserveCall::Advance() {
  if (due_) {
    if (!TryWriteHeader(due_revision_, due_->mutable_header())) return;
    SetResponse(Encode(&*due_));
    due_.reset();
  }
  if (writing() || listing_ || !changed_.exchange(false)) return;
  listing_.emplace(name_, recipe::Listing::Data::kOfHead);
  PostPage();
}

// No limit on requests applies, so that a burst of other requests does not end the stream. The
// limit on streams bounds the number of these requests.
void ObserveCall::PostPage() {
  server_->inbox()->Post(BatchOf(MakeQuery(caller_, base::kNever, listing_->NextPage())));
  StopRenewing();
}

model::Error ObserveCall::OnReply(io::Completion& completion) {
  model::Reply& reply = completion.reply;
  if (recipe::Listing::IsError(reply)) return reply.error;
  PANDO_RETURN_IF_INVALID(CountPage(reply));
  const model::Revision revision = reply.revision;
  if (!listing_->Add(std::move(reply))) {
    PostPage();
    return {};
  }
  PANDO_RETURN_IF_INVALID(listing_->CheckNoneHidden());
  const std::vector<recipe::Place> candidates = listing_->TakePlaces();
  listing_.reset();
  v1::ObserveResponse response;
  if (!candidates.empty()) ToProto(candidates.front(), response.mutable_leader());
  const std::string digest = acl::Sha256(response.SerializeAsString());
  if (std::exchange(last_sent_, digest) == digest) return {};
  due_ = std::move(response);
  due_revision_ = revision;
  return {};
}

void ObserveCall::Release() {
  if (stream_) server_->inbox()->Post(io::WatchClose{stream_});
}

}  // namespace pando::api
