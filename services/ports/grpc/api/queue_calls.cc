#include "api/queue_calls.h"

#include <memory>
#include <utility>
#include <variant>

#include "acl/permission.h"
#include "api/raw.h"
#include "recipe/claim.h"
#include "recipe/releaser.h"

namespace pando::api {
namespace {

model::Error AskForPage(UnaryCall* call, const std::shared_ptr<recipe::Listing>& listing,
                        const WriteQueue& write) {
  return call->Ask(call->QueryOf(listing->NextPage()), [=](io::Completion& done) -> model::Error {
    if (recipe::Listing::IsError(done.reply)) return done.reply.error;
    PANDO_RETURN_IF_INVALID(call->CountPage(done.reply));
    const model::Revision revision = done.reply.revision;
    if (!listing->Add(std::move(done.reply))) return AskForPage(call, listing, write);
    PANDO_RETURN_IF_INVALID(listing->CheckNoneHidden());
    PANDO_RETURN_IF_INVALID(listing->CheckNoContender());
    write(listing->TakePlaces());
    call->Respond(revision);
    return {};
  });
}

model::Error ReadWhetherClaimsAscend(const CallContext& context, bool* ascend) {
  for (const grpc_metadata& entry : context.metadata()) {
    if (TextOf(entry.key) != "pando-claim-ids") continue;
    if (TextOf(entry.value) != "ascending")
      return InvalidArgument("the metadata pando-claim-ids can only have the value ascending");
    *ascend = true;
  }
  return {};
}

// Each write of the release carries `released_claim` (model::Command).
model::Error ContinueRelease(UnaryCall* call, const std::shared_ptr<recipe::Releaser>& releaser,
                             uint64_t released_claim, recipe::Releaser::Step step,
                             const io::Completion& last) {
  if (const auto* error = std::get_if<model::Error>(&step)) {
    if (error->ok()) call->Respond(last.reply.revision);
    return *error;
  }
  io::Request request;
  if (auto* const read = std::get_if<recipe::Releaser::Read>(&step)) {
    request = MakeQuery({.identities = {acl::kSuper}}, call->deadline(), std::move(read->query));
    if (read->linearizable) request.consistency = io::Consistency::kLinearizable;
  } else {
    request = call->CommandOf(std::get<model::Transaction>(std::move(step)));
    std::get<model::Command>(request.body).released_claim = released_claim;
  }
  return call->Ask(std::move(request), [call, releaser, released_claim](io::Completion& done) {
    // A request id stands for one write, so only the first step may carry it.
    call->caller().header.request = {};
    if (call->ending() || call->server()->options().now() >= call->deadline()) releaser->Cancel();
    return ContinueRelease(call, releaser, released_claim, releaser->OnReply(done.reply), done);
  });
}

}  // namespace

model::Error ListQueue(UnaryCall* call, const std::string& name, recipe::Listing::Data data,
                       WriteQueue write) {
  PANDO_RETURN_IF_INVALID(CheckPath(name));
  call->SetTenant(name);
  return AskForPage(call, std::make_shared<recipe::Listing>(name, data), write);
}

model::Error ReleaseClaim(UnaryCall* call, const std::string& path, const std::string& name,
                          int64_t claim_id) {
  const recipe::Claim claim{.session = call->caller().header.session, .id = claim_id};
  if (!claim.session) return SessionRequired();
  PANDO_RETURN_IF_INVALID(CheckPath(path.empty() ? name : path));
  PANDO_RETURN_IF_INVALID(recipe::CheckClaim(claim));
  bool claims_ascend = false;
  PANDO_RETURN_IF_INVALID(ReadWhetherClaimsAscend(call->context(), &claims_ascend));
  std::shared_ptr<recipe::Releaser> releaser;
  if (!path.empty() || claim_id == 0) {
    releaser =
        std::make_shared<recipe::Releaser>(path.empty() ? recipe::PlacePath(name, claim) : path,
                                           claim.session, call->caller().header.request);
  } else {
    // The request id is dropped: it stands for one write, and releasing a claim by its id may take
    // two. A retry needs no request id, because it is safe to release a claim again.
    call->caller().header.request = {};
    releaser = std::make_shared<recipe::Releaser>(name, claim.session, claim_id);
  }
  call->TakeRepliesAfterEnd();
  return ContinueRelease(call, releaser, claims_ascend ? releaser->claim_id() : 0,
                         releaser->Start(), {});
}

}  // namespace pando::api
